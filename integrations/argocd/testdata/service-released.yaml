apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: shop-web
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "3 of 3 replicas are ready"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
  activeRevision: 5f6a7b8c9d
  previousRevision: 0a1b2c3d4e
