{{- if include "orlop.hasEnvironments" . }}
# The roles of an Environment. The operator binds them in its namespaces. Only one release can watch the
# whole cluster, so their names are fixed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: orlop-environment-view
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules: {{- include "orlop.viewRules" . | nindent 0 }}
---
# Deployers change pods only through Orlop's kinds, to which the rules of the Environment apply.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: orlop-environment-deploy
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules: {{- include "orlop.viewRules" . | nindent 0 }}
- apiGroups: [orlop.dev]
  resources: [appplatforms, appservices, backups, brokertiers, cachetiers, databasetiers, restores, workerpools]
  verbs: [create, update, patch, delete]
- apiGroups: [orlop.dev]
  resources: [appservices/scale, workerpools/scale]
  verbs: [get, update, patch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create, update, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [create, patch]
# To restart a pod, and to run a job again.
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [delete]
# For `orlop db connect`, `orlop queue` and `orlop cache`.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "orlop.operator" . }}-environments
  labels: {{- include "orlop.labels" . | nindent 4 }}
rules:
- apiGroups: [orlop.dev]
  resources: [environments]
  verbs: [get, list, watch]
- apiGroups: [orlop.dev]
  resources: [environmentnamespaces]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [orlop.dev]
  resources: [environments/status, environmentnamespaces/status]
  verbs: [patch]
- apiGroups: [orlop.dev]
  resources: [environments/finalizers, environmentnamespaces/finalizers]
  verbs: [update]
# The operator never deletes a namespace.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch, create, patch]
- apiGroups: [""]
  resources: [limitranges, resourcequotas]
  verbs: [get, list, watch, create, patch, delete]
{{- /* Without `bind`, the operator can grant only a role whose rights it has. */}}
{{- range $name, $role := dict "environments" (printf "%s-environments" (include "orlop.operator" .)) "grants" "orlop-environment-deploy" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "orlop.operator" $ }}-{{ $name }}
  labels: {{- include "orlop.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
- kind: ServiceAccount
  name: {{ include "orlop.serviceAccount" $ }}
  namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
