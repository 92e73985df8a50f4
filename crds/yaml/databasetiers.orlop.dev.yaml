apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: databasetiers.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: DatabaseTier
    plural: databasetiers
    singular: databasetier
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .status.summary
      name: Nodes
      type: string
    - jsonPath: .status.endpoint
      name: Endpoint
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=='Ready')].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: PostgreSQL or MongoDB that Orlop runs, or an existing database.
        properties:
          spec:
            description: "Desired state of the database: exactly one of `postgres`, `mongodb` and `external`."
            properties:
              backup:
                description: "Backups, which a Restore needs. Not allowed with `external`. Default: none."
                properties:
                  keep:
                    description: "How far back a restore can reach, rounded up to whole days. Default: 168h."
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 24h and at most 87600h
                      rule: duration(self) >= duration('24h') && duration(self) <= duration('87600h')
                  resources:
                    description: "CPU and memory of the backup server. Default: requests of 10m and 32Mi, and a limit of 512Mi."
                    properties:
                      limits:
                        description: "Above them, the container is throttled (CPU) or killed (memory). Default: none."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        description: "Amounts that the node reserves. Default: `limits`."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: "`requests.cpu` must be less than or equal to `limits.cpu`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.cpu) || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0"
                    - message: "`requests.memory` must be less than or equal to `limits.memory`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.memory) || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0"
                  restoreDrill:
                    description: "Regular test of the backups. Its result is in the condition `DataProtected`. Default: none."
                    properties:
                      query:
                        description: |-
                          SQL whose first value must not be false, 0 or null. A MongoDB needs a command as JSON that finds
                          something, such as `{"count": "orders"}`, and has `ping` as its default. A shared volume takes none. Default: `select true`.
                        maxLength: 4096
                        minLength: 1
                        type: string
                      schedule:
                        description: Times of the test in cron syntax and in UTC, for example `@weekly`.
                        maxLength: 100
                        minLength: 6
                        pattern: >-
                          ^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9A-Za-z*?/,-]+(
                          +[0-9A-Za-z*?/,-]+){4})$
                        type: string
                    required:
                    - schedule
                    type: object
                  schedule:
                    description: |-
                      Times of the backups in cron syntax and in UTC, for example `30 3 * * *`. A database also archives
                      its changes every minute, so more backups only make its restore faster. Default:
                      @daily.
                    maxLength: 100
                    minLength: 6
                    pattern: >-
                      ^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9A-Za-z*?/,-]+(
                      +[0-9A-Za-z*?/,-]+){4})$
                    type: string
                  store:
                    description: "Where the backups are. Default: a volume of their own."
                    properties:
                      encryptionSecretName:
                        description: |-
                          Name of a Secret with the key `passphrase`, which encrypts the store. It must be
                          set before the first backup, and no restore works without it. Default: no encryption.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      s3:
                        description: A bucket of Amazon S3 or of a compatible service.
                        properties:
                          bucket:
                            description: Name of an existing bucket.
                            maxLength: 63
                            minLength: 3
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          endpoint:
                            description: "Address of a compatible service, for example `https://minio.storage:9000`. Default: Amazon S3."
                            maxLength: 270
                            pattern: ^https://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?/?$
                            type: string
                          path:
                            description: "Directory in the bucket. Each database needs its own. Default: `/<namespace>/<database>`."
                            maxLength: 512
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          region:
                            description: "Region of the bucket. Default: us-east-1."
                            maxLength: 63
                            minLength: 1
                            pattern: ^[-A-Za-z0-9._]+$
                            type: string
                          secretName:
                            description: |-
                              Name of a Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, and with
                              `ca.crt` if a private authority has signed the certificate of the service.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - bucket
                        - secretName
                        type: object
                      volume:
                        description: |-
                          The claim `<database>-pg-backup`, `<database>-mongo-backup` or
                          `<application>-<volume>-files-backup`. It is lost with the cluster.
                        properties:
                          storage:
                            description: |-
                              Size of the volume. It can grow if the storage class allows it. Default: three times the
                              `storage` of the database for each shard, or the `size` of the shared volume.
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                            x-kubernetes-validations:
                            - message: must be at least 256Mi and at most 64Ti
                              rule: >-
                                quantity(string(self)).compareTo(quantity('256Mi')) >= 0 &&
                                quantity(string(self)).compareTo(quantity('64Ti')) <= 0
                          storageClassName:
                            description: "Storage class of a new volume. Default: that of the data."
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: "`volume` and `s3` must not both be set"
                      rule: "!(has(self.volume) && has(self.s3))"
                type: object
              deletion:
                description: |-
                  Whether data and credentials stay when this object is deleted. A new object with the same
                  name uses them again. Not allowed with `external`. Default: `Keep`.
                enum:
                - Keep
                - Delete
                type: string
              external:
                description: Existing database that Orlop does not run.
                properties:
                  engine:
                    description: "Sort of the database, from which the variables of its clients follow. Default: `PostgreSQL`."
                    enum:
                    - PostgreSQL
                    - MongoDB
                    type: string
                  secretName:
                    description: |-
                      Name of a Secret in the same namespace with the keys `type`, `host`, `port`, `database`,
                      `username`, `password` and `uri`, and optionally `read-uri` with the address of its standbys.
                      A MongoDB needs only `uri`.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - secretName
                type: object
              imagePullSecrets:
                description: "Secrets for private registries. Default: none."
                items:
                  properties:
                    name:
                      description: Name of the object.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              mongodb:
                description: MongoDB that Orlop runs.
                properties:
                  collections:
                    description: |-
                      Collections that are spread over the shards. Any other one is on a single shard. A collection
                      that leaves the list stays spread. Default: none.
                    items:
                      description: Collection with its shard key.
                      properties:
                        database:
                          description: "Database with the collection. Default: app."
                          maxLength: 63
                          minLength: 1
                          pattern: ^[-A-Za-z0-9._]+$
                          type: string
                        key:
                          description: Fields whose values choose the shard of a document. They cannot be changed.
                          items:
                            description: Field of a shard key.
                            properties:
                              field:
                                description: Name of the field, with dots for a nested one.
                                maxLength: 120
                                minLength: 1
                                pattern: ^[-A-Za-z0-9._]+$
                                type: string
                              hashed:
                                description: "Whether a hash replaces the value, which spreads growing values evenly. Default: false."
                                type: boolean
                            required:
                            - field
                            type: object
                          maxItems: 8
                          minItems: 1
                          type: array
                        name:
                          description: Name of the collection.
                          maxLength: 120
                          minLength: 1
                          pattern: ^[-A-Za-z0-9._]+$
                          type: string
                      required:
                      - key
                      - name
                      type: object
                    maxItems: 64
                    type: array
                  image:
                    description: |-
                      Container image with `mongod` and `mongos` of version 8.0. Default: the official image, in the version of
                      the last restart.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  members:
                    description: |-
                      Number of members of each replica set: 1, 3 or 5. Three survive the loss of one zone. It can change in both
                      directions while the database runs. Default: 1.
                    format: int32
                    maximum: 5.0
                    minimum: 1.0
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1, 3 or 5, because a write needs a majority of the members
                      rule: self % 2 == 1
                  resources:
                    description: |-
                      CPU and memory of each member. The size of its cache follows from the memory limit, which
                      must be at least 512Mi. Default: 100m CPU and 1Gi memory.
                    properties:
                      limits:
                        description: "Above them, the container is throttled (CPU) or killed (memory). Default: none."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        description: "Amounts that the node reserves. Default: `limits`."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: "`requests.cpu` must be less than or equal to `limits.cpu`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.cpu) || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0"
                    - message: "`requests.memory` must be less than or equal to `limits.memory`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.memory) || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0"
                  shards:
                    description: |-
                      Number of replica sets that share the data, behind routers. It can change in both directions.
                      Setting it first changes the address, which releases the clients. Default: no routers.
                    format: int32
                    maximum: 16.0
                    minimum: 1.0
                    type: integer
                  storage:
                    description: "Size of each member's volume. It can grow if the storage class allows it. Default: 4Gi."
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 2Gi and at most 64Ti
                      rule: >-
                        quantity(string(self)).compareTo(quantity('2Gi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('64Ti')) <= 0
                  storageClassName:
                    description: "Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "`collections` needs `shards`"
                  rule: has(self.shards) || !has(self.collections)
                - message: "`shards` cannot be removed, because the clients use the routers; set it to 1"
                  rule: has(self.shards) || !has(oldSelf.shards)
              nodeSelector:
                additionalProperties:
                  description: Label value.
                  maxLength: 63
                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                  type: string
                description: "Labels that the node must have. Default: none."
                maxProperties: 16
                type: object
                x-kubernetes-validations:
                - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                  rule: >-
                    self.all(key, key.size() <= 317 &&
                    key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
              podAnnotations:
                additionalProperties:
                  description: Value of the annotation.
                  maxLength: 1024
                  type: string
                description: "Further annotations of all pods. Default: none."
                maxProperties: 16
                type: object
                x-kubernetes-validations:
                - message: must only have label keys that Orlop does not set itself
                  rule: >-
                    self.all(key, key.size() <= 317 &&
                    !key.matches('^orlop[.]dev/|^app[.]kubernetes[.]io/(name|part-of|managed-by)$') &&
                    key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
              podLabels:
                additionalProperties:
                  description: Label value.
                  maxLength: 63
                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                  type: string
                description: "Further labels of all pods. Default: none."
                maxProperties: 16
                type: object
                x-kubernetes-validations:
                - message: must only have label keys that Orlop does not set itself
                  rule: >-
                    self.all(key, key.size() <= 317 &&
                    !key.matches('^orlop[.]dev/|^app[.]kubernetes[.]io/(name|part-of|managed-by)$') &&
                    key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
              postgres:
                description: >-
                  PostgreSQL that Orlop runs. Exactly one of `postgres`, `mongodb` and `external`
                  must be set.
                properties:
                  extensions:
                    description: |-
                      Extensions that are created in the database, for example `vector` or `pg_trgm`. A change
                      restarts the nodes. Clients may drop, create and update these, and Orlop drops none. Default: none.
                    items:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[-A-Za-z0-9._]+$
                      type: string
                    maxItems: 64
                    type: array
                  image:
                    description: |-
                      Container image that is compatible with the official one of the same major version. With
                      `standbys`, `locale`, `parameters`, `extensions`, `privileges`, `pooler` or `backup`, it also needs the programs
                      that Orlop's image has for them. Default: Orlop's image, in the version of the last restart.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  locale:
                    description: |-
                      Order of text and language of searches in a new database: `C.UTF-8`, a language such as
                      `de-DE`, or `C`. An existing database keeps its locale. Default: C.UTF-8.
                    maxLength: 17
                    minLength: 1
                    pattern: ^(C|[a-z]{2,3}([-_][A-Z][a-z]{3})?([-_][A-Z]{2})?)([.](UTF-8|utf8))?$
                    type: string
                  parameters:
                    additionalProperties:
                      description: "Value of a setting, as text: `\"200\"`, `64MB`, `\"on\"`."
                      maxLength: 1024
                      type: string
                    description: |-
                      Settings of PostgreSQL, for example `work_mem: 64MB`. They replace those that follow from the
                      memory. A change restarts the nodes. Default: none.
                    maxProperties: 128
                    type: object
                  pooler:
                    description: |-
                      PgBouncer, which lets many clients share few connections, one transaction at a time. Its
                      address is `pooled-uri` in the binding. Default: none.
                    properties:
                      connections:
                        description: "Number of connections to PostgreSQL that the clients share. Default: 20."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                    type: object
                  privileges:
                    description: |-
                      What the user of the binding may do outside of its own database. A change restarts the nodes.
                      Default: nothing.
                    items:
                      description: The attributes `CREATEDB` and `CREATEROLE` of a role.
                      enum:
                      - CreateDatabases
                      - CreateRoles
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  resources:
                    description: |-
                      CPU and memory of the database. The sizes of its buffers follow from the memory limit.
                      Default: requests of 100m CPU and 128Mi memory, no limits, and buffers for 512Mi memory.
                    properties:
                      limits:
                        description: "Above them, the container is throttled (CPU) or killed (memory). Default: none."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        description: "Amounts that the node reserves. Default: `limits`."
                        properties:
                          cpu:
                            description: "Cores, such as `500m`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            description: "Bytes, such as `128Mi`. Default: unset."
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: "`requests.cpu` must be less than or equal to `limits.cpu`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.cpu) || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0"
                    - message: "`requests.memory` must be less than or equal to `limits.memory`"
                      rule: "!has(self.requests) || !has(self.limits) || !has(self.requests.memory) || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0"
                  standbys:
                    description: |-
                      Number of copies beside the primary, spread over zones. A commit waits for one of them, they
                      answer reads, and one takes over when the primary fails. Default: 0.
                    format: int32
                    maximum: 8.0
                    minimum: 0.0
                    type: integer
                  storage:
                    description: "Size of each node's volume. It can grow if the storage class allows it. Default: 1Gi."
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 256Mi and at most 64Ti
                      rule: >-
                        quantity(string(self)).compareTo(quantity('256Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('64Ti')) <= 0
                  storageClassName:
                    description: "Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  version:
                    description: "Major version. It cannot be changed. Default: 17."
                    enum:
                    - "17"
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "`version` of an existing database cannot be changed; create another database"
                  rule: "(has(self.version) ? self.version : '17') == (has(oldSelf.version) ? oldSelf.version : '17')"
              priorityClassName:
                description: "PriorityClass of the pods. Default: that of the cluster."
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              tolerations:
                description: "Tolerated taints. Default: none."
                items:
                  properties:
                    effect:
                      description: "Effect of the taint. Default: all."
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: "Key of the taint. Default: all."
                      maxLength: 317
                      minLength: 1
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      type: string
                    operator:
                      description: "`Exists` matches any value. Default: `Equal`."
                      enum:
                      - Exists
                      - Equal
                      type: string
                    tolerationSeconds:
                      description: "Time until a `NoExecute` taint evicts the pod. Default: no limit."
                      format: int64
                      maximum: 86400.0
                      minimum: 0.0
                      type: integer
                    value:
                      description: "Value of the taint. Default: empty."
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                  type: object
                  x-kubernetes-validations:
                  - message: "`value` must not be set when `operator` is 'Exists'"
                    rule: "!(has(self.operator) && self.operator == 'Exists' && has(self.value))"
                  - message: "`operator` must be 'Exists' when `key` is not set"
                    rule: has(self.key) || (has(self.operator) && self.operator == 'Exists')
                  - message: "`effect` must be 'NoExecute' when `tolerationSeconds` is set"
                    rule: "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')"
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
            type: object
            x-kubernetes-validations:
            - message: exactly one of `postgres`, `mongodb`, `external` must be set
              rule: "[has(self.postgres), has(self.mongodb), has(self.external)].filter(x, x).size() == 1"
            - message: "`deletion` must not be set with `external`, because Orlop does not delete an existing database"
              rule: "!(has(self.external) && has(self.deletion))"
            - message: "`backup` must not be set with `external`, because Orlop does not run that database"
              rule: "!(has(self.external) && has(self.backup))"
            - message: "`postgres`, `mongodb` and `external` cannot be replaced by each other, because the data would not move; create another database"
              rule: >-
                has(self.postgres) == has(oldSelf.postgres) && has(self.mongodb) ==
                has(oldSelf.mongodb)
          status:
            default:
              observedGeneration: -1
            description: Last observed state and recorded decisions.
            properties:
              backup:
                description: Content of the store. Absent without a backup.
                properties:
                  last:
                    description: Label of the newest backup.
                    type: string
                  lastAt:
                    description: Time at which the newest backup ended.
                    format: date-time
                    type: string
                  reachableFrom:
                    description: Oldest time that a Restore can reach.
                    format: date-time
                    type: string
                  reachableUntil:
                    description: |-
                      Newest time that a Restore can reach. Absent while the archive follows the database, because
                      every time up to the present can be reached then.
                    format: date-time
                    type: string
                required:
                - last
                - lastAt
                - reachableFrom
                type: object
              binding:
                description: Secret with the address and the credentials of the database.
                properties:
                  name:
                    description: Name of the Secret.
                    type: string
                required:
                - name
                type: object
              brokenFields:
                description: The values that break these rules, in the same order.
                items:
                  description: A value that breaks a rule of an Environment.
                  properties:
                    field:
                      description: Path of the field, for example `spec.replicas`.
                      type: string
                    object:
                      description: >-
                        Kind and name of the object that has the field, for example
                        `AppService/shop-web`.
                      type: string
                    value:
                      description: Its value. Empty if the field is missing.
                      type: string
                  required:
                  - field
                  - object
                  - value
                  type: object
                type: array
              brokenRules:
                description: >-
                  Rules of the environment that the running spec breaks, because it is older than
                  they are.
                items:
                  type: string
                type: array
              catchUp:
                description: Present while the undo of a restore waits for a standby of a PostgreSQL.
                properties:
                  copyPercent:
                    description: The furthest that a copy of the data has come. Absent before the first copy.
                    format: uint8
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  progressAt:
                    description: When the wait began, or when `copyPercent` last rose.
                    format: date-time
                    type: string
                  restarts:
                    description: Restarts that the primary and the standby had together at `progressAt`.
                    format: int32
                    type: integer
                  uid:
                    description: UID of the Restore that waits.
                    type: string
                required:
                - progressAt
                - restarts
                - uid
                type: object
              cause:
                description: Root cause while the object is not ready. Absent when it is ready.
                properties:
                  component:
                    description: "Name of the component in its application. For an object outside an application: its name."
                    type: string
                  detail:
                    description: Problem, for example `image 'web:2' cannot be pulled`.
                    type: string
                  fix:
                    description: Action that solves the problem.
                    type: string
                  object:
                    description: >-
                      Kind and name of the failing object, for example
                      `Deployment/shop-web-0a1b2c3d4e`.
                    type: string
                  reason:
                    description: Machine-readable reason, the same as in the `Ready` condition.
                    enum:
                    - NameTaken
                    - InvalidSpec
                    - RuleBroken
                    - ApplyFailed
                    - QuotaExceeded
                    - PodsForbidden
                    - ImagePullFailed
                    - ConfigMissing
                    - CertificateInvalid
                    - DataConflict
                    - TooFewZones
                    - ResizeBlocked
                    - VolumeInUse
                    - VolumePending
                    - Unschedulable
                    - DiskFull
                    - MemoryFull
                    - CredentialsRefused
                    - OutOfMemory
                    - ShardLost
                    - Unreachable
                    - TypesRefused
                    - CrashLooping
                    - ProbeFailing
                    - MigrationFailed
                    - JobFailed
                    - RestoreRefused
                    - RestoreFailed
                    - BackupFailed
                    - BackupExpired
                    - ArchiveFailing
                    - QueueMissing
                    - DependencyMissing
                    - BindingMissing
                    - HandlerFailing
                    - ReleaseHeld
                    - StatisticsMissing
                    - MetricsMissing
                    - CertificateExpiring
                    - NotEnforced
                    - DependencyNotReady
                    - Degraded
                    - Forming
                    - AwaitingPromotion
                    - Draining
                    - Migrating
                    - Restoring
                    - Starting
                    - Progressing
                    - Available
                    type: string
                  remedy:
                    description: The same action as data, for programs.
                    properties:
                      commands:
                        description: |-
                          Lines for a shell whose current namespace is that of the object. Each solves the problem alone, and
                          the sentence says how to choose and what is lost.
                        items:
                          type: string
                        type: array
                      field:
                        description: Field that the problem concerns, for example `spec.postgres.storage`.
                        type: string
                      object:
                        description: |-
                          Kind and name of the object that has the field, for example `DatabaseTier/shop-db`. A component is
                          changed through its AppPlatform.
                        type: string
                      type:
                        description: |-
                          `Wait` for at most `within`, `Change` the `field`, run a `Command`, or do something `Outside` of Orlop,
                          such as reading a log or adding a node.
                        enum:
                        - Wait
                        - Change
                        - Command
                        - Outside
                        type: string
                      value:
                        description: >-
                          Value in the spec that the problem concerns, for example the name of a missing
                          Secret.
                        type: string
                      within:
                        description: |-
                          Time after which waiting is no longer enough. It counts from the last change of the condition
                          `Reconciling`.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                    required:
                    - type
                    type: object
                required:
                - component
                - detail
                - fix
                - object
                - reason
                type: object
              conditions:
                description: |-
                  State of the object: `Ready`, `Reconciling` and `Stalled`. Kinds with revisions add
                  `Released`, a service with `scale` adds `ScalingActive`, a database with `backup` adds
                  `DataProtected`, as does an application for its volumes, and what writes NetworkPolicies adds `Isolated`.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another. This should be when the underlying condition changed.  If that is not
                        known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: >-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon. For instance, if .metadata.generation is currently 12, but the
                        .status.conditions[x].observedGeneration is 9, the condition is out of date with
                        respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition. Producers of specific condition types may define expected
                        values and meanings for this field, and whether the values are considered a
                        guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              effective:
                description: Values in use, including defaults.
                properties:
                  deletion:
                    description: Whether data and credentials stay when this object is deleted.
                    enum:
                    - Keep
                    - Delete
                    type: string
                  image:
                    description: Container image of the database.
                    type: string
                  storage:
                    description: Size of the volume.
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                  storageClassName:
                    description: Storage class of the volumes, if the spec names one.
                    type: string
                  version:
                    description: Major version of PostgreSQL. Absent for MongoDB.
                    enum:
                    - "17"
                    type: string
                required:
                - deletion
                - image
                - storage
                type: object
              endpoint:
                description: Address inside the cluster, without credentials.
                type: string
              flows:
                description: >-
                  Connections that the pods of this object need. NetworkPolicies are written from
                  them.
                items:
                  description: Connections that pods open or accept.
                  properties:
                    from:
                      description: |-
                        Who opens them: pods such as `AppService/shop-web`, or `operator`, `monitoring` or `anywhere`.
                        `clients` stands for all pods that use this object.
                      type: string
                    ports:
                      description: |-
                        Ports, such as `5432,6432`, `123/UDP` or `all`. Absent if the pods use an object, and so have
                        the flows of its `clients`.
                      type: string
                    to:
                      description: Who accepts them.
                      type: string
                  required:
                  - from
                  - to
                  type: object
                type: array
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
              oldData:
                description: Data that restores have replaced. It stays until they are confirmed.
                items:
                  description: Data that a restore has replaced.
                  properties:
                    discarding:
                      description: Whether Jobs are deleting it from these volumes.
                      type: boolean
                    node:
                      description: Number of the node of a PostgreSQL whose volume has the data.
                      format: uint8
                      maximum: 255.0
                      minimum: 0.0
                      type: integer
                    outdated:
                      description: >-
                        Those of the claims whose members had been removed before, so that their part
                        of the data is outdated.
                      items:
                        type: string
                      type: array
                    restore:
                      description: Name of the Restore.
                      type: string
                    setAsideAt:
                      description: >-
                        Time at which a MongoDB has set it aside. A claim that was created later does
                        not have it.
                      format: date-time
                      type: string
                    uid:
                      description: UID of the Restore, which names the directory on these volumes.
                      type: string
                    volumes:
                      description: Claims of the members of a MongoDB that have the data.
                      items:
                        type: string
                      type: array
                  required:
                  - node
                  - restore
                  type: object
                type: array
              primary:
                description: >-
                  The node that accepts writes, or did so last. Absent until the database has
                  started.
                properties:
                  pod:
                    description: Name of its pod.
                    type: string
                  since:
                    description: |-
                      Time at which it became the primary. Absent without standbys. The annotation
                      `orlop.dev/switchover` with this value asks for one switchover.
                    type: string
                required:
                - pod
                type: object
              protectionCause:
                description: >-
                  Why the condition `DataProtected` is false, with the fix as data. Absent while
                  it is true.
                properties:
                  component:
                    description: "Name of the component in its application. For an object outside an application: its name."
                    type: string
                  detail:
                    description: Problem, for example `image 'web:2' cannot be pulled`.
                    type: string
                  fix:
                    description: Action that solves the problem.
                    type: string
                  object:
                    description: >-
                      Kind and name of the failing object, for example
                      `Deployment/shop-web-0a1b2c3d4e`.
                    type: string
                  reason:
                    description: Machine-readable reason, the same as in the `Ready` condition.
                    enum:
                    - NameTaken
                    - InvalidSpec
                    - RuleBroken
                    - ApplyFailed
                    - QuotaExceeded
                    - PodsForbidden
                    - ImagePullFailed
                    - ConfigMissing
                    - CertificateInvalid
                    - DataConflict
                    - TooFewZones
                    - ResizeBlocked
                    - VolumeInUse
                    - VolumePending
                    - Unschedulable
                    - DiskFull
                    - MemoryFull
                    - CredentialsRefused
                    - OutOfMemory
                    - ShardLost
                    - Unreachable
                    - TypesRefused
                    - CrashLooping
                    - ProbeFailing
                    - MigrationFailed
                    - JobFailed
                    - RestoreRefused
                    - RestoreFailed
                    - BackupFailed
                    - BackupExpired
                    - ArchiveFailing
                    - QueueMissing
                    - DependencyMissing
                    - BindingMissing
                    - HandlerFailing
                    - ReleaseHeld
                    - StatisticsMissing
                    - MetricsMissing
                    - CertificateExpiring
                    - NotEnforced
                    - DependencyNotReady
                    - Degraded
                    - Forming
                    - AwaitingPromotion
                    - Draining
                    - Migrating
                    - Restoring
                    - Starting
                    - Progressing
                    - Available
                    type: string
                  remedy:
                    description: The same action as data, for programs.
                    properties:
                      commands:
                        description: |-
                          Lines for a shell whose current namespace is that of the object. Each solves the problem alone, and
                          the sentence says how to choose and what is lost.
                        items:
                          type: string
                        type: array
                      field:
                        description: Field that the problem concerns, for example `spec.postgres.storage`.
                        type: string
                      object:
                        description: |-
                          Kind and name of the object that has the field, for example `DatabaseTier/shop-db`. A component is
                          changed through its AppPlatform.
                        type: string
                      type:
                        description: |-
                          `Wait` for at most `within`, `Change` the `field`, run a `Command`, or do something `Outside` of Orlop,
                          such as reading a log or adding a node.
                        enum:
                        - Wait
                        - Change
                        - Command
                        - Outside
                        type: string
                      value:
                        description: >-
                          Value in the spec that the problem concerns, for example the name of a missing
                          Secret.
                        type: string
                      within:
                        description: |-
                          Time after which waiting is no longer enough. It counts from the last change of the condition
                          `Reconciling`.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                    required:
                    - type
                    type: object
                required:
                - component
                - detail
                - fix
                - object
                - reason
                type: object
              pruning:
                description: Objects that are no longer needed and are being deleted.
                items:
                  description: Object that is being deleted.
                  properties:
                    kind:
                      description: Kind of the object.
                      type: string
                    name:
                      description: Name of the object.
                      type: string
                    uid:
                      description: UID of the object. A new object with the same name is not deleted.
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  type: object
                maxItems: 64
                type: array
              restore:
                description: The running or the last restore.
                properties:
                  bringsBack:
                    description: The old data of a MongoDB that comes back, by its `uid`.
                    type: string
                  failure:
                    description: Why the restore has failed.
                    type: string
                  name:
                    description: Name of the Restore.
                    type: string
                  node:
                    description: Number of the node of a PostgreSQL whose data is replaced.
                    format: uint8
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  result:
                    description: What the Job has restored.
                    type: string
                  shards:
                    description: Number of the shards in the backup of a MongoDB.
                    format: uint8
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  step:
                    description: |-
                      `Stopping`: the nodes stop. `Moving`: Jobs set the data of a MongoDB aside. `Replacing`: a Job
                      restores the data. `Returning`: after a failure, the data of a MongoDB comes back. `Starting`:
                      the database starts again. `Ended`: it serves clients.
                    enum:
                    - Stopping
                    - Moving
                    - Replacing
                    - Returning
                    - Starting
                    - Ended
                    type: string
                  term:
                    description: |-
                      Least number of the elections of a MongoDB after the restore. Drivers ignore a primary with a
                      lower number than one that they have seen.
                    format: int64
                    type: integer
                  uid:
                    description: UID of the Restore.
                    type: string
                  volumes:
                    description: Claims of the members of a MongoDB that had a volume when they stopped.
                    items:
                      type: string
                    type: array
                required:
                - name
                - node
                - step
                - uid
                type: object
              sharding:
                description: >-
                  State of a MongoDB with `shards`. Absent until the binding has the address of
                  the routers.
                properties:
                  converted:
                    description: Whether the binding has had the address of a replica set before.
                    type: boolean
                  primaries:
                    description: Pods of the primaries of the config servers and of the shards.
                    items:
                      type: string
                    type: array
                  remaining:
                    description: >-
                      Chunks, collections and databases that still have to leave the shard that is
                      being removed.
                    format: int64
                    type: integer
                  shards:
                    description: Number of the shards that the routers use.
                    format: int32
                    type: integer
                required:
                - shards
                type: object
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
              volumes:
                description: Age of the volumes. Absent until the nodes are ready for the first time.
                properties:
                  inUseAt:
                    description: >-
                      The claims that had the data when the data service was last ready are not newer
                      than this.
                    format: date-time
                    type: string
                  lostAt:
                    description: >-
                      Time at which all of them were last replaced by empty ones. Absent if that has
                      never happened.
                    format: date-time
                    type: string
                required:
                - inUseAt
                type: object
            type: object
        required:
        - spec
        title: DatabaseTier
        type: object
        x-kubernetes-validations:
        - message: "`metadata.name` must be at most 52 lowercase letters, digits and dashes, start with a letter and not end with a dash"
          rule: >-
            self.metadata.name.size() <= 52 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}
