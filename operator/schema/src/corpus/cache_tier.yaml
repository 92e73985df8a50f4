# The documents together set each field, as in app_service.yaml.
apiVersion: orlop.dev/v1alpha1
kind: CacheTier
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  valkey:
    image: registry.example/shop/valkey:9
    shards: 3
    replicasPerShard: 1
    memory: 64Mi
    storage: 2Gi
    storageClassName: fast
    evictionPolicy: AllKeysLru
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
  proxy:
    replicas: 3
    image: registry.example/shop/proxy:1
    memory: 32Mi
    maxAge: 2s
    resources: {requests: {cpu: 100m}, limits: {memory: 512Mi}}
  classes:
  - {name: product, prefix: "product:", ttl: 5m, nearCache: {ttl: 1m, stale: 2s}}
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
kind: CacheTier
metadata: {name: small}
spec:
  deletion: Delete
  valkey:
    mode: Sharded
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  proxy:
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: CacheTier
metadata: {name: replicated}
spec:
  valkey: {mode: Replicated, keyspaceEvents: Ex}
  proxy: {tls: {secretName: certificate, plaintext: Allow}}
---
apiVersion: orlop.dev/v1alpha1
kind: CacheTier
metadata: {name: external}
spec:
  external: {secretName: access}
---
apiVersion: orlop.dev/v1alpha1
kind: CacheTier
metadata: {name: one-zone}
spec:
  valkey: {}
  zoneMajority: Allow
