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

{{/* files/collector.yaml with the files to read and the targets. */}}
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

{{- $targets := include "orlop.collector.targets" . | fromJson -}}
{{- $pipelines := $config.service.pipelines -}}
{{- range $server := list "elasticsearch" "opensearch" -}}
{{- range $section := list $config.receivers $config.processors $config.connectors $config.exporters $pipelines -}}
{{- range keys $section -}}
{{- if and (contains $server .) (not (hasKey $targets $server)) -}}
{{- $_ := unset $section . -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $exporters := $config.exporters -}}
{{- range $name, $target := $targets -}}
{{- $client := include "orlop.collector.client" (list $name $target) | fromJson -}}
{{- $queues := dict "pods" (printf "otlp_http/%s_pods" $name) "otlp" (printf "otlp_http/%s_programs" $name) -}}
{{- if eq $name "opensearch" -}}
{{- $_ := set $exporters.opensearch "http" $client -}}
{{- $_ := set (get $exporters "opensearch/fallback") "http" $client -}}
{{- else if eq $name "elasticsearch" -}}
{{- $_ := merge $exporters.elasticsearch $client -}}
{{- else -}}
{{- $exporter := printf "otlp_%s" $target.protocol -}}
{{- $_ := set $exporters $exporter (merge $client $exporters.otlp) -}}
{{- $queues = dict "pods" $exporter "otlp" $exporter -}}
{{- end -}}
{{- range $origin, $queue := $queues -}}
{{- range list "logs" "traces" -}}
{{- $pipeline := get $pipelines (printf "%s/%s" . $origin) -}}
{{- $_ := set $pipeline "exporters" (append $pipeline.exporters $queue) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := unset $exporters "otlp" -}}
{{- toPrettyJson $config -}}
{{- end -}}

{{/* The settings of the connection to a target. The argument is a list of its name and its values. */}}
{{- define "orlop.collector.client" -}}
{{- $name := first . -}}
{{- $target := last . -}}
{{- /* The collector expands `$`. */ -}}
{{- $client := dict "endpoint" (replace "$" "$$" $target.url) -}}
{{- if $target.authorizationSecret -}}
{{- $_ := set $client "headers" (dict "Authorization" (printf "${env:%s_AUTHORIZATION}" (upper $name))) -}}
{{- end -}}
{{- if $target.caSecret -}}
{{- $_ := set $client "tls" (dict "ca_file" (printf "/etc/ca/%s/ca.crt" $name)) -}}
{{- end -}}
{{- if eq (get $target "protocol") "grpc" -}}
{{- /* The collector does not start with a path or without a port, and uses TLS also for `http://`. */ -}}
{{- $url := trimSuffix "/" $client.endpoint -}}
{{- if not (regexMatch "^https?://[^/]+:[0-9]+$" $url) -}}
{{- fail "collector.otlp.url needs a port and no path for gRPC; write it like http://tempo.monitoring:4317" -}}
{{- end -}}
{{- $_ := set $client "endpoint" $url -}}
{{- if hasPrefix "http://" $url -}}
{{- if $target.caSecret -}}
{{- fail "collector.otlp.caSecret needs TLS; start collector.otlp.url with https://" -}}
{{- end -}}
{{- $_ := set $client "tls" (dict "insecure" true) -}}
{{- end -}}
{{- end -}}
{{- toJson $client -}}
{{- end -}}
