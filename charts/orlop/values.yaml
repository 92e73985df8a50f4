# -- Number of operators, 1 to 5. One is the leader. With more than one, a PodDisruptionBudget keeps
# one running while nodes are drained.
replicas: 1

images:
  # -- Registry with an optional path: `registry.example/team`. It replaces that of each image below
  # whose name starts with `orlop-`. No images are published under the default names.
  registry: ""
  # -- Image of the operator.
  operator: orlop.dev/orlop-operator:0.3.0
  # -- Image of the nginx in front of applications with routes.
  edge: orlop.dev/orlop-edge:0.3.0
  # -- Image of PostgreSQL, for DatabaseTiers that declare no image.
  postgres: orlop.dev/orlop-postgres:0.3.0
  # -- Image of MongoDB 8.0, for DatabaseTiers that declare no image.
  mongodb: docker.io/library/mongo:8.0.26
  # -- Image of the backup server of a MongoDB, and of the Jobs that restore it.
  mongodbBackup: orlop.dev/orlop-mongodb-backup:0.3.0
  volumeBackup: orlop.dev/orlop-volume-backup:0.3.0
  # -- Image of RabbitMQ, for BrokerTiers that declare no image.
  rabbitmq: orlop.dev/orlop-rabbitmq:0.3.0
  # -- Image of CacheTiers that declare no image.
  valkey: orlop.dev/orlop-valkey:0.3.0
  # -- Image of the worker runtime.
  worker: orlop.dev/orlop-worker:0.3.0
  # -- Image of the API runtime.
  api: orlop.dev/orlop-api:0.3.0
  # -- Image of the proxies of CacheTiers that declare no image for them.
  cache: orlop.dev/orlop-cache:0.3.0
  # -- Image of Kafka, for BrokerTiers that declare no image.
  kafka: orlop.dev/orlop-kafka:0.3.0
  # -- Image of the agent, the workers and the APIs that connect to a Kafka.
  kafkaRuntime: orlop.dev/orlop-kafka-runtime:0.3.0
  # -- Always, IfNotPresent or Never, for the operator's pod.
  pullPolicy: IfNotPresent
  # -- Names of Secrets with credentials for the registries of these images. Each pod with an image from
  # there gets those that exist in its namespace.
  pullSecrets: []

operator:
  # -- Namespaces in which applications run. Empty means all. With a list, the operator only has
  # rights in these namespaces.
  watchNamespaces: []
  # -- Reconcile Environments. It needs further rights in the whole cluster, so it has no effect with
  # `watchNamespaces`.
  environments: true
  # -- Further operators, as `{name: NAME}` with optional `resources`. Each has the namespaces whose label
  # `orlop.dev/operator` is its name, and the main operator has all others. Not with `watchNamespaces`.
  additional: []
  # -- DNS domain of the cluster.
  clusterDomain: cluster.local
  # -- `fixed`: data services run as user 65532. `assigned`: the cluster gives each pod its user.
  # `auto`: `assigned` on OpenShift. Existing data services keep their user.
  userIds: auto
  # -- Number of objects that are reconciled at the same time.
  concurrency: 16
  # -- Name of the Lease for the leader election.
  leaseName: orlop-operator
  log:
    # -- json or text.
    format: json
    # -- Log level, or levels of modules: `info,orlop_plan=debug`.
    filter: info

crds:
  # -- Install and upgrade the definitions.
  enabled: true
  # -- Keep the definitions, and with them all applications, when the release is removed.
  keep: true

rbac:
  # -- Users who may view or edit a namespace may do the same with its applications.
  aggregate: true
  # -- Let an operator with `watchNamespaces` list nodes, to know their zones. Others always may.
  listNodes: false
  admissionPolicy:
    # -- Refuse writes of the operator that it never needs, which RBAC cannot express.
    enabled: true
    # -- Namespaces in which the operator may write nothing, unless `watchNamespaces` names them.
    protectedNamespaces: [kube-system, kube-public, kube-node-lease]

resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 768Mi

networkPolicy:
  # -- Only allow the connections that the operator needs.
  enabled: true
  # -- Ports of the API server: that of its Service and its own. Isolated databases with standbys use them too.
  apiServerPorts: [443, 6443]
  # -- Networks of the API server. Empty means all.
  apiServerCIDRs: []
  # -- Namespaces whose pods may read the metrics of isolated applications.
  monitoringNamespaces: [monitoring]
  # -- Additional egress rules, for example to a Prometheus that releases query.
  extraEgress: []

metrics:
  serviceMonitor:
    # -- Create a ServiceMonitor for the Prometheus operator.
    enabled: false
    # -- Interval of its requests.
    interval: 30s
    # -- Labels by which Prometheus selects it.
    labels: {}
  podMonitor:
    # -- Create PodMonitors for the edges, APIs, workers, brokers, cache proxies and services of applications.
    enabled: false
    # -- Interval of their requests.
    interval: 30s
    # -- Labels by which Prometheus selects them.
    labels: {}
  prometheusRule:
    # -- Create a PrometheusRule with the alerts. It needs both kinds of monitors.
    enabled: false
    # -- Labels by which Prometheus selects it.
    labels: {}
    # -- Names of alerts that are left out.
    disabled: []
    # -- Address at which docs/alerts.md is published, for the annotation `runbook_url`.
    runbookUrl: ""
    # -- Time for which a problem lasts before its alert fires.
    forSeconds: 300
    # -- Largest percentage of an API's responses with a status of 500 or more.
    errorPercent: 5
    # -- Longest time in which an API answers 95% of its requests.
    latencySeconds: 0.5
    # -- Longest wait of a job in an outbox or a queue.
    backlogSeconds: 300
    # -- Longest duration of a release.
    releaseSeconds: 7200
  dashboards:
    # -- Create a ConfigMap with the dashboards for Grafana.
    enabled: false
    # -- Its namespace. Empty means that of the release.
    namespace: ""
    # -- Labels by which Grafana's sidecar selects it.
    labels:
      grafana_dashboard: "1"
    # -- Its annotations, for example the folder.
    annotations: {}

collector:
  # -- Run an OpenTelemetry Collector on each node. It ships the logs and traces of applications.
  enabled: false
  # -- Its namespace, which must allow hostPath volumes. Empty means that of the release.
  namespace: ""
  # -- Image of the contrib distribution.
  image: docker.io/otel/opentelemetry-collector-contrib:0.146.1
  podLabels: {}
  podAnnotations: {}
  priorityClassName: ""
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 512Mi
  # Each target with a `url` gets all logs and traces. `authorizationSecret` names a Secret whose key
  # `authorization` has the value of that HTTP header. `caSecret` names a Secret with the key `ca.crt`.
  opensearch:
    url: ""
    authorizationSecret: ""
    caSecret: ""
  elasticsearch:
    url: ""
    authorizationSecret: ""
    caSecret: ""
  otlp:
    url: ""
    # -- http or grpc.
    protocol: http
    authorizationSecret: ""
    caSecret: ""

serviceAccount:
  # -- Name of the ServiceAccount. Empty means the name of the operator's Deployment.
  name: ""
  annotations: {}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
