{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "orlop.operator" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "orlop.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "orlop.selector" $.Release.Name | nindent 6 }}
  endpoints:
  - port: http
    interval: {{ .interval }}
    # The label `namespace` of an object's metrics is that of the object, not that of the operator.
    honorLabels: true
{{- end }}
{{- end }}
