# The documents together set each field, as in app_service.yaml. Fields that exclude each other are in
# different documents.
apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  database: shop-db
  from:
    store:
      volume: {storage: 10Gi, storageClassName: cheap}
      encryptionSecretName: passphrase
  to: {time: "2026-03-01T14:30:00+01:00"}
  confirmed: true
---
apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata: {name: undo}
spec:
  database: shop-db
  from: {oldData: full}
---
apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata: {name: from-bucket}
spec:
  database: shop-db
  from:
    database: earlier-db
    store:
      s3:
        bucket: backups
        path: /shop/db
        endpoint: https://minio.storage:9000
        region: eu-west-1
        secretName: bucket-keys
  to: {backup: 20260301-030000F}
---
apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata: {name: to-point}
spec:
  database: shop-db
  to: {point: before the import}
---
apiVersion: orlop.dev/v1alpha1
kind: Restore
metadata: {name: of-files}
spec:
  volume: shop.files
  from: {volume: earlier.files}
