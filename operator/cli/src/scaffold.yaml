## An application in one file. All fields: docs/reference/appplatform.md, or
## `kubectl explain appplatform.spec`.
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: NAME
spec:
  services:
  - name: web
    image: IMAGE
    ## The container must answer HTTP on this port.
    port: 8080
    replicas: 2
    ## Without a probe, a replica is ready when its port accepts connections.
    # probes:
    #   readiness:
    #     httpGet:
    #       path: /healthz
    # env:
    # - name: LOG_LEVEL
    #   value: info
    # - name: API_TOKEN
    #   secretKeyRef:
    #     name: web
    #     key: token
    resources:
      requests:
        cpu: 100m
        memory: 64Mi
      limits:
        memory: 256Mi
    ## The addresses of other components are put into environment variables: API_URL for a service,
    ## DATABASE_URL, REDIS_URL and AMQP_URL for a database, a cache and a broker.
    # uses:
    # - name: api
    # - name: db
    # - name: cache
    # - name: mq
    ## The edge forwards requests with these paths to this service. An application without routes has
    ## no edge.
    routes:
    - name: root
      path: /
  # - name: api
  #   image: IMAGE
  #   port: 8080
  ## Deleting a database, a cache or a broker keeps its data, unless it has `deletion: Delete`.
  # databases:
  # - name: db
  #   postgres: {}
  # caches:
  # - name: cache
  #   valkey: {mode: Replicated}
  # brokers:
  # - name: mq
  #   rabbitmq:
  #     queues:
  #     - name: jobs
  ## Workers post each job of the queue to a service. Without jobs, no worker runs.
  # workers:
  # - name: worker
  #   source:
  #     rabbitmq:
  #       broker: mq
  #       queue: jobs
  #   handler:
  #     http:
  #       service: api
  #       path: /jobs
  #   scale:
  #     max: 10
