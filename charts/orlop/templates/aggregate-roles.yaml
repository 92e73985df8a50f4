{{- if .Values.rbac.aggregate }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "orlop.fullname" . }}-view
  labels:
    {{- include "orlop.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [orlop.dev]
  resources: [appplatforms, appservices, backups, brokertiers, cachetiers, databasetiers, environmentnamespaces, restores, workerpools]
  verbs: [get, list, watch]
- apiGroups: [orlop.dev]
  resources:
  - appplatforms/status
  - appservices/status
  - appservices/scale
  - backups/status
  - brokertiers/status
  - cachetiers/status
  - databasetiers/status
  - restores/status
  - workerpools/status
  - workerpools/scale
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "orlop.fullname" . }}-edit
  labels:
    {{- include "orlop.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [orlop.dev]
  resources: [appplatforms, appservices, backups, brokertiers, cachetiers, databasetiers, restores, workerpools]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [orlop.dev]
  resources: [appservices/scale, workerpools/scale]
  verbs: [update, patch]
{{- end }}
