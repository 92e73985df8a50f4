apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: cachetiers.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: CacheTier
    plural: cachetiers
    singular: cachetier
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
        description: "Cache with the Redis protocol: a primary with replicas, or a cluster of shards."
        properties:
          spec:
            description: Desired state of the cache.
            properties:
              classes:
                description: |-
                  Classes of keys with their time to live. The types of an API refer to them. The class with
                  the longest matching prefix applies. Default: none.
                items:
                  description: Class of keys, and its use of the near cache.
                  properties:
                    name:
                      description: Name of the class, unique in the cache.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    nearCache:
                      description: |-
                        Lets the proxy answer reads of these keys from its memory. Default: each read goes to a
                        node.
                      properties:
                        stale:
                          description: |-
                            Time for which the proxy returns an outdated value while it reads the new one. It adds to
                            `proxy.maxAge`. Default: none.
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1ms and at most 1h
                            rule: duration(self) >= duration('1ms') && duration(self) <= duration('1h')
                        ttl:
                          description: "Time after which the proxy reads an unchanged value again. Default: `ttl` of the class."
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 100ms and at most 8760h
                            rule: duration(self) >= duration('100ms') && duration(self) <= duration('8760h')
                      type: object
                    prefix:
                      description: Prefix of the keys, for example `product:`.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-a-zA-Z0-9_.:/]+$
                      type: string
                    ttl:
                      description: Time to live of an entry.
                      maxLength: 32
                      pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                      type: string
                      x-kubernetes-validations:
                      - message: must be at least 1s and at most 8760h
                        rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                  required:
                  - name
                  - prefix
                  - ttl
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              deletion:
                description: |-
                  Whether entries and credentials stay when this object is deleted. A new object with the same
                  name uses them again. Default: `Keep`.
                enum:
                - Keep
                - Delete
                type: string
              external:
                description: >-
                  A Valkey or Redis that runs elsewhere. Exactly one of `valkey` and `external`
                  must be set.
                properties:
                  secretName:
                    description: |-
                      Secret with the key `uri`, such as `rediss://user:password@host:6379`. The key `ca.crt`
                      contains the certificate of a private authority.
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
              priorityClassName:
                description: "PriorityClass of the pods. Default: that of the cluster."
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              proxy:
                description: |-
                  Proxy that presents the nodes as one plain server. Default: 2 pods for a new cache with
                  `valkey`. Any other cache gets one with `proxy: {}`.
                properties:
                  image:
                    description: "Container image. Default: the image that Orlop provides."
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  maxAge:
                    description: "Longest time for which the near cache returns a value after it was replaced. Default: 1s."
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 100ms and at most 1m
                      rule: duration(self) >= duration('100ms') && duration(self) <= duration('1m')
                  memory:
                    description: "Size of the near cache of each pod. Only classes with `nearCache` use it. Default: 64Mi."
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 1Mi and at most 16Gi
                      rule: >-
                        quantity(string(self)).compareTo(quantity('1Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('16Gi')) <= 0
                  replicas:
                    description: |-
                      Number of pods. With 0, the address of the cache leads to the nodes, and clients must
                      support Redis Cluster. Default: 2.
                    format: int32
                    maximum: 16.0
                    minimum: 0.0
                    type: integer
                  resources:
                    description: |-
                      CPU and memory of each pod. Default: requests of 20m CPU and of 32Mi plus the near cache,
                      and a memory limit of 384Mi plus the near cache.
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
                  tls:
                    description: "TLS between the clients and the proxy. The binding then has a `rediss://` address. Default: none."
                    properties:
                      plaintext:
                        description: |-
                          Whether clients may still connect without TLS. Use `Allow` while the clients of an existing
                          cache change over. Default: `Refuse`.
                        enum:
                        - Refuse
                        - Allow
                        type: string
                      secretName:
                        description: |-
                          Secret with `tls.crt` and `tls.key` for the host in `status.endpoint`. Its key `ca.crt` is
                          copied to the binding.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - secretName
                    type: object
                type: object
                x-kubernetes-validations:
                - message: "`tls` needs pods of the proxy, so `replicas` must not be 0"
                  rule: "!has(self.tls) || !has(self.replicas) || self.replicas > 0"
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
              valkey:
                description: Valkey that Orlop runs. Exactly one of `valkey` and `external` must be set.
                properties:
                  evictionPolicy:
                    description: |-
                      Keys that a node removes when `memory` is full, as in Valkey's `maxmemory-policy`.
                      `NoEviction` removes none and rejects writes. Default: `VolatileLru` for a new cache that an
                      API of the same AppPlatform uses, otherwise `NoEviction`.
                    enum:
                    - NoEviction
                    - AllKeysLru
                    - AllKeysLfu
                    - AllKeysRandom
                    - VolatileLru
                    - VolatileLfu
                    - VolatileRandom
                    - VolatileTtl
                    type: string
                  image:
                    description: |-
                      Container image that is compatible with the official one, version 8 or newer. Default: the
                      image that Orlop provides.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  keyspaceEvents:
                    description: |-
                      Changes of keys that are published, as in Valkey's `notify-keyspace-events`, for example `Ex`
                      for expired keys. Only with `mode: Replicated`. Default: none.
                    maxLength: 16
                    minLength: 1
                    pattern: ^[KEg$lshzxetdmnA]+$
                    type: string
                  memory:
                    description: "Maximum size of the keys and values of each node. Default: 256Mi."
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 16Mi and at most 256Gi
                      rule: >-
                        quantity(string(self)).compareTo(quantity('16Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('256Gi')) <= 0
                  mode:
                    description: |-
                      `Replicated` is one primary with replicas, which every client and job queue can use. `Sharded`
                      is a Valkey Cluster, which can grow beyond one node but has no transactions across shards and
                      only database 0. It cannot be changed. Default: `Sharded`.
                    enum:
                    - Sharded
                    - Replicated
                    type: string
                  replicasPerShard:
                    description: |-
                      Number of replicas of each primary. Without a replica, the keys of a shard are not available
                      while its node is down. Default: 1.
                    format: int32
                    maximum: 3.0
                    minimum: 0.0
                    type: integer
                  resources:
                    description: |-
                      CPU and memory of each node. The memory limit should be at least 2 times `memory`. Default:
                      requests of 50m CPU and of `memory` plus 64Mi, and a memory limit of more than 2 times
                      `memory`.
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
                      Number of shards, over which the keys are distributed. A change moves keys while the cache
                      is in use. Default: 3.
                    format: int32
                    maximum: 16.0
                    minimum: 1.0
                    type: integer
                  storage:
                    description: |-
                      Size of the volume of each node. A new cache needs at least 3 times `memory`. The size can
                      grow if the storage class allows it. Default: 3 times `memory`, but at least 1Gi.
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 64Mi and at most 16Ti
                      rule: >-
                        quantity(string(self)).compareTo(quantity('64Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('16Ti')) <= 0
                  storageClassName:
                    description: "Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "`shards` needs `mode: Sharded`, and `keyspaceEvents` needs `mode: Replicated`"
                  rule: "has(self.mode) && self.mode == 'Replicated' ? !has(self.shards) : !has(self.keyspaceEvents)"
              zoneMajority:
                description: |-
                  Whether one zone may contain half of the primaries or more. This cannot be avoided with 1, 2
                  or 4 shards in three zones, and the loss of such a zone stops the whole cache until the zone
                  is back. With `Refuse`, a cache does not start with or change to such a size.
                  Default: `Refuse`, but `Allow` for a cache that is created in fewer than three zones.
                enum:
                - Refuse
                - Allow
                type: string
            type: object
            x-kubernetes-validations:
            - message: exactly one of `valkey`, `external` must be set
              rule: has(self.valkey) != has(self.external)
            - message: "`zoneMajority` and `deletion` must not be set with `external`, because Orlop does not run that cache"
              rule: "!has(self.external) || !(has(self.zoneMajority) || has(self.deletion))"
            - message: "with `mode: Replicated`, `zoneMajority` must not be set, and the proxy must have pods, because it finds the primary"
              rule: "!(has(self.valkey) && has(self.valkey.mode) && self.valkey.mode == 'Replicated') || !(has(self.zoneMajority) || has(self.proxy) && has(self.proxy.replicas) && self.proxy.replicas == 0)"
            - message: "`valkey.mode` and `external` of an existing cache cannot be changed, because its keys would not move; add a cache with another name, copy the keys that you need as docs/guides/caches.md shows, change `uses` to the new cache, and then remove this one"
              rule: >-
                has(self.valkey) == has(oldSelf.valkey) && (has(self.valkey) &&
                has(self.valkey.mode) && self.valkey.mode == 'Replicated') == (has(oldSelf.valkey) &&
                has(oldSelf.valkey.mode) && oldSelf.valkey.mode == 'Replicated')
          status:
            default:
              observedGeneration: -1
            description: Last observed state and recorded decisions.
            properties:
              binding:
                description: Secret with the address and the credentials of the cache.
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
              conflicts:
                description: |-
                  Kinds of commands that the proxy has refused in the last ten minutes, because they need a
                  cache without shards.
                items:
                  description: |-
                    A command that works on a plain server, but not on a cluster: one with keys of several slots,
                    `SELECT` of another database than 0, or a script without keys that searches for keys.
                  enum:
                  - CrossSlot
                  - Database
                  - KeylessScript
                  type: string
                maxItems: 3
                type: array
              effective:
                description: Values in use, including defaults. Absent for an external cache.
                properties:
                  deletion:
                    description: Whether entries and credentials stay when this object is deleted.
                    enum:
                    - Keep
                    - Delete
                    type: string
                  evictionPolicy:
                    description: Keys that a node removes when `memory` is full.
                    enum:
                    - NoEviction
                    - AllKeysLru
                    - AllKeysLfu
                    - AllKeysRandom
                    - VolatileLru
                    - VolatileLfu
                    - VolatileRandom
                    - VolatileTtl
                    type: string
                  image:
                    description: Container image of the nodes.
                    type: string
                  memory:
                    description: Maximum size of the keys and values of each node.
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                  mode:
                    description: How the nodes share the keys. Absent for `Sharded`.
                    enum:
                    - Sharded
                    - Replicated
                    type: string
                  proxyReplicas:
                    description: >-
                      Number of pods of the proxy. Absent for a cache that was created without a
                      proxy.
                    format: int32
                    type: integer
                  replicasPerShard:
                    description: Number of replicas of each primary. It changes when a resizing is complete.
                    format: int32
                    type: integer
                  shards:
                    description: Number of shards. It changes when a resizing is complete.
                    format: int32
                    type: integer
                  storage:
                    description: Size of the volume of each node.
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                  storageClassName:
                    description: Storage class of the volumes, if the spec names one.
                    type: string
                  zoneMajority:
                    description: Whether one zone may contain half of the primaries or more.
                    enum:
                    - Refuse
                    - Allow
                    type: string
                required:
                - deletion
                - evictionPolicy
                - image
                - memory
                - replicasPerShard
                - shards
                - storage
                - zoneMajority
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
              formation:
                description: >-
                  Decisions about the nodes of the cluster. They are recorded before a node gets
                  any key.
                properties:
                  phase:
                    description: Whether the cluster has been complete.
                    enum:
                    - Forming
                    - Formed
                    type: string
                  primaries:
                    description: |-
                      Index of the first primary of each shard, counted from 0. With `mode: Replicated` it is the
                      last known primary.
                    items:
                      format: int32
                      type: integer
                    maxItems: 16
                    type: array
                  replicasPerShard:
                    description: |-
                      Number of replicas of each primary, including those that are still to be removed. If absent,
                      `effective.replicasPerShard` applies.
                    format: int32
                    type: integer
                required:
                - phase
                - primaries
                type: object
              nodes:
                description: State of each node.
                items:
                  description: State of one node.
                  properties:
                    epoch:
                      description: Epoch of a primary. It changes with each failover and each move of slots.
                      format: int64
                      type: integer
                    name:
                      description: Name of the StatefulSet of the node.
                      type: string
                    ready:
                      description: Whether the node answers as a member of the cluster.
                      type: boolean
                    role:
                      description: Role in the cluster. Absent if it is unknown.
                      enum:
                      - Primary
                      - Replica
                      type: string
                    shard:
                      description: Number of the shard, counted from 0.
                      format: int32
                      type: integer
                    slots:
                      description: Number of hash slots of a primary, out of 16,384.
                      format: int32
                      type: integer
                    zone:
                      description: Zone of the node. Absent if it is unknown.
                      type: string
                  required:
                  - name
                  - ready
                  - shard
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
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
        title: CacheTier
        type: object
        x-kubernetes-validations:
        - message: "`metadata.name` must be at most 47 lowercase letters, digits and dashes, start with a letter and not end with a dash"
          rule: >-
            self.metadata.name.size() <= 47 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}
