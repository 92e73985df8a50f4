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
    status: "False"
    reason: VolumePending
    message: "db/StatefulSet/shop-db: its volume is not bound"
  - {type: Reconciling, status: "True", reason: VolumePending}
  - {type: Stalled, status: "False", reason: VolumePending}
