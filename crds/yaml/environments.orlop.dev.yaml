apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: environments.orlop.dev
spec:
  group: orlop.dev
  names:
    kind: Environment
    plural: environments
    singular: environment
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .status.summary
      name: Namespaces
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
        description: >-
          Namespaces with a common quota, access, isolation, defaults and rules, such as
          those of production.
        properties:
          spec:
            description: Namespaces of the environment, and the settings that each of them gets.
            properties:
              containers:
                description: "CPU and memory of containers, as a LimitRange. Default: none."
                properties:
                  defaultLimits:
                    description: "Limits of a container that declares none. Default: `max`."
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
                  defaultRequests:
                    description: "Requests of a container that declares neither these nor limits. Default: `defaultLimits`."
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
                  max:
                    description: "Highest limits that a container may declare. Default: none."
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
              defaults:
                description: "Values for the components of AppPlatforms that do not set them. Default: none."
                properties:
                  backupStore:
                    description: |-
                      `backup.store` of each PostgreSQL without an `image` of its own, which so gets backups. A database
                      that has backups keeps its store. `/<namespace>/<database>` is added to `s3.path`, and each
                      namespace needs the Secrets. Default: none.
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
                  brokerNodes:
                    description: |-
                      `nodes` of brokers: 1 or 3. A lower value removes no node, and an existing Kafka keeps its
                      number. Default: none.
                    format: int32
                    maximum: 3.0
                    minimum: 1.0
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1 or 3, because a broker needs a majority of the nodes
                      rule: self % 2 == 1
                  cacheReplicas:
                    description: "`replicasPerShard` of caches. A lower value removes no replica. Default: none."
                    format: int32
                    maximum: 3.0
                    minimum: 1.0
                    type: integer
                  replicas:
                    description: |-
                      `replicas` of services and APIs, except those with `scale`, `singleInstance` or a volume for one
                      writer. Default: none.
                    format: int32
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  standbys:
                    description: |-
                      `standbys` of databases without an `image` of their own. A MongoDB gets 3 members for 1 or 2,
                      and 5 for more. A lower value removes no standby. Default: none.
                    format: int32
                    maximum: 8.0
                    minimum: 0.0
                    type: integer
                  storageClassName:
                    description: "`storageClassName` of new databases, caches and brokers. Default: none."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
              deployers:
                description: |-
                  Who may deploy applications, and read and write the ConfigMaps and Secrets. They cannot change
                  the quota, the policies or the rules. Default: nobody.
                items:
                  properties:
                    kind:
                      description: Kind of the subject.
                      enum:
                      - Group
                      - User
                      - ServiceAccount
                      type: string
                    name:
                      description: Name, as the API server knows it.
                      maxLength: 512
                      minLength: 1
                      type: string
                    namespace:
                      description: "Namespace of a ServiceAccount. Default: the namespace in which it gets the role."
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                  required:
                  - kind
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "`namespace` must only be set for a ServiceAccount"
                    rule: self.kind == 'ServiceAccount' || !has(self.__namespace__)
                maxItems: 64
                type: array
              namespaces:
                description: |-
                  Names of the namespaces. Missing ones are created, and existing ones are taken with all that
                  runs in them. A namespace that leaves the list is not deleted.
                items:
                  maxLength: 63
                  minLength: 1
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  type: string
                maxItems: 256
                minItems: 1
                type: array
                x-kubernetes-validations:
                - message: must not have names that start with 'kube-', which belong to Kubernetes
                  rule: self.all(name, !name.startsWith('kube-'))
              network:
                description: |-
                  `Isolated`: all pods of the namespaces have only DNS and the connections that applications
                  declare. `Open`: the environment writes no NetworkPolicies. Default: Isolated.
                enum:
                - Isolated
                - Open
                type: string
              operator:
                description: |-
                  The additional operator that gets the namespaces, by its name in `operator.additional` of the
                  chart. It becomes their label `orlop.dev/operator`. Default: each namespace keeps the label that it
                  has got from others.
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              podSecurity:
                description: |-
                  Level of the Pod Security Standards that new pods must meet. All pods of Orlop meet
                  `Restricted`, unless they have `runAsUser: 0`. Default: Restricted.
                enum:
                - Restricted
                - Baseline
                - Privileged
                type: string
              quota:
                additionalProperties:
                  maxLength: 20
                  minimum: 0.0
                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                  x-kubernetes-int-or-string: true
                description: |-
                  Limits of each namespace as in `hard` of a ResourceQuota, for example `requests.memory: 16Gi`
                  or `pods: 100`. CPU and memory need defaults in `containers`. Default: none.
                maxProperties: 32
                type: object
                x-kubernetes-validations:
                - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                  rule: >-
                    self.all(key, key.size() <= 317 &&
                    key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
              rules:
                description: |-
                  Requirements for all objects of Orlop. A new or changed object that breaks one is held back.
                  What runs already keeps running. Default: none.
                properties:
                  backup:
                    description: "Whether each database and each shared volume must have `backup`. Default: false."
                    type: boolean
                  minBrokerNodes:
                    description: "Lowest `nodes` of a broker. Default: none."
                    format: int32
                    maximum: 3.0
                    minimum: 1.0
                    type: integer
                  minCacheReplicas:
                    description: "Lowest `replicasPerShard` of a cache. Default: none."
                    format: int32
                    maximum: 3.0
                    minimum: 1.0
                    type: integer
                  minReplicas:
                    description: |-
                      Lowest `replicas` or `scale.min` of a service or an API, unless it has `singleInstance` or a
                      volume for one writer. Default: none.
                    format: int32
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  minStandbys:
                    description: "Lowest `standbys` of a database. A MongoDB needs one member more. Default: none."
                    format: int32
                    maximum: 8.0
                    minimum: 1.0
                    type: integer
                  registries:
                    description: |-
                      Registries, with optional paths, from which all images in specs must come, for example
                      `registry.example/shop` or `docker.io/library`. Orlop's default images are exempt. Default:
                      all registries.
                    items:
                      maxLength: 256
                      minLength: 1
                      pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                      type: string
                    maxItems: 32
                    type: array
                type: object
              viewers:
                description: "Who may read applications, pods and logs, but no Secrets. Default: nobody."
                items:
                  properties:
                    kind:
                      description: Kind of the subject.
                      enum:
                      - Group
                      - User
                      - ServiceAccount
                      type: string
                    name:
                      description: Name, as the API server knows it.
                      maxLength: 512
                      minLength: 1
                      type: string
                    namespace:
                      description: "Namespace of a ServiceAccount. Default: the namespace in which it gets the role."
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                  required:
                  - kind
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "`namespace` must only be set for a ServiceAccount"
                    rule: self.kind == 'ServiceAccount' || !has(self.__namespace__)
                maxItems: 64
                type: array
            required:
            - namespaces
            type: object
          status:
            default:
              observedGeneration: -1
            description: Last observed state and recorded decisions.
            properties:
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
              namespaces:
                description: State of each namespace.
                items:
                  description: State of one namespace of an environment.
                  properties:
                    applications:
                      description: |-
                        AppPlatforms, and services, workers and data services outside of them. If there are too many
                        for a status, those with a problem are listed.
                      items:
                        description: State of one application.
                        properties:
                          brokenRules:
                            description: Number of rules that it breaks, although it runs. Its own status names them.
                            format: uint32
                            minimum: 0.0
                            type: integer
                          kind:
                            description: Kind of its object.
                            type: string
                          name:
                            description: Name of its object.
                            type: string
                          nextReleaseFits:
                            description: |-
                              Whether the quotas have room for a new revision of each service and worker pool beside the old
                              one, if they are released one after another.
                            type: boolean
                          reason:
                            description: Reason of its `Ready` condition.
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
                          shortage:
                            description: What is missing for that.
                            type: string
                        required:
                        - brokenRules
                        - kind
                        - name
                        - nextReleaseFits
                        - reason
                        type: object
                      type: array
                    name:
                      description: Name of the namespace.
                      type: string
                    quotas:
                      description: Use of each resource of each ResourceQuota in the namespace.
                      items:
                        description: Use of one resource of a quota.
                        properties:
                          hard:
                            description: Highest amount.
                            type: string
                          quota:
                            description: Name of the ResourceQuota.
                            type: string
                          resource:
                            description: Name of the resource, for example `requests.memory`.
                            type: string
                          used:
                            description: Amount in use.
                            type: string
                        required:
                        - hard
                        - quota
                        - resource
                        - used
                        type: object
                      type: array
                    reason:
                      description: "`Available` if it has all settings, and otherwise why not."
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
                  required:
                  - name
                  - reason
                  type: object
                type: array
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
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
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
            type: object
        required:
        - spec
        title: Environment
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
