apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata:
  name: noon
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  phase: Succeeded
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "the data is restored; replaced data stays on the volume until `confirmed` is true"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
