# The documents together set each field, as in app_service.yaml. Fields that exclude each other are in
# different documents.
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  postgres:
    image: registry.example/shop/postgres:17
    version: "17"
    storage: 2Gi
    storageClassName: fast
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
  imagePullSecrets: [{name: registry}]
  tolerations:
  - {key: dedicated, operator: Equal, effect: NoSchedule}
  - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
  nodeSelector: {disk: ssd}
  priorityClassName: high
  podLabels: {disk: ssd}
  podAnnotations: {disk: any text}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: kept}
spec:
  postgres:
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  deletion: Keep
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: elsewhere}
spec:
  external: {secretName: elsewhere}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: on-volume}
spec:
  postgres:
    standbys: 2
    parameters: {disk: 64MB}
    extensions: [vector]
    privileges: [CreateRoles]
    locale: de-DE
    pooler: {connections: 10}
  backup:
    schedule: 30 3 * * *
    keep: 72h
    store:
      volume: {storage: 10Gi, storageClassName: cheap}
      encryptionSecretName: passphrase
    restoreDrill: {schedule: "@weekly", query: select count(*) from orders}
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: in-bucket}
spec:
  postgres: {}
  backup:
    store:
      s3:
        bucket: backups
        path: /shop/db
        endpoint: https://minio.storage:9000
        region: eu-west-1
        secretName: bucket-keys
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: documents}
spec:
  mongodb:
    image: registry.example/shop/mongo:8.0
    members: 3
    shards: 2
    collections: [{name: reviews, database: shop, key: [{field: product, hashed: true}]}]
    storage: 8Gi
    storageClassName: fast
    resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: few-documents}
spec:
  mongodb:
    resources: {requests: {memory: 1Gi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: DatabaseTier
metadata: {name: documents-elsewhere}
spec:
  external: {secretName: elsewhere, engine: MongoDB}
