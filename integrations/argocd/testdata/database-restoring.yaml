apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata:
  name: shop-db
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  conditions:
  - type: Ready
    status: "False"
    reason: Restoring
    message: "db/DatabaseTier/shop-db: the Restore 'noon' runs: the data is replaced"
  - {type: Reconciling, status: "True", reason: Restoring}
  - {type: Stalled, status: "False", reason: Restoring}
