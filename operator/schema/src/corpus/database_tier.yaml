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
