{{- if .Values.networkPolicy.enabled }}
{{- range $operator := include "orlop.operators" . | fromJsonArray }}
{{- with $ }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $operator.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "orlop.selector" $operator.instance | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - port: http
  egress:
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
    # Policies apply to the port of the pod. That of OpenShift's DNS servers is 5353.
    - port: 5353
      protocol: UDP
    - port: 5353
      protocol: TCP
  # The operator reads the state of brokers, caches and workers, and tests the services of releases.
  # EKS allows a cluster IP only if this selector matches the selector of the Service, so it names a
  # label that all of them have.
  - to:
    - namespaceSelector: {}
      podSelector:
        matchExpressions:
        - key: orlop.dev/owner-kind
          operator: Exists
  - ports:
    {{- range .Values.networkPolicy.apiServerPorts }}
    - port: {{ . }}
    {{- end }}
    {{- with .Values.networkPolicy.apiServerCIDRs }}
    to:
    {{- range . }}
    - ipBlock:
        cidr: {{ . }}
    {{- end }}
    {{- end }}
  {{- with .Values.networkPolicy.extraEgress }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
