{{- with .Values.collector }}
{{- if .enabled }}
{{- $name := printf "%s-collector" (include "orlop.fullname" $) }}
{{- $namespace := .namespace | default $.Release.Namespace }}
{{- $selector := dict "app.kubernetes.io/name" "orlop-collector" "app.kubernetes.io/instance" $.Release.Name }}
{{- $labels := merge (deepCopy $selector) (include "orlop.labels" $ | fromYaml) }}
{{- $metadata := dict "name" $name "namespace" $namespace "labels" $labels }}
{{- $targets := include "orlop.collector.targets" $ | fromJson }}
{{- $config := include "orlop.collector.config" $ }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- toYaml (omit $metadata "namespace") | nindent 2 }}
rules:
# The labels of pods name the application, the component and the revision.
- apiGroups: [""]
  resources: [pods, namespaces]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{- toYaml (omit $metadata "namespace") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $namespace }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- toYaml $metadata | nindent 2 }}
data:
  config.yaml: | {{- $config | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector: {{- toYaml $selector | nindent 4 }}
  # A collector only knows the pods of its node.
  internalTrafficPolicy: Local
  ports:
  - {name: otlp-grpc, port: 4317, appProtocol: grpc}
  - {name: otlp-http, port: 4318}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml (merge dict $labels (.podLabels | default dict)) | nindent 8 }}
      annotations:
        orlop.dev/config: {{ sha256sum $config | quote }}
        {{- with .podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with .priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      nodeSelector: {kubernetes.io/os: linux}
      # Applications can run on nodes with any taint.
      tolerations: [{operator: Exists}]
      {{- with $.Values.images.pullSecrets }}
      imagePullSecrets:
      {{- range . }}
      - name: {{ . }}
      {{- end }}
      {{- end }}
      securityContext:
        # Root owns the logs of pods.
        runAsUser: 0
        runAsGroup: 0
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: collector
        image: {{ .image }}
        args: [--config=/etc/collector/config.yaml]
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- range $target, $settings := $targets }}
        {{- with $settings.authorizationSecret }}
        - name: {{ upper $target }}_AUTHORIZATION
          valueFrom: {secretKeyRef: {name: {{ quote . }}, key: authorization}}
        {{- end }}
        {{- end }}
        ports:
        - {name: otlp-grpc, containerPort: 4317}
        - {name: otlp-http, containerPort: 4318}
        - {name: metrics, containerPort: 8888}
        - {name: health, containerPort: 13133}
        readinessProbe:
          httpGet: {path: /, port: health}
          periodSeconds: 5
          timeoutSeconds: 3
        terminationMessagePolicy: FallbackToLogsOnError
        resources: {{- toYaml .resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: logs, mountPath: /var/log/pods, readOnly: true}
        - {name: state, mountPath: /var/lib/collector}
        - {name: config, mountPath: /etc/collector, readOnly: true}
        {{- range $target, $settings := $targets }}
        {{- if $settings.caSecret }}
        - {name: ca-{{ $target }}, mountPath: /etc/ca/{{ $target }}, readOnly: true}
        {{- end }}
        {{- end }}
      volumes:
      - name: logs
        hostPath: {path: /var/log/pods, type: Directory}
      - name: state
        hostPath: {path: /var/lib/{{ $namespace }}_{{ $name }}, type: DirectoryOrCreate}
      - name: config
        configMap: {name: {{ $name }}}
      {{- range $target, $settings := $targets }}
      {{- with $settings.caSecret }}
      - name: ca-{{ $target }}
        secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
      {{- end }}
{{- end }}
{{- end }}
