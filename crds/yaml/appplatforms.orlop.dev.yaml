apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: appplatforms.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: AppPlatform
    plural: appplatforms
    singular: appplatform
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
      name: Components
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
        description: Application with all its components.
        properties:
          spec:
            description: Desired components of the application.
            properties:
              apis:
                description: "APIs with declared types. They need no image. Default: none."
                items:
                  description: >-
                    API of the application. Its database, its cache and the brokers of its events
                    are components.
                  properties:
                    appProtocol:
                      description: |-
                        `appProtocol` of the Service's main port. With `tcp`, Istio routes by address and not by the
                        header `Host`, which the edge passes on. A change starts no release. Default: none.
                      maxLength: 317
                      minLength: 1
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      type: string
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
                    name:
                      description: |-
                        Name of the component, unique in the application. Its AppService has the name
                        `<application>-<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                    routes:
                      description: |-
                        Requests that the edge forwards to this API. The route with the longest matching path wins.
                        Default: none.
                      items:
                        description: Requests that the edge forwards to the component.
                        properties:
                          buffering:
                            description: |-
                              `None`: each part of a response is sent to the client at once. `Responses`: the edge accepts
                              up to 256 KiB of a response before the client reads it, so that slow clients occupy the
                              service for a shorter time. With `cdn.edgeTtl` it is always `Responses`. Default: `None`.
                            enum:
                            - None
                            - Responses
                            type: string
                          cdn:
                            description: |-
                              Caching of the responses in a CDN and in the edge. Default: none, and the headers of the
                              component apply.
                            properties:
                              edgeTtl:
                                description: |-
                                  Time for which each replica of the edge uses a response, in whole seconds. Simultaneous
                                  readers share one request to the component. Responses are buffered. Default: none, and the
                                  edge stores nothing.
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 1h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              keys:
                                description: |-
                                  Surrogate keys of all responses, in addition to those that the component sends. Default:
                                  none.
                                items:
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[-A-Za-z0-9._]+$
                                  type: string
                                maxItems: 8
                                type: array
                              purge:
                                description: |-
                                  CDN from which each write removes the responses that it changes. Only for the routes of an
                                  API, and equal in all routes that have it. Default: none, and responses expire.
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
                              staleIfError:
                                description: "Time after `ttl` in which a CDN uses a response if the application fails. Default: none."
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              staleWhileRevalidate:
                                description: "Time after `ttl` in which a CDN uses a response while it requests a new one. Default: none."
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              ttl:
                                description: Time for which a CDN uses a response, in whole seconds.
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                            required:
                            - ttl
                            type: object
                            x-kubernetes-validations:
                            - message: "`edgeTtl` must not be set with `purge`, because the cache of the edge cannot be purged"
                              rule: "!has(self.edgeTtl) || !has(self.purge)"
                          compress:
                            description: "Whether the edge compresses text with gzip. Only for services with HTTP. Default: false."
                            type: boolean
                          cors:
                            description: "Access for web pages from other origins. Default: `cors` of the edge."
                            properties:
                              credentials:
                                description: "Whether browsers send cookies and other credentials. Default: false."
                                type: boolean
                              origins:
                                description: |-
                                  Origins of the pages, for example `https://shop.example.com` or `http://localhost:5173`.
                                  `https://*.example.com` matches all hosts below `example.com`, and `*` matches every origin.
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: >-
                                    ^([*]|[a-z][-a-z0-9+.]*://([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(:[0-9]{1,5})?)$
                                  type: string
                                maxItems: 16
                                minItems: 1
                                type: array
                            required:
                            - origins
                            type: object
                            x-kubernetes-validations:
                            - message: "`credentials` must not be true with the origin '*'"
                              rule: "!has(self.credentials) || !self.credentials || !self.origins.exists(o, o == '*')"
                          host:
                            description: |-
                              Host name of the requests, for example `shop.example.com`. `*.example.com` matches all names
                              below `example.com`. For the same path, a route with the host wins over one without a host.
                              Default: all hosts.
                            maxLength: 100
                            minLength: 1
                            pattern: ^([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          keepAssets:
                            description: |-
                              Time after a release for which browsers still get the scripts and other files of the previous
                              revision. One of its pods keeps running, and gets the `GET` requests that the new revision
                              answers with 404. Only for services with HTTP. Default: none.
                            maxLength: 32
                            pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                            type: string
                            x-kubernetes-validations:
                            - message: must be at least 1s and at most 720h
                              rule: duration(self) >= duration('1s') && duration(self) <= duration('720h')
                          maxBodySize:
                            description: |-
                              Maximum size of the body of a request. Larger ones get the status 413. With `GRPC` there is
                              no limit unless it is set. Default: 64Mi.
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                            x-kubernetes-validations:
                            - message: must be at least 1Ki and at most 1Ti
                              rule: >-
                                quantity(string(self)).compareTo(quantity('1Ki')) >= 0 &&
                                quantity(string(self)).compareTo(quantity('1Ti')) <= 0
                          name:
                            description: Name of the route, unique in the component.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          path:
                            description: |-
                              Absolute path. It includes everything below it: `/api` matches `/api` and `/api/x`, but not
                              `/apis`.
                            maxLength: 128
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          protocol:
                            description: |-
                              Protocol of the service. `HTTP`: HTTP/1.1 with WebSockets. `GRPC`: HTTP/2 without TLS.
                              Default: `HTTP`.
                            enum:
                            - HTTP
                            - GRPC
                            type: string
                          rateLimit:
                            description: "Limit on the rate of requests. Further ones get the status 429. Default: none."
                            properties:
                              burst:
                                description: "Number of requests that can come at once. Default: `perMinute`."
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                              per:
                                description: "`Client`: each address has its own count. `Route`: all requests share one. Default: `Client`."
                                enum:
                                - Client
                                - Route
                                type: string
                              perMinute:
                                description: Number of requests in a minute, in the long run.
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                            required:
                            - perMinute
                            type: object
                          timeout:
                            description: |-
                              Longest time without data from the service, also between two messages of a WebSocket. With
                              `GRPC` also the longest time without data from the client. Default: 1h.
                            maxLength: 32
                            pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                            type: string
                            x-kubernetes-validations:
                            - message: must be at least 1s and at most 24h
                              rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        required:
                        - name
                        - path
                        type: object
                        x-kubernetes-validations:
                        - message: "`cdn` must not be set with the protocol GRPC"
                          rule: "!has(self.cdn) || !has(self.protocol) || self.protocol != 'GRPC'"
                      maxItems: 8
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                      x-kubernetes-validations:
                      - message: "`path` must be unique among the routes of the component with the same `host`"
                        rule: "self.all(r, self.exists_one(q, q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')))"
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
                    schema:
                      description: |-
                        Schema of the tables in that database. Set it when you rename an API, so that the API keeps
                        its objects and users. Default: the name of the API, with underscores for dashes.
                      maxLength: 60
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    serviceAccountName:
                      description: "ServiceAccount of the pods. They get its API token. Default: `default`, without a token."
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
                  - name
                  - types
                  type: object
                  x-kubernetes-validations:
                  - message: "`replicas` must not be set with `scale`"
                    rule: "!has(self.scale) || !has(self.replicas)"
                  - message: "`resources.requests.cpu` must be set with `scale`, because `scale.cpuPercent` is a percentage of it"
                    rule: "!has(self.scale) || (has(self.resources) ? (has(self.resources.requests) && has(self.resources.requests.cpu)) || (has(self.resources.limits) && has(self.resources.limits.cpu)) : true)"
                  - fieldPath: .release
                    message: "`image` must be set in `migrate` and `checks[].job` of an API"
                    rule: "!has(self.release) || ((!has(self.release.migrate) || has(self.release.migrate.image)) && (!has(self.release.checks) || self.release.checks.all(c, !has(c.job) || has(c.job.image))))"
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              brokers:
                description: "Message brokers with their queues. Default: none."
                items:
                  description: Message broker of the application.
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
                    name:
                      description: |-
                        Name of the component, unique in the application. Its BrokerTier has the name
                        `<application>-<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: >-
                      one of `rabbitmq`, `kafka`, `external` must be set, and not both `rabbitmq` and
                      `kafka`
                    rule: "has(self.rabbitmq) ? !has(self.kafka) : has(self.kafka) || has(self.external)"
                  - message: with `external`, `rabbitmq` may only have `queues`, and `kafka` only `topics`
                    rule: "!has(self.external) || !(has(self.rabbitmq) && (has(self.rabbitmq.image) || has(self.rabbitmq.nodes) || has(self.rabbitmq.storage) || has(self.rabbitmq.storageClassName) || has(self.rabbitmq.resources)) || has(self.kafka) && (has(self.kafka.image) || has(self.kafka.nodes) || has(self.kafka.storage) || has(self.kafka.storageClassName) || has(self.kafka.resources)))"
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              caches:
                description: "Caches. Default: none."
                items:
                  description: Cache of the application.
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
                    name:
                      description: |-
                        Name of the component, unique in the application. Its CacheTier has the name
                        `<application>-<name>`, with at most 47 characters.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                  required:
                  - name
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
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              databases:
                description: "Databases. Default: none."
                items:
                  description: Database of the application.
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
                    name:
                      description: |-
                        Name of the component, unique in the application. Its DatabaseTier has the name
                        `<application>-<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                  required:
                  - name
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
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              edge:
                description: |-
                  Proxy that accepts requests for the components with `routes`. It runs only if there is a
                  route. Default: the defaults of its settings.
                properties:
                  annotations:
                    additionalProperties:
                      description: Value of the annotation.
                      maxLength: 1024
                      type: string
                    description: "Annotations of the pods and of the Service, for example for a load balancer. Default: none."
                    maxProperties: 16
                    type: object
                    x-kubernetes-validations:
                    - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                      rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  cors:
                    description: |-
                      Access for web pages from other origins to all routes that have no `cors`. Default: none,
                      and the services answer such requests themselves.
                    properties:
                      credentials:
                        description: "Whether browsers send cookies and other credentials. Default: false."
                        type: boolean
                      origins:
                        description: |-
                          Origins of the pages, for example `https://shop.example.com` or `http://localhost:5173`.
                          `https://*.example.com` matches all hosts below `example.com`, and `*` matches every origin.
                        items:
                          maxLength: 100
                          minLength: 1
                          pattern: >-
                            ^([*]|[a-z][-a-z0-9+.]*://([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(:[0-9]{1,5})?)$
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                    required:
                    - origins
                    type: object
                    x-kubernetes-validations:
                    - message: "`credentials` must not be true with the origin '*'"
                      rule: "!has(self.credentials) || !self.credentials || !self.origins.exists(o, o == '*')"
                  dualStack:
                    description: |-
                      Whether the Service of the edge has an IPv4 and an IPv6 address. The cluster must have both.
                      Default: false, and it has the first family of the cluster.
                    type: boolean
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
                  ingress:
                    description: "Ingress that forwards requests for all hosts of the routes to the edge. Default: none."
                    properties:
                      annotations:
                        additionalProperties:
                          description: Value of the annotation.
                          maxLength: 1024
                          type: string
                        description: "Annotations of the Ingress. Default: none."
                        maxProperties: 16
                        type: object
                        x-kubernetes-validations:
                        - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                          rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      className:
                        description: "Name of the IngressClass. Default: the default class of the cluster."
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    type: object
                  labels:
                    additionalProperties:
                      description: Label value.
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: "Labels of the pods and of the Service. The labels of Orlop cannot be changed. Default: none."
                    maxProperties: 16
                    type: object
                    x-kubernetes-validations:
                    - message: "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them"
                      rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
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
                  replicas:
                    description: "Number of replicas. Default: 2."
                    format: int32
                    maximum: 100.0
                    minimum: 1.0
                    type: integer
                  resources:
                    description: |-
                      CPU and memory of each replica. Default: requests of 20m CPU and 32Mi memory, and a limit of
                      256Mi memory.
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
                  serviceType:
                    description: |-
                      Type of the Service of the edge. With `ClusterIP`, the edge is reachable in the cluster and
                      through an Ingress or a Gateway. Default: `ClusterIP`.
                    enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                    type: string
                  tls:
                    description: "Certificates for HTTPS on port 443. Default: none, and the edge has no HTTPS."
                    items:
                      description: Certificate of the edge.
                      properties:
                        hosts:
                          description: "Host names of the certificate. Default: all hosts that no other certificate names."
                          items:
                            maxLength: 100
                            minLength: 1
                            pattern: ^([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 16
                          type: array
                        secretName:
                          description: |-
                            Secret with the keys `tls.crt` and `tls.key`. When it changes, the pods of the edge are
                            replaced. While it is missing or invalid, they keep its last good certificate.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - secretName
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - secretName
                    x-kubernetes-list-type: map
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
                  tracePercent:
                    description: |-
                      Percentage of the requests without a `traceparent` header that are traced. If it is set, the
                      edge writes spans and gives every request this header. Default: none, and the edge only
                      passes the header on.
                    format: int32
                    maximum: 100.0
                    minimum: 0.0
                    type: integer
                  trustedProxies:
                    description: |-
                      Addresses of proxies in front of the edge, for example `10.0.0.0/8`. Services get the
                      headers `Forwarded`, `X-Forwarded-*` and `X-Real-IP` of these proxies. Those of all other
                      clients are replaced. Default: all private addresses.
                    items:
                      maxLength: 43
                      minLength: 2
                      pattern: ^([0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9]{1,2})?|[0-9a-f]*:[0-9a-f:]+(/[0-9]{1,3})?)$
                      type: string
                    maxItems: 64
                    type: array
                type: object
              hostNames:
                description: "Further host names of components, such as `db`. They apply to the whole namespace. Default: none."
                items:
                  description: Further host name of a component.
                  properties:
                    component:
                      description: "Component that answers. Default: the one with this name."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    name:
                      description: Host name. No other Service of the namespace may have it.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              isolated:
                description: |-
                  Whether NetworkPolicies allow the pods only the connections that this spec declares. An
                  Environment can isolate the application without this field. Default: false.
                type: boolean
              jobs:
                description: "Programs that run on a schedule, or once for each change of their spec. Default: none."
                items:
                  description: Program that runs on a schedule, or once for each change of its spec.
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
                    concurrencyPolicy:
                      description: |-
                        What happens when a run is due while the previous one is still running. `Forbid`: it waits.
                        `Allow`: both run. `Replace`: the previous one is stopped. Default: Forbid.
                      enum:
                      - Allow
                      - Forbid
                      - Replace
                      type: string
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
                    history:
                      description: |-
                        Number of successful runs and of failed runs whose Jobs are kept with their logs. Default:
                        3.
                      format: int32
                      maximum: 10.0
                      minimum: 1.0
                      type: integer
                    image:
                      description: Container image.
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
                    migratedBy:
                      description: "Service whose `release.migrate` must have succeeded before a run starts. Default: none."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    name:
                      description: |-
                        Name of the component, unique in the application. Its CronJob has the name
                        `<application>-<name>`, and the names of its Jobs start with that.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                    resources:
                      description: "CPU and memory of the container. Default: none."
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
                    schedule:
                      description: |-
                        Times at which the job runs, in cron syntax: minute, hour, day of the month, month and day
                        of the week. For example `30 3 * * *` or `@daily`. Default: the job runs once for each
                        change of its spec, when the components in `uses` are ready.
                      maxLength: 100
                      minLength: 6
                      pattern: >-
                        ^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9A-Za-z*?/,-]+(
                        +[0-9A-Za-z*?/,-]+){4})$
                      type: string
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
                    startingDeadline:
                      description: |-
                        Maximum delay of a scheduled run. A run that cannot start within this time is skipped.
                        Default: no limit.
                      maxLength: 32
                      pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                      type: string
                      x-kubernetes-validations:
                      - message: must be at least 10s and at most 24h
                        rule: duration(self) >= duration('10s') && duration(self) <= duration('24h')
                    suspend:
                      description: |-
                        Whether the job starts only by `orlop job run`. A started run continues, and missed runs are
                        not made up for. Default: false.
                      type: boolean
                    timeZone:
                      description: "Time zone of `schedule`, for example `Europe/Berlin`. Default: UTC."
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Za-z][-A-Za-z0-9+_/]*$
                      type: string
                    timeout:
                      description: |-
                        Time limit for all attempts of a run together. Then the run is stopped and has failed.
                        Default: 24h.
                      maxLength: 32
                      pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                      type: string
                      x-kubernetes-validations:
                      - message: must be at least 1s and at most 168h
                        rule: duration(self) >= duration('1s') && duration(self) <= duration('168h')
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
                        Components that the job connects to, with the same variables and files as in `services`.
                        Default: none.
                      items:
                        description: Component that a service or a job connects to.
                        properties:
                          name:
                            description: Name of the component.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - name
                        type: object
                      maxItems: 24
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
                  required:
                  - image
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "`timeZone`, `concurrencyPolicy` and `startingDeadline` must not be set without `schedule`"
                    rule: >-
                      has(self.schedule) || !(has(self.timeZone) || has(self.concurrencyPolicy) ||
                      has(self.startingDeadline))
                  - message: "`concurrencyPolicy` must not be 'Allow' with a `claim` that lacks 'ReadWriteMany', because only one run can write to it"
                    rule: "!has(self.concurrencyPolicy) || self.concurrencyPolicy != 'Allow' || !has(self.volumes) || self.volumes.all(v, !has(v.claim) || has(v.claim.accessModes) && v.claim.accessModes.exists(m, m == 'ReadWriteMany'))"
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              release:
                description: |-
                  Release settings for all services, APIs and workers. A component can override each of them.
                  Workers get only `promote`, `deadline` and `history`. A service with a `claim` for one writer
                  or with `singleInstance` gets no `preview` and no `keepOld`, and one without a `port` no `drain` either.
                  Default: the defaults of its settings.
                properties:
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
              secrets:
                description: "Random values such as keys, which are generated once and never replaced by themselves. Default: none."
                items:
                  description: Random value that is generated once.
                  properties:
                    deletion:
                      description: "`Delete` deletes the Secret together with the application. Default: `Keep`."
                      enum:
                      - Keep
                      - Delete
                      type: string
                    encoding:
                      description: "`Hex` has two digits for each byte. `Base64Url` with 32 bytes is a Fernet key. Default: `Alphanumeric`."
                      enum:
                      - Alphanumeric
                      - Hex
                      - Base64
                      - Base64Url
                      type: string
                    length:
                      description: "Number of random bytes, or of characters with `Alphanumeric`. Default: 32."
                      format: int32
                      maximum: 256.0
                      minimum: 16.0
                      type: integer
                    name:
                      description: |-
                        Name by which `env`, `envFrom` and `volumes` of this application refer to it. The value is in the key
                        `value` of the Secret `<application>.<name>`. If that Secret exists, nothing is generated.
                      maxLength: 40
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              services:
                description: "Services, each with its own image. Default: none."
                items:
                  description: Service of the application.
                  properties:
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
                      description: Container image.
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
                    migratedBy:
                      description: "Service whose `release.migrate` must have succeeded before a new revision starts. Default: none."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    name:
                      description: |-
                        Name of the component, unique in the application. Its AppService has the name
                        `<application>-<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                    routes:
                      description: |-
                        Requests that the edge forwards to this service. The route with the longest matching path
                        wins. Default: none.
                      items:
                        description: Requests that the edge forwards to the component.
                        properties:
                          buffering:
                            description: |-
                              `None`: each part of a response is sent to the client at once. `Responses`: the edge accepts
                              up to 256 KiB of a response before the client reads it, so that slow clients occupy the
                              service for a shorter time. With `cdn.edgeTtl` it is always `Responses`. Default: `None`.
                            enum:
                            - None
                            - Responses
                            type: string
                          cdn:
                            description: |-
                              Caching of the responses in a CDN and in the edge. Default: none, and the headers of the
                              component apply.
                            properties:
                              edgeTtl:
                                description: |-
                                  Time for which each replica of the edge uses a response, in whole seconds. Simultaneous
                                  readers share one request to the component. Responses are buffered. Default: none, and the
                                  edge stores nothing.
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 1h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              keys:
                                description: |-
                                  Surrogate keys of all responses, in addition to those that the component sends. Default:
                                  none.
                                items:
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[-A-Za-z0-9._]+$
                                  type: string
                                maxItems: 8
                                type: array
                              purge:
                                description: |-
                                  CDN from which each write removes the responses that it changes. Only for the routes of an
                                  API, and equal in all routes that have it. Default: none, and responses expire.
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
                              staleIfError:
                                description: "Time after `ttl` in which a CDN uses a response if the application fails. Default: none."
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              staleWhileRevalidate:
                                description: "Time after `ttl` in which a CDN uses a response while it requests a new one. Default: none."
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              ttl:
                                description: Time for which a CDN uses a response, in whole seconds.
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                            required:
                            - ttl
                            type: object
                            x-kubernetes-validations:
                            - message: "`edgeTtl` must not be set with `purge`, because the cache of the edge cannot be purged"
                              rule: "!has(self.edgeTtl) || !has(self.purge)"
                          compress:
                            description: "Whether the edge compresses text with gzip. Only for services with HTTP. Default: false."
                            type: boolean
                          cors:
                            description: "Access for web pages from other origins. Default: `cors` of the edge."
                            properties:
                              credentials:
                                description: "Whether browsers send cookies and other credentials. Default: false."
                                type: boolean
                              origins:
                                description: |-
                                  Origins of the pages, for example `https://shop.example.com` or `http://localhost:5173`.
                                  `https://*.example.com` matches all hosts below `example.com`, and `*` matches every origin.
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: >-
                                    ^([*]|[a-z][-a-z0-9+.]*://([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(:[0-9]{1,5})?)$
                                  type: string
                                maxItems: 16
                                minItems: 1
                                type: array
                            required:
                            - origins
                            type: object
                            x-kubernetes-validations:
                            - message: "`credentials` must not be true with the origin '*'"
                              rule: "!has(self.credentials) || !self.credentials || !self.origins.exists(o, o == '*')"
                          host:
                            description: |-
                              Host name of the requests, for example `shop.example.com`. `*.example.com` matches all names
                              below `example.com`. For the same path, a route with the host wins over one without a host.
                              Default: all hosts.
                            maxLength: 100
                            minLength: 1
                            pattern: ^([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          keepAssets:
                            description: |-
                              Time after a release for which browsers still get the scripts and other files of the previous
                              revision. One of its pods keeps running, and gets the `GET` requests that the new revision
                              answers with 404. Only for services with HTTP. Default: none.
                            maxLength: 32
                            pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                            type: string
                            x-kubernetes-validations:
                            - message: must be at least 1s and at most 720h
                              rule: duration(self) >= duration('1s') && duration(self) <= duration('720h')
                          maxBodySize:
                            description: |-
                              Maximum size of the body of a request. Larger ones get the status 413. With `GRPC` there is
                              no limit unless it is set. Default: 64Mi.
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                            x-kubernetes-validations:
                            - message: must be at least 1Ki and at most 1Ti
                              rule: >-
                                quantity(string(self)).compareTo(quantity('1Ki')) >= 0 &&
                                quantity(string(self)).compareTo(quantity('1Ti')) <= 0
                          name:
                            description: Name of the route, unique in the component.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          path:
                            description: |-
                              Absolute path. It includes everything below it: `/api` matches `/api` and `/api/x`, but not
                              `/apis`.
                            maxLength: 128
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          protocol:
                            description: |-
                              Protocol of the service. `HTTP`: HTTP/1.1 with WebSockets. `GRPC`: HTTP/2 without TLS.
                              Default: `HTTP`.
                            enum:
                            - HTTP
                            - GRPC
                            type: string
                          rateLimit:
                            description: "Limit on the rate of requests. Further ones get the status 429. Default: none."
                            properties:
                              burst:
                                description: "Number of requests that can come at once. Default: `perMinute`."
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                              per:
                                description: "`Client`: each address has its own count. `Route`: all requests share one. Default: `Client`."
                                enum:
                                - Client
                                - Route
                                type: string
                              perMinute:
                                description: Number of requests in a minute, in the long run.
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                            required:
                            - perMinute
                            type: object
                          timeout:
                            description: |-
                              Longest time without data from the service, also between two messages of a WebSocket. With
                              `GRPC` also the longest time without data from the client. Default: 1h.
                            maxLength: 32
                            pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                            type: string
                            x-kubernetes-validations:
                            - message: must be at least 1s and at most 24h
                              rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        required:
                        - name
                        - path
                        type: object
                        x-kubernetes-validations:
                        - message: "`cdn` must not be set with the protocol GRPC"
                          rule: "!has(self.cdn) || !has(self.protocol) || self.protocol != 'GRPC'"
                      maxItems: 8
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                      x-kubernetes-validations:
                      - message: "`path` must be unique among the routes of the component with the same `host`"
                        rule: "self.all(r, self.exists_one(q, q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')))"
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
                        Components that the service connects to. Their addresses are in the variables `<NAME>_URL`,
                        and for services and APIs also in `<NAME>_HOST` and `<NAME>_PORT`. The binding of a
                        database, a cache or a broker is in the files of `$SERVICE_BINDING_ROOT/<name>`. If it is
                        the only one of its kind, its address is also in `DATABASE_URL`, `REDIS_URL` or `AMQP_URL`.
                        Default: none.
                      items:
                        description: Component that a service or a job connects to.
                        properties:
                          name:
                            description: Name of the component.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - name
                        type: object
                      maxItems: 24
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
                  required:
                  - image
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "`replicas` must not be set with `scale`"
                    rule: "!has(self.scale) || !has(self.replicas)"
                  - message: "`resources.requests.cpu` must be set with `scale`, because `scale.cpuPercent` is a percentage of it"
                    rule: "!has(self.scale) || (has(self.resources) ? (has(self.resources.requests) && has(self.resources.requests.cpu)) || (has(self.resources.limits) && has(self.resources.limits.cpu)) : false)"
                  - message: "`routes` must not be set with `protocol: TCP`"
                    rule: "!has(self.protocol) || self.protocol != 'TCP' || !has(self.routes) || self.routes.size() == 0"
                  - message: "`port` must be set with `routes`"
                    rule: has(self.port) || !has(self.routes) || self.routes.size() == 0
                maxItems: 24
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              volumes:
                description: "Volumes that programs mount by `volumes[].shared`. Default: none."
                items:
                  description: Files that several programs share, such as uploads.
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
                    backup:
                      description: "Backups, which a Restore needs. Default: none."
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
                        runAsUser:
                          description: |-
                            Numeric user that reads and restores the files. Private files of several users need 0, which is root.
                            Default: 0 if a program of the volume has it, and otherwise the user to which the files belong.
                          format: int64
                          maximum: 2147483647.0
                          minimum: 0.0
                          type: integer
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
                      description: "Whether the volume stays when its owner is deleted. Default: Keep."
                      enum:
                      - Keep
                      - Delete
                      type: string
                    name:
                      description: >-
                        Name of the volume. Its PersistentVolumeClaim has the name
                        `<application>.<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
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
                  - name
                  - size
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              workers:
                description: "Workers that take jobs from queues. Default: none."
                items:
                  description: >-
                    Workers of the application. Their source and the service of their handler are
                    components.
                  properties:
                    args:
                      description: "Arguments of the command. Default: those of the image, or none if `command` is set."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 256
                      type: array
                    command:
                      description: "Command of your own consumer. Default: the entry point of the image."
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 64
                      type: array
                    concurrency:
                      description: |-
                        Number of jobs that each worker runs at the same time. For your own consumer it only tells
                        the scaler what the program does, and 1 is assumed without it. Default: 4.
                      format: int32
                      maximum: 256.0
                      minimum: 1.0
                      type: integer
                    drain:
                      description: |-
                        Time for which a worker that stops can finish its jobs. Unfinished jobs return to the queue.
                        Default: the `timeout` of the handler, or 30s for your own consumer.
                      maxLength: 32
                      pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                      type: string
                      x-kubernetes-validations:
                      - message: must be at least 1s and at most 1h
                        rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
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
                    handler:
                      description: "Service to which the workers send the jobs. Default: none, and `image` is your own consumer."
                      properties:
                        http:
                          description: |-
                            Service that gets each job in a POST request. Status 2xx: the job is done. 429, 503, no
                            connection, or 502 or 504 within a second: the job is sent again later, and no attempt is
                            counted. 408, 425, other 5xx or no answer in time: the attempt has failed. Any other status:
                            the job becomes a dead letter.
                          properties:
                            path:
                              description: Absolute path of the request, with an optional query.
                              maxLength: 256
                              minLength: 1
                              pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                              type: string
                            service:
                              description: Name of the AppService. In an AppPlatform, name of the component.
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            timeout:
                              description: "Time limit of one attempt. Default: 30s."
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 100ms and at most 10m
                                rule: duration(self) >= duration('100ms') && duration(self) <= duration('10m')
                          required:
                          - path
                          - service
                          type: object
                      required:
                      - http
                      type: object
                    image:
                      description: |-
                        Container image of the workers. Without `handler` it is your own consumer, which connects to
                        the source itself. Default: the worker runtime that Orlop provides.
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
                    migratedBy:
                      description: "Service whose `release.migrate` must have succeeded before new workers start. Default: none."
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    name:
                      description: |-
                        Name of the component, unique in the application. Its WorkerPool has the name
                        `<application>-<name>`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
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
                    prefetch:
                      description: |-
                        Number of unfinished jobs that each worker takes from the queue, at least `concurrency`. A
                        higher number hides the latency of the broker, but other workers cannot take these jobs.
                        Default: the same as `concurrency`.
                      format: int32
                      maximum: 1024.0
                      minimum: 1.0
                      type: integer
                    priorityClassName:
                      description: "PriorityClass of the pods. Default: that of the cluster."
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    probes:
                      description: "Probes of your own consumer. Default: none, and it is ready when it has run for 5 seconds."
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
                    release:
                      description: "Steps from one revision of the workers to the next. Default: the defaults of its settings."
                      properties:
                        deadline:
                          description: |-
                            Time limit of each step, except the wait for a promotion. After it, the new revision is held
                            back and the previous one stays in use. Default: 10m.
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 24h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        history:
                          description: "Number of previous revisions to which `undo` can return. Default: 10."
                          format: int32
                          maximum: 50.0
                          minimum: 1.0
                          type: integer
                        mode:
                          description: |-
                            `Handover`: the previous workers take no more jobs when the new ones are ready. `Overlap`:
                            both take jobs until the new revision is promoted, which needs volumes with `ReadWriteMany`.
                            Default: `Handover`.
                          enum:
                          - Handover
                          - Overlap
                          type: string
                        promote:
                          description: |-
                            Condition for the start of the new workers with `Handover`, or for the end of the previous
                            ones with `Overlap`. Default: `{mode: Automatic}`.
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
                      type: object
                    replicas:
                      description: "Fixed number of workers. Not allowed with `scale`. Default: 1."
                      format: int32
                      maximum: 1000.0
                      minimum: 0.0
                      type: integer
                    resources:
                      description: |-
                        CPU and memory of each worker. Default: requests of 10m CPU and 24Mi memory and a limit of
                        128Mi memory, or none for your own consumer.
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
                        Scales the number of workers by the jobs in the queue. Default: a fixed number of
                        `replicas`.
                      properties:
                        drainWithin:
                          description: "Time in which the workers should finish the waiting jobs. Default: 1m."
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 24h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        expectedServiceTime:
                          description: |-
                            Duration of one job, until the workers have measured it. Your own consumer is not measured.
                            Default: 1s.
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1ms and at most 10m
                            rule: duration(self) >= duration('1ms') && duration(self) <= duration('10m')
                        max:
                          description: Maximum number of workers.
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        min:
                          description: "Minimum number of workers. Default: 0."
                          format: int32
                          maximum: 1000.0
                          minimum: 0.0
                          type: integer
                        minimums:
                          description: |-
                            Higher minimums for some hours, so that workers run before the jobs arrive. The highest one
                            that applies counts. Default: none.
                          items:
                            description: A minimum that applies for some hours of a day.
                            properties:
                              days:
                                description: "Days on which it begins. Default: every day."
                                items:
                                  description: A day of the week.
                                  enum:
                                  - Mon
                                  - Tue
                                  - Wed
                                  - Thu
                                  - Fri
                                  - Sat
                                  - Sun
                                  type: string
                                maxItems: 7
                                type: array
                              from:
                                description: Time of day at which it begins, for example `08:00`.
                                maxLength: 5
                                minLength: 4
                                pattern: ^([01]?[0-9]|2[0-3]):[0-5][0-9]$
                                type: string
                              min:
                                description: Minimum number of workers in these hours, at most `scale.max`.
                                format: int32
                                maximum: 1000.0
                                minimum: 1.0
                                type: integer
                              timeZone:
                                description: "Time zone of `from` and `until`, for example `Europe/Berlin`. Default: UTC."
                                maxLength: 64
                                minLength: 1
                                pattern: ^[A-Za-z][-A-Za-z0-9+_/]*$
                                type: string
                              until:
                                description: Time of day at which it ends. One that is not after `from` is on the next day.
                                maxLength: 5
                                minLength: 4
                                pattern: ^([01]?[0-9]|2[0-3]):[0-5][0-9]$
                                type: string
                            required:
                            - from
                            - min
                            - until
                            type: object
                          maxItems: 16
                          type: array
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
                    source:
                      description: Queue or topic of the jobs.
                      properties:
                        kafka:
                          description: >-
                            Topic of a Kafka broker. Exactly one of `rabbitmq`, `kafka`, `redis` and
                            `postgres` must be set.
                          properties:
                            broker:
                              description: Name of the BrokerTier. In an AppPlatform, name of the component.
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            group:
                              description: |-
                                Consumer group, in which Kafka stores the progress. A new group starts at the oldest record.
                                Default: the name of the WorkerPool.
                              maxLength: 200
                              minLength: 1
                              pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                              type: string
                            topic:
                              description: Name of a topic of this broker. With `handler` it must be declared there.
                              maxLength: 200
                              minLength: 1
                              pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                              type: string
                          required:
                          - broker
                          - topic
                          type: object
                        postgres:
                          description: >-
                            Jobs in a database. Exactly one of `rabbitmq`, `kafka`, `redis` and `postgres`
                            must be set.
                          properties:
                            database:
                              description: Name of the DatabaseTier. In an AppPlatform, name of the component.
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            query:
                              description: |-
                                Query for one row with the number of waiting jobs, and optionally that of running jobs. It
                                runs each second in a read-only transaction, for at most 3 seconds.
                              maxLength: 4096
                              minLength: 1
                              type: string
                          required:
                          - database
                          - query
                          type: object
                        rabbitmq:
                          description: >-
                            Queue of a RabbitMQ broker. Exactly one of `rabbitmq`, `kafka`, `redis` and
                            `postgres` must be set.
                          properties:
                            broker:
                              description: Name of the BrokerTier. In an AppPlatform, name of the component.
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            queue:
                              description: |-
                                Name of a queue of this broker. With `handler` it must be declared there. Your own consumer
                                can also declare it itself.
                              maxLength: 255
                              minLength: 1
                              pattern: ^[-a-zA-Z0-9._:/@+]+$
                              type: string
                          required:
                          - broker
                          - queue
                          type: object
                        redis:
                          description: >-
                            Queues of a job library in a cache. Exactly one of `rabbitmq`, `kafka`, `redis`
                            and `postgres` must be set.
                          properties:
                            cache:
                              description: |-
                                Name of the CacheTier. In an AppPlatform, name of the component. It must have no shards, and
                                must not evict keys without an expiry.
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            database:
                              description: |-
                                Number of the database that your program selects. Default: the one in the address of the
                                cache, which is usually 0.
                              format: int32
                              maximum: 15.0
                              minimum: 0.0
                              type: integer
                            library:
                              description: Library of your program, which determines the keys that are counted.
                              enum:
                              - BullMQ
                              - Bull
                              - Sidekiq
                              - Celery
                              - RQ
                              type: string
                            prefix:
                              description: "Prefix of the keys, as your program gives it to the library. Default: that of the library."
                              maxLength: 64
                              minLength: 1
                              pattern: ^[-a-zA-Z0-9._:/@+{} ]+$
                              type: string
                            queues:
                              description: >-
                                Names of the queues from which the workers take jobs, as your program calls
                                them.
                              items:
                                maxLength: 255
                                minLength: 1
                                pattern: ^[-a-zA-Z0-9._:/@+{} ]+$
                                type: string
                              maxItems: 32
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: set
                          required:
                          - cache
                          - library
                          - queues
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of `rabbitmq`, `kafka`, `redis`, `postgres` must be set
                        rule: "[has(self.rabbitmq), has(self.kafka), has(self.redis), has(self.postgres)].filter(x, x).size() == 1"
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
                        Components that your own consumer connects to beside its source, as for a service. Default:
                        none.
                      items:
                        description: Component that a service or a job connects to.
                        properties:
                          name:
                            description: Name of the component.
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - name
                        type: object
                      maxItems: 24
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
                  required:
                  - name
                  - source
                  type: object
                  x-kubernetes-validations:
                  - message: "`replicas` must not be set with `scale`"
                    rule: "!(has(self.replicas) && has(self.scale))"
                  - message: "`prefetch` must be at least `concurrency` (default 4)"
                    rule: "!has(self.prefetch) || self.prefetch >= (has(self.concurrency) ? self.concurrency : 4)"
                  - message: "`prefetch` must only be set with `handler` and `source.rabbitmq`"
                    rule: "!has(self.prefetch) || (has(self.handler) && !has(self.source.kafka))"
                  - message: "`handler` must not be set with `source.redis` or `source.postgres`: set `image` with a program that takes the jobs itself"
                    rule: "!has(self.handler) || !(has(self.source.redis) || has(self.source.postgres))"
                  - message: "`handler` must be set, or `image` with a program that takes the jobs itself"
                    rule: has(self.handler) || has(self.image)
                  - message: "`command`, `args`, `probes` and `uses` must not be set with `handler`"
                    rule: "!has(self.handler) || !(has(self.command) || has(self.args) || has(self.probes) || has(self.uses))"
                maxItems: 24
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
            x-kubernetes-validations:
            - message: "`name` must be unique among all components of the application"
              rule: >-
                (!has(self.databases) || !has(self.caches) || !self.databases.exists(a,
                self.caches.exists(b, a.name == b.name))) && (!has(self.databases) || !has(self.brokers)
                || !self.databases.exists(a, self.brokers.exists(b, a.name == b.name))) &&
                (!has(self.databases) || !has(self.apis) || !self.databases.exists(a,
                self.apis.exists(b, a.name == b.name))) && (!has(self.databases) || !has(self.services) ||
                !self.databases.exists(a, self.services.exists(b, a.name == b.name))) &&
                (!has(self.databases) || !has(self.workers) || !self.databases.exists(a, self.workers.exists(b,
                a.name == b.name))) && (!has(self.databases) || !has(self.jobs) ||
                !self.databases.exists(a, self.jobs.exists(b, a.name == b.name))) && (!has(self.caches) ||
                !has(self.brokers) || !self.caches.exists(a, self.brokers.exists(b, a.name ==
                b.name))) && (!has(self.caches) || !has(self.apis) || !self.caches.exists(a,
                self.apis.exists(b, a.name == b.name))) && (!has(self.caches) || !has(self.services) ||
                !self.caches.exists(a, self.services.exists(b, a.name == b.name))) &&
                (!has(self.caches) || !has(self.workers) || !self.caches.exists(a, self.workers.exists(b,
                a.name == b.name))) && (!has(self.caches) || !has(self.jobs) || !self.caches.exists(a,
                self.jobs.exists(b, a.name == b.name))) && (!has(self.brokers) ||
                !has(self.apis) || !self.brokers.exists(a, self.apis.exists(b, a.name == b.name))) &&
                (!has(self.brokers) || !has(self.services) || !self.brokers.exists(a,
                self.services.exists(b, a.name == b.name))) && (!has(self.brokers) || !has(self.workers) ||
                !self.brokers.exists(a, self.workers.exists(b, a.name == b.name))) && (!has(self.brokers)
                || !has(self.jobs) || !self.brokers.exists(a, self.jobs.exists(b, a.name ==
                b.name))) && (!has(self.apis) || !has(self.services) || !self.apis.exists(a,
                self.services.exists(b, a.name == b.name))) && (!has(self.apis) || !has(self.workers) ||
                !self.apis.exists(a, self.workers.exists(b, a.name == b.name))) &&
                (!has(self.apis) || !has(self.jobs) || !self.apis.exists(a, self.jobs.exists(b, a.name ==
                b.name))) && (!has(self.services) || !has(self.workers) || !self.services.exists(a,
                self.workers.exists(b, a.name == b.name))) && (!has(self.services) ||
                !has(self.jobs) || !self.services.exists(a, self.jobs.exists(b, a.name == b.name))) &&
                (!has(self.workers) || !has(self.jobs) || !self.workers.exists(a, self.jobs.exists(b,
                a.name == b.name)))
            - fieldPath: .services
              message: "`uses[].name` must be the name of a database, a cache, a broker, an API or another service of this application"
              rule: "!has(self.services) || self.services.all(s, !has(s.uses) || s.uses.all(u, u.name != s.name && ((has(self.databases) && self.databases.exists(t, t.name == u.name)) || (has(self.caches) && self.caches.exists(t, t.name == u.name)) || (has(self.brokers) && self.brokers.exists(t, t.name == u.name)) || (has(self.apis) && self.apis.exists(t, t.name == u.name)) || (has(self.services) && self.services.exists(t, t.name == u.name)))))"
            - fieldPath: .services
              message: "`routes[].path` must be unique among the routes of the application with the same `host`"
              rule: "!has(self.services) || !has(self.services) || !self.services.exists(s, has(s.routes) && self.services.exists(t, s.name < t.name && has(t.routes) && s.routes.exists(r, t.routes.exists(q, q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')))))"
            - fieldPath: .services
              message: "`routes[].path` must be unique among the routes of the application with the same `host`"
              rule: "!has(self.services) || !has(self.apis) || !self.services.exists(s, has(s.routes) && self.apis.exists(t, has(t.routes) && s.routes.exists(r, t.routes.exists(q, q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')))))"
            - fieldPath: .apis
              message: "`routes[].path` must be unique among the routes of the application with the same `host`"
              rule: "!has(self.apis) || !has(self.apis) || !self.apis.exists(s, has(s.routes) && self.apis.exists(t, s.name < t.name && has(t.routes) && s.routes.exists(r, t.routes.exists(q, q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')))))"
            - fieldPath: .apis
              message: "`database` must be the name of a database of this application"
              rule: "!has(self.apis) || self.apis.all(a, (has(self.databases) && self.databases.exists(t, t.name == a.database)))"
            - fieldPath: .apis
              message: "`cache` must be the name of a cache of this application"
              rule: "!has(self.apis) || self.apis.all(a, !has(a.cache) || ((has(self.caches) && self.caches.exists(t, t.name == a.cache))))"
            - fieldPath: .jobs
              message: "`uses[].name` must be the name of a database, a cache, a broker, an API or a service of this application"
              rule: "!has(self.jobs) || self.jobs.all(j, !has(j.uses) || j.uses.all(u, (has(self.databases) && self.databases.exists(t, t.name == u.name)) || (has(self.caches) && self.caches.exists(t, t.name == u.name)) || (has(self.brokers) && self.brokers.exists(t, t.name == u.name)) || (has(self.apis) && self.apis.exists(t, t.name == u.name)) || (has(self.services) && self.services.exists(t, t.name == u.name))))"
            - fieldPath: .workers
              message: "`source.rabbitmq` must name a broker of this application and a queue that is declared on it"
              rule: "!has(self.workers) || self.workers.all(w, !has(w.source.rabbitmq) || (has(self.brokers) && self.brokers.exists(b, b.name == w.source.rabbitmq.broker && (has(w.handler) ? has(b.rabbitmq) && has(b.rabbitmq.queues) && b.rabbitmq.queues.exists(q, q.name == w.source.rabbitmq.queue) : !has(b.kafka)))))"
            - fieldPath: .workers
              message: "`source.kafka` must name a Kafka of this application and a topic that is declared on it"
              rule: "!has(self.workers) || self.workers.all(w, !has(w.source.kafka) || (has(self.brokers) && self.brokers.exists(b, b.name == w.source.kafka.broker && (has(w.handler) ? has(b.kafka) && has(b.kafka.topics) && b.kafka.topics.exists(q, q.name == w.source.kafka.topic) : has(b.kafka)))))"
            - fieldPath: .workers
              message: "`handler.http.service` must be the name of a service of this application"
              rule: "!has(self.workers) || self.workers.all(w, !has(w.handler) || ((has(self.services) && self.services.exists(t, t.name == w.handler.http.service))))"
            - fieldPath: .workers
              message: "`uses[].name` must be the name of a database, a cache, a broker, an API or a service of this application"
              rule: "!has(self.workers) || self.workers.all(w, !has(w.uses) || w.uses.all(u, (has(self.databases) && self.databases.exists(t, t.name == u.name)) || (has(self.caches) && self.caches.exists(t, t.name == u.name)) || (has(self.brokers) && self.brokers.exists(t, t.name == u.name)) || (has(self.apis) && self.apis.exists(t, t.name == u.name)) || (has(self.services) && self.services.exists(t, t.name == u.name))))"
            - message: "`name` must not be the name of another service with `-preview` after it: a new revision of that service answers under this name before it is promoted"
              optionalOldSelf: true
              rule: "!(has(self.apis) && self.apis.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(self.release) && (has(self.release.promote) || has(self.release.preview))) && (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-preview') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-preview') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-preview') || has(self.services) && self.services.exists(t, t.name == s.name + '-preview'))) || has(self.services) && self.services.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(self.release) && (has(self.release.promote) || has(self.release.preview))) && (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-preview') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-preview') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-preview') || has(self.services) && self.services.exists(t, t.name == s.name + '-preview')))) || oldSelf.hasValue()"
            - message: "`name` must not be the name of another service with `-preview` after it: a new revision of that service answers under this name before it is promoted"
              rule: "!(has(self.apis) && self.apis.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(self.release) && (has(self.release.promote) || has(self.release.preview))) && (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-preview') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-preview') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-preview') || has(self.services) && self.services.exists(t, t.name == s.name + '-preview'))) || has(self.services) && self.services.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(self.release) && (has(self.release.promote) || has(self.release.preview))) && (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-preview') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-preview') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-preview') || has(self.services) && self.services.exists(t, t.name == s.name + '-preview')))) || (has(oldSelf.apis) && oldSelf.apis.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(oldSelf.release) && (has(oldSelf.release.promote) || has(oldSelf.release.preview))) && (has(oldSelf.databases) && oldSelf.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(oldSelf.caches) && oldSelf.caches.exists(t, t.name == s.name + '-preview') || has(oldSelf.brokers) && oldSelf.brokers.exists(t, t.name == s.name + '-preview') || has(oldSelf.apis) && oldSelf.apis.exists(t, t.name == s.name + '-preview') || has(oldSelf.services) && oldSelf.services.exists(t, t.name == s.name + '-preview'))) || has(oldSelf.services) && oldSelf.services.exists(s, (has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has(oldSelf.release) && (has(oldSelf.release.promote) || has(oldSelf.release.preview))) && (has(oldSelf.databases) && oldSelf.databases.exists(t, !has(t.external) && t.name == s.name + '-preview') || has(oldSelf.caches) && oldSelf.caches.exists(t, t.name == s.name + '-preview') || has(oldSelf.brokers) && oldSelf.brokers.exists(t, t.name == s.name + '-preview') || has(oldSelf.apis) && oldSelf.apis.exists(t, t.name == s.name + '-preview') || has(oldSelf.services) && oldSelf.services.exists(t, t.name == s.name + '-preview'))))"
            - message: "`name` must not be the name of a database, a cache or a broker with `-nodes` after it: the nodes of that component answer under this name"
              rule: "!(has(self.databases) && self.databases.exists(s, !has(s.external) && (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-nodes') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-nodes') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-nodes') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-nodes') || has(self.services) && self.services.exists(t, t.name == s.name + '-nodes'))) || has(self.caches) && self.caches.exists(s, (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-nodes') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-nodes') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-nodes') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-nodes') || has(self.services) && self.services.exists(t, t.name == s.name + '-nodes'))) || has(self.brokers) && self.brokers.exists(s, (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name == s.name + '-nodes') || has(self.caches) && self.caches.exists(t, t.name == s.name + '-nodes') || has(self.brokers) && self.brokers.exists(t, t.name == s.name + '-nodes') || has(self.apis) && self.apis.exists(t, t.name == s.name + '-nodes') || has(self.services) && self.services.exists(t, t.name == s.name + '-nodes'))))"
            - message: "`name` of a database or a broker must not be the name of a cache with two numbers after it, such as `cache-0-1`: the nodes of the cache have such names"
              rule: "!(has(self.caches) && self.caches.exists(s, (has(self.databases) && self.databases.exists(t, !has(t.external) && t.name.startsWith(s.name + '-') && t.name.substring(s.name.size()).matches('^-[0-9]+-[0-9]+$')) || has(self.brokers) && self.brokers.exists(t, t.name.startsWith(s.name + '-') && t.name.substring(s.name.size()).matches('^-[0-9]+-[0-9]+$')))))"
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
              certificates:
                description: Certificates that the edge serves.
                items:
                  description: Certificate that the edge serves.
                  properties:
                    expiresAt:
                      description: End of its validity.
                      format: date-time
                      type: string
                    renewBy:
                      description: Time from which the status warns of its end.
                      format: date-time
                      type: string
                    secretName:
                      description: Secret that the certificate was read from.
                      type: string
                  required:
                  - expiresAt
                  - renewBy
                  - secretName
                  type: object
                type: array
              components:
                description: State of each component and of the edge.
                items:
                  description: State of one component.
                  properties:
                    cause:
                      description: Root cause while the component is not ready. Absent when it is ready.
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
                    endpoint:
                      description: Address inside the cluster.
                      type: string
                    kind:
                      description: Kind of the object that runs the component.
                      type: string
                    message:
                      description: >-
                        Root cause if the component is not ready. A ready component can have a warning
                        here.
                      type: string
                    name:
                      description: Name of the component, or `edge`.
                      type: string
                    ready:
                      description: Whether the component is ready.
                      type: boolean
                    reason:
                      description: Reason for the state.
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
                    replicas:
                      description: Number of ready replicas and of all replicas, for example `3/3`.
                      type: string
                    revision:
                      description: Revision that gets the requests, or takes the jobs.
                      type: string
                    runs:
                      description: Last runs of a job, the newest first.
                      items:
                        description: State of a run.
                        properties:
                          createdAt:
                            description: Time at which the Job was created.
                            format: date-time
                            type: string
                          endedAt:
                            description: Time at which the run ended. Absent before.
                            format: date-time
                            type: string
                          message:
                            description: |-
                              Why the run or its last attempt failed, or why it does not start. It ends with the last line
                              that the container wrote.
                            type: string
                          name:
                            description: Name of the Job.
                            type: string
                          phase:
                            description: |-
                              State of the run. `Waiting`: its program has not started. `Cancelled`: its Job was deleted
                              before it had a result.
                            enum:
                            - Waiting
                            - Running
                            - Succeeded
                            - Failed
                            - Cancelled
                            type: string
                          request:
                            description: Request for a run by hand. Absent for other runs.
                            type: string
                          revision:
                            description: Hash of the job's spec for this run.
                            type: string
                        required:
                        - createdAt
                        - name
                        - phase
                        - revision
                        type: object
                      maxItems: 10
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                  required:
                  - kind
                  - name
                  - ready
                  - reason
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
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
                description: |-
                  Values that components have from an Environment. All others are from this spec, or are the
                  defaults of their fields.
                items:
                  properties:
                    component:
                      description: Name of the component.
                      type: string
                    field:
                      description: Path of the field in the component.
                      type: string
                    source:
                      description: |-
                        `Environment/<name>`, or `an earlier default` if the present one would shrink or move data, or
                        is removed.
                      type: string
                    value:
                      description: The value as text.
                      type: string
                  required:
                  - component
                  - field
                  - source
                  - value
                  type: object
                type: array
              endpoint:
                description: Address of the edge inside the cluster.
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
              isolationUntested:
                description: Whether no pod has run yet on which the NetworkPolicies could be tested.
                type: boolean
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
              retiring:
                description: >-
                  Components that are no longer declared. Each is deleted when nothing needs it
                  any more.
                items:
                  description: Component that is no longer declared, but still runs.
                  properties:
                    kind:
                      description: Kind of its object.
                      type: string
                    name:
                      description: Name of the component.
                      type: string
                    neededBy:
                      description: Components that still use it or do not replace it yet, and `edge`.
                      items:
                        type: string
                      type: array
                  required:
                  - kind
                  - name
                  - neededBy
                  type: object
                type: array
              secrets:
                description: >-
                  Generated secrets that have had a value. If the Secret of one is missing, it
                  counts as lost.
                items:
                  description: Entry of `secrets` that has had a value.
                  properties:
                    name:
                      description: Name in `secrets`.
                      type: string
                    uid:
                      description: UID of the Secret, or of the application if only its volumes were found.
                      type: string
                  required:
                  - name
                  - uid
                  type: object
                type: array
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
              volumes:
                description: State of each shared volume.
                items:
                  description: State of a shared volume.
                  properties:
                    awaitsRestoreSince:
                      description: |-
                        Creation time of the Restore for which the claim was created. It is set until that Restore or a later one has
                        succeeded, or all of them are deleted.
                      format: date-time
                      type: string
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
                    lostAt:
                      description: Time at which an empty volume last replaced a lost one.
                      format: date-time
                      type: string
                    name:
                      description: |-
                        Name in `volumes`. A volume that is removed there stays in this list if it is lost, or had `backup` and still
                        has its claim.
                      type: string
                    oldData:
                      description: >-
                        Restores whose replaced files are on the volume. Only a volume with `backup`
                        reports them.
                      items:
                        type: string
                      type: array
                    protectionCause:
                      description: Why its backups do not work, with the fix as data.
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
                    removal:
                      description: Present if the volume has left the spec and had `backup`.
                      properties:
                        neededBy:
                          description: >-
                            Components, jobs or pods that still mount the volume, for example after `orlop
                            release undo`.
                          items:
                            type: string
                          type: array
                        request:
                          description: >-
                            Identifier of a backup that is not complete yet. One is made at the removal,
                            and one when `neededBy` ends.
                          type: string
                      type: object
                    server:
                      description: >-
                        Settings of its backup server, for the time after the volume has left the spec.
                        Absent without `backup`.
                      properties:
                        nodeSelector:
                          additionalProperties:
                            description: Label value.
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            type: string
                          description: Node selector of its programs.
                          type: object
                        tolerations:
                          description: Tolerations of its programs.
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          type: array
                        volume:
                          description: >-
                            The last entry in `volumes`, with the user that its programs have chosen, and
                            without a drill.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                      - volume
                      type: object
                    uid:
                      description: >-
                        UID of the claim, once it has had a volume. If that claim is missing, it counts
                        as lost.
                      type: string
                    user:
                      description: User to which the files belong, as the backup server has found it.
                      format: int64
                      type: integer
                  required:
                  - name
                  type: object
                type: array
            type: object
        required:
        - spec
        title: AppPlatform
        type: object
        x-kubernetes-validations:
        - message: "`metadata.name` must be at most 30 lowercase letters, digits and dashes, start with a letter and not end with a dash"
          rule: >-
            self.metadata.name.size() <= 30 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}
