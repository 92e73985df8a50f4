# The documents together set each field, as in app_service.yaml. The backoffs are the smallest and the
# largest one, so that each can have any valid value.
apiVersion: orlop.dev/v1alpha1
kind: BrokerTier
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  rabbitmq:
    image: registry.example/shop/rabbitmq:4.3
    nodes: 1
    storage: 2Gi
    storageClassName: fast
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    queues:
    - name: emails
      retry: {attempts: 3, backoff: 100ms, maxBackoff: 24h}
      deadLetter: {keep: 24h}
    - {name: plain}
  deletion: Delete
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
kind: BrokerTier
metadata: {name: small}
spec:
  rabbitmq:
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: BrokerTier
metadata: {name: log}
spec:
  kafka:
    image: registry.example/shop/kafka:4.3
    nodes: 3
    storage: 2Gi
    storageClassName: fast
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    topics:
    - name: orders
      partitions: 3
      retention: 24h
      retry: {attempts: 3, backoff: 100ms, maxBackoff: 24h}
      deadLetter: {keep: 24h}
    - {name: plain}
---
apiVersion: orlop.dev/v1alpha1
kind: BrokerTier
metadata: {name: small-log}
spec:
  kafka:
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: BrokerTier
metadata: {name: managed}
spec:
  external: {secretName: access}
