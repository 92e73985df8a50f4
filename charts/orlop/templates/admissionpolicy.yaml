{{- $policy := .Values.rbac.admissionPolicy | default dict }}
{{- if $policy.enabled }}
{{- $protected := $policy.protectedNamespaces | default list }}
{{- range .Values.operator.watchNamespaces }}
{{- $protected = without $protected . }}
{{- end }}
# RBAC grants a verb for all objects of a kind. This policy refuses the writes of the operator that it
# never needs, and with which somebody who has its token would get the rights of others.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "orlop.operator" . }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  # The defaults are written out, so that tools for GitOps find no difference.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: ["", apps, autoscaling, batch, networking.k8s.io, policy, rbac.authorization.k8s.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE, DELETE]
      resources: ["*"]
      scope: "*"
    # The operator has these rights only to grant them to the deployers of Environments.
    - apiGroups: [orlop.dev]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE, DELETE]
      resources: [appplatforms, backups, restores]
      scope: "*"
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [CONNECT]
      resources: [pods/portforward]
      scope: "*"
  matchConditions:
  - name: operator
    expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ include "orlop.serviceAccount" . }}"
  variables:
  - name: kind
    expression: request.kind.kind
  # The pod that the write describes, in a list. For other kinds the list is empty.
  - name: pods
    expression: >-
      object == null ? [] :
      variables.kind == 'CronJob' ? [object.spec.jobTemplate.spec.template.spec] :
      variables.kind in ['Deployment', 'Job', 'StatefulSet'] ? [object.spec.template.spec] : []
  validations:
  {{- with $protected }}
  - expression: {{ printf "!(request.namespace in %s)" (toJson .) | quote }}
    message: the namespace is in rbac.admissionPolicy.protectedNamespaces of Orlop's chart
  {{- end }}
  - expression: request.resource.resource != 'pods'
    message: the operator of Orlop does not change pods
  - expression: request.kind.group != 'orlop.dev'
    message: the operator of Orlop does not change applications, backups and restores
  - expression: >-
      variables.kind != 'Namespace' || oldObject == null || object != null &&
      [object, oldObject].all(it, it.metadata.labels.all(key,
        key in ['pod-security.kubernetes.io/enforce', 'orlop.dev/operator'] ||
        object.metadata.labels[?key] == oldObject.metadata.labels[?key]))
    message: the operator of Orlop changes no label of a namespace but its Pod Security level and its operator
  - expression: >-
      oldObject == null || variables.kind == 'Namespace' ||
      oldObject.metadata.?labels.orValue({}).exists(key, key in ['orlop.dev/owner', 'orlop.dev/owner-kind']) ||
      oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion.startsWith('orlop.dev/'))
    message: the operator of Orlop changes only objects that it has created
  - expression: >-
      object == null || variables.kind != 'Secret' || object.?type.orValue('') != 'kubernetes.io/service-account-token'
    message: the operator of Orlop creates no tokens of ServiceAccounts
  - expression: >-
      object == null || variables.kind != 'RoleBinding' ||
      {{- if include "orlop.hasEnvironments" . }}
      object.roleRef.kind == 'ClusterRole' && object.roleRef.name in ['orlop-environment-deploy', 'orlop-environment-view'] ||
      {{- end }}
      object.roleRef.kind == 'Role' &&
      object.?subjects.orValue([]).all(it, it.kind == 'ServiceAccount' && it.namespace == request.namespace)
    message: the operator of Orlop grants only Roles to ServiceAccounts of the same namespace, and the roles of Environments
  - expression: >-
      variables.pods.all(pod,
        !pod.?hostNetwork.orValue(false) && !pod.?hostPID.orValue(false) && !pod.?hostIPC.orValue(false) &&
        pod.?volumes.orValue([]).all(it, !has(it.hostPath)) &&
        (pod.containers + pod.?initContainers.orValue([])).all(it,
          !it.?securityContext.privileged.orValue(false) &&
          it.?securityContext.capabilities.add.orValue([]).all(name, name == 'NET_BIND_SERVICE')))
    message: the operator of Orlop gives no pod access to its node
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "orlop.operator" . }}
  labels: {{- include "orlop.labels" . | nindent 4 }}
spec:
  policyName: {{ include "orlop.operator" . }}
  validationActions: [Deny]
{{- end }}
