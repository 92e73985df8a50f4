# Pods with metrics. Each entry is a PodMonitor, and its metrics have the label `job="orlop-KEY"`.
# `annotation` distinguishes the runtimes from programs of users with a port of the same name.
api:
  ownerKind: AppService
  annotation: orlop.dev/api-config
  endpoint: {port: health}
broker:
  ownerKind: BrokerTier
  endpoint:
    port: prometheus
    # The default path has no figures of single queues.
    path: /metrics/detailed
    params:
      family: [queue_coarse_metrics, queue_consumer_count, queue_delivery_metrics]
cache:
  ownerKind: CacheTier
  # Only the proxies have this port.
  endpoint: {port: health}
database:
  ownerKind: DatabaseTier
  # The agents of the nodes and of the backup server.
  endpoint: {port: health}
edge:
  ownerKind: AppPlatform
  endpoint: {port: metrics}
service:
  ownerKind: AppService
  endpoint: {port: metrics}
worker:
  ownerKind: WorkerPool
  annotation: orlop.dev/worker-config
  endpoint: {port: health}
