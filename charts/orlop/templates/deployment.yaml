{{- range $operator := include "orlop.operators" . | fromJsonArray }}
{{- with $ }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $operator.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  revisionHistoryLimit: 3
  selector:
    matchLabels: {{- include "orlop.selector" $operator.instance | nindent 6 }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        {{- include "orlop.selector" $operator.instance | nindent 8 }}
        {{- include "orlop.origin" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "orlop.serviceAccount" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      # The name of a data service has four dots. With the default of 5, each poll would first ask for it in
      # all search domains.
      dnsConfig:
        options:
        - name: ndots
          value: "4"
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.images.pullSecrets }}
      imagePullSecrets:
      {{- range . }}
      - name: {{ . }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- if not (include "orlop.assignsUsers" .) }}
        runAsUser: 65532
        runAsGroup: 65532
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: {{ include "orlop.image" (dict "images" .Values.images "name" "operator") }}
        imagePullPolicy: {{ .Values.images.pullPolicy }}
        args:
        - --lease-name={{ $operator.lease }}
        - --concurrency={{ .Values.operator.concurrency }}
        - --cluster-domain={{ .Values.operator.clusterDomain }}
        - --log-format={{ .Values.operator.log.format }}
        - --log-filter={{ .Values.operator.log.filter }}
        {{- range .Values.operator.watchNamespaces }}
        - --watch-namespace={{ . }}
        {{- end }}
        {{- range $operator.share }}
        - {{ . }}
        {{- end }}
        {{- if include "orlop.hasEnvironments" . }}
        - --environments
        {{- end }}
        {{- range .Values.networkPolicy.monitoringNamespaces }}
        - --monitoring-namespace={{ . }}
        {{- end }}
        {{- range .Values.networkPolicy.apiServerPorts }}
        - --api-server-port={{ . }}
        {{- end }}
        {{- range .Values.networkPolicy.apiServerCIDRs }}
        - --api-server-cidr={{ . }}
        {{- end }}
        env:
        {{- range $name := list "edge" "postgres" "mongodb" "mongodbBackup" "volumeBackup" "rabbitmq" "valkey" "worker" "api" "cache" "kafka" "kafkaRuntime" }}
        - name: ORLOP_{{ snakecase $name | upper }}_IMAGE
          value: {{ include "orlop.image" (dict "images" $.Values.images "name" $name) }}
        {{- end }}
        {{- with .Values.images.pullSecrets }}
        - name: ORLOP_IMAGE_PULL_SECRETS
          value: {{ join "," . | quote }}
        {{- end }}
        {{- if include "orlop.assignsUsers" . }}
        - name: ORLOP_ASSIGNED_USERS
          value: "true"
        {{- end }}
        - name: ORLOP_COMPONENT
          value: orlop-operator
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: http
          containerPort: 8080
        terminationMessagePolicy: FallbackToLogsOnError
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 5
        livenessProbe:
          httpGet:
            path: /healthz
            port: http
          initialDelaySeconds: 10
          periodSeconds: 10
          failureThreshold: 6
        resources: {{- toYaml $operator.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
      {{- if gt (int .Values.replicas) 1 }}
      topologySpreadConstraints:
      {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
      - topologyKey: {{ . }}
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "orlop.selector" $operator.instance | nindent 12 }}
      {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
