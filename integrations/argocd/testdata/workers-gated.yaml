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
    status: "False"
    reason: AwaitingPromotion
    message: "receipts/WorkerPool/shop-receipts: a new revision waits to be promoted"
  - {type: Reconciling, status: "True", reason: AwaitingPromotion}
  - {type: Stalled, status: "False", reason: AwaitingPromotion}
  release: {phase: Gated, from: 0a1b2c3d4e, to: 5f6a7b8c9d}
