apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata:
  name: noon
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  phase: Failed
  conditions:
  - type: Ready
    status: "False"
    reason: RestoreFailed
    message: "noon/Restore/noon: the Job has failed"
  - {type: Reconciling, status: "False", reason: RestoreFailed}
  - {type: Stalled, status: "True", reason: RestoreFailed}
