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
    status: "True"
    reason: Available
    message: "the primary accepts connections"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
  - {type: DataProtected, status: "False", reason: BackupFailed}
