apiVersion: orlop.dev/v1alpha1
kind: Backup
metadata:
  name: before-import
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  conditions:
  - type: Ready
    status: "False"
    reason: Progressing
    message: "before-import/Backup/before-import: the backup is not complete yet"
  - {type: Reconciling, status: "True", reason: Progressing}
  - {type: Stalled, status: "False", reason: Progressing}
