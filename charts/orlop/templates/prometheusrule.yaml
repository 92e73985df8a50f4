{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- $settings := . }}

{{- /* The longer interval of the monitors, in seconds. */}}
{{- $interval := 0 }}
{{- range $name := list "serviceMonitor" "podMonitor" }}
{{- $monitor := get $.Values.metrics $name | default dict }}
{{- if not $monitor.enabled }}
{{- fail (printf "metrics.prometheusRule needs the metrics that the monitors collect; set metrics.%s.enabled" $name) }}
{{- end }}
{{- $text := required (include "orlop.missing" (print $name ".interval")) $monitor.interval }}
{{- $interval = max $interval (mul (regexFind "[0-9]+" $text | atoi) (ternary 60 1 (hasSuffix "m" $text))) }}
{{- end }}

{{- $variables := dict }}
{{- range $name := list "forSeconds" "errorPercent" "latencySeconds" "backlogSeconds" "releaseSeconds" }}
{{- $_ := set $variables $name (get $settings $name | required (include "orlop.missing" (print "prometheusRule." $name)) | toJson) }}
{{- end }}
{{- /* A rate survives a failed scrape, and contains a retry of the operator, which waits up to 30s. */}}
{{- $window := max 45 (mul 4 $interval) }}
{{- $_ := set $variables "window" (printf "%ds" $window) }}
{{- /* A single event stays in a rate for the whole window, and must not fire an alert. */}}
{{- $_ := set $variables "rateForSeconds" (max .forSeconds (add $window $interval $interval) | toString) }}
{{- $jobs := include "orlop.ofOperators" (dict "root" $ "field" "job" "separator" "|") }}
{{- $_ := set $variables "operator" (printf "job%s%q" (ternary "=~" "=" (contains "|" $jobs)) $jobs) }}
{{- /* The leader of one operator must not hide that another has none. */}}
{{- $absent := list }}
{{- range splitList "|" $jobs }}
{{- $none := printf "absent(leader_election_master_status{job=%q, namespace=%q} == 1)" . $.Release.Namespace }}
{{- $absent = append $absent (printf `label_replace(%s, "job", %q, "", "")` $none .) }}
{{- end }}
{{- $_ := set $variables "noLeader" (join " or " $absent) }}
{{- $_ := set $variables "operatorNamespace" $.Release.Namespace }}
{{- $_ := set $variables "watched" (printf "namespace=~%q" (join "|" $.Values.operator.watchNamespaces | default ".+")) }}

{{- $text := $.Files.Get "files/alerts.yaml" }}
{{- range $name, $value := $variables }}
{{- $text = replace (printf "${%s}" $name) $value $text }}
{{- end }}

{{- $rules := list }}
{{- $unknown := .disabled | default list }}
{{- range fromYamlArray $text }}
{{- $unknown = without $unknown .alert }}
{{- if $settings.runbookUrl }}
{{- $_ := set .annotations "runbook_url" (printf "%s#%s" $settings.runbookUrl (lower .alert)) }}
{{- else }}
{{- $_ := set .annotations "runbook" (printf "docs/alerts.md#%s" (lower .alert)) }}
{{- end }}
{{- if not (has .alert ($settings.disabled | default list)) }}
{{- $rules = append $rules . }}
{{- end }}
{{- end }}
{{- with $unknown }}
{{- fail (printf "metrics.prometheusRule.disabled contains unknown alerts: %s; docs/alerts.md lists all names" (join ", " .)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "orlop.fullname" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "orlop.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  - name: orlop
    rules: {{- toYaml $rules | nindent 4 }}
{{- end }}
{{- end }}
