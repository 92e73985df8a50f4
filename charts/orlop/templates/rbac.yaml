# Permissions for applications. The operator cannot list Secrets. It reads those that an application
# names, and creates and deletes its own.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "orlop.operator" . }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules:
- apiGroups: [orlop.dev]
  resources: [appplatforms, backups, restores]
  verbs: [get, list, watch]
- apiGroups: [orlop.dev]
  resources: [appservices, brokertiers, cachetiers, databasetiers, workerpools]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [orlop.dev]
  resources:
  - appplatforms/status
  - appservices/status
  - backups/status
  - brokertiers/status
  - cachetiers/status
  - databasetiers/status
  - restores/status
  - workerpools/status
  verbs: [patch]
# Needed to create objects whose owner reference has `blockOwnerDeletion`.
- apiGroups: [orlop.dev]
  resources:
  - appplatforms/finalizers
  - appservices/finalizers
  - brokertiers/finalizers
  - cachetiers/finalizers
  - databasetiers/finalizers
  - restores/finalizers
  - workerpools/finalizers
  verbs: [update]
- apiGroups: [apps]
  resources: [deployments, statefulsets, controllerrevisions]
  verbs: [get, list, watch, create, patch, delete]
# Migrations and checks of releases.
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
# Creates the volumes of services and workers, and expands those of data services. The operator never deletes them.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, create, patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch, create, patch, delete]
# The operator changes no pod. It needs `patch` to grant it to the nodes of a database, which label
# themselves as primary or standby.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, patch]
# The account of these nodes. Without `escalate` and `bind`, the operator can grant only rights that it has.
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, list, watch, create, patch, delete]
# Read before the start of a new revision.
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [get, list, watch]
# Read before an old revision is stopped, because they show which pods get requests.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
# Some reasons why a pod does not start are only in its events.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create]
{{- if .Values.operator.additional }}
# The label of a namespace names its operator.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
{{- end }}
{{- if .Values.operator.watchNamespaces }}
{{- range .Values.operator.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "orlop.operator" $ }}
  namespace: {{ . }}
  labels: {{- include "orlop.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "orlop.operator" $ }}
subjects:
- kind: ServiceAccount
  name: {{ include "orlop.serviceAccount" $ }}
  namespace: {{ $.Release.Namespace }}
{{- end }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "orlop.operator" . }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "orlop.operator" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "orlop.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
{{- end }}
{{- if or .Values.rbac.listNodes (not .Values.operator.watchNamespaces) }}
---
# The labels of the nodes show whether the cluster has zones. Before Kubernetes 1.35 they are also the
# only source of the zone of a pod.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "orlop.operator" . }}-nodes
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "orlop.operator" . }}-nodes
  labels: {{- include "orlop.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "orlop.operator" . }}-nodes
subjects:
- kind: ServiceAccount
  name: {{ include "orlop.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
{{- end }}
---
# Lease for the leader election. Kubernetes cannot limit `create` to a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "orlop.operator" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ include "orlop.ofOperators" (dict "root" . "field" "lease" "separator" ", ") }}]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "orlop.operator" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "orlop.operator" . }}-lease
subjects:
- kind: ServiceAccount
  name: {{ include "orlop.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
