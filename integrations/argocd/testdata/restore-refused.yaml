apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata:
  name: noon
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  phase: Refused
  conditions:
  - type: Ready
    status: "False"
    reason: RestoreRefused
    message: "noon/Restore/noon: the database has no data from before the Restore 'night'"
  - {type: Reconciling, status: "False", reason: RestoreRefused}
  - {type: Stalled, status: "True", reason: RestoreRefused}
