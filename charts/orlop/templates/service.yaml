apiVersion: v1
kind: Service
metadata:
  name: {{ include "orlop.metricsService" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
spec:
  selector: {{- include "orlop.selector" . | nindent 4 }}
  ports:
  - name: http
    port: 8080
    targetPort: http
