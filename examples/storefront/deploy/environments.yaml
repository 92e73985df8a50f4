# The platform team's file. All three environments run ../app.yaml unchanged, and give it their sizes.
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: storefront-dev
spec:
  namespaces: [storefront-dev]
  deployers: [{ kind: Group, name: developers }]
  quota: { pods: 50 }
  defaults: { replicas: 1 }
---
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: storefront-staging
spec:
  namespaces: [storefront-staging]
  deployers: [{ kind: Group, name: developers }]
  quota: { pods: 70 }
  defaults: { replicas: 2, standbys: 1 }
---
apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: storefront-production
spec:
  namespaces: [storefront-production]
  deployers: [{ kind: Group, name: release-managers }]
  viewers: [{ kind: Group, name: developers }]
  quota: { pods: 100 }
  # Enough to lose one of three zones. Add a `backupStore` with `s3`, because a volume is lost with its cluster.
  defaults: { replicas: 2, standbys: 2, cacheReplicas: 1, brokerNodes: 3 }
  rules: { minStandbys: 2, backup: true }
