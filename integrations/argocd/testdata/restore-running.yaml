apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata:
  name: noon
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  phase: Accepted
  conditions:
  - type: Ready
    status: "False"
    reason: Restoring
    message: "noon/Restore/noon: the target can be reached"
  - {type: Reconciling, status: "True", reason: Restoring}
  - {type: Stalled, status: "False", reason: Restoring}
