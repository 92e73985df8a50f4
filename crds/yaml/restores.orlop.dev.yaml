apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: restores.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: Restore
    plural: restores
    singular: restore
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.database
      name: Database
      type: string
    - jsonPath: .spec.volume
      name: Volume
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
          Replaces the data of a database or of a shared volume by an earlier state. It
          runs once for each name, also if the object is created again.
        properties:
          spec:
            description: >-
              The database or the volume, the origin of its new data, and the state to reach.
              Only `confirmed` can be changed.
            properties:
              confirmed:
                description: |-
                  Whether the replaced data is deleted. Until then it stays on the volume, and another Restore
                  can bring it back. Default: false.
                type: boolean
              database:
                description: |-
                  Name of the DatabaseTier whose data is replaced. It serves no clients meanwhile. A new
                  DatabaseTier waits for its Restore, and so starts with the restored data.
                  Exactly one of `database` and `volume` must be set.
                maxLength: 52
                minLength: 1
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                type: string
              from:
                description: "Origin of the data. Default: the backups of `database` or `volume`."
                properties:
                  database:
                    description: |-
                      Name of the DatabaseTier that made the backups. With `store`, it does not have to exist.
                      Default: the database of the Backup in `to.backup`, or else `database`.
                    maxLength: 52
                    minLength: 1
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  oldData:
                    description: |-
                      Name of an earlier Restore that is not confirmed. The data that it replaced comes back.
                      Default: none.
                    maxLength: 52
                    minLength: 1
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  store:
                    description: |-
                      Store with the backups, as that database or volume declared it. It is only read. Default: the store
                      of the Backup in `to.backup`, or else its present store.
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
                  volume:
                    description: |-
                      The shared volume whose backups are read. With `store`, it does not have to exist. Default: the
                      volume of the Backup in `to.backup`, or else `volume`.
                    maxLength: 51
                    minLength: 3
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?\.[a-z]([-a-z0-9]*[a-z0-9])?$
                    type: string
                type: object
              to:
                description: "State to reach. Default: the newest one."
                properties:
                  backup:
                    description: |-
                      Name of a Backup, or label of a backup in the store. Exactly one of `time`, `backup` and
                      `point` must be set.
                    maxLength: 52
                    minLength: 1
                    pattern: ^[-A-Za-z0-9._]+$
                    type: string
                  point:
                    description: |-
                      Name that a client of PostgreSQL gave to `pg_create_restore_point`. The newest point of this name is used.
                      Exactly one of `time`, `backup` and `point` must be set.
                    maxLength: 63
                    minLength: 1
                    type: string
                  time:
                    description: |-
                      Time with its offset, for example `2026-03-01T14:30:00+01:00`. The result has all transactions
                      that were committed until then, or for a volume the files of the last backup until then.
                      Exactly one of `time`, `backup` and `point` must be set.
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - message: exactly one of `time`, `backup`, `point` must be set
                  rule: "[has(self.time), has(self.backup), has(self.point)].filter(x, x).size() == 1"
              volume:
                description: |-
                  The shared volume whose files are replaced, as `<application>.<volume>`. Its programs keep
                  running, and those of a new application wait for the Restore.
                  Exactly one of `database` and `volume` must be set.
                maxLength: 51
                minLength: 3
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?\.[a-z]([-a-z0-9]*[a-z0-9])?$
                type: string
            type: object
            x-kubernetes-validations:
            - message: exactly one of `database`, `volume` must be set
              rule: has(self.database) != has(self.volume)
            - message: "`volume` of an existing Restore cannot be changed; create another Restore"
              rule: "(has(self.volume) ? self.volume : '') == (has(oldSelf.volume) ? oldSelf.volume : '')"
            - message: "`from.database` and `to.point` must only be set with `database`, and `from.volume` only with `volume`"
              rule: "has(self.volume) ? !(has(self.from) && has(self.from.database)) && !(has(self.to) && has(self.to.point)) : !(has(self.from) && has(self.from.volume))"
            - message: "`database`, `from` and `to` cannot be changed, because a Restore runs once; create another Restore"
              rule: >-
                (!has(self.database) || !has(oldSelf.database) || self.database ==
                oldSelf.database) && has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from ==
                oldSelf.from) && has(self.to) == has(oldSelf.to) && (!has(self.to) || self.to ==
                oldSelf.to)
            - message: "`to`, `from.database`, `from.volume` and `from.store` must not be set with `from.oldData`"
              rule: "!has(self.from) || !has(self.from.oldData) || !(has(self.to) || has(self.from.database) || has(self.from.volume) || has(self.from.store))"
          status:
            default:
              observedGeneration: -1
            description: Progress and result of the restore.
            properties:
              backup:
                description: "For a volume: the label of the backup that was found for the target."
                type: string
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
              discarded:
                description: "For a volume: whether it has no replaced files of this Restore any more."
                type: boolean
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
              phase:
                description: |-
                  Absent while the target is checked. `Accepted`: it can be reached. The other
                  phases are final.
                enum:
                - Accepted
                - Succeeded
                - Refused
                - Failed
                type: string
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
              result:
                description: What has happened, in a final phase.
                type: string
              route:
                description: The way to the target, once it is accepted.
                properties:
                  database:
                    description: Name of the DatabaseTier that has written that store.
                    type: string
                  recovery:
                    description: The backup, and how far the log is replayed after it.
                    properties:
                      backup:
                        description: Label of the backup from which the log is replayed.
                        type: string
                      lastTimeline:
                        description: Highest timeline in the store. The restored data gets a higher one.
                        format: uint32
                        minimum: 0.0
                        type: integer
                      position:
                        description: |-
                          Position in the log at which the replay stops. Without it and `time`, the replay stops at the
                          end of the backup.
                        type: string
                      shards:
                        description: Number of the shards in the backup of a MongoDB. Absent for one without shards.
                        format: uint8
                        maximum: 255.0
                        minimum: 0.0
                        type: integer
                      time:
                        description: Time at which the replay stops.
                        type: string
                      timeline:
                        description: Timeline of PostgreSQL along which it is replayed. 0 for MongoDB.
                        format: uint32
                        minimum: 0.0
                        type: integer
                    required:
                    - backup
                    - lastTimeline
                    - timeline
                    type: object
                  secretName:
                    description: Name of the Secret with which that server admits the restore.
                    type: string
                  server:
                    description: Name of the Service of the backup server.
                    type: string
                  store:
                    description: The store, which the Job of a MongoDB reads itself.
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
                required:
                - recovery
                - secretName
                - server
                type: object
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
              user:
                description: "For a volume: the user to which the files belong, if the first Job ran as another one."
                format: int64
                type: integer
            type: object
        required:
        - spec
        title: Restore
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
