apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: appservices.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: AppService
    plural: appservices
    singular: appservice
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .status.activeRevision
      name: Revision
      type: string
    - jsonPath: .status.summary
      name: Replicas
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
        description: "Service with a stable address: a container image, or an API with declared types. A change of the spec is released as a new revision."
        properties:
          spec:
            description: Desired state of the service.
            properties:
              api:
                description: API with declared types. Orlop provides the image.
                properties:
                  auth:
                    description: "Tokens that identify callers for the access rules. Default: every caller is `anonymous`."
                    properties:
                      accessTtl:
                        description: |-
                          Lifetime of a user's access token, from 1s to 24h. A logout or a new role has its full
                          effect after this time. Default: 10m.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                      administratorSecretName:
                        description: |-
                          Secret with the keys `email` and `password`. While no user has the role `admin`, the API
                          creates one with them. Default: none.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      claims:
                        description: |-
                          Fields and relations of a user that its tokens contain as claims, also those with
                          `readRoles`. Default: none.
                        items:
                          maxLength: 40
                          minLength: 1
                          pattern: ^[a-z][A-Za-z0-9]*$
                          type: string
                        maxItems: 8
                        type: array
                        x-kubernetes-list-type: set
                      issuers:
                        description: "External issuers, such as Keycloak or Auth0. Default: none."
                        items:
                          description: External issuer of tokens.
                          properties:
                            algorithms:
                              description: "Accepted algorithms of signatures. Default: `RS256`."
                              items:
                                description: Algorithm of a signature with a public key (RFC 7518 and RFC 8037).
                                enum:
                                - RS256
                                - RS384
                                - RS512
                                - PS256
                                - PS384
                                - PS512
                                - ES256
                                - ES384
                                - EdDSA
                                type: string
                              maxItems: 9
                              type: array
                              x-kubernetes-list-type: set
                            audience:
                              description: Value that the claim `aud`, or the one of `audienceClaim`, must contain.
                              maxLength: 300
                              minLength: 1
                              type: string
                            audienceClaim:
                              description: |-
                                Claim that contains `audience`. The access tokens of Amazon Cognito need `client_id`.
                                Default: `aud`.
                              maxLength: 200
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            jwksUrl:
                              description: "Address of the public keys. Default: the one that OIDC discovery finds below `url`."
                              maxLength: 300
                              minLength: 8
                              pattern: ^https?://[-a-zA-Z0-9._~:/%?=&@+,]+$
                              type: string
                            name:
                              description: Name of the issuer in logs and metrics.
                              maxLength: 40
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            rolesClaim:
                              description: |-
                                Claim with the roles: a list, or words with spaces between them. Dots lead into objects, as
                                in `realm_access.roles`. Default: `roles`.
                              maxLength: 200
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            subjectPrefix:
                              description: |-
                                Text that access rules see before the claim `sub`, such as `google:`. With several issuers it
                                keeps their users apart. Default: none.
                              maxLength: 40
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            url:
                              description: Exact value of the claim `iss`.
                              maxLength: 300
                              minLength: 8
                              pattern: ^https?://[-a-zA-Z0-9._~:/%?=&@+,]+$
                              type: string
                          required:
                          - audience
                          - name
                          - url
                          type: object
                        maxItems: 8
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      refreshTtl:
                        description: |-
                          Time without a refresh after which a user must log in again, from 1s to 8760h.
                          Default: 720h.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                      signUp:
                        description: "Whether everybody can create a user. Default: false."
                        type: boolean
                      users:
                        description: |-
                          Type whose objects are the users. The API then signs them in below `/auth`. The type needs a
                          Text `email` with a unique index, and can have an Enum `role`. Default: no own users.
                        maxLength: 30
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                    type: object
                  basePath:
                    description: "Path prefix of all collections, for example `/api`. Default: none."
                    maxLength: 100
                    minLength: 2
                    pattern: ^(/[a-z0-9-]+)+$
                    type: string
                  cache:
                    description: |-
                      Name of the CacheTier for the types with `cache` and for rate limits. In an AppPlatform, name
                      of the component. Default: none, and all reads go to the database.
                    maxLength: 52
                    minLength: 1
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  database:
                    description: >-
                      Name of the DatabaseTier that stores all objects. In an AppPlatform, name of
                      the component.
                    maxLength: 52
                    minLength: 1
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  graphql:
                    description: "Serves the types with GraphQL too, at `/graphql` below the base path. Default: only REST."
                    properties:
                      explorer:
                        description: "Whether browsers get a page for trying queries. Default: false."
                        type: boolean
                      fields:
                        description: "Further fields of the types, which other services answer. Default: none."
                        items:
                          description: Field that a service answers.
                          properties:
                            fields:
                              description: "Fields of the value, if it is an object. Default: none."
                              items:
                                description: Field of an object that a service returns.
                                properties:
                                  name:
                                    description: Name of the field.
                                    maxLength: 40
                                    minLength: 1
                                    pattern: ^[a-z][A-Za-z0-9]*$
                                    type: string
                                  type:
                                    description: Type of the value.
                                    enum:
                                    - Text
                                    - Int
                                    - Float
                                    - Bool
                                    - Json
                                    type: string
                                required:
                                - name
                                - type
                                type: object
                              maxItems: 48
                              type: array
                              x-kubernetes-list-map-keys:
                              - name
                              x-kubernetes-list-type: map
                            list:
                              description: "Whether the field is a list of such values. Default: false."
                              type: boolean
                            name:
                              description: Name of the field.
                              maxLength: 40
                              minLength: 1
                              pattern: ^[a-z][A-Za-z0-9]*$
                              type: string
                            of:
                              description: Type that gets the field.
                              maxLength: 30
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            readRoles:
                              description: "Roles that can read the field. Default: all that can read the object and the sent fields."
                              items:
                                maxLength: 100
                                minLength: 1
                                pattern: ^[!-~]+$
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: set
                            remote:
                              description: Service that answers.
                              properties:
                                path:
                                  description: Path that gets a POST with up to 200 objects.
                                  maxLength: 200
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                service:
                                  description: Name of the AppService. In an AppPlatform, name of the component.
                                  maxLength: 52
                                  minLength: 1
                                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                  type: string
                                timeout:
                                  description: "Time for the answers, which must be shorter than that of a request. Default: 2s."
                                  maxLength: 32
                                  pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                  type: string
                              required:
                              - path
                              - service
                              type: object
                            send:
                              description: "Fields and relations that the service gets with the `id` of each object. Default: none."
                              items:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              maxItems: 16
                              type: array
                              x-kubernetes-list-type: set
                            type:
                              description: "Type of the value. Default: an object with `fields`."
                              enum:
                              - Text
                              - Int
                              - Float
                              - Bool
                              - Json
                              type: string
                          required:
                          - name
                          - of
                          - remote
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-map-keys:
                        - of
                        - name
                        x-kubernetes-list-type: map
                      persistedQueries:
                        description: |-
                          The only documents that clients can run, by their text or by its SHA-256. Default: clients
                          can run any document.
                        items:
                          maxLength: 16384
                          minLength: 1
                          type: string
                        maxItems: 256
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  limits:
                    description: "Limits of requests. Default: the defaults of its settings."
                    properties:
                      bodySize:
                        description: "Maximum size of a body, from 1Ki to 8Mi. Default: 256Ki."
                        maxLength: 20
                        minimum: 0.0
                        pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be at least 1Ki and at most 8Mi
                          rule: >-
                            quantity(string(self)).compareTo(quantity('1Ki')) >= 0 &&
                            quantity(string(self)).compareTo(quantity('8Mi')) <= 0
                      cost:
                        description: |-
                          Maximum number of objects that a read could return if all its lists were full. Default: none
                          for REST, and 50,000 for GraphQL.
                        format: int32
                        maximum: 1000000.0
                        minimum: 1.0
                        type: integer
                      depth:
                        description: "Maximum number of levels of relations in a read. Default: 3 for REST, and 6 for GraphQL."
                        format: int32
                        maximum: 10.0
                        minimum: 1.0
                        type: integer
                      rates:
                        description: "Limits on the number of requests. A request must be within all that apply. Default: none."
                        items:
                          description: Limit on the number of requests in a time, counted over all replicas.
                          properties:
                            methods:
                              description: "Methods that count. `GET` includes `HEAD`. Default: all methods."
                              items:
                                description: Method of a request.
                                enum:
                                - GET
                                - POST
                                - PATCH
                                - DELETE
                                type: string
                              maxItems: 4
                              type: array
                              x-kubernetes-list-type: set
                            name:
                              description: Name of the limit in headers and metrics.
                              maxLength: 40
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            path:
                              description: "Path below the base path whose requests count, such as `/orders`. Default: all paths."
                              maxLength: 100
                              minLength: 1
                              pattern: ^/[-a-zA-Z0-9._~/]*$
                              type: string
                            per:
                              description: |-
                                `Client`: each address has its own count. `User`: each user has one, and so has each address
                                without a token. `Route`: all requests share one. Default: `Client`.
                              enum:
                              - Client
                              - User
                              - Route
                              type: string
                            requests:
                              description: Number of requests that are allowed in one window.
                              format: int32
                              maximum: 1000000000.0
                              minimum: 1.0
                              type: integer
                            window:
                              description: Length of the window, in whole seconds from 1s to 24h.
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                          required:
                          - name
                          - requests
                          - window
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      timeout:
                        description: |-
                          Maximum duration of a request, from 1s to 5m. An SQL statement gets a third of it.
                          Default: 12s.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                        x-kubernetes-validations:
                        - message: must be at least 1s and at most 5m
                          rule: duration(self) >= duration('1s') && duration(self) <= duration('5m')
                      transactionWrites:
                        description: |-
                          Maximum number of writes of a request to `/transaction`, to which the rates of collections do
                          not apply. Default: that route does not exist.
                        format: int32
                        maximum: 500.0
                        minimum: 1.0
                        type: integer
                      trustedProxies:
                        description: |-
                          Addresses of the proxies in `X-Forwarded-For`. The last other one is the client.
                          Default: `edge.trustedProxies` of the AppPlatform, or else all private addresses.
                        items:
                          maxLength: 43
                          minLength: 2
                          pattern: ^([0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9]{1,2})?|[0-9a-f]*:[0-9a-f:]+(/[0-9]{1,3})?)$
                          type: string
                        maxItems: 64
                        type: array
                      withoutCache:
                        description: |-
                          What happens while the rates cannot be counted in the cache. `Local`: each replica counts on
                          its own. `Allow`: requests are not limited. `Refuse`: they get status 503. Default: `Local`.
                        enum:
                        - Local
                        - Allow
                        - Refuse
                        type: string
                    type: object
                  schema:
                    description: |-
                      Schema of the tables in that database. Set it when you rename an API, so that the API keeps
                      its objects and users. Default: the name of the API, with underscores for dashes.
                    maxLength: 60
                    minLength: 1
                    pattern: ^[a-z][a-z0-9_]*$
                    type: string
                  types:
                    description: Types of the objects that the API stores and serves.
                    items:
                      description: >-
                        Type of objects, with a table in the database and a collection below the base
                        path of the API.
                      properties:
                        access:
                          description: "Access rules. Default: none, and all requests are rejected."
                          items:
                            description: Access rule. A request is allowed if one rule allows it.
                            properties:
                              allow:
                                description: |-
                                  Allowed actions. `Read` gets, lists and counts objects. `Write` includes `Create`, `Update`
                                  and `Delete`. `Import` creates objects with their own ids and times, and without events.
                                  `Refer` lets a relation lead to an object that the caller cannot read.
                                items:
                                  description: Action of a caller.
                                  enum:
                                  - Read
                                  - Create
                                  - Update
                                  - Delete
                                  - Write
                                  - Import
                                  - Refer
                                  type: string
                                maxItems: 7
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: set
                              name:
                                description: Name of the rule.
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              roles:
                                description: |-
                                  Callers that the rule allows: roles of their tokens, `authenticated` for every token, or
                                  `anonymous` for everybody.
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: set
                              where:
                                description: "Conditions that an object must all meet, before and after a change. Default: all objects."
                                items:
                                  description: Condition on a field of an object.
                                  properties:
                                    claim:
                                      description: |-
                                        Claim of the token that the field must equal. A claim with a list allows each of its values.
                                        Default: none, and `values` applies.
                                      maxLength: 200
                                      minLength: 1
                                      pattern: ^[!-~]+$
                                      type: string
                                    field:
                                      description: |-
                                        `id`, a field or a relation, also behind relations and inverses, as in `team.memberships.user`.
                                        One object of an inverse must meet all conditions behind it. It must be a `Text`, `Int`,
                                        `Bool`, `Enum` or `Uuid`, and no list.
                                      maxLength: 163
                                      minLength: 1
                                      pattern: ^[a-z][A-Za-z0-9]*([.][a-z][A-Za-z0-9]*){0,3}$
                                      type: string
                                    values:
                                      description: "Values of which the field must have one, such as `[\"true\"]`. Default: none."
                                      items:
                                        maxLength: 200
                                        type: string
                                      maxItems: 64
                                      type: array
                                      x-kubernetes-list-type: set
                                  required:
                                  - field
                                  type: object
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - allow
                            - name
                            - roles
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        cache:
                          description: "Caches reads of single objects. Default: not cached."
                          properties:
                            class:
                              description: Class of the cache, which defines the time to live.
                              maxLength: 20
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                          required:
                          - class
                          type: object
                        events:
                          description: "Jobs that are published if and only if a change is committed. Default: none."
                          items:
                            description: Job that a change publishes.
                            properties:
                              name:
                                description: Name of the event. It is part of the job.
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              payload:
                                description: |-
                                  Fields and relations in the job, with their values after the change, or before it for
                                  `Deleted`. Default: `id`.
                                items:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                maxItems: 32
                                type: array
                                x-kubernetes-list-type: set
                              publish:
                                description: Queue of the job.
                                properties:
                                  broker:
                                    description: |-
                                      Name of the BrokerTier. In an AppPlatform, name of the component. An API can publish to one
                                      RabbitMQ and to one Kafka. Default: the only broker of the AppPlatform with the fitting engine.
                                    maxLength: 52
                                    minLength: 1
                                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                    type: string
                                  priority:
                                    description: "Priority in the `queue`. Jobs with a higher number start first. Default: 4."
                                    format: int32
                                    maximum: 31.0
                                    minimum: 0.0
                                    type: integer
                                  queue:
                                    description: >-
                                      Name of a queue of a RabbitMQ broker. Exactly one of `queue` and `topic` must
                                      be set.
                                    maxLength: 40
                                    minLength: 1
                                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                    type: string
                                  topic:
                                    description: |-
                                      Name of a topic of a Kafka broker. The key of each record is the id of the object. Exactly one
                                      of `queue` and `topic` must be set.
                                    maxLength: 200
                                    minLength: 1
                                    pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                                    type: string
                                type: object
                              when:
                                description: |-
                                  Change that publishes the job. `PasswordForgotten` and `AddressUnverified` are for the type of
                                  the users, and add a `token` that your worker sends by mail.
                                enum:
                                - Created
                                - Updated
                                - Deleted
                                - PasswordForgotten
                                - AddressUnverified
                                type: string
                            required:
                            - name
                            - publish
                            - when
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        fields:
                          description: "Fields of the objects, besides `id`, `createdAt`, `updatedAt` and `version`. Default: none."
                          items:
                            description: Field of an object.
                            properties:
                              column:
                                description: |-
                                  Column in the database. Set it when you rename a field, so that the field keeps its column.
                                  Default: the name in lower case with underscores, for example `unit_price`.
                                maxLength: 60
                                minLength: 1
                                pattern: ^[a-z][a-z0-9_]*$
                                type: string
                              default:
                                description: |-
                                  Value that is used if a client sends none, and for objects from before the field was
                                  declared. Not allowed for `Timestamp`, `Date` and `Uuid`. A `Json` can have `{}` or `[]`.
                                  Default: none.
                                maxLength: 1000
                                type: string
                              list:
                                description: |-
                                  Whether the value is a list of at most 200 values of a `Text`, `Int`, `Enum` or `Uuid`. Its only
                                  `default` is `[]`. Default: false.
                                type: boolean
                              locale:
                                description: |-
                                  Language in whose order a `Text` is sorted and compared, such as `de`, or `und` for none in
                                  particular. Numbers in it count by their value. Default: the order of the database.
                                maxLength: 13
                                minLength: 2
                                pattern: ^[a-z]{2,3}(-[A-Za-z]{2,4}){0,2}$
                                type: string
                              max:
                                description: "Maximum of an `Int` or a `Decimal`. Default: the maximum of the type."
                                maxLength: 40
                                minLength: 1
                                type: string
                              maxLength:
                                description: "Maximum number of characters of a `Text` or a `Json`. Default: 1000, or 10,000 for a `Json`."
                                format: int32
                                maximum: 100000.0
                                minimum: 1.0
                                type: integer
                              min:
                                description: "Minimum of an `Int` or a `Decimal`. Default: the minimum of the type."
                                maxLength: 40
                                minLength: 1
                                type: string
                              name:
                                description: Name of the field in JSON.
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              optional:
                                description: "Whether the value can be null. Default: false."
                                type: boolean
                              readRoles:
                                description: "Roles that can read it, and filter and sort by it. Default: all that can read the object."
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: set
                              setFrom:
                                description: "Source of its value in a new object. Default: the body of the request."
                                properties:
                                  claim:
                                    description: Claim of the caller's token, such as `sub`.
                                    maxLength: 200
                                    minLength: 1
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - claim
                                type: object
                              type:
                                description: |-
                                  Type of the value. An `Int` is at most 2^53 - 1. A `Decimal` has at most 20 digits before
                                  and 10 after the point. Values of `Decimal`, `Timestamp`, `Date`, `Enum` and `Uuid` are strings
                                  in JSON. A `Json` is any value, which the API stores and returns whole.
                                enum:
                                - Text
                                - Int
                                - Decimal
                                - Bool
                                - Timestamp
                                - Enum
                                - Uuid
                                - Date
                                - Json
                                type: string
                              values:
                                description: >-
                                  Allowed values of an `Enum`. Required for an `Enum`, and not allowed for other
                                  types.
                                items:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                                  type: string
                                maxItems: 64
                                type: array
                                x-kubernetes-list-type: set
                              writeRoles:
                                description: "Roles that can set it. Default: all that can write the object, or none with `setFrom`."
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: set
                            required:
                            - name
                            - type
                            type: object
                          maxItems: 48
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        indexes:
                          description: "Indexes for lists that are often sorted or filtered, and for unique values. Default: none."
                          items:
                            description: Index over fields of a type.
                            properties:
                              fields:
                                description: |-
                                  Fields and relations in the order of the index. `createdAt` and `updatedAt` are also
                                  allowed.
                                items:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                maxItems: 8
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                              kind:
                                description: |-
                                  `Plain`: objects can have the same values. `Unique`: a second object with the same values is
                                  rejected with status 409. `Search`: the filter `search` finds the words of these texts.
                                  Default: `Plain`.
                                enum:
                                - Plain
                                - Unique
                                - Search
                                type: string
                              name:
                                description: Name of the index.
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                            required:
                            - fields
                            - name
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        name:
                          description: Name of the type in the singular. `OrderItem` is served at `/order-items`.
                          maxLength: 30
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        partOf:
                          description: |-
                            Parent of these objects. A part is created with its parent in one transaction, is deleted
                            with it, and has its access rules. Default: none.
                          properties:
                            inverse:
                              description: Name of the list of parts in the parent, for example `items`.
                              maxLength: 40
                              minLength: 1
                              pattern: ^[a-z][A-Za-z0-9]*$
                              type: string
                            type:
                              description: Type of the parent. The part refers to an `Order` by the name `order`.
                              maxLength: 30
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                          required:
                          - inverse
                          - type
                          type: object
                        relations:
                          description: "References to other objects. Default: none."
                          items:
                            description: Reference to another object by its `id`.
                            properties:
                              column:
                                description: "Column in the database. Default: the name in lower case with underscores and `_id`."
                                maxLength: 60
                                minLength: 1
                                pattern: ^[a-z][a-z0-9_]*$
                                type: string
                              inverse:
                                description: "Name by which the other type can `include` the objects that refer to it. Default: none."
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              name:
                                description: Name of the relation in JSON.
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              onDelete:
                                description: |-
                                  What happens to this object when the other one is deleted, whatever its access rules say.
                                  `Refuse`: the deletion gets status 409. `Delete`: it is deleted too. `Clear`: its optional
                                  reference becomes null. Default: `Refuse`.
                                enum:
                                - Refuse
                                - Delete
                                - Clear
                                type: string
                              optional:
                                description: "Whether the reference can be null. Default: false."
                                type: boolean
                              readRoles:
                                description: "Roles that can read it, and filter and sort by it. Default: all that can read the object."
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: set
                              setFrom:
                                description: "Source of its value in a new object. Default: the body of the request."
                                properties:
                                  claim:
                                    description: Claim of the caller's token, such as `sub`.
                                    maxLength: 200
                                    minLength: 1
                                    pattern: ^[!-~]+$
                                    type: string
                                required:
                                - claim
                                type: object
                              to:
                                description: Type of the other object.
                                maxLength: 30
                                minLength: 1
                                pattern: ^[A-Z][A-Za-z0-9]*$
                                type: string
                              writeRoles:
                                description: "Roles that can set it. Default: all that can write the object, or none with `setFrom`."
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: set
                            required:
                            - name
                            - to
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        table:
                          description: |-
                            Table in the database. Set it when you rename a type, so that the type keeps its objects.
                            Default: the name in lower case with underscores, for example `order_item`.
                          maxLength: 60
                          minLength: 1
                          pattern: ^[a-z][a-z0-9_]*$
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - database
                - types
                type: object
              appProtocol:
                description: |-
                  `appProtocol` of the Service's main port. With `tcp`, Istio routes by address and not by the
                  header `Host`, which the edge passes on. A change starts no release. Default: none.
                maxLength: 317
                minLength: 1
                pattern: >-
                  ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                type: string
              args:
                description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                items:
                  maxLength: 4096
                  type: string
                maxItems: 256
                type: array
              cdn:
                description: |-
                  If it is set, the responses of the API have surrogate keys, which start with the name of the
                  AppService. An AppPlatform derives it from `cdn` of the routes. Default: none.
                properties:
                  purge:
                    description: "CDN from which each write removes the responses that it changes. Default: none."
                    properties:
                      format:
                        description: |-
                          Format of the requests. `Fastly`: `surrogate_keys` in the body and the token in
                          `Fastly-Key`. `Cloudflare`: `tags` in the body and a bearer token.
                        enum:
                        - Fastly
                        - Cloudflare
                        type: string
                      secretName:
                        description: |-
                          Secret with the keys `url` and `token`. A change of their values is released as a new
                          revision.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - format
                    - secretName
                    type: object
                type: object
              classes:
                description: |-
                  Classes of keys in the cache of the API. An AppPlatform copies them from the cache. Default:
                  none.
                items:
                  description: Class of keys with the same prefix and time to live.
                  properties:
                    name:
                      description: Name of the class, unique in the cache.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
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
              command:
                description: "Command of the container. Default: the entry point of the image."
                items:
                  maxLength: 4096
                  type: string
                maxItems: 64
                type: array
              egress:
                description: |-
                  Destinations that isolated pods may connect to, beside the components that they use. A change
                  alone starts no release. Default: none.
                items:
                  properties:
                    application:
                      description: "AppPlatform whose edge is reached. Default: none."
                      maxLength: 30
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    component:
                      description: "Component of `application` that is reached instead of its edge. Default: none."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    namespace:
                      description: |-
                        Namespace of `application`. Without `application`, all pods of this namespace that admit
                        the connection. Default: the own namespace.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    network:
                      description: |-
                        `Internet` for all public addresses, `ApiServer` for the API of Kubernetes, or addresses
                        outside the cluster, such as `203.0.113.0/24`. Default: none.
                      maxLength: 43
                      minLength: 2
                      pattern: ^(Internet|ApiServer|[0-9a-f]*[.:][0-9a-f.:]+(/[0-9]{1,3})?)$
                      type: string
                    ports:
                      description: |-
                        Ports of the destination. For pods, these are the ports of their containers and not those of
                        a Service. Default: all.
                      items:
                        format: int32
                        maximum: 65535.0
                        minimum: 1.0
                        type: integer
                      maxItems: 16
                      minItems: 1
                      type: array
                    protocol:
                      description: "Protocol of `ports`. Default: TCP."
                      enum:
                      - TCP
                      - UDP
                      type: string
                  type: object
                  x-kubernetes-validations:
                  - message: either `network` must be set, or `application` or `namespace`
                    rule: has(self.network) != (has(self.application) || has(self.__namespace__))
                  - message: "`component` must only be set with `application`, and not with `namespace`"
                    rule: "!has(self.component) || has(self.application) && !has(self.__namespace__)"
                  - message: "`ports` must not be set with `application` or 'ApiServer', and `protocol` needs `ports`"
                    rule: "has(self.ports) ? !has(self.application) && (!has(self.network) || self.network != 'ApiServer') : !has(self.protocol)"
                maxItems: 32
                type: array
              env:
                description: |-
                  Environment variables. They override those of `envFrom` and `uses`. A changed Secret or
                  ConfigMap is released as a new revision. Default: none.
                items:
                  properties:
                    configMapKeyRef:
                      description: Key of a ConfigMap.
                      properties:
                        key:
                          description: Key in its data.
                          maxLength: 253
                          minLength: 1
                          pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                          type: string
                        name:
                          description: Name of the object.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - key
                      - name
                      type: object
                    fieldRef:
                      description: Field of the pod.
                      properties:
                        fieldPath:
                          description: Path, such as `status.podIP`.
                          maxLength: 400
                          minLength: 12
                          pattern: >-
                            ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                          type: string
                      required:
                      - fieldPath
                      type: object
                    name:
                      description: Variable name.
                      maxLength: 128
                      minLength: 1
                      pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                      type: string
                    resourceFieldRef:
                      description: Own request or limit.
                      properties:
                        divisor:
                          description: "Unit; the value is rounded up. Default: 1."
                          maxLength: 20
                          minimum: 0.0
                          pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                          x-kubernetes-int-or-string: true
                        resource:
                          description: Without such a limit, the value is the node's amount.
                          enum:
                          - limits.cpu
                          - limits.memory
                          - requests.cpu
                          - requests.memory
                          type: string
                      required:
                      - resource
                      type: object
                    secretKeyRef:
                      description: Key of a Secret.
                      properties:
                        key:
                          description: Key in its data.
                          maxLength: 253
                          minLength: 1
                          pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                          type: string
                        name:
                          description: Name of the object.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - key
                      - name
                      type: object
                    value:
                      description: |-
                        Text, with `$(NAME)` for an earlier variable and `$$` for `$`. Exactly one of `value` and the
                        references must be set.
                      maxLength: 32768
                      type: string
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: >-
                      exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`,
                      `resourceFieldRef` must be set
                    rule: "[has(self.value), has(self.secretKeyRef), has(self.configMapKeyRef), has(self.fieldRef), has(self.resourceFieldRef)].filter(x, x).size() == 1"
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              envFrom:
                description: |-
                  Secrets and ConfigMaps whose keys become environment variables. Later entries override
                  earlier ones. Default: none.
                items:
                  properties:
                    configMapRef:
                      description: ConfigMap in the same namespace.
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
                    prefix:
                      description: "Text before the name of each variable. Default: none."
                      maxLength: 64
                      minLength: 1
                      pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                      type: string
                    secretRef:
                      description: >-
                        Secret in the same namespace. Exactly one of `secretRef` and `configMapRef`
                        must be set.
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
                  type: object
                  x-kubernetes-validations:
                  - message: exactly one of `secretRef`, `configMapRef` must be set
                    rule: has(self.secretRef) != has(self.configMapRef)
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              expose:
                description: |-
                  Makes ports reachable from outside the cluster without the edge, for protocols such as SSH.
                  A change starts no release. Default: none.
                properties:
                  annotations:
                    additionalProperties:
                      description: Value of the annotation.
                      maxLength: 1024
                      type: string
                    description: "Annotations of the Service, for example for a load balancer. Default: none."
                    maxProperties: 16
                    type: object
                    x-kubernetes-validations:
                    - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                      rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  ports:
                    description: TCP ports of the Service.
                    items:
                      properties:
                        name:
                          description: Name of an entry of the service's `ports`, or `main` for its `port`.
                          maxLength: 15
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        nodePort:
                          description: "Port on each node of the cluster. Default: Kubernetes chooses one."
                          format: int32
                          maximum: 65535.0
                          minimum: 1.0
                          type: integer
                        port:
                          description: "Port of the load balancer. Default: that of the container."
                          format: int32
                          maximum: 65535.0
                          minimum: 1.0
                          type: integer
                      required:
                      - name
                      type: object
                    maxItems: 9
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  type:
                    description: "Type of the Service `<name>-exposed`. Default: `LoadBalancer`."
                    enum:
                    - LoadBalancer
                    - NodePort
                    type: string
                required:
                - ports
                type: object
              image:
                description: Container image. Exactly one of `image` and `api` must be set.
                maxLength: 512
                minLength: 1
                pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                type: string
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
              initContainers:
                description: |-
                  Containers that must succeed one after another before the main container starts. They have
                  the variables and files of `uses`. Default: none.
                items:
                  description: User and group of one container.
                  properties:
                    args:
                      description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 256
                      type: array
                    command:
                      description: "Command of the container. Default: the entry point of the image."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 64
                      type: array
                    env:
                      description: "Environment variables. Default: none."
                      items:
                        properties:
                          configMapKeyRef:
                            description: Key of a ConfigMap.
                            properties:
                              key:
                                description: Key in its data.
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                description: Name of the object.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          fieldRef:
                            description: Field of the pod.
                            properties:
                              fieldPath:
                                description: Path, such as `status.podIP`.
                                maxLength: 400
                                minLength: 12
                                pattern: >-
                                  ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                type: string
                            required:
                            - fieldPath
                            type: object
                          name:
                            description: Variable name.
                            maxLength: 128
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          resourceFieldRef:
                            description: Own request or limit.
                            properties:
                              divisor:
                                description: "Unit; the value is rounded up. Default: 1."
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                              resource:
                                description: Without such a limit, the value is the node's amount.
                                enum:
                                - limits.cpu
                                - limits.memory
                                - requests.cpu
                                - requests.memory
                                type: string
                            required:
                            - resource
                            type: object
                          secretKeyRef:
                            description: Key of a Secret.
                            properties:
                              key:
                                description: Key in its data.
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                description: Name of the object.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          value:
                            description: |-
                              Text, with `$(NAME)` for an earlier variable and `$$` for `$`. Exactly one of `value` and the
                              references must be set.
                            maxLength: 32768
                            type: string
                        required:
                        - name
                        type: object
                        x-kubernetes-validations:
                        - message: >-
                            exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`,
                            `resourceFieldRef` must be set
                          rule: "[has(self.value), has(self.secretKeyRef), has(self.configMapKeyRef), has(self.fieldRef), has(self.resourceFieldRef)].filter(x, x).size() == 1"
                      maxItems: 64
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                    image:
                      description: Container image.
                      maxLength: 512
                      minLength: 1
                      pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                      type: string
                    mounts:
                      description: "Volumes in this container. Default: none."
                      items:
                        properties:
                          path:
                            description: Absolute path in the container.
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          volume:
                            description: Name of a volume in `volumes`.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - path
                        - volume
                        type: object
                      maxItems: 16
                      type: array
                      x-kubernetes-list-map-keys:
                      - path
                      x-kubernetes-list-type: map
                    name:
                      description: Name of the container, unique in the pod.
                      maxLength: 40
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    resources:
                      description: "CPU and memory. Default: none."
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
                    runAsGroup:
                      description: "Numeric group of this container. Default: that of its user."
                      format: int64
                      maximum: 2147483647.0
                      minimum: 0.0
                      type: integer
                    runAsUser:
                      description: |-
                        Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
                        the image, or 1000 if the image names its user.
                      format: int64
                      maximum: 2147483647.0
                      minimum: 0.0
                      type: integer
                  required:
                  - image
                  - name
                  type: object
                maxItems: 4
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              keepAssets:
                description: |-
                  Time after a release for which one pod of the previous revision keeps running. The Services
                  `<name>-assets-a` and `<name>-assets-b` lead to it and to the active revision. An AppPlatform
                  uses the longest `keepAssets` of the routes. Default: none.
                maxLength: 32
                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                type: string
                x-kubernetes-validations:
                - message: must be at least 1s and at most 720h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('720h')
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
              port:
                description: |-
                  Port of the container for requests. Without it, the program fetches its own work, and a new revision
                  starts only after its promotion. Default: none.
                format: int32
                maximum: 65535.0
                minimum: 1.0
                type: integer
              ports:
                description: "Further TCP ports of the container. The Service has the same ports. Default: none."
                items:
                  properties:
                    name:
                      description: Name of the port, unique in the service.
                      maxLength: 15
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    port:
                      description: Number of the port.
                      format: int32
                      maximum: 65535.0
                      minimum: 1.0
                      type: integer
                  required:
                  - name
                  - port
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              priorityClassName:
                description: "PriorityClass of the pods. Default: that of the cluster."
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              probes:
                description: "Probes of the container. Default: the defaults of its settings."
                properties:
                  liveness:
                    description: "The container is restarted when this probe fails. Default: none."
                    properties:
                      exec:
                        description: Succeeds with exit code 0.
                        properties:
                          command:
                            description: Program and arguments, without a shell.
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            minItems: 1
                            type: array
                        required:
                        - command
                        type: object
                      failureThreshold:
                        description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                      httpGet:
                        description: Succeeds with a status from 200 to 399.
                        properties:
                          httpHeaders:
                            description: "Headers, such as `Host`. Default: none."
                            items:
                              properties:
                                name:
                                  description: Name of the header.
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                  type: string
                                value:
                                  description: Its value.
                                  maxLength: 1024
                                  pattern: ^[ -~]*$
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            maxItems: 8
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          path:
                            description: Path with an optional query.
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                            type: string
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        required:
                        - path
                        type: object
                      initialDelaySeconds:
                        description: "Delay of the first probe. Default: 0."
                        format: int32
                        maximum: 3600.0
                        minimum: 0.0
                        type: integer
                      periodSeconds:
                        description: "Time between probes. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                      tcpSocket:
                        description: Succeeds with a connection.
                        properties:
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        type: object
                      timeoutSeconds:
                        description: "Time limit. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                      rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                  readiness:
                    description: |-
                      The replica gets requests only while this probe succeeds. Default: the container accepts
                      connections on `port`, or without one has run for 5s.
                    properties:
                      exec:
                        description: Succeeds with exit code 0.
                        properties:
                          command:
                            description: Program and arguments, without a shell.
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            minItems: 1
                            type: array
                        required:
                        - command
                        type: object
                      failureThreshold:
                        description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                      httpGet:
                        description: Succeeds with a status from 200 to 399.
                        properties:
                          httpHeaders:
                            description: "Headers, such as `Host`. Default: none."
                            items:
                              properties:
                                name:
                                  description: Name of the header.
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                  type: string
                                value:
                                  description: Its value.
                                  maxLength: 1024
                                  pattern: ^[ -~]*$
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            maxItems: 8
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          path:
                            description: Path with an optional query.
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                            type: string
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        required:
                        - path
                        type: object
                      initialDelaySeconds:
                        description: "Delay of the first probe. Default: 0."
                        format: int32
                        maximum: 3600.0
                        minimum: 0.0
                        type: integer
                      periodSeconds:
                        description: "Time between probes. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                      tcpSocket:
                        description: Succeeds with a connection.
                        properties:
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        type: object
                      timeoutSeconds:
                        description: "Time limit. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                      rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                  startup:
                    description: |-
                      Delays the other probes until it has succeeded once. Default: with `liveness`, the same as
                      `readiness` or else `liveness`.
                    properties:
                      exec:
                        description: Succeeds with exit code 0.
                        properties:
                          command:
                            description: Program and arguments, without a shell.
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            minItems: 1
                            type: array
                        required:
                        - command
                        type: object
                      failureThreshold:
                        description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                      httpGet:
                        description: Succeeds with a status from 200 to 399.
                        properties:
                          httpHeaders:
                            description: "Headers, such as `Host`. Default: none."
                            items:
                              properties:
                                name:
                                  description: Name of the header.
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                  type: string
                                value:
                                  description: Its value.
                                  maxLength: 1024
                                  pattern: ^[ -~]*$
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            maxItems: 8
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          path:
                            description: Path with an optional query.
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                            type: string
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        required:
                        - path
                        type: object
                      initialDelaySeconds:
                        description: "Delay of the first probe. Default: 0."
                        format: int32
                        maximum: 3600.0
                        minimum: 0.0
                        type: integer
                      periodSeconds:
                        description: "Time between probes. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                      tcpSocket:
                        description: Succeeds with a connection.
                        properties:
                          port:
                            description: "Port. Default: `port` of the service."
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                        type: object
                      timeoutSeconds:
                        description: "Time limit. Default: 2."
                        format: int32
                        maximum: 3600.0
                        minimum: 1.0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                      rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                type: object
              protocol:
                description: |-
                  Protocol of `port`. With `TCP`, the Service has the same port, instead of port 80. Default:
                  HTTP.
                enum:
                - HTTP
                - TCP
                type: string
              release:
                description: |-
                  Steps of a release, from the start of a new revision to the end of the previous one.
                  Default: the defaults of its settings.
                properties:
                  checks:
                    description: |-
                      Checks of a new revision, before it gets requests or while the previous revision drains. The
                      revision is held back if one of them fails. Default: none.
                    items:
                      description: Check of a new revision with exactly one of `http`, `prometheus` and `job`.
                      properties:
                        count:
                          description: "Number of good answers after which the check passes. Default: 3."
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        failures:
                          description: |-
                            Number of bad answers, or of failed attempts of a `job`, after which the check fails.
                            Default: 3.
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        http:
                          description: >-
                            HTTP request to the new revision. Exactly one of `http`, `prometheus` and `job`
                            must be set.
                          properties:
                            body:
                              description: "Text that a good answer contains in its first 64 KiB. Default: any."
                              maxLength: 256
                              minLength: 1
                              type: string
                            httpHeaders:
                              description: "Headers of the request, such as `Host`. Default: none."
                              items:
                                properties:
                                  name:
                                    description: Name of the header.
                                    maxLength: 64
                                    minLength: 1
                                    pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                    type: string
                                  value:
                                    description: Its value.
                                    maxLength: 1024
                                    pattern: ^[ -~]*$
                                    type: string
                                required:
                                - name
                                - value
                                type: object
                              maxItems: 8
                              type: array
                              x-kubernetes-list-map-keys:
                              - name
                              x-kubernetes-list-type: map
                            path:
                              description: Absolute path of the request, with an optional query.
                              maxLength: 256
                              minLength: 1
                              pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                              type: string
                            status:
                              description: "Status of a good answer. Default: 200."
                              format: int32
                              maximum: 599.0
                              minimum: 100.0
                              type: integer
                            timeout:
                              description: |-
                                Time after which a missing answer counts as a bad one. The other checks of the service wait
                                that long for their next turn. Default: 3s.
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 3s and at most 30s
                                rule: duration(self) >= duration('3s') && duration(self) <= duration('30s')
                          required:
                          - path
                          type: object
                        interval:
                          description: "Time between two requests or queries. Default: 1s."
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 1h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                        job:
                          description: Job that checks the new revision.
                          properties:
                            args:
                              description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 256
                              type: array
                            command:
                              description: |-
                                Command of the container. It succeeds with exit code 0. Default: the entry point of the
                                image.
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 64
                              type: array
                            image:
                              description: "Container image. Required for APIs. Default: the image of the service."
                              maxLength: 512
                              minLength: 1
                              pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                              type: string
                            runAsGroup:
                              description: "Numeric group of this container. Default: that of its user."
                              format: int64
                              maximum: 2147483647.0
                              minimum: 0.0
                              type: integer
                            runAsUser:
                              description: |-
                                Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
                                the image, or 1000 if the image names its user.
                              format: int64
                              maximum: 2147483647.0
                              minimum: 0.0
                              type: integer
                            timeout:
                              description: "Time limit for all attempts together. Then the check is stopped and has failed. Default: 5m."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 1s and at most 24h
                                rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                          type: object
                          x-kubernetes-validations:
                          - message: at least one of `image`, `command`, `args` must be set
                            rule: has(self.image) || has(self.command) || has(self.args)
                        name:
                          description: Name of the check, unique in the service.
                          maxLength: 40
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        prometheus:
                          description: Query to Prometheus.
                          properties:
                            max:
                              description: "Maximum of a good answer, a decimal number. Default: none."
                              maxLength: 20
                              minLength: 1
                              pattern: ^-?[0-9]{1,12}([.][0-9]{1,6})?$
                              type: string
                            min:
                              description: "Minimum of a good answer, a decimal number. Default: none."
                              maxLength: 20
                              minLength: 1
                              pattern: ^-?[0-9]{1,12}([.][0-9]{1,6})?$
                              type: string
                            query:
                              description: |-
                                PromQL query with one number as its result. `{{revision}}` is replaced by the name of the
                                new revision.
                              maxLength: 1024
                              minLength: 1
                              type: string
                            url:
                              description: >-
                                Address of Prometheus in the cluster, for example
                                `http://prometheus.monitoring:9090`.
                              maxLength: 256
                              minLength: 8
                              pattern: ^http://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?(/[-a-zA-Z0-9._~/]*)?$
                              type: string
                          required:
                          - query
                          - url
                          type: object
                        when:
                          description: |-
                            `BeforeSwitch`: the check uses the preview before the new revision gets requests.
                            `AfterSwitch`: it runs while the previous revision drains, and a failure switches back.
                            Default: `BeforeSwitch`.
                          enum:
                          - BeforeSwitch
                          - AfterSwitch
                          type: string
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of `http`, `prometheus`, `job` must be set
                        rule: "[has(self.http), has(self.prometheus), has(self.job)].filter(x, x).size() == 1"
                      - message: "`interval` and `count` must not be set with `job`, which runs once"
                        rule: "!has(self.job) || !(has(self.interval) || has(self.count))"
                    maxItems: 8
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  deadline:
                    description: |-
                      Time limit of each step, except the migration and the wait for a promotion. After it, the
                      new revision is held back and the previous one stays in use. Default: 10m.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 1s and at most 24h
                      rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                  drain:
                    description: |-
                      Time for which the previous revision finishes its requests after the switch. Connections
                      that clients keep open are closed up to 5s earlier, or some seconds later if pods start
                      slowly. Default: 20s.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                  history:
                    description: "Number of previous revisions to which `undo` can return. Default: 10."
                    format: int32
                    maximum: 50.0
                    minimum: 1.0
                    type: integer
                  keepOld:
                    description: |-
                      Time for which the previous revision keeps running after the drain, so that `undo` does not
                      have to start it. A revision with a volume for one writer is not kept. Default: 1m.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 0s and at most 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                  migrate:
                    description: |-
                      Job that must succeed before a new revision starts, for example a database migration. The
                      previous revision still gets requests and must be able to work with the result. Default:
                      none.
                    properties:
                      args:
                        description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                        items:
                          maxLength: 4096
                          type: string
                        maxItems: 256
                        type: array
                      command:
                        description: |-
                          Command of the container. It succeeds with exit code 0. Default: the entry point of the
                          image.
                        items:
                          maxLength: 4096
                          type: string
                        maxItems: 64
                        type: array
                      image:
                        description: "Container image. Required for APIs. Default: the image of the service."
                        maxLength: 512
                        minLength: 1
                        pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                        type: string
                      retries:
                        description: |-
                          Number of retries after a failure. The first one starts after 10s, and each further delay is
                          twice as long. Default: 3.
                        format: int32
                        maximum: 10.0
                        minimum: 0.0
                        type: integer
                      runAsGroup:
                        description: "Numeric group of this container. Default: that of its user."
                        format: int64
                        maximum: 2147483647.0
                        minimum: 0.0
                        type: integer
                      runAsUser:
                        description: |-
                          Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
                          the image, or 1000 if the image names its user.
                        format: int64
                        maximum: 2147483647.0
                        minimum: 0.0
                        type: integer
                      timeout:
                        description: |-
                          Time limit for all attempts together. Then the migration is stopped and has failed. Default:
                          1h.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                        x-kubernetes-validations:
                        - message: must be at least 1s and at most 24h
                          rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                    type: object
                    x-kubernetes-validations:
                    - message: at least one of `image`, `command`, `args` must be set
                      rule: has(self.image) || has(self.command) || has(self.args)
                  preview:
                    description: |-
                      Access to the new revision before it is promoted. Not allowed with a volume for one writer.
                      Default: all replicas, without access through the edge.
                    properties:
                      header:
                        description: |-
                          Header of requests to the edge that reach the new revision. While there is no new revision,
                          they reach the current one. Default: none.
                        properties:
                          name:
                            description: Name of the header, for example `X-Preview`.
                            maxLength: 40
                            minLength: 1
                            pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                            type: string
                          value:
                            description: Complete value of the header. It is not case-sensitive.
                            maxLength: 64
                            minLength: 1
                            pattern: ^[-A-Za-z0-9._]+$
                            type: string
                        required:
                        - name
                        - value
                        type: object
                      path:
                        description: |-
                          Path of the edge below which requests reach the new revision: with `/next`, the route `/api`
                          is at `/next/api`. The service gets the path without `/next`. Without a new revision the
                          answer is 404. Default: none.
                        maxLength: 64
                        minLength: 2
                        pattern: ^(/[a-z0-9-]+)+$
                        type: string
                      replicas:
                        description: "Number of replicas before the promotion. Default: as many as after it."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: "`header` must not be set with `path`"
                      rule: "!has(self.header) || !has(self.path)"
                  promote:
                    description: "Condition for the switch to a new revision that is ready. Default: `{mode: Automatic}`."
                    properties:
                      after:
                        description: |-
                          Time for which a revision that is ready and checked waits before its automatic promotion.
                          Default: 0s.
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                        x-kubernetes-validations:
                        - message: must be at least 0s and at most 24h
                          rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                      mode:
                        description: |-
                          `Automatic`: the release continues by itself. `Manual`: it waits until a user promotes it.
                          Default: `Automatic`.
                        enum:
                        - Automatic
                        - Manual
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: "`after` must not be set with `mode: Manual`"
                      rule: "!has(self.after) || !has(self.mode) || self.mode == 'Automatic'"
                  readyAtLeast:
                    description: "Percentage of the replicas that must be ready before requests are switched. Default: 100."
                    format: int32
                    maximum: 100.0
                    minimum: 1.0
                    type: integer
                type: object
              replicas:
                description: "Fixed number of replicas. Not allowed with `scale`. Default: 1."
                format: int32
                maximum: 1000.0
                minimum: 0.0
                type: integer
              resources:
                description: |-
                  CPU and memory of each replica. Default: none, but an API requests 20m CPU and 48Mi memory
                  and has a limit of 256Mi memory.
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
              runAsGroup:
                description: "Numeric group of this container. Default: that of its user."
                format: int64
                maximum: 2147483647.0
                minimum: 0.0
                type: integer
              runAsUser:
                description: |-
                  Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
                  the image, or 1000 if the image names its user.
                format: int64
                maximum: 2147483647.0
                minimum: 0.0
                type: integer
              scale:
                description: |-
                  Scales the number of replicas by their CPU usage. Requires metrics-server in the cluster and
                  `resources.requests.cpu`. Default: a fixed number of `replicas`.
                properties:
                  cpuPercent:
                    description: |-
                      Desired average CPU usage, in percent of `resources.requests.cpu`. A higher usage adds
                      replicas, a lower one removes them. Default: 80.
                    format: int32
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  max:
                    description: Maximum number of replicas.
                    format: int32
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  min:
                    description: "Minimum number of replicas. Default: 1."
                    format: int32
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                required:
                - max
                type: object
                x-kubernetes-validations:
                - message: "`min` must be less than or equal to `max`"
                  rule: "!has(self.min) || self.min <= self.max"
              serviceAccountName:
                description: "ServiceAccount of the pods. They get its API token. Default: `default`, without a token."
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              sidecars:
                description: |-
                  Containers that run beside the main container. They start before the init containers, and
                  have the variables and files of `uses`. Default: none.
                items:
                  description: User and group of one container.
                  properties:
                    args:
                      description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 256
                      type: array
                    command:
                      description: "Command of the container. Default: the entry point of the image."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 64
                      type: array
                    env:
                      description: "Environment variables. Default: none."
                      items:
                        properties:
                          configMapKeyRef:
                            description: Key of a ConfigMap.
                            properties:
                              key:
                                description: Key in its data.
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                description: Name of the object.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          fieldRef:
                            description: Field of the pod.
                            properties:
                              fieldPath:
                                description: Path, such as `status.podIP`.
                                maxLength: 400
                                minLength: 12
                                pattern: >-
                                  ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                type: string
                            required:
                            - fieldPath
                            type: object
                          name:
                            description: Variable name.
                            maxLength: 128
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          resourceFieldRef:
                            description: Own request or limit.
                            properties:
                              divisor:
                                description: "Unit; the value is rounded up. Default: 1."
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                              resource:
                                description: Without such a limit, the value is the node's amount.
                                enum:
                                - limits.cpu
                                - limits.memory
                                - requests.cpu
                                - requests.memory
                                type: string
                            required:
                            - resource
                            type: object
                          secretKeyRef:
                            description: Key of a Secret.
                            properties:
                              key:
                                description: Key in its data.
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                description: Name of the object.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          value:
                            description: |-
                              Text, with `$(NAME)` for an earlier variable and `$$` for `$`. Exactly one of `value` and the
                              references must be set.
                            maxLength: 32768
                            type: string
                        required:
                        - name
                        type: object
                        x-kubernetes-validations:
                        - message: >-
                            exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`,
                            `resourceFieldRef` must be set
                          rule: "[has(self.value), has(self.secretKeyRef), has(self.configMapKeyRef), has(self.fieldRef), has(self.resourceFieldRef)].filter(x, x).size() == 1"
                      maxItems: 64
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                    image:
                      description: Container image.
                      maxLength: 512
                      minLength: 1
                      pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                      type: string
                    mounts:
                      description: "Volumes in this container. Default: none."
                      items:
                        properties:
                          path:
                            description: Absolute path in the container.
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          volume:
                            description: Name of a volume in `volumes`.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - path
                        - volume
                        type: object
                      maxItems: 16
                      type: array
                      x-kubernetes-list-map-keys:
                      - path
                      x-kubernetes-list-type: map
                    name:
                      description: Name of the container, unique in the pod.
                      maxLength: 40
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    probes:
                      description: |-
                        Probes of the sidecar. Only `exec` reaches a port on 127.0.0.1. Default: none, and later
                        containers do not wait.
                      properties:
                        liveness:
                          description: "The sidecar is restarted when it fails. Default: none."
                          properties:
                            exec:
                              description: Succeeds with exit code 0.
                              properties:
                                command:
                                  description: Program and arguments, without a shell.
                                  items:
                                    maxLength: 4096
                                    type: string
                                  maxItems: 64
                                  minItems: 1
                                  type: array
                              required:
                              - command
                              type: object
                            failureThreshold:
                              description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              description: Succeeds with a status from 200 to 399.
                              properties:
                                httpHeaders:
                                  description: "Headers, such as `Host`. Default: none."
                                  items:
                                    properties:
                                      name:
                                        description: Name of the header.
                                        maxLength: 64
                                        minLength: 1
                                        pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                        type: string
                                      value:
                                        description: Its value.
                                        maxLength: 1024
                                        pattern: ^[ -~]*$
                                        type: string
                                    required:
                                    - name
                                    - value
                                    type: object
                                  maxItems: 8
                                  type: array
                                  x-kubernetes-list-map-keys:
                                  - name
                                  x-kubernetes-list-type: map
                                path:
                                  description: Path with an optional query.
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              description: "Delay of the first probe. Default: 0."
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              description: "Time between probes. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              description: Succeeds with a connection.
                              properties:
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
                              description: "Time limit. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                            rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                        readiness:
                          description: "The pod is ready only while it succeeds. Default: none."
                          properties:
                            exec:
                              description: Succeeds with exit code 0.
                              properties:
                                command:
                                  description: Program and arguments, without a shell.
                                  items:
                                    maxLength: 4096
                                    type: string
                                  maxItems: 64
                                  minItems: 1
                                  type: array
                              required:
                              - command
                              type: object
                            failureThreshold:
                              description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              description: Succeeds with a status from 200 to 399.
                              properties:
                                httpHeaders:
                                  description: "Headers, such as `Host`. Default: none."
                                  items:
                                    properties:
                                      name:
                                        description: Name of the header.
                                        maxLength: 64
                                        minLength: 1
                                        pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                        type: string
                                      value:
                                        description: Its value.
                                        maxLength: 1024
                                        pattern: ^[ -~]*$
                                        type: string
                                    required:
                                    - name
                                    - value
                                    type: object
                                  maxItems: 8
                                  type: array
                                  x-kubernetes-list-map-keys:
                                  - name
                                  x-kubernetes-list-type: map
                                path:
                                  description: Path with an optional query.
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              description: "Delay of the first probe. Default: 0."
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              description: "Time between probes. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              description: Succeeds with a connection.
                              properties:
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
                              description: "Time limit. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                            rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                        startup:
                          description: "Later containers start when it has succeeded. Default: `readiness`, or else `liveness`."
                          properties:
                            exec:
                              description: Succeeds with exit code 0.
                              properties:
                                command:
                                  description: Program and arguments, without a shell.
                                  items:
                                    maxLength: 4096
                                    type: string
                                  maxItems: 64
                                  minItems: 1
                                  type: array
                              required:
                              - command
                              type: object
                            failureThreshold:
                              description: "Failures in a row until it fails. Default: 3, or 10 minutes for `startup`."
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              description: Succeeds with a status from 200 to 399.
                              properties:
                                httpHeaders:
                                  description: "Headers, such as `Host`. Default: none."
                                  items:
                                    properties:
                                      name:
                                        description: Name of the header.
                                        maxLength: 64
                                        minLength: 1
                                        pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                        type: string
                                      value:
                                        description: Its value.
                                        maxLength: 1024
                                        pattern: ^[ -~]*$
                                        type: string
                                    required:
                                    - name
                                    - value
                                    type: object
                                  maxItems: 8
                                  type: array
                                  x-kubernetes-list-map-keys:
                                  - name
                                  x-kubernetes-list-type: map
                                path:
                                  description: Path with an optional query.
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              description: "Delay of the first probe. Default: 0."
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              description: "Time between probes. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              description: Succeeds with a connection.
                              properties:
                                port:
                                  description: Port of the sidecar.
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
                              description: "Time limit. Default: 2."
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                            rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                      type: object
                    resources:
                      description: "CPU and memory. Default: none."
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
                    runAsGroup:
                      description: "Numeric group of this container. Default: that of its user."
                      format: int64
                      maximum: 2147483647.0
                      minimum: 0.0
                      type: integer
                    runAsUser:
                      description: |-
                        Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
                        the image, or 1000 if the image names its user.
                      format: int64
                      maximum: 2147483647.0
                      minimum: 0.0
                      type: integer
                  required:
                  - image
                  - name
                  type: object
                maxItems: 4
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              singleInstance:
                description: |-
                  Whether a pod starts only after the last one has ended, also in a release and after an eviction. It is
                  for schedulers, and allows one replica. Default: false.
                type: boolean
              stopTimeout:
                description: "Time from the stop signal until the container is killed, in which it finishes its work. Default: 30s."
                maxLength: 32
                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                type: string
                x-kubernetes-validations:
                - message: must be at least 1s and at most 24h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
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
              uses:
                description: |-
                  Objects in the same namespace that the service connects to. Their addresses are in the
                  variables `<NAME>_URL`, and for services also in `<NAME>_HOST` and `<NAME>_PORT`. The
                  binding of a database, a cache or a broker is in the files of
                  `$SERVICE_BINDING_ROOT/<name>`. If it is the only one of its kind, its address is also in
                  `DATABASE_URL`, `REDIS_URL` or `AMQP_URL`. Default: none.
                items:
                  description: |-
                    Object that a service connects to: exactly one of `service`, `database`, `mongodb`, `cache`, `broker` and
                    `kafka`.
                  properties:
                    broker:
                      description: BrokerTier with RabbitMQ.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                    cache:
                      description: CacheTier.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                    database:
                      description: DatabaseTier with PostgreSQL.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                    kafka:
                      description: BrokerTier with Kafka.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                    mongodb:
                      description: DatabaseTier with MongoDB.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                    name:
                      description: "Name in the environment variables: `api` sets `API_URL`."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    port:
                      description: "Port of a `service` with `protocol: TCP`. Default: HTTP at port 80."
                      format: int32
                      maximum: 65535.0
                      minimum: 1.0
                      type: integer
                    service:
                      description: >-
                        AppService. Exactly one of `service`, `database`, `mongodb`, `cache`, `broker`
                        and `kafka` must be set.
                      properties:
                        name:
                          description: Name of the object.
                          maxLength: 52
                          minLength: 1
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: >-
                      exactly one of `service`, `database`, `mongodb`, `cache`, `broker`, `kafka`
                      must be set
                    rule: "[has(self.service), has(self.database), has(self.mongodb), has(self.cache), has(self.broker), has(self.kafka)].filter(x, x).size() == 1"
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              volumes:
                description: "Files from ConfigMaps and Secrets, scratch space and persistent volumes. Default: none."
                items:
                  description: |-
                    Volume of a pod with exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim`
                    and `shared`.
                  properties:
                    claim:
                      description: Persistent volume. Orlop creates its PersistentVolumeClaim `<object>-<volume>`.
                      properties:
                        accessModes:
                          description: |-
                            How nodes can mount the volume. Without `ReadWriteMany`, a program's own `claim` allows one
                            replica, which a release stops first, and a shared volume keeps its pods on one node. Default: `[ReadWriteOnce]`.
                          items:
                            description: How nodes can mount a volume.
                            enum:
                            - ReadWriteOnce
                            - ReadWriteMany
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: set
                        deletion:
                          description: "Whether the volume stays when its owner is deleted. Default: Keep."
                          enum:
                          - Keep
                          - Delete
                          type: string
                        size:
                          description: Size of the volume. It can grow if the storage class allows it.
                          maxLength: 20
                          minimum: 0.0
                          pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                          - message: must be at least 1Mi and at most 64Ti
                            rule: >-
                              quantity(string(self)).compareTo(quantity('1Mi')) >= 0 &&
                              quantity(string(self)).compareTo(quantity('64Ti')) <= 0
                        storageClassName:
                          description: "Storage class. Default: that of the cluster."
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - size
                      type: object
                    configMap:
                      description: ConfigMap with the files. A change is released as a new revision.
                      properties:
                        executable:
                          description: "Whether the files can be run as programs. Default: false."
                          type: boolean
                        key:
                          description: "Key whose value is mounted as a single file. Default: all keys, as a directory."
                          maxLength: 253
                          minLength: 1
                          pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                          type: string
                        name:
                          description: Name of the ConfigMap or Secret.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - name
                      type: object
                    existingClaim:
                      description: Existing PersistentVolumeClaim in the same namespace.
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
                    name:
                      description: Name of the volume, unique in the pod.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    path:
                      description: |-
                        Absolute path in the main container: a file if the volume has a `key`, otherwise a
                        directory. Default: only containers with `mounts` have the volume.
                      maxLength: 256
                      minLength: 1
                      pattern: ^/[-a-zA-Z0-9._~/]*$
                      type: string
                    scratch:
                      description: Empty directory that is deleted with the pod.
                      properties:
                        memory:
                          description: "Whether the files are in memory. They count towards the memory limits. Default: false."
                          type: boolean
                        size:
                          description: "Maximum size. A pod that exceeds it is replaced. Default: no limit."
                          maxLength: 20
                          minimum: 0.0
                          pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                          x-kubernetes-int-or-string: true
                      type: object
                    secret:
                      description: Secret with the files. A change is released as a new revision.
                      properties:
                        executable:
                          description: "Whether the files can be run as programs. Default: false."
                          type: boolean
                        key:
                          description: "Key whose value is mounted as a single file. Default: all keys, as a directory."
                          maxLength: 253
                          minLength: 1
                          pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                          type: string
                        name:
                          description: Name of the ConfigMap or Secret.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - name
                      type: object
                    shared:
                      description: >-
                        Persistent volume to which several programs, replicas and revisions write at
                        once.
                      properties:
                        folder:
                          description: "Folder in that volume, which is created if it is missing. Default: the whole volume."
                          maxLength: 253
                          minLength: 1
                          pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                          type: string
                        name:
                          description: |-
                            Name of a PersistentVolumeClaim. In an AppPlatform, name of one of its `volumes`. A pod can
                            share only one that lacks `ReadWriteMany`.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - name
                      type: object
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: >-
                      exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim`,
                      `shared` must be set
                    rule: "[has(self.configMap), has(self.secret), has(self.scratch), has(self.claim), has(self.existingClaim), has(self.shared)].filter(x, x).size() == 1"
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
            x-kubernetes-validations:
            - fieldPath: .release
              message: "`image` must be set in `migrate` and `checks[].job` of an API"
              rule: "!has(self.api) || !has(self.release) || ((!has(self.release.migrate) || has(self.release.migrate.image)) && (!has(self.release.checks) || self.release.checks.all(c, !has(c.job) || has(c.job.image))))"
            - message: exactly one of `image`, `api` must be set
              rule: "has(self.image) ? !has(self.api) : has(self.api)"
            - message: "`port`, `runAsGroup`, `stopTimeout` and `singleInstance` must not be set with `api`"
              rule: "!has(self.api) || !(has(self.port) || has(self.runAsGroup) || has(self.stopTimeout) || has(self.singleInstance))"
            - message: "`command`, `args`, `probes` and `uses` must not be set with `api`"
              rule: "!has(self.api) || !(has(self.command) || has(self.args) || has(self.probes) || has(self.uses))"
            - message: "`protocol`, `ports`, `runAsUser`, `volumes`, `initContainers` and `sidecars` must not be set with `api`"
              rule: "!has(self.api) || !(has(self.protocol) || has(self.ports) || has(self.runAsUser) || has(self.volumes) || has(self.initContainers) || has(self.sidecars))"
            - message: "`expose` must not be set with `api`"
              rule: "!has(self.api) || !has(self.expose)"
            - message: "`classes` must not be set without `api`"
              rule: has(self.api) || !has(self.classes)
            - message: "`cdn` must not be set without `api`"
              rule: has(self.api) || !has(self.cdn)
            - message: "`keepAssets` must not be set with `api`"
              rule: "!has(self.api) || !has(self.keepAssets)"
            - message: "`replicas` must not be set with `scale`"
              rule: "!has(self.scale) || !has(self.replicas)"
            - message: "`resources.requests.cpu` must be set with `scale`, because `scale.cpuPercent` is a percentage of it"
              rule: "!has(self.scale) || (has(self.resources) ? (has(self.resources.requests) && has(self.resources.requests.cpu)) || (has(self.resources.limits) && has(self.resources.limits.cpu)) : has(self.api))"
          status:
            default:
              observedGeneration: -1
            description: Last observed state and recorded decisions.
            properties:
              activeRevision:
                description: Revision that gets the requests, or takes the jobs.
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
              command:
                description: Last command and its result.
                properties:
                  at:
                    description: Time of the result.
                    format: date-time
                    type: string
                  command:
                    description: Text of the annotation.
                    type: string
                  message:
                    description: Effect of the command, or the reason why it was refused.
                    type: string
                  outcome:
                    description: Whether the command was carried out.
                    enum:
                    - Done
                    - Refused
                    type: string
                required:
                - at
                - command
                - message
                - outcome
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
                  drain:
                    description: Time for which the previous revision finishes its requests after the switch.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                  exclusiveVolume:
                    description: |-
                      Volume that only one node can mount. A release stops the previous revision before it starts
                      the next one. Absent without such a volume.
                    type: string
                  replicas:
                    description: Fixed number of replicas. Absent with `scale`.
                    format: int32
                    type: integer
                  scale:
                    description: Settings of the autoscaler. Absent without `scale`.
                    properties:
                      cpuPercent:
                        description: |-
                          Desired average CPU usage, in percent of `resources.requests.cpu`. A higher usage adds
                          replicas, a lower one removes them. Default: 80.
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                      max:
                        description: Maximum number of replicas.
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                      min:
                        description: "Minimum number of replicas. Default: 1."
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                    required:
                    - max
                    type: object
                    x-kubernetes-validations:
                    - message: "`min` must be less than or equal to `max`"
                      rule: "!has(self.min) || self.min <= self.max"
                required:
                - drain
                type: object
              endpoint:
                description: Address inside the cluster. Absent without a port.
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
              hold:
                description: Reason why the declared revision is held back. Absent if it is not.
                properties:
                  instead:
                    description: Revision that is used instead.
                    type: string
                  message:
                    description: Reason as a sentence.
                    type: string
                  origin:
                    description: >-
                      Revisions at the time of `undo` or `abort`. Absent until a ConfigMap or Secret
                      changes.
                    properties:
                      failed:
                        description: Revision with changed values whose release has failed. It is not tried again.
                        type: string
                      instead:
                        description: Revision to which the user returned.
                        type: string
                      revision:
                        description: Revision that the user took back.
                        type: string
                    required:
                    - instead
                    - revision
                    type: object
                  reason:
                    description: Machine-readable reason.
                    enum:
                    - Aborted
                    - Undone
                    - DeadlineExceeded
                    - MigrationFailed
                    - CheckFailed
                    - Died
                    - Unreachable
                    - VolumeOutOfReach
                    type: string
                  revision:
                    description: Declared revision.
                    type: string
                  since:
                    description: Time at which the revision was held back.
                    format: date-time
                    type: string
                required:
                - instead
                - message
                - reason
                - revision
                - since
                type: object
              keptForAssets:
                description: Previous revision that runs with one pod because of `keepAssets`.
                properties:
                  revision:
                    description: Name of the revision.
                    type: string
                  since:
                    description: Time at which requests switched to its successor.
                    format: date-time
                    type: string
                required:
                - revision
                - since
                type: object
              migratedGeneration:
                description: >-
                  Generation of the spec, once `release.migrate` of its revision has succeeded.
                  Absent until then.
                format: int64
                type: integer
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
              previousRevision:
                description: Revision that was active before. `undo` returns to it.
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
              readyReplicas:
                description: Number of ready replicas of the active revision.
                format: int32
                type: integer
              release:
                description: Current release. Absent between two releases.
                properties:
                  begun:
                    description: Start of the release.
                    format: date-time
                    type: string
                  deaths:
                    description: Number of times that `to` lost all its replicas after the switch.
                    format: int32
                    type: integer
                  decided:
                    description: Time of the decision to switch requests to `to`.
                    format: date-time
                    type: string
                  from:
                    description: |-
                      Revision that was active at the start of the release. The same as `to` for the first
                      revision.
                    type: string
                  fromReplicas:
                    description: >-
                      Number of replicas of `from` at the start of the release. It keeps them until
                      the end.
                    format: int32
                    type: integer
                  next:
                    description: Description of the next step and its time.
                    type: string
                  passed:
                    description: Names of the `job` checks that have passed in this phase. They do not run again.
                    items:
                      type: string
                    maxItems: 8
                    type: array
                  pausedSince:
                    description: Time at which a user paused the release.
                    format: date-time
                    type: string
                  phase:
                    description: Phase of the release.
                    enum:
                    - Migrating
                    - Starting
                    - Checking
                    - Gated
                    - Scaling
                    - Switching
                    - Verifying
                    - Draining
                    - Keeping
                    type: string
                  promoted:
                    description: "Promotion by a user: `Gate` ends the wait for a promotion, `Full` also skips the checks."
                    enum:
                    - Gate
                    - Full
                    type: string
                  since:
                    description: Start of the phase.
                    format: date-time
                    type: string
                  switched:
                    description: Time at which the Service selected `to`. The drain of `from` begins then.
                    format: date-time
                    type: string
                  to:
                    description: New revision.
                    type: string
                  waitsFor:
                    description: Description of what the phase waits for.
                    type: string
                required:
                - from
                - fromReplicas
                - phase
                - since
                - to
                type: object
              replicas:
                description: Number of existing replicas of the active revision.
                format: int32
                type: integer
              selector:
                description: Label selector of the active revision's pods, for autoscalers.
                type: string
              sharedClaims:
                description: Claims of the shared volumes that any of its revisions still mounts.
                items:
                  type: string
                type: array
              shortage:
                description: >-
                  ResourceQuota that is too small for the next pods. They start when it is large
                  enough.
                properties:
                  hard:
                    description: Total amount of the quota.
                    type: string
                  left:
                    description: Free amount when the shortage was found.
                    type: string
                  needed:
                    description: Amount that these pods need together.
                    type: string
                  pods:
                    description: Number of pods that cannot start.
                    format: int32
                    type: integer
                  quota:
                    description: Name of the ResourceQuota.
                    type: string
                  resource:
                    description: Limited resource, for example `pods` or `requests.cpu`.
                    type: string
                required:
                - hard
                - left
                - needed
                - pods
                - quota
                - resource
                type: object
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
              unverifiedRevision:
                description: |-
                  Revision that got the requests although the operator could not connect to it, usually because
                  of a NetworkPolicy. Absent if the last switch was verified by connections.
                type: string
            type: object
        required:
        - spec
        title: AppService
        type: object
        x-kubernetes-validations:
        - message: "`metadata.name` must be at most 52 lowercase letters, digits and dashes, start with a letter and not end with a dash"
          rule: >-
            self.metadata.name.size() <= 52 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
