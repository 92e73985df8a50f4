# Alerts. Each has a runbook in docs/alerts.md and a fault in e2e/suites/tests/alone/monitoring.
# templates/prometheusrule.yaml replaces the variables.
#
# Every replica of the operator reports every object, so these metrics are aggregated by `min` or
# `max`. No alert has a label that changes while its problem lasts, because that restarts `for`.

- alert: OrlopOperatorDown
  expr: |-
    ${noLeader}
  for: ${forSeconds}s
  labels: {severity: critical, namespace: "${operatorNamespace}"}
  annotations:
    summary: No operator is the leader.
    description: Applications keep running, but they are not released, scaled or repaired.

# The other half is room for the peak after a restart, and for growth until somebody has reacted.
- alert: OrlopOperatorMemoryHigh
  expr: |-
    max by (namespace, job) (
      process_resident_memory_bytes{${operator}, namespace="${operatorNamespace}"}
      / orlop_memory_limit_bytes{${operator}, namespace="${operatorNamespace}"}
    ) > 0.5
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: The operator uses more than half of its memory.
    description: >-
      The operator uses {{ $value | humanizePercentage }} of its limit. At the limit it is killed,
      and no application is released, scaled or repaired.

- alert: OrlopReconcileFailing
  expr: |-
    sum by (namespace, controller) (
      rate(controller_runtime_reconcile_errors_total{${operator}}[${window}])
    ) > 0
  for: ${rateForSeconds}s
  labels: {severity: warning}
  annotations:
    summary: Passes of the operator fail.
    description: Passes of the controller {{ $labels.controller }} fail again and again.

- alert: OrlopTargetDown
  expr: |-
    min by (namespace, application, component) (
      up{job=~"orlop-(api|broker|cache|database|edge|service|worker)", ${watched}}
    ) == 0
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: Prometheus cannot read the metrics of a pod.
    description: >-
      A pod of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} does not answer. Alerts that need its metrics cannot fire.

# While the pods of a release start, the previous revision gets the requests. A Backup or a Restore
# is a task. Its database reports what it means for the application.
- alert: OrlopApplicationNotReady
  expr: |-
    min by (namespace, application) (
      orlop_status_ready{${operator}, ${watched}, kind!~"Backup|Restore", reason!~"AwaitingPromotion|Draining|Migrating|ReleaseHeld"}
      unless (
        orlop_status_ready{${operator}, ${watched}, reason=~"Progressing|Starting"}
        and on (namespace, application) orlop_status_release_start_time_seconds{${operator}, ${watched}}
      )
    ) == 0
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: An application is not ready.
    description: >-
      {{ $labels.application }} is not ready. `orlop why {{ $labels.application }} -n
      {{ $labels.namespace }}` names the cause.

- alert: OrlopReleaseHeld
  expr: |-
    max by (namespace, application, component, reason) (
      orlop_status_release_held{${operator}, ${watched}, reason!~"Aborted|Undone"}
    ) == 1
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: A release has failed.
    description: >-
      The declared revision of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} is held back: {{ $labels.reason }}.

- alert: OrlopReleaseSlow
  expr: |-
    time() - max by (namespace, application, component) (
      orlop_status_release_start_time_seconds{${operator}, ${watched}, phase!~"Draining|Keeping"}
    ) > ${releaseSeconds}
  labels: {severity: info}
  annotations:
    summary: A release has not switched to its new revision.
    description: >-
      The release of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} began {{ $value | humanizeDuration }} ago.

- alert: OrlopEdgeErrors
  expr: |-
    sum by (namespace, application, route) (
      rate(orlop_edge_errors_total{job="orlop-edge", cause!="page_for_asset", ${watched}}[${window}])
    ) > 0.1
  for: ${rateForSeconds}s
  labels: {severity: critical}
  annotations:
    summary: A service does not answer the edge.
    description: >-
      The edge of {{ $labels.application }} in namespace {{ $labels.namespace }} answers
      {{ printf "%.1f" $value }} requests per second for {{ $labels.route }} with 502 or 504.

- alert: OrlopCertificateExpiring
  expr: |-
    max by (namespace, application, secret) (
      orlop_status_certificate_expiry_time_seconds{${operator}, ${watched}}
    ) and max by (namespace, application, secret) (
      orlop_status_certificate_renewal_time_seconds{${operator}, ${watched}}
    ) < time()
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: A certificate of the edge has not been renewed.
    description: >-
      The certificate that {{ $labels.application }} in namespace {{ $labels.namespace }} has from
      the Secret {{ $labels.secret }} is valid until {{ $value | humanizeTimestamp }}.

- alert: OrlopApiErrors
  expr: |-
    100 * sum by (namespace, application, component) (
      rate(http_requests_total{job="orlop-api", ${watched}, status=~"5.."}[${window}])
    ) / sum by (namespace, application, component) (
      rate(http_requests_total{job="orlop-api", ${watched}}[${window}])
    ) > ${errorPercent}
  for: ${rateForSeconds}s
  labels: {severity: critical}
  annotations:
    summary: Requests to an API fail.
    description: >-
      {{ printf "%.1f" $value }}% of the requests to {{ $labels.application }}/{{ $labels.component }}
      in namespace {{ $labels.namespace }} fail.

- alert: OrlopApiSlow
  expr: |-
    histogram_quantile(0.95, sum by (namespace, application, component, le) (
      rate(http_request_duration_seconds_bucket{job="orlop-api", ${watched}}[${window}])
    )) > ${latencySeconds}
  for: ${rateForSeconds}s
  labels: {severity: warning}
  annotations:
    summary: An API answers slowly.
    description: >-
      5% of the requests to {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} take longer than {{ $value | humanizeDuration }}.

- alert: OrlopCacheBypassed
  expr: |-
    min by (namespace, application, component) (
      orlop_api_cache_trusted{job="orlop-api", ${watched}}
    ) == 0
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: An API does not use its cache.
    description: >-
      {{ $labels.application }}/{{ $labels.component }} in namespace {{ $labels.namespace }} reads
      all rows from its database.

- alert: OrlopEventsDelayed
  expr: |-
    max by (namespace, application, component) (
      orlop_api_outbox_oldest_age_seconds{job="orlop-api", ${watched}}
    ) > ${backlogSeconds}
  labels: {severity: warning}
  annotations:
    summary: An API cannot publish its events.
    description: >-
      An event of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} has waited for {{ $value | humanizeDuration }}.

# A queue that never had a consumer has no count of acknowledgements, so the rate is no divisor.
# The second half is for Kafka and external brokers, which only the operator can read.
- alert: OrlopQueueBacklog
  expr: |-
    max by (namespace, application, component, queue) (
      rabbitmq_detailed_queue_messages_ready{job="orlop-broker", ${watched}, queue!~".+[.](dead|retry[.][0-9]+)"}
    ) > 0
    unless max by (namespace, application, component, queue) (
      rabbitmq_detailed_queue_messages_ready{job="orlop-broker", ${watched}}
    ) <= ${backlogSeconds} * sum by (namespace, application, component, queue) (
      rate(rabbitmq_detailed_queue_messages_acked_total{job="orlop-broker", ${watched}}[${window}])
    )
    or (
      max by (namespace, application, component, queue) (orlop_pool_waiting_jobs{${operator}, ${watched}}) > 0
      unless max by (namespace, application, component, queue) (
        orlop_pool_waiting_jobs{${operator}, ${watched}}
      ) <= ${backlogSeconds} * max by (namespace, application, component, queue) (
        rate(orlop_pool_finished_jobs_total{${operator}, ${watched}}[${window}])
      )
      unless on (namespace, application, queue)
        rabbitmq_detailed_queue_messages_ready{job="orlop-broker", ${watched}}
    )
  for: ${rateForSeconds}s
  labels: {severity: warning}
  annotations:
    summary: Workers do not keep up with a queue.
    description: >-
      {{ printf "%.0f" $value }} jobs wait in the queue {{ $labels.queue }} of
      {{ $labels.application }} in namespace {{ $labels.namespace }}.

- alert: OrlopDeadLetters
  expr: |-
    max by (namespace, application, component, queue) (
      rabbitmq_detailed_queue_messages_ready{job="orlop-broker", ${watched}, queue=~".+[.]dead"}
    ) > 0
    or (
      max by (namespace, application, component, queue) (
        label_replace(orlop_queue_dead_letters{${operator}, ${watched}}, "queue", "$1.dead", "queue", "(.+)")
      ) > 0
      unless on (namespace, application, component, queue)
        rabbitmq_detailed_queue_messages_ready{job="orlop-broker", ${watched}}
    )
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: Jobs have failed in all attempts.
    description: >-
      {{ printf "%.0f" $value }} jobs are in the queue {{ $labels.queue }} of
      {{ $labels.application }} in namespace {{ $labels.namespace }}.

# The operator also reports a database without pods, and the nodes of PostgreSQL also report without the
# operator. A member of MongoDB that does not answer has only the metric `up`, and `set` is its shard.
- alert: OrlopPrimaryMissing
  expr: |-
    max by (namespace, application, component, set) (
      orlop_postgres_up{${operator}, ${watched}} or orlop_database_primary{job="orlop-database", ${watched}}
      or orlop_mongodb_primary{${operator}, ${watched}} or orlop_mongodb_up{${operator}, ${watched}}
    ) == 0
    unless on (namespace, application, component)
      orlop_status_ready{${operator}, ${watched}, kind="DatabaseTier", reason="Restoring"}
  for: ${forSeconds}s
  labels: {severity: critical}
  annotations:
    summary: A database has no primary.
    description: >-
      No node of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} accepts writes.

# A standby without a running pod has no metrics. While the primary runs, these reasons are about a standby.
- alert: OrlopStandbyMissing
  expr: |-
    min by (namespace, application, component) (
      orlop_database_primary{job="orlop-database", ${watched}} + orlop_database_standby{job="orlop-database", ${watched}}
      or orlop_status_ready{${operator}, ${watched}, kind="DatabaseTier",
        reason=~"CrashLooping|DataConflict|Degraded|ImagePullFailed|OutOfMemory|PodsForbidden|ProbeFailing|QuotaExceeded|TypesRefused|Unschedulable|VolumePending"}
    ) == 0
    and on (namespace, application, component) (
      orlop_database_primary{job="orlop-database", ${watched}} or orlop_mongodb_primary{${operator}, ${watched}}
    ) == 1
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: A database has fewer standbys than declared.
    description: >-
      A standby of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} does not get the changes of the primary.

# The limit is four files of the log.
- alert: OrlopStandbyLagging
  expr: |-
    max by (namespace, application, component, standby) (
      orlop_database_standby_lag_bytes{job="orlop-database", ${watched}}
    ) > 64 * 1024 * 1024
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: A standby does not keep up with its primary.
    description: >-
      The standby {{ $labels.standby }} in namespace {{ $labels.namespace }} is
      {{ $value | humanize1024 }}B behind.

- alert: OrlopArchiveFailing
  expr: |-
    max by (namespace, application, component) (
      orlop_database_archive_waiting_seconds{job="orlop-database", ${watched}}
    ) > ${forSeconds}
  labels: {severity: critical}
  annotations:
    summary: The changes of a database do not reach the store of its backups.
    description: >-
      A change of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} has waited for {{ $value | humanizeDuration }}. The log fills the
      volume of the primary.

# `Starting` lasts until the first backup is complete, which can take hours.
- alert: OrlopDataNotProtected
  expr: |-
    max by (namespace, application, component) (
      orlop_database_backup_failing{job="orlop-database", ${watched}}
      or 1 - orlop_status_data_protected{${operator}, ${watched}, reason!="Starting"}
      or 1 - orlop_status_data_protected{${operator}, ${watched}, reason="Starting"}
        and on (namespace, name) orlop_status_data_protected{${operator}, ${watched}, reason="Starting"} offset 6h
    ) == 1
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: The backups of a database or a volume do not work.
    description: >-
      A restore of {{ $labels.application }}/{{ $labels.component }} in namespace
      {{ $labels.namespace }} may fail. Its condition `DataProtected` names the cause.

# The pod of a node keeps its name, but that of a backup server does not.
- alert: OrlopDatabaseVolumeNearlyFull
  expr: |-
    100 * max by (namespace, application, component, volume) (label_replace(
      1 - orlop_database_volume_free_bytes{job="orlop-database", ${watched}}
        / orlop_database_volume_bytes{job="orlop-database", ${watched}},
      "volume", "$1$2", "pod", "(.+-(?:pg|mongo)-backup)-.+|(.+)"
    ) or label_replace(
      orlop_mongodb_volume_used_bytes{${operator}, ${watched}} / orlop_mongodb_volume_bytes{${operator}, ${watched}},
      "volume", "$1", "member", "(.+)"
    )) > 85
  for: ${forSeconds}s
  labels: {severity: warning}
  annotations:
    summary: A volume of a database or of its backups is nearly full.
    description: >-
      {{ printf "%.0f" $value }}% of the volume of {{ $labels.volume }} in namespace
      {{ $labels.namespace }} is used.
