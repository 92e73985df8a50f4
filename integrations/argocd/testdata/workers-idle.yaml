apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata:
  name: shop-receipts
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "no worker is needed"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
  activeRevision: 0a1b2c3d4e
