apiVersion: orlop.dev/v1alpha1
kind: Backup
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  database: shop-db
---
apiVersion: orlop.dev/v1alpha1
kind: Backup
metadata: {name: of-files}
spec:
  volume: shop.files
