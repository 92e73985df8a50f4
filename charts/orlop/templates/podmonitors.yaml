{{- with .Values.metrics.podMonitor }}
{{- if .enabled }}
{{- $monitor := . }}
{{- range $name, $pods := $.Files.Get "files/pods.yaml" | fromYaml }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "orlop.fullname" $ }}-{{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "orlop.labels" $ | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- with $.Values.operator.watchNamespaces }}
    matchNames: {{ toJson . }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/managed-by: orlop
      orlop.dev/owner-kind: {{ $pods.ownerKind }}
    matchExpressions:
    - key: batch.kubernetes.io/controller-uid
      operator: DoesNotExist
  podMetricsEndpoints:
  - interval: {{ required (include "orlop.missing" "podMonitor.interval") $monitor.interval }}
    {{- toYaml $pods.endpoint | nindent 4 }}
    relabelings:
    {{- with $pods.annotation }}
    - action: keep
      sourceLabels: [__meta_kubernetes_pod_annotationpresent_{{ regexReplaceAll "\\W" . "_" }}]
      regex: "true"
    {{- end }}
    - action: replace
      targetLabel: job
      replacement: orlop-{{ $name }}
    # An object outside an application is its own application.
    - action: replace
      sourceLabels:
      - __meta_kubernetes_pod_label_app_kubernetes_io_part_of
      - __meta_kubernetes_pod_label_orlop_dev_owner_name
      regex: ;?([^;]+).*
      targetLabel: application
    - action: replace
      sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name]
      targetLabel: component
    - action: replace
      sourceLabels: [__meta_kubernetes_pod_label_orlop_dev_revision]
      targetLabel: revision
{{- end }}
{{- end }}
{{- end }}
