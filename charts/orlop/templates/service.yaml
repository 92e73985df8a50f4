{{- range include "orlop.operators" . | fromJsonArray }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .job }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "orlop.labels" $ | nindent 4 }}
spec:
  selector: {{- include "orlop.selector" .instance | nindent 4 }}
  ports:
  - name: http
    port: 8080
    targetPort: http
{{- end }}
