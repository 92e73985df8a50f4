# The documents together set each field. Each field can be set to any of its valid values without
# breaking a rule between fields.
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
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
  envFrom:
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
  protocol: HTTP
  ports: [{name: metrics, port: 9090}]
  expose: {type: NodePort, ports: [{name: metrics, port: 90, nodePort: 30090}], annotations: {disk: any text}}
  stopTimeout: 5m
  singleInstance: false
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
  imagePullSecrets: [{name: registry}]
  tolerations:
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
  uses:
  - {name: api, service: {name: shop-api}, port: 80}
  - {name: db, database: {name: shop-db}}
  - {name: cache, cache: {name: shop-cache}}
  - {name: mq, broker: {name: shop-mq}}
  - {name: log, kafka: {name: shop-log}}
  - {name: reviews, mongodb: {name: shop-reviews}}
---
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: small}
spec:
  image: web
  port: 80
  keepAssets: 24h
  release: {promote: {after: 5s}, preview: {path: /next}}
  resources: {requests: {memory: 32Mi}, limits: {cpu: 1}}
  probes:
    startup: {tcpSocket: {port: 81}}
    readiness: {tcpSocket: {port: 81}}
    liveness: {tcpSocket: {port: 81}}
---
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: scaled}
spec:
  image: web
  port: 80
  resources: {requests: {cpu: 100m}}
  scale: {min: 1, max: 1000, cpuPercent: 70}
---
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: third}
spec:
  image: web
  port: 80
  probes:
    startup: {exec: {command: [/bin/check, --quick]}}
    readiness: {exec: {command: [/bin/check, --quick]}}
    liveness: {exec: {command: [/bin/check, --quick]}}
---
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: served}
spec:
  cdn: {purge: {format: Fastly, secretName: cdn}}
  api:
    database: shop-db
    cache: shop-cache
    basePath: /api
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
  classes: [{name: order, prefix: "order:", ttl: 5m}]
