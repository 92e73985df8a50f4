apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata:
  name: shop-db
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "the database accepts connections"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
