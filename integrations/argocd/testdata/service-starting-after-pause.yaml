apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: shop-web
  generation: 2
  resourceVersion: "4711"
  annotations:
    release.orlop.dev/command: pause@5f6a7b8c9d#argocd-4711
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "False"
    reason: Starting
    message: "web/Deployment/shop-web-5f6a7b8c9d: 0 of 3 replicas are ready"
  - {type: Reconciling, status: "True", reason: Starting}
  - {type: Stalled, status: "False", reason: Starting}
  release: {phase: Starting, from: 0a1b2c3d4e, to: 5f6a7b8c9d}
