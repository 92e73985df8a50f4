apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: brokertiers.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: BrokerTier
    plural: brokertiers
    singular: brokertier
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
        description: Message broker with its queues or topics.
        properties:
          spec:
            description: Desired state of the broker.
            properties:
              deletion:
                description: |-
                  Whether messages and credentials stay when this object is deleted. A new object with the
                  same name uses them again. Default: `Keep`.
                enum:
                - Keep
                - Delete
                type: string
              external:
                description: |-
                  A broker that runs elsewhere. It is a Kafka if `kafka` is set, and otherwise a RabbitMQ. The
                  declared queues or topics are created on it. Default: Orlop runs the broker.
                properties:
                  secretName:
                    description: |-
                      Secret with its address and credentials. RabbitMQ needs `uri` and `management-uri`. Kafka
                      needs `bootstrap-servers` and `security-protocol`, and for SASL `sasl-mechanism`, `username`
                      and `password`. `ca.crt` contains the certificate of a private authority.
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
              kafka:
                description: Kafka with its topics. One of `rabbitmq`, `kafka` and `external` must be set.
                properties:
                  image:
                    description: |-
                      Container image that is compatible with `apache/kafka`, version 4.0 or newer. Default: the
                      image that Orlop provides.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  nodes:
                    description: |-
                      Number of nodes: 1 or 3. Three survive the loss of one zone. It cannot change later.
                      Default: 1.
                    format: int32
                    maximum: 3.0
                    minimum: 1.0
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1 or 3, because Kafka needs a majority of the nodes
                      rule: self % 2 == 1
                  resources:
                    description: |-
                      CPU and memory of each node. Half of the memory is for the heap of Java. Default: requests
                      of 100m CPU and 1Gi memory, and a limit of 1Gi memory.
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
                  storage:
                    description: |-
                      Size of the volume of each node, which has a copy of all topics. It can grow if the storage
                      class allows it. Default: 4Gi.
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 512Mi and at most 16Ti
                      rule: >-
                        quantity(string(self)).compareTo(quantity('512Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('16Ti')) <= 0
                  storageClassName:
                    description: "Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  topics:
                    description: |-
                      Topics of the broker. A topic that is removed from this list stays with its records.
                      Default: none.
                    items:
                      description: >-
                        Log of records. Records with the same key are in the same partition, and keep
                        their order.
                      properties:
                        deadLetter:
                          description: "Jobs that failed in all attempts. Default: the defaults of its settings."
                          properties:
                            keep:
                              description: "Time after which a dead letter is deleted. Default: 336h."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 1m and at most 1176h
                                rule: duration(self) >= duration('1m') && duration(self) <= duration('1176h')
                          type: object
                        name:
                          description: Name of the topic. The topic `<name>.dead` belongs to it.
                          maxLength: 200
                          minLength: 1
                          pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                          type: string
                        partitions:
                          description: |-
                            Number of partitions, which is the largest number of jobs that run at the same time. It can
                            only grow, and keys then move to other partitions. Without this field, an existing topic keeps
                            its number. Default: 6.
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        retention:
                          description: |-
                            Time after which a record is deleted, also if nobody has read it. Without this field, an existing
                            topic keeps its retention. Default: 168h.
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1m and at most 87600h
                            rule: duration(self) >= duration('1m') && duration(self) <= duration('87600h')
                        retry:
                          description: |-
                            Further attempts at failed jobs. Later records of the partition wait meanwhile. Default: the
                            defaults of its settings.
                          properties:
                            attempts:
                              description: "Number of attempts at a job, including the first one. Default: 5."
                              format: int32
                              maximum: 20.0
                              minimum: 1.0
                              type: integer
                            backoff:
                              description: "Delay before the second attempt. It doubles with each further attempt. Default: 2s."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 100ms and at most 24h
                                rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                            maxBackoff:
                              description: "Longest delay between two attempts. Default: 5m."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 100ms and at most 24h
                                rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                          type: object
                          x-kubernetes-validations:
                          - message: "`backoff` (default 2s) must be less than or equal to `maxBackoff` (default 5m)"
                            rule: "duration(has(self.backoff) ? self.backoff : '2s') <= duration(has(self.maxBackoff) ? self.maxBackoff : '5m')"
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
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
              rabbitmq:
                description: >-
                  RabbitMQ with quorum queues. One of `rabbitmq`, `kafka` and `external` must be
                  set.
                properties:
                  image:
                    description: |-
                      Container image that is compatible with the official one, version 4.1 or newer. Default: the
                      image that Orlop provides.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                    type: string
                  nodes:
                    description: |-
                      Number of nodes: 1, 3 or 5. Three survive the loss of one zone. It can change in both
                      directions while the broker runs. Default: 1.
                    format: int32
                    maximum: 5.0
                    minimum: 1.0
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1, 3 or 5, because a queue needs a majority of the nodes
                      rule: self % 2 == 1
                  queues:
                    description: |-
                      Queues of the broker. A queue that is removed from this list stays with its messages.
                      Default: none.
                    items:
                      description: >-
                        Durable, replicated queue. Failed jobs are tried again, and then become dead
                        letters.
                      properties:
                        deadLetter:
                          description: "Jobs that failed in all attempts. Default: the defaults of its settings."
                          properties:
                            keep:
                              description: "Time after which a dead letter is deleted. Default: 336h."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 1m and at most 1176h
                                rule: duration(self) >= duration('1m') && duration(self) <= duration('1176h')
                          type: object
                        name:
                          description: Name of the queue. The queues `<name>.retry.<n>` and `<name>.dead` belong to it.
                          maxLength: 40
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        retry:
                          description: "Further attempts at failed jobs. Default: the defaults of its settings."
                          properties:
                            attempts:
                              description: "Number of attempts at a job, including the first one. Default: 5."
                              format: int32
                              maximum: 20.0
                              minimum: 1.0
                              type: integer
                            backoff:
                              description: "Delay before the second attempt. It doubles with each further attempt. Default: 2s."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 100ms and at most 24h
                                rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                            maxBackoff:
                              description: "Longest delay between two attempts. Default: 5m."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 100ms and at most 24h
                                rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                          type: object
                          x-kubernetes-validations:
                          - message: "`backoff` (default 2s) must be less than or equal to `maxBackoff` (default 5m)"
                            rule: "duration(has(self.backoff) ? self.backoff : '2s') <= duration(has(self.maxBackoff) ? self.maxBackoff : '5m')"
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  resources:
                    description: |-
                      CPU and memory of each node. Default: requests of 100m CPU and 512Mi memory, and a limit of
                      512Mi memory.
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
                  storage:
                    description: "Size of the volume of each node. It can grow if the storage class allows it. Default: 1Gi."
                    maxLength: 20
                    minimum: 0.0
                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 256Mi and at most 16Ti
                      rule: >-
                        quantity(string(self)).compareTo(quantity('256Mi')) >= 0 &&
                        quantity(string(self)).compareTo(quantity('16Ti')) <= 0
                  storageClassName:
                    description: "Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster."
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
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
            - message: >-
                one of `rabbitmq`, `kafka`, `external` must be set, and not both `rabbitmq` and
                `kafka`
              rule: "has(self.rabbitmq) ? !has(self.kafka) : has(self.kafka) || has(self.external)"
            - message: with `external`, `rabbitmq` may only have `queues`, and `kafka` only `topics`
              rule: "!has(self.external) || !(has(self.rabbitmq) && (has(self.rabbitmq.image) || has(self.rabbitmq.nodes) || has(self.rabbitmq.storage) || has(self.rabbitmq.storageClassName) || has(self.rabbitmq.resources)) || has(self.kafka) && (has(self.kafka.image) || has(self.kafka.nodes) || has(self.kafka.storage) || has(self.kafka.storageClassName) || has(self.kafka.resources)))"
          status:
            default:
              observedGeneration: -1
            description: Last observed state and recorded decisions.
            properties:
              binding:
                description: Secret with the address and the credentials of the broker.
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
              countedAt:
                description: |-
                  Time at which `deadLetters` and `undeclaredQueues` were counted. Later counts with the
                  same result do not change it. Absent before the first count.
                format: date-time
                type: string
              deadLetters:
                description: Jobs that failed in all attempts, by the queue that they come from.
                items:
                  description: Number of messages.
                  properties:
                    messages:
                      description: Number of messages.
                      format: int64
                      type: integer
                    queue:
                      description: Name of the queue.
                      type: string
                  required:
                  - messages
                  - queue
                  type: object
                maxItems: 64
                type: array
              declaredGeneration:
                description: Last generation whose settings have all reached an external broker.
                format: int64
                type: integer
              effective:
                description: Values in use, including defaults. Absent for an external broker.
                properties:
                  deletion:
                    description: Whether messages and credentials stay when this object is deleted.
                    enum:
                    - Keep
                    - Delete
                    type: string
                  image:
                    description: Container image of the nodes.
                    type: string
                  nodes:
                    description: Number of nodes.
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
                required:
                - deletion
                - image
                - nodes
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
              isRemovingMember:
                description: >-
                  Whether the last of the members is being removed. A removal that has begun is
                  completed.
                type: boolean
              members:
                description: |-
                  Number of nodes that a RabbitMQ cluster has now. It follows `nodes` one node at a time.
                  Absent for one node.
                format: int32
                type: integer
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
              queues:
                description: Declared queues or topics that exist on the broker with all their parts.
                items:
                  type: string
                maxItems: 64
                type: array
              replication:
                description: >-
                  Whether every node has all messages, so that one node may stop. Absent for one
                  node.
                enum:
                - Complete
                - Incomplete
                type: string
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
              undeclaredQueues:
                description: Jobs that no worker takes, because their queue is no longer declared.
                items:
                  description: Number of messages.
                  properties:
                    messages:
                      description: Number of messages.
                      format: int64
                      type: integer
                    queue:
                      description: Name of the queue.
                      type: string
                  required:
                  - messages
                  - queue
                  type: object
                maxItems: 64
                type: array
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
        title: BrokerTier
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
