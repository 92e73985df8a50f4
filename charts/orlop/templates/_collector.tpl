{{/* The targets of the collector that have an address, by name. */}}
{{- define "orlop.collector.targets" -}}
{{- $targets := dict -}}
{{- range $name, $target := pick .Values.collector "elasticsearch" "opensearch" "otlp" -}}
{{- if $target.url -}}
{{- $_ := set $targets $name $target -}}
{{- end -}}
{{- end -}}
{{- if not $targets -}}
{{- fail "the collector has no target; set collector.opensearch.url, collector.elasticsearch.url or collector.otlp.url" -}}
{{- end -}}
{{- toJson $targets -}}
{{- end -}}

{{/* files/collector.yaml with the files to read and the exporters. */}}
{{- define "orlop.collector.config" -}}
{{- $config := .Files.Get "files/collector.yaml" | fromYaml -}}
{{- $files := list -}}
{{- $namespaces := list "*" -}}
{{- with .Values.operator.watchNamespaces -}}
{{- $namespaces = append . $.Release.Namespace | uniq -}}
{{- end -}}
{{- range $namespaces -}}
{{- /* A file that the kubelet has rotated has a suffix, and may have unread lines. */ -}}
{{- $files = append $files (printf "/var/log/pods/%s_*/*/*.log*" .) -}}
{{- end -}}
{{- $_ := set $config.receivers.filelog "include" $files -}}

{{- $exporters := dict -}}
{{- $batch := dict "flush_timeout" "1s" "sizer" "bytes" "min_size" 1000000 "max_size" 3000000 -}}
{{- $queue := dict "storage" "file_storage" "sizer" "bytes" "queue_size" 200000000 "block_on_overflow" true "num_consumers" 2 "batch" $batch -}}
{{- $retry := dict "max_elapsed_time" 0 "initial_interval" "1s" "max_interval" "15s" -}}
{{- range $name, $target := include "orlop.collector.targets" . | fromJson -}}
{{- /* The collector expands `$`. */ -}}
{{- $client := dict "endpoint" (replace "$" "$$" $target.url) -}}
{{- if $target.authorizationSecret -}}
{{- $_ := set $client "headers" (dict "Authorization" (printf "${env:%s_AUTHORIZATION}" (upper $name))) -}}
{{- end -}}
{{- if $target.caSecret -}}
{{- $_ := set $client "tls" (dict "ca_file" (printf "/etc/ca/%s/ca.crt" $name)) -}}
{{- end -}}
{{- $exporter := dict "sending_queue" $queue -}}
{{- if eq $name "opensearch" -}}
{{- $_ := merge $exporter (dict "http" $client "retry_on_failure" $retry "logs_index" "ss4o_logs-orlop" "traces_index" "ss4o_traces-orlop" "logs_index_time_format" "yyyy.MM.dd" "traces_index_time_format" "yyyy.MM.dd") -}}
{{- else if eq $name "elasticsearch" -}}
{{- $_ := merge $exporter $client (dict "retry" (dict "max_retries" 20 "max_interval" "15s")) -}}
{{- else -}}
{{- $_ := merge $exporter $client (dict "retry_on_failure" $retry) -}}
{{- $name = printf "otlp_%s" $target.protocol -}}
{{- end -}}
{{- $_ := set $exporters $name $exporter -}}
{{- end -}}
{{- $_ := set $config "exporters" $exporters -}}
{{- range list "logs/export" "traces/export" -}}
{{- $_ := set (get $config.service.pipelines .) "exporters" (keys $exporters | sortAlpha) -}}
{{- end -}}
{{- toPrettyJson $config -}}
{{- end -}}
