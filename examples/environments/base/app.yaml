# The developers' file. It names no replicas, standbys or backups, so each environment gives its own.
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: notes
spec:
  databases:
  - name: db
    postgres: {}
  apis:
  - name: api
    database: db
    basePath: /api
    types:
    - name: Note
      fields:
      - {name: text, type: Text, maxLength: 500}
      access:
      - {name: everybody, roles: [anonymous], allow: [Read, Write]}
    routes:
    - {name: api, path: /api}
