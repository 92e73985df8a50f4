# What a life can do with each engine. A test fails if the schema has a field that is not named here.
#
# A `usual` value is one that teams have, an `extreme` one is at the edge of what is allowed, and a `wrong` one
# cannot work. Orlop may refuse any of them, if the status names the field. `null` removes a field.

leftOut:
  name: The step `rename` changes it.
  external: Orlop does not run such a data service.
  backup.store.s3: It needs a server beside the cluster. `soak database` and `soak documents` have one.
  mongodb.shards: It cannot be taken back, and triples the pods. `soak documents` changes it.
  mongodb.collections: They need shards.
  accessModes: The storage of the local cluster has only one.
  storageClassName: Kubernetes refuses a change of it in the claim of a shared volume.

groups:
  pods:
    deletion: {usual: [Keep, Delete]}
    imagePullSecrets: {usual: [[{name: absent}], null]}
    nodeSelector: {usual: [{kubernetes.io/os: linux}, null], wrong: [{disk: none}]}
    podAnnotations: {usual: [{team: one}, null]}
    podLabels: {usual: [{team: two}, null]}
    priorityClassName: {wrong: [absent]}
    tolerations:
      usual: [[{key: spot, operator: Equal, value: "true", effect: NoExecute, tolerationSeconds: 60}], null]
    "*.image": {wrong: ["orlop.dev/absent:1"]}
    "*.resources":
      usual: [{requests: {cpu: 30m, memory: 128Mi}, limits: {cpu: 2, memory: 1200Mi}}]
      wrong: [{requests: {cpu: 500}}]
    "*.storage": {usual: [3Gi], extreme: [200Gi], wrong: [1Mi]}
    "*.storageClassName": {wrong: [absent]}
  backups:
    backup.keep: {usual: [48h], extreme: [24h, 87600h]}
    backup.schedule: {usual: ["@weekly"], extreme: ["* * * * *"]}
    backup.resources:
      usual: [{requests: {cpu: 20m, memory: 64Mi}, limits: {cpu: 1, memory: 600Mi}}]
      wrong: [{requests: {cpu: 500}}]
    backup.store.encryptionSecretName: {wrong: [absent]}
    backup.store.volume: {usual: [{storage: 10Gi}], extreme: [{storage: 256Mi}], wrong: [{storageClassName: absent}]}
  caches:
    classes:
      usual: [[{name: page, prefix: "page:", ttl: 5m, nearCache: {ttl: 10s, stale: 5s}}]]
    proxy.image: {wrong: ["orlop.dev/absent:1"]}
    proxy.maxAge: {usual: [10s]}
    proxy.memory: {usual: [16Mi]}
    proxy.replicas: {usual: [1, 2], extreme: [5]}
    proxy.resources:
      usual: [{requests: {cpu: 20m, memory: 32Mi}, limits: {cpu: 1, memory: 512Mi}}]
    proxy.tls: {wrong: [{secretName: absent, plaintext: Allow}]}
    valkey.evictionPolicy: {usual: [VolatileLru, AllKeysLfu]}
    valkey.memory: {usual: [40Mi], extreme: [16Mi]}

engines:
  postgres:
    list: databases
    section: postgres
    component:
      postgres:
        storage: 256Mi
        resources: {requests: {cpu: 150m, memory: 64Mi}, limits: {memory: 256Mi}}
      backup: {}
    copies: postgres.standbys
    sections: {backup: {}, postgres.pooler: {}}
    groups: [pods, backups]
    fields:
      backup.restoreDrill: {usual: [{schedule: "@weekly", query: select count(*) from numbers}]}
      postgres.extensions: {usual: [[pg_trgm], null], wrong: [[absent]]}
      postgres.locale: {usual: [C.UTF-8], wrong: [de-DE]}
      postgres.parameters:
        usual: [{work_mem: 8MB, max_connections: "80"}, null]
        extreme:
        - {max_connections: "20"}
        - {max_connections: "500000"}
        - {max_wal_senders: "0"}
        - {default_transaction_isolation: serializable, idle_session_timeout: 2s}
        wrong: [{work_mem: 64mb}, {huge_pages: "on"}, {wal_level: logic}]
      postgres.pooler.connections: {usual: [5], extreme: [1000]}
      postgres.privileges: {usual: [[CreateDatabases, CreateRoles], null]}
      postgres.standbys: {usual: [0, 1, 2], extreme: [4]}
      postgres.version: {usual: ["17"]}

  mongodb:
    list: databases
    section: mongodb
    component:
      mongodb: {storage: 2Gi}
      backup: {}
    copies: mongodb.members
    sections: {backup: {}}
    groups: [pods, backups]
    fields:
      backup.restoreDrill: {usual: [{schedule: "@weekly", query: '{"count": "numbers"}'}]}
      mongodb.members: {usual: [1, 3], extreme: [5], wrong: [2]}

  replicated:
    list: caches
    section: valkey
    component:
      valkey: {mode: Replicated, memory: 32Mi, storage: 128Mi}
    copies: valkey.replicasPerShard
    sections: {proxy: {replicas: 1}, classes: [{name: page, prefix: "page:", ttl: 5m}]}
    groups: [pods, caches]
    fields:
      valkey.keyspaceEvents: {usual: [Ex, null]}
      valkey.mode: {wrong: [Sharded]}
      valkey.replicasPerShard: {usual: [0, 1, 2], extreme: [3]}

  sharded:
    list: caches
    section: valkey
    component:
      valkey: {shards: 3, memory: 32Mi, storage: 128Mi}
    copies: valkey.replicasPerShard
    sections: {proxy: {replicas: 1}, classes: [{name: page, prefix: "page:", ttl: 5m}]}
    groups: [pods, caches]
    fields:
      valkey.mode: {wrong: [Replicated]}
      valkey.replicasPerShard: {usual: [0, 1], extreme: [2], wrong: [3]}
      valkey.shards: {usual: [3, 5], extreme: [1], wrong: [2]}
      zoneMajority: {usual: [Allow, null]}

  # Clients write each number twice: to `kept`, which has no workers, and to `jobs`.
  rabbitmq:
    list: brokers
    section: rabbitmq
    component:
      rabbitmq: {storage: 512Mi, queues: [{name: kept}, {name: jobs}]}
    copies: rabbitmq.nodes
    sections: {}
    pools: [first]
    groups: [pods]
    fields:
      rabbitmq.nodes: {usual: [1, 3], extreme: [5], wrong: [2]}
      rabbitmq.queues:
        usual:
        - [{name: kept}, {name: jobs}]
        - [{name: kept}, {name: jobs, retry: {attempts: 3, backoff: 1s, maxBackoff: 5s}}, {name: more}]
        extreme:
        - [{name: kept}, {name: jobs, retry: {attempts: 20}, deadLetter: {keep: 1176h}}]

  kafka:
    list: brokers
    section: kafka
    component:
      kafka: {storage: 512Mi, topics: [{name: kept, partitions: 2}, {name: jobs, partitions: 2}]}
    copies: kafka.nodes
    sections: {}
    pools: [first, second]
    groups: [pods]
    fields:
      kafka.nodes: {usual: [1, 3], wrong: [2]}
      kafka.topics:
        usual:
        - [{name: kept, partitions: 1}, {name: jobs, partitions: 3, retention: 24h}]
        - [{name: kept}, {name: jobs, retry: {attempts: 3, backoff: 1s, maxBackoff: 5s}}, {name: more}]
        extreme:
        - [{name: kept, partitions: 100, retention: 87600h}, {name: jobs, deadLetter: {keep: 1176h}}]
        wrong:
        - [{name: kept}, {name: jobs}, {name: pay.in}, {name: pay_in}]

  # A shared volume. Its program signs each file with a generated secret.
  files:
    list: volumes
    section: backup
    component: {size: 256Mi, backup: {}}
    copies: deletion
    sections: {backup: {}}
    groups: [backups]
    fields:
      backup.restoreDrill: {usual: [{schedule: "@weekly"}], wrong: [{schedule: "@weekly", query: select 1}]}
      backup.runAsUser: {usual: [991, null]}
      deletion: {usual: [Keep, Delete]}
      size: {wrong: [1Mi]}
