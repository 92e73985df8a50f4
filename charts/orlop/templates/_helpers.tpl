{{- define "orlop.fullname" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "orlop.operator" -}}
{{ include "orlop.fullname" . }}-operator
{{- end -}}

{{/*
The main operator and the additional ones, as a list in JSON. `name` is that of the Deployment, and `job`
that of the Service and the label of the metrics. The selector of a Deployment cannot change, so the
pods differ in a label that it has always had: `instance`.
*/}}
{{- define "orlop.operators" -}}
{{- $main := include "orlop.operator" . }}
{{- $all := list }}
{{- $names := list }}
{{- range .Values.operator.additional }}
{{- if $.Values.operator.watchNamespaces }}
{{- fail "operator.additional divides the whole cluster; remove it or operator.watchNamespaces" }}
{{- else if has .name $names }}
{{- fail (printf "operator.additional has the name %s twice" .name) }}
{{- else if gt (len (printf "%s-%s-metrics" $main .name)) 63 }}
{{- fail (printf "operator.additional: the Service %s-%s-metrics would have more than 63 characters; choose a shorter name" $main .name) }}
{{- end }}
{{- $names = append $names .name }}
{{- $all = append $all (dict
  "name" (printf "%s-%s" $main .name)
  "job" (printf "%s-%s-metrics" $main .name)
  "instance" (printf "%s.%s" $.Release.Name .name)
  "lease" (printf "%s-%s" $.Values.operator.leaseName .name)
  "share" (list (print "--operator-name=" .name))
  "resources" (mergeOverwrite (deepCopy ($.Values.resources | default dict)) (.resources | default dict))) }}
{{- end }}
{{- $share := list }}
{{- range $names }}
{{- $share = append $share (print "--additional-operator=" .) }}
{{- end }}
{{- prepend $all (dict
  "name" $main
  "job" (print $main "-metrics")
  "instance" .Release.Name
  "lease" .Values.operator.leaseName
  "share" $share
  "resources" .Values.resources) | toJson }}
{{- end -}}

{{/* The value of `field` for each operator, with `separator` between them. */}}
{{- define "orlop.ofOperators" -}}
{{- range $index, $operator := include "orlop.operators" .root | fromJsonArray }}
{{- if $index }}{{ $.separator }}{{ end }}{{ get $operator $.field }}
{{- end }}
{{- end -}}

{{/* `helm upgrade --reuse-values` ignores the defaults that a newer chart has added. */}}
{{- define "orlop.missing" -}}
metrics.{{ . }} is missing; set it, or upgrade with --reset-then-reuse-values instead of --reuse-values
{{- end -}}

{{- define "orlop.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (include "orlop.operator" .) }}
{{- end -}}

{{/* The argument is the name of the release, or the `instance` of an operator. */}}
{{- define "orlop.selector" -}}
app.kubernetes.io/name: orlop-operator
app.kubernetes.io/instance: {{ . }}
{{- end -}}

{{- define "orlop.labels" -}}
{{ include "orlop.selector" .Release.Name }}
{{ include "orlop.origin" . }}
{{- end -}}

{{- define "orlop.origin" -}}
app.kubernetes.io/part-of: orlop
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The image with the name `name` in the values `images`, from their registry. */}}
{{- define "orlop.image" -}}
{{- $image := get .images .name -}}
{{- if and .images.registry (hasPrefix "orlop-" (base $image)) -}}
{{- $image = printf "%s/%s" (trimSuffix "/" .images.registry) (base $image) -}}
{{- end -}}
{{- $image | quote -}}
{{- end -}}

{{/* Not empty if the cluster gives each pod its user. */}}
{{- define "orlop.assignsUsers" -}}
{{- $ids := .Values.operator.userIds | default "auto" -}}
{{- if or (eq $ids "assigned") (and (eq $ids "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
true
{{- end -}}
{{- end -}}

{{/* Not empty if the operator reconciles Environments. They need rights in the whole cluster. */}}
{{- define "orlop.hasEnvironments" -}}
{{- if and .Values.operator.environments (not .Values.operator.watchNamespaces) }}true{{ end }}
{{- end }}

{{/* What the viewers and the deployers of an Environment may read. */}}
{{- define "orlop.viewRules" -}}
- apiGroups: [orlop.dev]
  resources: [appplatforms, appservices, backups, brokertiers, cachetiers, databasetiers, environmentnamespaces, restores, workerpools]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [configmaps, events, limitranges, persistentvolumeclaims, pods, resourcequotas, services]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [namespaces, pods/log]
  verbs: [get]
- apiGroups: [apps]
  resources: [controllerrevisions, deployments, replicasets, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [get, list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [get, list, watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch]
{{- end }}
