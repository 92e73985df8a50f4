apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: shop-web
  generation: 2
  resourceVersion: "4711"
  annotations:
    release.orlop.dev/command: undo@0a1b2c3d4e#argocd-4711
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "3 of 3 replicas are ready"
  - {type: Reconciling, status: "True", reason: Draining}
  - {type: Stalled, status: "False", reason: Available}
  release: {phase: Draining, from: 0a1b2c3d4e, to: 5f6a7b8c9d}
