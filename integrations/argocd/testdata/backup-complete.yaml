apiVersion: orlop.dev/v1alpha1
kind: Backup
metadata:
  name: before-import
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  label: 20260301-030000F
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "the backup is complete"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
