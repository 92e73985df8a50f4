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
    status: "False"
    reason: Migrating
    message: "web/Job/shop-web-migrate: the migration runs"
  - {type: Reconciling, status: "True", reason: Migrating}
  - {type: Stalled, status: "False", reason: Migrating}
  release: {phase: Migrating, from: 5f6a7b8c9d, to: 5f6a7b8c9d}
