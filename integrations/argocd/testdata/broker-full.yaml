apiVersion: orlop.dev/v1alpha1
kind: BrokerTier
metadata:
  name: shop-mq
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "False"
    reason: DiskFull
    message: "mq/BrokerTier/shop-mq: its volume is full"
  - {type: Reconciling, status: "False", reason: DiskFull}
  - {type: Stalled, status: "True", reason: DiskFull}
