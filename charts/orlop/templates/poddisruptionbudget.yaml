{{- if gt (int .Values.replicas) 1 }}
{{- range include "orlop.operators" . | fromJsonArray }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "orlop.labels" $ | nindent 4 }}
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "orlop.selector" .instance | nindent 6 }}
{{- end }}
{{- end }}
