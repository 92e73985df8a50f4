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
    status: "False"
    reason: BackupExpired
    message: "before-import/Backup/before-import: the backup is older than `backup.keep`, and was removed from its store"
  - {type: Reconciling, status: "False", reason: BackupExpired}
  - {type: Stalled, status: "True", reason: BackupExpired}
