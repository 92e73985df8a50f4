# Lets the applications of Orlop work in a namespace that denies all traffic by default:
#
#   kubectl apply --namespace NAMESPACE -f applications.yaml
#
# It allows the traffic between all pods of Orlop in the namespace. Connections to anything else, such as
# an external database or a store for backups, need a policy of your own.
#
# Also set `spec.release.promote.after: 5s` in each application, so that all nodes know the pods of a new
# revision before it gets requests.
#
# The selectors name `orlop.dev/owner-kind`, because EKS allows a cluster IP only if a selector matches
# that of the Service.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orlop-ingress
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/managed-by: orlop}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app.kubernetes.io/managed-by: orlop}
    # The operator reads the state of data services, and tests new revisions.
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: orlop-system}
      podSelector:
        matchLabels: {app.kubernetes.io/name: orlop-operator}
---
# A policy of its own, because kube-router mixes the two directions of one policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orlop-egress
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/managed-by: orlop}
  policyTypes: [Egress]
  egress:
  - to:
    - podSelector:
        matchExpressions: [{key: orlop.dev/owner-kind, operator: Exists}]
  # DNS. On OpenShift its pods have the port 5353.
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
    - {port: 5353, protocol: UDP}
    - {port: 5353, protocol: TCP}
---
# Requests from anywhere to the edge.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orlop-edges
spec:
  podSelector:
    matchLabels: {orlop.dev/owner-kind: AppPlatform, app.kubernetes.io/name: edge}
  policyTypes: [Ingress]
  ingress:
  - ports: [{port: 8080}, {port: 8443}]
---
# The nodes of a database with standbys elect their primary through the API server. A policy sees the
# address and the port behind the Service `kubernetes`, which `orlop doctor` shows.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orlop-databases
spec:
  podSelector:
    matchLabels: {orlop.dev/owner-kind: DatabaseTier}
  policyTypes: [Egress]
  egress:
  - ports: [{port: 443}, {port: 6443}]
