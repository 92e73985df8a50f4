# The documents together set each field, as in app_service.yaml. `concurrency` is the smallest and
# `prefetch` the largest one, so that each can have any valid value.
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  source: {rabbitmq: {broker: mq, queue: emails}}
  handler: {http: {service: mailer, path: /jobs/email, timeout: 10s}}
  concurrency: 1
  prefetch: 256
  scale: {min: 1, max: 1000, drainWithin: 30s, expectedServiceTime: 200ms}
  drain: 20s
  release: {mode: Overlap, promote: {mode: Automatic}, deadline: 5m, history: 4}
  image: registry.example/shop/worker:1
  env: &env
  - {name: MODE, value: fast}
  - {name: TOKEN, secretKeyRef: {name: token, key: value}}
  - {name: COLOR, configMapKeyRef: {name: colors, key: main}}
  - {name: POD, fieldRef: {fieldPath: metadata.name}}
  - {name: CPUS, resourceFieldRef: {resource: limits.cpu, divisor: 1m}}
  envFrom:
  - {prefix: A_, secretRef: {name: a}}
  - {configMapRef: {name: b}}
  serviceAccountName: post
  egress:
  - {network: 203.0.113.0/24, ports: [123], protocol: UDP}
  - {application: billing, component: api}
  - {namespace: vault}
  runAsUser: 1000
  runAsGroup: 0
  volumes:
  - {name: config, path: /etc/app/app.conf, configMap: {name: app, key: app.conf, executable: true}}
  - {name: keys, path: /etc/keys, secret: {name: keys, key: private, executable: true}}
  - {name: scratch, path: /scratch, scratch: {size: 1Gi, memory: true}}
  - {name: data, path: /data, claim: {size: 1Gi, accessModes: [ReadWriteMany], storageClassName: fast, deletion: Keep}}
  - {name: old, path: /old, existingClaim: {name: old}}
  - {name: media, path: /media, shared: {name: files, folder: media}}
  initContainers:
  - name: first
    image: registry.example/tools:1
    command: [/bin/prepare]
    runAsUser: 0
    runAsGroup: 0
    args: [--all]
    env: *env
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    mounts: [{volume: data, path: /data}]
  - {name: second, image: tools, resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}}
  sidecars:
  - name: proxy
    image: registry.example/proxy:1
    command: [/bin/proxy]
    runAsUser: 0
    runAsGroup: 0
    args: [--all]
    env: *env
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    mounts: [{volume: data, path: /data}]
    probes:
      startup: &request
        httpGet: {path: /ready, port: 9000, httpHeaders: [{name: Host, value: shop.example}]}
        initialDelaySeconds: 1
        periodSeconds: 5
        timeoutSeconds: 3
        failureThreshold: 4
      readiness: *request
      liveness: *request
  - name: listener
    image: tools
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
    probes: {startup: &connection {tcpSocket: {port: 9001}}, readiness: *connection, liveness: *connection}
  - name: local
    image: tools
    probes: {startup: &program {exec: {command: [/bin/check]}}, readiness: *program, liveness: *program}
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
kind: WorkerPool
metadata: {name: fixed}
spec:
  source: {rabbitmq: {broker: mq, queue: emails}}
  handler: {http: {service: mailer, path: /}}
  replicas: 3
  release: {promote: {after: 10s}}
  resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
---
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata: {name: own}
spec:
  source: {kafka: {broker: log, topic: orders, group: billing}}
  image: consumer
  command: [/bin/consume]
  args: [--all]
  probes:
    startup: &request
      httpGet: {path: /ready, port: 9000, httpHeaders: [{name: Host, value: shop.example}]}
      initialDelaySeconds: 1
      periodSeconds: 5
      timeoutSeconds: 3
      failureThreshold: 4
    readiness: *request
    liveness: *request
  uses:
  - {name: api, service: {name: shop-api}, port: 80}
  - {name: db, database: {name: shop-db}}
  - {name: cache, cache: {name: shop-cache}}
  - {name: mq, broker: {name: shop-mq}}
  - {name: log, kafka: {name: shop-log}}
  - {name: reviews, mongodb: {name: shop-reviews}}
---
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata: {name: listener}
spec:
  source: {rabbitmq: {broker: mq, queue: celery}}
  image: consumer
  probes: {startup: &connection {tcpSocket: {port: 9001}}, readiness: *connection, liveness: *connection}
---
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata: {name: local}
spec:
  source: {rabbitmq: {broker: mq, queue: celery}}
  image: consumer
  probes: {startup: &program {exec: {command: [/bin/check]}}, readiness: *program, liveness: *program}
---
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata: {name: library}
spec:
  source: {redis: {cache: jobs, library: BullMQ, queues: [mails], database: 1, prefix: '{shop}'}}
  image: consumer
  scale: {max: 1000, minimums: [{min: 2, from: '08:00', until: '18:00', days: [Mon, Fri], timeZone: Europe/Berlin}]}
---
apiVersion: orlop.dev/v1alpha1
kind: WorkerPool
metadata: {name: table}
spec:
  source: {postgres: {database: db, query: select count(*) from jobs}}
  image: consumer
