# The rules for users and groups of OpenShift's constraint restricted-v2. All namespaces have the same range
# of 10,000 ids. Its first id is the default user and the only valid fsGroup. runAsGroup stays unset, so the
# runtime uses group 0.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: assigned-users
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  reinvocationPolicy: Never
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        (has(object.spec.securityContext.runAsUser) ? [] :
          [JSONPatch{op: 'add', path: '/spec/securityContext/runAsUser', value: ${FIRST_ID}}]) +
        (has(object.spec.securityContext.fsGroup) ? [] :
          [JSONPatch{op: 'add', path: '/spec/securityContext/fsGroup', value: ${FIRST_ID}}])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: assigned-users
spec:
  policyName: assigned-users
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: assigned-users
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
  - name: users
    expression: >-
      [object.spec.securityContext.?runAsUser] +
      object.spec.containers.map(it, it.?securityContext.?runAsUser) +
      object.spec.?initContainers.orValue([]).map(it, it.?securityContext.?runAsUser)
  validations:
  - expression: >-
      variables.users.map(it, it.orValue(${FIRST_ID}) - ${FIRST_ID}).all(it, it >= 0 && it < 10000)
    message: runAsUser must be unset or one of the 10000 ids from ${FIRST_ID}
    reason: Forbidden
  - expression: object.spec.securityContext.?fsGroup.orValue(${FIRST_ID}) == ${FIRST_ID}
    message: fsGroup must be unset or ${FIRST_ID}
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: assigned-users
spec:
  policyName: assigned-users
  validationActions: [Deny]
---
# Charts recognise OpenShift by this API group. Its objects have no effect.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: securitycontextconstraints.security.openshift.io
spec:
  group: security.openshift.io
  scope: Cluster
  names: {kind: SecurityContextConstraints, plural: securitycontextconstraints}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
