# The documents together set each field, as in app_service.yaml. In the first document, only the first
# service refers to other components, so that the others can be renamed and removed. Other references
# are in the third document.
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  isolated: true
  secrets: [{name: key, length: 32, encoding: Hex, deletion: Keep}]
  hostNames: [{name: postgres, component: db}]
  release:
    promote: {mode: Automatic}
    preview: {replicas: 2, header: {name: X-Preview, value: "next"}}
    readyAtLeast: 50
    deadline: 1h
    drain: 10s
    keepOld: 0s
    history: 3
  edge:
    replicas: 2
    serviceType: NodePort
    dualStack: true
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    imagePullSecrets: [{name: registry}]
    tolerations:
    - {key: dedicated, operator: Equal, effect: NoSchedule}
    - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
    annotations: {disk: any text}
    labels: {disk: fast}
    tracePercent: 10
    trustedProxies: [10.0.0.0/8, "2001:db8::/32"]
    tls: [{hosts: [shop.example.com, "*.example.com"], secretName: certificate}]
    cors: {origins: ["https://pages.example.com"]}
    ingress: {className: public, annotations: {disk: any text}}
  databases:
  - name: db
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
  - name: kept
    postgres:
      resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
    deletion: Keep
  - {name: elsewhere, external: {secretName: elsewhere}}
  - {name: minimal, postgres: {}}
  caches:
  - name: cache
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
    classes: [{name: product, prefix: "product:", ttl: 5m, nearCache: {ttl: 1m, stale: 2s}}]
    imagePullSecrets: [{name: registry}]
    tolerations:
    - {key: dedicated, operator: Equal, effect: NoSchedule}
    - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
  - name: other
    valkey:
      resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
    proxy:
      resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  - {name: tiny, valkey: {}}
  brokers:
  - name: mq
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
      - {name: unused}
    deletion: Delete
    imagePullSecrets: [{name: registry}]
    tolerations:
    - {key: dedicated, operator: Equal, effect: NoSchedule}
    - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
  - name: bus
    rabbitmq:
      resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  - {name: events, rabbitmq: {}}
  services:
  - name: web
    image: registry.example/shop/web:1.4
    port: 8080
    command: [/bin/serve]
    args: [--verbose]
    env: &env
    - {name: MODE, value: fast}
    - {name: TOKEN, secretKeyRef: {name: token, key: value}}
    - {name: COLOR, configMapKeyRef: {name: colors, key: main}}
    - {name: POD, fieldRef: {fieldPath: metadata.name}}
    - {name: CPUS, resourceFieldRef: {resource: limits.cpu, divisor: 1m}}
    envFrom: &envFrom
    - {prefix: A_, secretRef: {name: a}}
    - {configMapRef: {name: b}}
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    probes:
      startup: &timing
        httpGet: {path: /up, port: 8081, httpHeaders: [{name: Host, value: shop.example}]}
        initialDelaySeconds: 1
        periodSeconds: 2
        timeoutSeconds: 3
        failureThreshold: 4
      readiness: *timing
      liveness: *timing
    replicas: 3
    ports: [{name: metrics, port: 9090}]
    expose: {type: NodePort, ports: [{name: metrics, port: 90, nodePort: 30090}], annotations: {disk: any text}}
    stopTimeout: 5m
    singleInstance: false
    runAsUser: 1000
    runAsGroup: 0
    volumes: &volumes
    - {name: config, path: /etc/app/app.conf, configMap: {name: app, key: app.conf, executable: true}}
    - {name: keys, path: /etc/keys, secret: {name: keys, key: private, executable: true}}
    - {name: scratch, path: /scratch, scratch: {size: 1Gi, memory: true}}
    - {name: data, path: /data, claim: {size: 1Gi, accessModes: [ReadWriteMany], storageClassName: fast, deletion: Keep}}
    - {name: old, path: /old, existingClaim: {name: old}}
    - {name: media, path: /media, shared: {name: files, folder: media}}
    initContainers: &containers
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
    sidecars: &sidecars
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
    imagePullSecrets: [{name: registry}]
    tolerations: &tolerations
    - {key: dedicated, operator: Equal, effect: NoSchedule}
    - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
    serviceAccountName: web
    egress:
    - {network: 203.0.113.0/24, ports: [123], protocol: UDP}
    - {application: billing, component: api}
    - {namespace: vault}
    appProtocol: tcp
    release:
      promote: {mode: Automatic}
      preview: {replicas: 1, header: {name: X-Preview, value: "next"}}
      readyAtLeast: 90
      deadline: 5m
      drain: 30s
      keepOld: 2m
      history: 5
      migrate: {image: "registry.example/shop/web:1.4", command: [/bin/migrate], runAsUser: 0, runAsGroup: 0, args: [--up], timeout: 10m, retries: 2}
      checks:
      - {name: smoke, job: {image: smoke, command: [/bin/smoke], runAsUser: 0, runAsGroup: 0, args: [--all], timeout: 1m}}
      - name: home
        when: BeforeSwitch
        http: {path: /health, httpHeaders: [{name: Host, value: shop.example}], status: 200, body: fine, timeout: 10s}
        interval: 2s
        count: 5
        failures: 1
      - name: errors
        when: AfterSwitch
        prometheus: {url: "http://prometheus.monitoring:9090", query: sum(errors), min: "0", max: "0.5"}
      - {name: few, prometheus: {url: "http://prometheus", query: few, max: "1"}}
    uses: [{name: api}]
    routes:
    - name: root
      path: /
      host: shop.example.com
      protocol: HTTP
      maxBodySize: 10Mi
      timeout: 5m
      buffering: Responses
      cors: {origins: ["http://localhost:5173", "https://*.example.com"]}
    - name: assets
      path: /assets
      keepAssets: 24h
      compress: true
      cdn: {ttl: 5m, staleWhileRevalidate: 30s, staleIfError: 24h, keys: [catalog], edgeTtl: 2s}
    - {name: pages, path: /pages, rateLimit: {perMinute: 60, burst: 10, per: Client}, cdn: {ttl: 1h, purge: {format: Fastly, secretName: cdn}}}
  - name: api
    image: api
    port: 80
    release: {promote: {after: 5s}, preview: {path: /next}}
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
    probes:
      startup: {tcpSocket: {port: 81}}
      readiness: {tcpSocket: {port: 81}}
      liveness: {tcpSocket: {port: 81}}
    routes: [{name: api, path: /api, cors: {origins: ["https://pages.example.com"], credentials: true}}]
  - name: third
    image: third
    port: 80
    protocol: HTTP
    probes:
      startup: {exec: {command: [/bin/check, --quick]}}
      readiness: {exec: {command: [/bin/check, --quick]}}
      liveness: {exec: {command: [/bin/check, --quick]}}
  - {name: plain, image: plain, port: 80}
  - name: scaled
    image: scaled
    port: 80
    resources: {requests: {cpu: 100m}}
    scale: {min: 1, max: 1000, cpuPercent: 70}
  jobs:
  - name: nightly
    image: registry.example/shop/web:1.4
    command: [/bin/clean]
    args: [--all]
    schedule: 30 3 * * *
    timeZone: Europe/Berlin
    concurrencyPolicy: Replace
    startingDeadline: 10m
    timeout: 2h
    retries: 1
    history: 5
    suspend: true
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    env: *env
    envFrom: *envFrom
    serviceAccountName: nightly
    egress:
    - {network: 203.0.113.0/24, ports: [123], protocol: UDP}
    - {application: billing, component: api}
    - {namespace: vault}
    imagePullSecrets: [{name: registry}]
    tolerations: *tolerations
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
    runAsUser: 1000
    runAsGroup: 0
    volumes: *volumes
    initContainers: *containers
    sidecars: *sidecars
  - {name: once, image: once, resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: small}
spec:
  release: {promote: {after: 5s}, preview: {path: /next}}
  edge:
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
    cors: {origins: ["https://pages.example.com"], credentials: true}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: bound}
spec:
  databases: [{name: main, postgres: {}}, {name: db, postgres: {}}]
  caches: [{name: front, valkey: {}}, {name: cache, valkey: {mode: Sharded}, deletion: Delete}]
  brokers:
  - {name: receipts-mq, rabbitmq: {queues: [{name: receipts}]}}
  - {name: mq, rabbitmq: {queues: [{name: emails}]}}
  apis:
  - name: orders
    database: main
    cache: front
    basePath: /orders
    schema: sales
    types:
    - name: Order
      table: purchase
      fields:
      - {name: title, type: Text, maxLength: 40, default: a, list: false, locale: de, optional: true, column: label, readRoles: [staff], writeRoles: [staff], setFrom: {claim: sub}}
      - {name: length, type: Int, min: "1", max: "100"}
      - {name: state, type: Enum, values: [open, paid]}
      relations: [{name: owner, to: Customer, inverse: orders, optional: true, onDelete: Clear, column: owner_id, readRoles: [staff], writeRoles: [staff], setFrom: {claim: sub}}]
      indexes: [{name: title, fields: [title], kind: Unique}]
      cache: {class: order}
      access: [{name: all, roles: [anonymous], allow: [Read], where: [{field: owner, claim: sub}, {field: state, values: [open]}]}]
      events:
      - {name: made, when: Created, publish: {broker: mq, queue: emails, priority: 8}, payload: [title]}
      - {name: gone, when: Deleted, publish: {broker: log, topic: orders}}
    - name: OrderItem
      partOf: {type: Order, inverse: items}
    - name: Customer
      fields:
      - {name: email, type: Text}
      - {name: role, type: Enum, values: [admin], optional: true, writeRoles: [admin]}
      - {name: team, type: Text, optional: true, writeRoles: [admin]}
      indexes: [{name: email, fields: [email], kind: Unique}]
    auth:
      users: Customer
      signUp: true
      administratorSecretName: admin
      claims: [team]
      accessTtl: 5m
      refreshTtl: 24h
      issuers:
      - name: company
        url: https://login.example.com
        audience: shop
        jwksUrl: "https://login.example.com/keys/a@b?appid=1"
        algorithms: [ES256]
        audienceClaim: client_id
        rolesClaim: groups
        subjectPrefix: "company:"
    limits:
      bodySize: 1Mi
      timeout: 30s
      depth: 4
      cost: 1000
      transactionWrites: 20
      rates: [{name: writes, requests: 10, window: 1m, per: User, path: /orders, methods: [POST]}]
      withoutCache: Refuse
      trustedProxies: [10.0.0.0/8]
    graphql:
      explorer: true
      persistedQueries: ["{ orders { count } }"]
      fields:
      - of: Order
        name: parcels
        fields: [{name: code, type: Text}]
        list: true
        send: [title]
        readRoles: [staff]
        remote: {service: mailer, path: /parcels, timeout: 1s}
      - {of: Order, name: score, type: Float, remote: {service: mailer, path: /score}}
    env: &env
    - {name: MODE, value: fast}
    - {name: TOKEN, secretKeyRef: {name: token, key: value}}
    - {name: COLOR, configMapKeyRef: {name: colors, key: main}}
    - {name: POD, fieldRef: {fieldPath: metadata.name}}
    - {name: CPUS, resourceFieldRef: {resource: limits.cpu, divisor: 1m}}
    envFrom: &envFrom
    - {prefix: A_, secretRef: {name: a}}
    - {configMapRef: {name: b}}
    resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
    replicas: 2
    imagePullSecrets: [{name: registry}]
    tolerations:
    - {key: dedicated, operator: Equal, effect: NoSchedule}
    - {key: spot, value: web, effect: NoExecute, tolerationSeconds: 60}
    nodeSelector: {disk: ssd}
    priorityClassName: high
    podLabels: {disk: ssd}
    podAnnotations: {disk: any text}
    serviceAccountName: orders
    egress:
    - {network: 203.0.113.0/24, ports: [123], protocol: UDP}
    - {application: billing, component: api}
    - {namespace: vault}
    appProtocol: tcp
    release:
      promote: {mode: Automatic}
      preview: {replicas: 1, header: {name: X-Preview, value: "next"}}
      readyAtLeast: 90
      deadline: 5m
      drain: 30s
      keepOld: 2m
      history: 5
      migrate: {image: "registry.example/shop/web:1.4", command: [/bin/migrate], runAsUser: 0, runAsGroup: 0, args: [--up], timeout: 10m, retries: 2}
      checks:
      - {name: smoke, job: {image: smoke, command: [/bin/smoke], runAsUser: 0, runAsGroup: 0, args: [--all], timeout: 1m}}
      - name: home
        when: BeforeSwitch
        http: {path: /health, httpHeaders: [{name: Host, value: shop.example}], status: 200, body: fine, timeout: 10s}
        interval: 2s
        count: 5
        failures: 1
      - name: errors
        when: AfterSwitch
        prometheus: {url: "http://prometheus.monitoring:9090", query: sum(errors), min: "0", max: "0.5"}
      - {name: few, prometheus: {url: "http://prometheus", query: few, max: "1"}}
    routes:
    - {name: orders, path: /orders}
    - name: invoices
      path: /invoices
      host: api.example.com
      protocol: HTTP
      keepAssets: 24h
      compress: true
      maxBodySize: 10Mi
      timeout: 5m
      buffering: Responses
      cors: {origins: ["https://pages.example.com"]}
    - {name: reports, path: /reports, cors: {origins: ["https://pages.example.com"], credentials: true}}
    - {name: prices, path: /prices, cdn: {ttl: 5m, staleWhileRevalidate: 30s, staleIfError: 24h, keys: [catalog], edgeTtl: 2s}}
    - {name: products, path: /products, rateLimit: {perMinute: 60, burst: 10, per: Route}, cdn: {ttl: 1h, purge: {format: Cloudflare, secretName: cdn}}}
  - name: plain-api
    database: db
    types: [{name: Product}]
    release: {promote: {after: 5s}, preview: {path: /next}}
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  - {name: tiny-api, database: db, types: [{name: Product}]}
  - name: scaled-api
    database: db
    types: [{name: Product}]
    scale: {min: 1, max: 1000, cpuPercent: 70}
  services:
  - {name: mailer, image: mailer, port: 80}
  - {name: helper, image: helper, port: 80, uses: [{name: db}, {name: cache}, {name: mq}]}
  - {name: reports, image: reports, port: 80}
  jobs: [{name: report, image: report, uses: [{name: reports}]}]
  workers:
  - name: sender
    source: {rabbitmq: {broker: receipts-mq, queue: receipts}}
    handler: {http: {service: mailer, path: /jobs/email, timeout: 10s}}
    concurrency: 1
    prefetch: 256
    scale: {min: 1, max: 1000, drainWithin: 30s, expectedServiceTime: 200ms}
    drain: 20s
    release: {mode: Overlap, promote: {mode: Automatic}, deadline: 5m, history: 4}
    image: registry.example/shop/worker:1
    env: *env
    envFrom: *envFrom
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
  - name: fixed
    source: {rabbitmq: {broker: mq, queue: emails}}
    handler: {http: {service: helper, path: /}}
    replicas: 3
    release: {promote: {after: 10s}}
    resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  - name: tiny
    source: {rabbitmq: {broker: mq, queue: emails}}
    handler: {http: {service: helper, path: /}}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: protected}
spec:
  databases:
  - name: on-volume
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
  - name: in-bucket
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
kind: AppPlatform
metadata: {name: streams}
spec:
  databases: [{name: db, postgres: {}}]
  brokers:
  - name: log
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
  - {name: small, kafka: {resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}}}
  - {name: managed, external: {secretName: access}}
  - {name: own, kafka: {}}
  workers:
  - name: billing
    source: {kafka: {broker: own, topic: orders, group: billing}}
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
    uses: [{name: db}]
  - name: listener
    source: {rabbitmq: {broker: managed, queue: celery}}
    image: consumer
    probes: {startup: &connection {tcpSocket: {port: 9001}}, readiness: *connection, liveness: *connection}
  - name: local
    source: {rabbitmq: {broker: managed, queue: celery}}
    image: consumer
    probes: {startup: &program {exec: {command: [/bin/check]}}, readiness: *program, liveness: *program}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: cached}
spec:
  caches:
  - name: jobs
    valkey: {mode: Replicated, keyspaceEvents: Ex}
    proxy: {tls: {secretName: certificate, plaintext: Allow}}
  - {name: managed, external: {secretName: access}}
  - {name: one-zone, valkey: {}, zoneMajority: Allow}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: documents}
spec:
  databases:
  - name: reviews
    mongodb:
      image: registry.example/shop/mongo:8.0
      members: 3
      shards: 2
      collections: [{name: reviews, database: shop, key: [{field: product, hashed: true}]}]
      storage: 8Gi
      storageClassName: fast
      resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
  - name: drafts
    mongodb:
      resources: {requests: {memory: 1Gi}, limits: {cpu: 1}}
  - name: archive
    external: {secretName: elsewhere, engine: MongoDB}
---
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: one-image}
spec:
  databases: [{name: db, postgres: {}}]
  caches: [{name: jobs, valkey: {mode: Replicated}}]
  services:
  - {name: web, image: shop, port: 80, release: {migrate: {args: [migrate]}}}
  - {name: scheduler, image: shop, migratedBy: web}
  workers:
  - name: library
    source: {redis: {cache: jobs, library: BullMQ, queues: [mails], database: 1, prefix: '{shop}'}}
    image: shop
    migratedBy: web
    scale: {max: 1000, minimums: [{min: 2, from: '08:00', until: '18:00', days: [Mon, Fri], timeZone: Europe/Berlin}]}
  - {name: table, source: {postgres: {database: db, query: select count(*) from jobs}}, image: shop}
  jobs: [{name: report, image: shop, migratedBy: web}]
  volumes:
  - name: files
    size: 1Gi
    accessModes: [ReadWriteMany]
    storageClassName: fast
    deletion: Keep
    backup:
      runAsUser: 1000
      schedule: 30 3 * * *
      keep: 72h
      store:
        volume: {storage: 10Gi, storageClassName: cheap}
        encryptionSecretName: passphrase
      restoreDrill: {schedule: "@weekly", query: select true}
      resources: {requests: {cpu: 100m}, limits: {memory: 64Mi}}
  - name: in-bucket
    size: 1Gi
    backup:
      store:
        s3: {bucket: backups, path: /shop/files, endpoint: "https://minio.storage:9000", region: eu-west-1, secretName: keys}
      resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
