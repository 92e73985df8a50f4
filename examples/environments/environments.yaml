# The platform team's file. The stricter an environment is, the more it gives to its applications.
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: dev
spec:
  namespaces: [notes-dev]
  deployers: [{kind: Group, name: developers}]
  quota: {requests.memory: 2Gi, pods: 20}
  containers:
    defaultRequests: {cpu: 10m, memory: 64Mi}
---
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: staging
spec:
  namespaces: [notes-staging]
  deployers: [{kind: Group, name: developers}]
  quota: {requests.memory: 4Gi, pods: 30}
  containers:
    defaultRequests: {cpu: 10m, memory: 64Mi}
  defaults:
    replicas: 2
    backupStore: {volume: {}}
---
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: production
spec:
  namespaces: [notes-production]
  deployers: [{kind: Group, name: release-managers}]
  viewers: [{kind: Group, name: developers}]
  quota: {requests.memory: 8Gi, pods: 50}
  containers:
    defaultRequests: {cpu: 10m, memory: 64Mi}
  defaults:
    replicas: 3
    standbys: 1
    # A real one has `s3`, because a volume is lost with its cluster.
    backupStore: {volume: {}}
  rules:
    minStandbys: 1
    backup: true
    registries: [registry.example/notes]
