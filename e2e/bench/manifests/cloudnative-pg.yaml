# Three nodes of CloudNativePG with quorum commit, and otherwise its default settings. IMAGE is
# replaced by Orlop's image of PostgreSQL, whose tag is no version and whose user is 65532.
apiVersion: postgresql.cnpg.io/v1
kind: ImageCatalog
metadata: {name: images}
spec:
  images: [{major: 17, image: IMAGE}]
---
apiVersion: v1
kind: Secret
metadata: {name: owner}
type: kubernetes.io/basic-auth
stringData: {username: app, password: benchmark}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: cnpg}
spec:
  instances: 3
  imageCatalogRef: {apiGroup: postgresql.cnpg.io, kind: ImageCatalog, name: images, major: 17}
  postgresUID: 65532
  postgresGID: 65532
  storage: {size: 1Gi}
  bootstrap:
    initdb: {database: app, owner: app, secret: {name: owner}}
  postgresql:
    synchronous: {method: any, number: 1, failoverQuorum: true}
