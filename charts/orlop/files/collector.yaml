# The part of the collector's configuration that depends on no value. templates/_collector.tpl adds the
# files to read and the addresses of the targets. It removes each component and pipeline whose name
# contains that of a search server without an address.
#
# The exporters for search servers take a batch from their queue even if the server did not get it. So
# they have no queue. An exporter for OTLP has it, and relays each batch over the loopback interface
# until they succeed.
extensions:
  health_check: {endpoint: "[${env:POD_IP}]:13133"}
  # Read positions and queues survive a restart.
  file_storage:
    directory: /var/lib/collector
    compaction: {directory: /var/lib/collector, on_start: true, on_rebound: true}

receivers:
  filelog:
    start_at: beginning
    storage: file_storage
    include_file_name: false
    include_file_path: true
    # The kubelet compresses files that were already read under their first name.
    exclude: [/var/log/pods/*/*/*.gz, /var/log/pods/*/*/*.tmp]
    retry_on_failure: {enabled: true, max_elapsed_time: 0}
    operators:
    # Joins the parts of lines above 16 KiB.
    - {type: container, max_log_size: 1MiB}
    - {type: remove, field: 'attributes["log.file.path"]'}
    - {type: remove, field: attributes.logtag, on_error: send_quiet}
  otlp:
    protocols:
      grpc: {endpoint: "[${env:POD_IP}]:4317"}
      http: {endpoint: "[${env:POD_IP}]:4318"}
  otlp/elasticsearch:
    protocols: {http: {endpoint: "127.0.0.1:4320"}}
  otlp/opensearch:
    protocols: {http: {endpoint: "127.0.0.1:4321"}}

processors:
  memory_limiter: {check_interval: 1s, limit_percentage: 80, spike_limit_percentage: 20}
  k8s_attributes:
    # Otherwise the first lines after a start have no labels and are dropped.
    wait_for_metadata: true
    wait_for_metadata_timeout: 2m
    filter: {node_from_env_var: NODE_NAME}
    pod_association:
    - sources: [{from: resource_attribute, name: k8s.pod.uid}]
    - sources: [{from: connection}]
    extract:
      metadata: [k8s.namespace.name, k8s.pod.name, k8s.node.name]
      # Only these labels: `app` and `app.kubernetes.io/name` cannot be fields of one index.
      labels:
      - {key: app.kubernetes.io/part-of, tag_name: service.namespace}
      - {key: app.kubernetes.io/name, tag_name: service.name}
      - {key: orlop.dev/revision, tag_name: service.version}
      - {key: orlop.dev/owner-name, tag_name: orlop.owner}
  filter/orlop:
    logs:
      log_record:
      - resource.attributes["orlop.owner"] == nil and resource.attributes["service.name"] != "orlop-operator"

  # The line stays text. As fields, the JSON of two programs could have two types for one name, and a
  # search server would reject one of them.
  transform/lines:
    error_mode: silent
    log_statements:
    - context: resource
      statements:
      - set(resource.attributes["service.namespace"], resource.attributes["orlop.owner"])
        where resource.attributes["service.namespace"] == nil
      - set(resource.attributes["service.name"], resource.attributes["k8s.container.name"])
        where resource.attributes["service.name"] == nil
    - context: log
      statements:
      - merge_maps(log.cache, ParseJSON(log.body), "upsert") where HasPrefix(log.body, "{")
      - set(log.trace_id.string, log.cache["traceId"]) where IsString(log.cache["traceId"])
      - set(log.trace_id.string, log.cache["trace_id"]) where IsString(log.cache["trace_id"])
      - set(log.span_id.string, log.cache["span_id"]) where IsString(log.cache["span_id"])
      - set(log.severity_text, ToUpperCase(log.cache["level"])) where IsString(log.cache["level"])

  # A line with `span_end` is also a span. It is rewritten as OTLP for the connector `otlpjson`.
  filter/spans:
    logs:
      log_record:
      - not IsMatch(log.body, "\"span_end\":\"[0-9]")
  transform/spans:
    error_mode: silent
    log_statements:
    - context: log
      statements:
      - 'set(log.cache, {"parent_span_id": "", "error": "", "status": 0, "sql": "", "queue": ""})'
      - merge_maps(log.cache, ParseJSON(log.body), "upsert")
      - set(log.cache["end"], Int(Double(log.cache["span_end"]) * 1000000.0) * 1000)
      - set(log.cache["start"], log.cache["end"] - Int(Double(log.cache["seconds"]) * 1000000.0) * 1000)
      - set(log.cache["code"], 0)
      - set(log.cache["code"], 2) where log.cache["error"] != "" or log.cache["status"] >= 500
      - set(log.body, "")
      - >-
        set(log.body, String({"resourceSpans": [{
        "resource": {"attributes": [
        {"key": "k8s.pod.uid", "value": {"stringValue": resource.attributes["k8s.pod.uid"]}}]},
        "scopeSpans": [{"spans": [{
        "traceId": log.cache["trace_id"],
        "spanId": log.cache["span_id"],
        "parentSpanId": log.cache["parent_span_id"],
        "name": log.cache["span_name"],
        "kind": Concat(["SPAN_KIND", ToUpperCase(log.cache["span_kind"])], "_"),
        "startTimeUnixNano": String(log.cache["start"]),
        "endTimeUnixNano": String(log.cache["end"]),
        "status": {"code": log.cache["code"], "message": log.cache["error"]},
        "attributes": [
        {"key": "http.response.status_code", "value": {"intValue": Int(log.cache["status"])}},
        {"key": "db.query.text", "value": {"stringValue": log.cache["sql"]}},
        {"key": "messaging.destination.name", "value": {"stringValue": log.cache["queue"]}}]
        }]}]}]}))
  filter/converted:
    logs:
      log_record:
      - log.body == ""
  transform/attributes:
    trace_statements:
    - delete_key(span.attributes, "http.response.status_code") where span.attributes["http.response.status_code"] == 0
    - delete_key(span.attributes, "db.query.text") where span.attributes["db.query.text"] == ""
    - delete_key(span.attributes, "messaging.destination.name") where span.attributes["messaging.destination.name"] == ""

  # Attributes become one text, so that their names and types cannot conflict in the index.
  transform/opensearch_fallback:
    error_mode: ignore
    log_statements:
    - &resource_as_text
      context: resource
      statements:
      - set(resource.cache["text"], String(resource.attributes))
      - keep_keys(resource.attributes, ["service.namespace", "service.name", "service.version", "orlop.owner",
        "k8s.namespace.name", "k8s.pod.name", "k8s.container.name", "k8s.node.name"])
      - set(resource.attributes["text"], resource.cache["text"])
    - &scope_as_text
      context: scope
      statements:
      - set(scope.cache["text"], String(scope.attributes))
      - 'set(scope.attributes, {"text": scope.cache["text"]})'
    - context: log
      statements:
      - set(log.cache["text"], String(log.attributes))
      - 'set(log.attributes, {"text": log.cache["text"]})'
    trace_statements:
    - *resource_as_text
    - *scope_as_text
    - context: span
      statements:
      - set(span.cache["text"], String(span.attributes))
      - 'set(span.attributes, {"text": span.cache["text"]})'
    - context: spanevent
      statements:
      - set(spanevent.cache["text"], String(spanevent.attributes))
      - 'set(spanevent.attributes, {"text": spanevent.cache["text"]})'

connectors:
  forward/spans: {}
  otlpjson: {}
  # The exporter for OpenSearch reports an outage like a rejected record, as a permanent error. A second
  # attempt with attributes as text tells them apart. If it fails too, this connector returns a
  # temporary error.
  failover/opensearch_logs: &failover
    priority_levels: [[logs/opensearch_regular], [logs/opensearch_fallback]]
    # The next batch starts at the first level again.
    retry_interval: 1ms
    sending_queue: {enabled: false}
  failover/opensearch_traces:
    <<: *failover
    priority_levels: [[traces/opensearch_regular], [traces/opensearch_fallback]]

exporters:
  # The template appends the protocol to this name.
  otlp:
    # The default for gRPC is 5 s, which a full batch can exceed on a slow link.
    timeout: 30s
    retry_on_failure: &retry {initial_interval: 1s, max_interval: 15s, max_elapsed_time: 0}
    sending_queue: &queue
      storage: file_storage
      sizer: bytes
      queue_size: 200000000
      block_on_overflow: true
      num_consumers: 2
      # Receivers of gRPC accept 4 MiB by default.
      batch: {flush_timeout: 1s, sizer: bytes, min_size: 1000000, max_size: 3000000}

  # Records from files have fixed fields. Those that programs send by OTLP can have any, so they have
  # queues of their own, and one that always fails is given up.
  otlp_http/elasticsearch_pods: &relay
    endpoint: http://127.0.0.1:4320
    compression: none
    # A search server waits one minute for a shard.
    timeout: 2m
    retry_on_failure: *retry
    sending_queue: *queue
  otlp_http/elasticsearch_programs: &limited_relay
    <<: *relay
    retry_on_failure: {<<: *retry, max_elapsed_time: 1h}
  otlp_http/opensearch_pods: {<<: *relay, endpoint: "http://127.0.0.1:4321"}
  otlp_http/opensearch_programs: {<<: *limited_relay, endpoint: "http://127.0.0.1:4321"}

  elasticsearch:
    sending_queue: {enabled: false}
    # These attempts outlast the timeout of the relay, because the exporter drops single records after
    # the last one. Its delay overflows from the 38th on.
    retry: {max_retries: 30, max_interval: 15s, retry_on_status: [429, 502, 503, 504]}
  opensearch: &opensearch
    logs_index: ss4o_logs-orlop
    logs_index_time_format: yyyy.MM.dd
    traces_index: ss4o_traces-orlop
    traces_index_time_format: yyyy.MM.dd
    sending_queue: {enabled: false}
    # It would only repeat the first of the records that have failed.
    retry_on_failure: {enabled: false}
  opensearch/fallback:
    <<: *opensearch
    logs_index: ss4o_logs-orlop-fallback
    traces_index: ss4o_traces-orlop-fallback

service:
  extensions: [health_check, file_storage]
  telemetry:
    logs: {encoding: json}
    metrics:
      readers:
      # Without the brackets, an address that ends with `::` is read as a map.
      - pull: {exporter: {prometheus: {host: "[${env:POD_IP}]", port: 8888}}}
  pipelines:
    logs/pods:
      receivers: [filelog]
      processors: [memory_limiter, k8s_attributes, filter/orlop, transform/lines]
      exporters: [forward/spans]
    logs/spans:
      receivers: [forward/spans]
      processors: [filter/spans, transform/spans, filter/converted]
      exporters: [otlpjson]
    traces/pods:
      receivers: [otlpjson]
      processors: [k8s_attributes, transform/attributes]
      exporters: []
    logs/otlp:
      receivers: [otlp]
      processors: [memory_limiter, k8s_attributes]
      exporters: []
    traces/otlp:
      receivers: [otlp]
      processors: [memory_limiter, k8s_attributes]
      exporters: []

    logs/elasticsearch: {receivers: [otlp/elasticsearch], exporters: [elasticsearch]}
    traces/elasticsearch: {receivers: [otlp/elasticsearch], exporters: [elasticsearch]}

    logs/opensearch: {receivers: [otlp/opensearch], exporters: [failover/opensearch_logs]}
    logs/opensearch_regular: {receivers: [failover/opensearch_logs], exporters: [opensearch]}
    logs/opensearch_fallback:
      receivers: [failover/opensearch_logs]
      processors: [transform/opensearch_fallback]
      exporters: [opensearch/fallback]
    traces/opensearch: {receivers: [otlp/opensearch], exporters: [failover/opensearch_traces]}
    traces/opensearch_regular: {receivers: [failover/opensearch_traces], exporters: [opensearch]}
    traces/opensearch_fallback:
      receivers: [failover/opensearch_traces]
      processors: [transform/opensearch_fallback]
      exporters: [opensearch/fallback]
