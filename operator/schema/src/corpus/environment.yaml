# The documents together set each field, as in app_service.yaml. Without `namespaces`, `podSecurity`
# and `operator`, they are also those of an EnvironmentNamespace.
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: full
  labels: {team: a}
  annotations: {note: what it is for}
spec:
  namespaces: [shop]
  podSecurity: Baseline
  operator: payments
  quota: {disk: 10Gi}
  containers:
    defaultRequests: {cpu: 10m, memory: 32Mi}
    defaultLimits: {cpu: 500m, memory: 256Mi}
    max: {cpu: 2, memory: 1Gi}
  deployers: [{kind: Group, name: crew}, {kind: ServiceAccount, name: ci, namespace: delivery}]
  viewers: [{kind: User, name: auditor}, {kind: ServiceAccount, name: audit, namespace: delivery}]
  network: Open
  defaults:
    replicas: 2
    standbys: 1
    cacheReplicas: 2
    brokerNodes: 3
    storageClassName: fast
    backupStore:
      volume: {storage: 10Gi, storageClassName: cheap}
      encryptionSecretName: passphrase
  rules:
    minReplicas: 2
    minStandbys: 1
    minCacheReplicas: 1
    minBrokerNodes: 3
    backup: true
    registries: [registry.example/shop]
---
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata: {name: with-bucket}
spec:
  namespaces: [shop]
  defaults:
    backupStore:
      s3: {bucket: backups, path: /clusters/a, endpoint: "https://minio.storage:9000", region: eu, secretName: keys}
