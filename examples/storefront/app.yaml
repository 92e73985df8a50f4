# The whole shop. It names no number of replicas, standbys or nodes: alone it runs with one of each, and an
# Environment gives it more. See deploy/environments.yaml.
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: storefront
spec:
  # On a busy node, the pods share the processors in the ratio of their requests. Each visitor waits for these.
  edge:
    tracePercent: 10
    resources: &busy
      requests: { cpu: 150m, memory: 64Mi }
      limits: { memory: 256Mi }

  databases:
    - name: db # users, products, orders and purchases
      postgres:
        storage: 2Gi
        resources: { requests: { cpu: 300m }, limits: { memory: 1Gi } }
      backup: {}
    - name: documents # reviews
      mongodb:
        storage: 2Gi
        # A primary that gets no processor for three seconds is replaced.
        resources: { requests: { cpu: 200m }, limits: { memory: 1Gi } }
      backup: {}

  caches:
    - name: cache # carts, products, recommendations and the counts of rate limits
      valkey: { mode: Replicated, memory: 64Mi }
      classes:
        - { name: product, prefix: "product:", ttl: 5m }
        - { name: related, prefix: "related:", ttl: 30s, nearCache: {} }

  brokers:
    - name: mq # jobs that are done once
      rabbitmq:
        storage: 1Gi
        queues:
          - name: notices
            retry: { attempts: 10, backoff: 1s, maxBackoff: 1m }
            deadLetter: { keep: 168h }
          - name: mails
            deadLetter: { keep: 1h } # as long as the token in such a job is valid
    - name: log # a stream that any number of consumers can read
      kafka:
        storage: 1Gi
        topics: [{ name: purchases, partitions: 3, retention: 168h, retry: { attempts: 10 } }]

  apis:
    - name: api
      database: db
      cache: cache
      basePath: /api
      resources: *busy
      auth: { users: User, signUp: true, administratorSecretName: storefront }
      limits:
        rates:
          - { name: graphql, requests: 600, window: 1m, per: User, path: /graphql }
          - { name: sign-up, requests: 30, window: 1h, path: /auth/sign-up }
          - { name: forgotten, requests: 30, window: 1h, path: /auth/forgot-password }
        withoutCache: Local
      graphql:
        explorer: true
        fields:
          - of: Product
            name: rating
            fields: [{ name: stars, type: Float }, { name: count, type: Int }]
            remote: { service: reviews, path: /ratings }
          - of: Product
            name: related
            list: true
            fields: [{ name: product, type: Text }]
            remote: { service: recommendations, path: /related }
      types:
        - name: User
          fields:
            - { name: email, type: Text, maxLength: 200 }
            - {
                name: role,
                type: Enum,
                values: [customer, staff, admin, checkout],
                default: customer,
                writeRoles: [admin],
              }
          indexes: [{ name: email, fields: [email], kind: Unique }]
          access:
            - { name: own, roles: [authenticated], allow: [Read], where: [{ field: id, claim: sub }] }
            - { name: customers, roles: [staff, checkout], allow: [Read] }
            - { name: all, roles: [admin], allow: [Read, Write] }
          events: [{ name: reset, when: PasswordForgotten, publish: { queue: mails }, payload: [email] }]
        - name: Product
          fields:
            - { name: slug, type: Text, maxLength: 80 }
            - { name: name, type: Text, maxLength: 80 }
            - { name: description, type: Text, maxLength: 1000 }
            - { name: priceCents, type: Int, min: "1", max: "1000000" }
            - { name: shape, type: Enum, values: [mug, bowl, vase, teapot, jug, planter] }
            - { name: glaze, type: Text, maxLength: 7 }
          indexes:
            - { name: slug, fields: [slug], kind: Unique }
            - { name: words, fields: [name, description], kind: Search }
          cache: { class: product }
          access:
            - { name: browse, roles: [anonymous], allow: [Read] }
            - { name: manage, roles: [staff, admin], allow: [Read, Write] }
        - name: Order
          fields:
            - { name: state, type: Enum, values: [placed, shipped], default: placed }
            - { name: address, type: Text, maxLength: 500 }
            - { name: totalCents, type: Int, min: "1" }
          relations: [{ name: customer, to: User, inverse: orders }]
          indexes:
            - { name: history, fields: [customer, createdAt] }
            - { name: open, fields: [state, createdAt] }
          # Only the cart service creates orders, so that no customer can choose a price.
          access:
            - { name: own, roles: [authenticated], allow: [Read], where: [{ field: customer, claim: sub }] }
            - { name: place, roles: [checkout], allow: [Read, Create] }
            - { name: ship, roles: [staff, admin], allow: [Read, Update] }
          # A customer waits for the receipt, so it overtakes the notices of a whole day's shipments.
          events:
            - { name: placed, when: Created, publish: { queue: notices, priority: 9 }, payload: [id, state] }
            - { name: changed, when: Updated, publish: { queue: notices, priority: 1 }, payload: [id, state] }
        - name: OrderItem
          partOf: { type: Order, inverse: items }
          fields:
            - { name: name, type: Text, maxLength: 80 }
            - { name: priceCents, type: Int, min: "1", max: "1000000" }
            - { name: quantity, type: Int, min: "1", max: "99" }
          relations: [{ name: product, to: Product }]
          events: [{ name: bought, when: Created, publish: { topic: purchases }, payload: [order, product] }]
        - name: Notice
          fields:
            - { name: state, type: Enum, values: [placed, shipped] }
            - { name: text, type: Text }
          relations: [{ name: order, to: Order, inverse: notices }]
          indexes: [{ name: once, fields: [order, state], kind: Unique }]
          access:
            - {
                name: own,
                roles: [authenticated],
                allow: [Read],
                where: [{ field: order.customer, claim: sub }],
              }
            - { name: write, roles: [checkout], allow: [Create] }
      routes: [{ name: api, path: /api }]

  services:
    - name: web
      image: orlop.dev/storefront-web:1
      port: 3000
      uses: [{ name: api }]
      # With a short limit, a busy node would make all replicas unready at once.
      probes: &probes
        readiness: { httpGet: { path: /healthz }, timeoutSeconds: 10 }
      resources:
        requests: { cpu: 80m, memory: 128Mi }
        limits: { memory: 512Mi }
      release:
        # The first pages of a new Next.js are slow, above all on a busy node.
        checks: [{ name: catalogue, http: { path: /, timeout: 30s } }]
      routes:
        - { name: pages, path: /, compress: true, cdn: { ttl: 1m, edgeTtl: 30s } }
        # A page that was opened before a release still gets its data and its scripts.
        - { name: data, path: /_next/data, compress: true, keepAssets: 24h }
        - { name: scripts, path: /_next/static, compress: true, keepAssets: 24h, cdn: { ttl: 720h } }

    - name: cart
      image: orlop.dev/storefront-cart:1
      port: 3000
      uses: [{ name: api }, { name: cache }]
      env: [{ name: CHECKOUT_PASSWORD, secretKeyRef: { name: storefront, key: checkout-password } }]
      probes: *probes
      resources:
        requests: { cpu: 80m, memory: 96Mi }
        limits: { memory: 256Mi }
      routes: [{ name: cart, path: /api/cart }]

    - name: reviews
      image: orlop.dev/storefront-reviews:1
      port: 3000
      uses: [{ name: api }, { name: documents }]
      probes: *probes
      # It gets more than half of all requests, and during a drain one pod answers them alone.
      resources:
        requests: { cpu: 180m, memory: 96Mi }
        limits: { memory: 256Mi }
      routes:
        - { name: reviews, path: /api/reviews, rateLimit: { perMinute: 600 } }
        - {
            name: module,
            path: /modules/reviews,
            compress: true,
            keepAssets: 24h,
            cdn: { ttl: 1m, edgeTtl: 30s },
          }

    - name: recommendations
      image: orlop.dev/storefront-recommendations:1
      port: 3000
      uses: [{ name: db }, { name: cache }]
      probes: *probes
      resources:
        requests: { cpu: 30m, memory: 96Mi }
        limits: { memory: 256Mi }
      release:
        migrate: { command: [python3, -m, recommendations.migrate] }

  workers:
    - name: notices
      source: { rabbitmq: { broker: mq, queue: notices } }
      handler: { http: { service: cart, path: /jobs/notice, timeout: 30s } }
      scale: { min: 1, max: 4 }
    - name: mails
      source: { rabbitmq: { broker: mq, queue: mails } }
      handler: { http: { service: cart, path: /jobs/mail, timeout: 30s } }
      scale: { max: 1 }
    - name: purchases
      source: { kafka: { broker: log, topic: purchases } }
      handler: { http: { service: recommendations, path: /purchases, timeout: 10s } }
      scale: { max: 3 }

  jobs:
    - name: seed # the account of the cart service, and the sample products
      image: orlop.dev/storefront-cart:1
      command: [node, /app/seed.cjs]
      uses: [{ name: api }]
      env:
        - { name: ADMIN_EMAIL, secretKeyRef: { name: storefront, key: email } }
        - { name: ADMIN_PASSWORD, secretKeyRef: { name: storefront, key: password } }
        - { name: CHECKOUT_PASSWORD, secretKeyRef: { name: storefront, key: checkout-password } }
