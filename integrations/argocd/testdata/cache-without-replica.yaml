apiVersion: orlop.dev/v1alpha1
kind: CacheTier
metadata:
  name: shop-cache
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "False"
    reason: Degraded
    message: "cache/CacheTier/shop-cache: shard 1 has no replica"
  - {type: Reconciling, status: "True", reason: Degraded}
  - {type: Stalled, status: "False", reason: Degraded}
