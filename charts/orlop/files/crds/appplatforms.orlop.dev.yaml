apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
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
                      description: See `appplatforms.spec.services.appProtocol`.
                      maxLength: 317
                      minLength: 1
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      type: string
                    auth:
                      description: See `appservices.spec.api.auth`.
                      properties:
                        accessTtl:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                        administratorSecretName:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        claims:
                          items:
                            maxLength: 40
                            minLength: 1
                            pattern: ^[a-z][A-Za-z0-9]*$
                            type: string
                          maxItems: 8
                          type: array
                          x-kubernetes-list-type: set
                        issuers:
                          items:
                            description: External issuer of tokens.
                            properties:
                              algorithms:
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
                                maxLength: 300
                                minLength: 1
                                type: string
                              jwksUrl:
                                maxLength: 300
                                minLength: 8
                                pattern: ^https?://[-a-zA-Z0-9._~:/%?=&@+,]+$
                                type: string
                              name:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              rolesClaim:
                                maxLength: 200
                                minLength: 1
                                pattern: ^[!-~]+$
                                type: string
                              subjectPrefix:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[!-~]+$
                                type: string
                              url:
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
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                        signUp:
                          type: boolean
                        users:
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
                      description: See `appservices.spec.api.cache`.
                      maxLength: 52
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    database:
                      description: See `appservices.spec.api.database`.
                      maxLength: 52
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    egress:
                      description: See `appplatforms.spec.services.egress`.
                      items:
                        properties:
                          application:
                            maxLength: 30
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          component:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          network:
                            maxLength: 43
                            minLength: 2
                            pattern: ^(Internet|ApiServer|[0-9a-f]*[.:][0-9a-f.:]+(/[0-9]{1,3})?)$
                            type: string
                          ports:
                            items:
                              format: int32
                              maximum: 65535.0
                              minimum: 1.0
                              type: integer
                            maxItems: 16
                            minItems: 1
                            type: array
                          protocol:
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
                      description: See `appplatforms.spec.services.env`.
                      items:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          fieldRef:
                            properties:
                              fieldPath:
                                maxLength: 400
                                minLength: 12
                                pattern: >-
                                  ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                type: string
                            required:
                            - fieldPath
                            type: object
                          name:
                            maxLength: 128
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          resourceFieldRef:
                            properties:
                              divisor:
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                              resource:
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
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          value:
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
                      description: See `appplatforms.spec.services.envFrom`.
                      items:
                        properties:
                          configMapRef:
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          prefix:
                            maxLength: 64
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          secretRef:
                            properties:
                              name:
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
                      description: See `appservices.spec.api.graphql`.
                      properties:
                        explorer:
                          type: boolean
                        fields:
                          items:
                            description: Field that a service answers.
                            properties:
                              fields:
                                items:
                                  description: Field of an object that a service returns.
                                  properties:
                                    name:
                                      maxLength: 40
                                      minLength: 1
                                      pattern: ^[a-z][A-Za-z0-9]*$
                                      type: string
                                    type:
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
                                type: boolean
                              name:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              of:
                                maxLength: 30
                                minLength: 1
                                pattern: ^[A-Z][A-Za-z0-9]*$
                                type: string
                              readRoles:
                                items:
                                  maxLength: 100
                                  minLength: 1
                                  pattern: ^[!-~]+$
                                  type: string
                                maxItems: 8
                                type: array
                                x-kubernetes-list-type: set
                              remote:
                                properties:
                                  path:
                                    maxLength: 200
                                    minLength: 1
                                    pattern: ^/[-a-zA-Z0-9._~/]*$
                                    type: string
                                  service:
                                    maxLength: 52
                                    minLength: 1
                                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                    type: string
                                  timeout:
                                    maxLength: 32
                                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                    type: string
                                required:
                                - path
                                - service
                                type: object
                              send:
                                items:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                maxItems: 16
                                type: array
                                x-kubernetes-list-type: set
                              type:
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
                      description: See `appservices.spec.api.limits`.
                      properties:
                        bodySize:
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
                          format: int32
                          maximum: 1000000.0
                          minimum: 1.0
                          type: integer
                        depth:
                          format: int32
                          maximum: 10.0
                          minimum: 1.0
                          type: integer
                        rates:
                          items:
                            description: Limit on the number of requests in a time, counted over all replicas.
                            properties:
                              methods:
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
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              path:
                                maxLength: 100
                                minLength: 1
                                pattern: ^/[-a-zA-Z0-9._~/]*$
                                type: string
                              per:
                                enum:
                                - Client
                                - User
                                - Route
                                type: string
                              requests:
                                format: int32
                                maximum: 1000000000.0
                                minimum: 1.0
                                type: integer
                              window:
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
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 5m
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('5m')
                        trustedProxies:
                          items:
                            maxLength: 43
                            minLength: 2
                            pattern: ^([0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9]{1,2})?|[0-9a-f]*:[0-9a-f:]+(/[0-9]{1,3})?)$
                            type: string
                          maxItems: 64
                          type: array
                        withoutCache:
                          enum:
                          - Local
                          - Allow
                          - Refuse
                          type: string
                      type: object
                    name:
                      description: See `appplatforms.spec.services.name`.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      x-kubernetes-validations:
                      - message: must not be 'edge', because the edge of the application has this name
                        rule: self != 'edge'
                    nodeSelector:
                      additionalProperties:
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
                      description: See `appplatforms.spec.services.release`.
                      properties:
                        checks:
                          items:
                            description: Check of a new revision with exactly one of `http`, `prometheus` and `job`.
                            properties:
                              count:
                                format: int32
                                maximum: 1000.0
                                minimum: 1.0
                                type: integer
                              failures:
                                format: int32
                                maximum: 1000.0
                                minimum: 1.0
                                type: integer
                              http:
                                properties:
                                  body:
                                    maxLength: 256
                                    minLength: 1
                                    type: string
                                  path:
                                    maxLength: 256
                                    minLength: 1
                                    pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                    type: string
                                  status:
                                    format: int32
                                    maximum: 599.0
                                    minimum: 100.0
                                    type: integer
                                  timeout:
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
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 1h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              job:
                                properties:
                                  args:
                                    items:
                                      maxLength: 4096
                                      type: string
                                    maxItems: 256
                                    type: array
                                  command:
                                    items:
                                      maxLength: 4096
                                      type: string
                                    maxItems: 64
                                    type: array
                                  image:
                                    maxLength: 512
                                    minLength: 1
                                    pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                                    type: string
                                  timeout:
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
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              prometheus:
                                properties:
                                  max:
                                    maxLength: 20
                                    minLength: 1
                                    pattern: ^-?[0-9]{1,12}([.][0-9]{1,6})?$
                                    type: string
                                  min:
                                    maxLength: 20
                                    minLength: 1
                                    pattern: ^-?[0-9]{1,12}([.][0-9]{1,6})?$
                                    type: string
                                  query:
                                    maxLength: 1024
                                    minLength: 1
                                    type: string
                                  url:
                                    maxLength: 256
                                    minLength: 8
                                    pattern: ^http://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?(/[-a-zA-Z0-9._~/]*)?$
                                    type: string
                                required:
                                - query
                                - url
                                type: object
                              when:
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
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 24h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        drain:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                        history:
                          format: int32
                          maximum: 50.0
                          minimum: 1.0
                          type: integer
                        keepOld:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 0s and at most 24h
                            rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                        migrate:
                          properties:
                            args:
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 256
                              type: array
                            command:
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 64
                              type: array
                            image:
                              maxLength: 512
                              minLength: 1
                              pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                              type: string
                            retries:
                              format: int32
                              maximum: 10.0
                              minimum: 0.0
                              type: integer
                            timeout:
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
                          properties:
                            header:
                              properties:
                                name:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                                  type: string
                                value:
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[-A-Za-z0-9._]+$
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            path:
                              maxLength: 64
                              minLength: 2
                              pattern: ^(/[a-z0-9-]+)+$
                              type: string
                            replicas:
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: "`header` must not be set with `path`"
                            rule: "!has(self.header) || !has(self.path)"
                        promote:
                          properties:
                            after:
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 0s and at most 24h
                                rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                            mode:
                              enum:
                              - Automatic
                              - Manual
                              type: string
                          type: object
                          x-kubernetes-validations:
                          - message: "`after` must not be set with `mode: Manual`"
                            rule: "!has(self.after) || !has(self.mode) || self.mode == 'Automatic'"
                        readyAtLeast:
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
                        and has a limit of 256Mi memory. Fields: see `appplatforms.spec.services.initContainers.resources`.
                      properties:
                        limits:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                          type: object
                        requests:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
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
                        Default: none. Fields: see `appplatforms.spec.services.routes`.
                      items:
                        description: Requests that the edge forwards to the component.
                        properties:
                          buffering:
                            enum:
                            - None
                            - Responses
                            type: string
                          cdn:
                            properties:
                              edgeTtl:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 1h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              keys:
                                items:
                                  maxLength: 64
                                  minLength: 1
                                  pattern: ^[-A-Za-z0-9._]+$
                                  type: string
                                maxItems: 8
                                type: array
                              purge:
                                properties:
                                  format:
                                    enum:
                                    - Fastly
                                    - Cloudflare
                                    type: string
                                  secretName:
                                    maxLength: 253
                                    minLength: 1
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                    type: string
                                required:
                                - format
                                - secretName
                                type: object
                              staleIfError:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              staleWhileRevalidate:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1s and at most 8760h
                                  rule: duration(self) >= duration('1s') && duration(self) <= duration('8760h')
                              ttl:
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
                            type: boolean
                          cors:
                            properties:
                              credentials:
                                type: boolean
                              origins:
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
                            maxLength: 100
                            minLength: 1
                            pattern: ^([*]\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          keepAssets:
                            maxLength: 32
                            pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                            type: string
                            x-kubernetes-validations:
                            - message: must be at least 1s and at most 720h
                              rule: duration(self) >= duration('1s') && duration(self) <= duration('720h')
                          maxBodySize:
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
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          path:
                            maxLength: 128
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          protocol:
                            enum:
                            - HTTP
                            - GRPC
                            type: string
                          rateLimit:
                            properties:
                              burst:
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                              per:
                                enum:
                                - Client
                                - Route
                                type: string
                              perMinute:
                                format: int32
                                maximum: 1000000.0
                                minimum: 1.0
                                type: integer
                            required:
                            - perMinute
                            type: object
                          timeout:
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
                      description: See `appplatforms.spec.services.scale`.
                      properties:
                        cpuPercent:
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        max:
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        min:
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
                    tolerations:
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                      description: See `appservices.spec.api.types`.
                      items:
                        description: >-
                          Type of objects, with a table in the database and a collection below the base
                          path of the API.
                        properties:
                          access:
                            items:
                              description: Access rule. A request is allowed if one rule allows it.
                              properties:
                                allow:
                                  items:
                                    description: Action of a caller.
                                    enum:
                                    - Read
                                    - Create
                                    - Update
                                    - Delete
                                    - Write
                                    type: string
                                  maxItems: 5
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                name:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                roles:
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
                                  items:
                                    description: Condition on a field of an object.
                                    properties:
                                      claim:
                                        maxLength: 200
                                        minLength: 1
                                        pattern: ^[!-~]+$
                                        type: string
                                      field:
                                        maxLength: 163
                                        minLength: 1
                                        pattern: ^[a-z][A-Za-z0-9]*([.][a-z][A-Za-z0-9]*){0,3}$
                                        type: string
                                      values:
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
                            properties:
                              class:
                                maxLength: 20
                                minLength: 1
                                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                type: string
                            required:
                            - class
                            type: object
                          events:
                            items:
                              description: Job that a change publishes.
                              properties:
                                name:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                payload:
                                  items:
                                    maxLength: 40
                                    minLength: 1
                                    pattern: ^[a-z][A-Za-z0-9]*$
                                    type: string
                                  maxItems: 32
                                  type: array
                                  x-kubernetes-list-type: set
                                publish:
                                  properties:
                                    broker:
                                      maxLength: 52
                                      minLength: 1
                                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                      type: string
                                    priority:
                                      format: int32
                                      maximum: 31.0
                                      minimum: 0.0
                                      type: integer
                                    queue:
                                      maxLength: 40
                                      minLength: 1
                                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                      type: string
                                    topic:
                                      maxLength: 200
                                      minLength: 1
                                      pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                                      type: string
                                  type: object
                                when:
                                  enum:
                                  - Created
                                  - Updated
                                  - Deleted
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
                            items:
                              description: Field of an object.
                              properties:
                                column:
                                  maxLength: 60
                                  minLength: 1
                                  pattern: ^[a-z][a-z0-9_]*$
                                  type: string
                                default:
                                  maxLength: 1000
                                  type: string
                                max:
                                  maxLength: 40
                                  minLength: 1
                                  type: string
                                maxLength:
                                  format: int32
                                  maximum: 100000.0
                                  minimum: 1.0
                                  type: integer
                                min:
                                  maxLength: 40
                                  minLength: 1
                                  type: string
                                name:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                optional:
                                  type: boolean
                                readRoles:
                                  items:
                                    maxLength: 100
                                    minLength: 1
                                    pattern: ^[!-~]+$
                                    type: string
                                  maxItems: 8
                                  type: array
                                  x-kubernetes-list-type: set
                                setFrom:
                                  properties:
                                    claim:
                                      maxLength: 200
                                      minLength: 1
                                      pattern: ^[!-~]+$
                                      type: string
                                  required:
                                  - claim
                                  type: object
                                type:
                                  enum:
                                  - Text
                                  - Int
                                  - Decimal
                                  - Bool
                                  - Timestamp
                                  - Enum
                                  - Uuid
                                  type: string
                                values:
                                  items:
                                    maxLength: 40
                                    minLength: 1
                                    pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                                    type: string
                                  maxItems: 64
                                  type: array
                                  x-kubernetes-list-type: set
                                writeRoles:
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
                            items:
                              description: Index over fields of a type.
                              properties:
                                fields:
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
                                  enum:
                                  - Plain
                                  - Unique
                                  type: string
                                name:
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
                            maxLength: 30
                            minLength: 1
                            pattern: ^[A-Z][A-Za-z0-9]*$
                            type: string
                          partOf:
                            properties:
                              inverse:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z][A-Za-z0-9]*$
                                type: string
                              type:
                                maxLength: 30
                                minLength: 1
                                pattern: ^[A-Z][A-Za-z0-9]*$
                                type: string
                            required:
                            - inverse
                            - type
                            type: object
                          relations:
                            items:
                              description: Reference to another object by its `id`.
                              properties:
                                column:
                                  maxLength: 60
                                  minLength: 1
                                  pattern: ^[a-z][a-z0-9_]*$
                                  type: string
                                inverse:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                name:
                                  maxLength: 40
                                  minLength: 1
                                  pattern: ^[a-z][A-Za-z0-9]*$
                                  type: string
                                optional:
                                  type: boolean
                                readRoles:
                                  items:
                                    maxLength: 100
                                    minLength: 1
                                    pattern: ^[!-~]+$
                                    type: string
                                  maxItems: 8
                                  type: array
                                  x-kubernetes-list-type: set
                                setFrom:
                                  properties:
                                    claim:
                                      maxLength: 200
                                      minLength: 1
                                      pattern: ^[!-~]+$
                                      type: string
                                  required:
                                  - claim
                                  type: object
                                to:
                                  maxLength: 30
                                  minLength: 1
                                  pattern: ^[A-Z][A-Za-z0-9]*$
                                  type: string
                                writeRoles:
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
                      description: See `brokertiers.spec.deletion`.
                      enum:
                      - Keep
                      - Delete
                      type: string
                    external:
                      description: See `brokertiers.spec.external`.
                      properties:
                        secretName:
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
                      description: See `brokertiers.spec.kafka`.
                      properties:
                        image:
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        nodes:
                          format: int32
                          maximum: 3.0
                          minimum: 1.0
                          type: integer
                          x-kubernetes-validations:
                          - message: must be 1 or 3, because Kafka needs a majority of the nodes
                            rule: self % 2 == 1
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        topics:
                          items:
                            description: >-
                              Log of records. Records with the same key are in the same partition, and keep
                              their order.
                            properties:
                              deadLetter:
                                properties:
                                  keep:
                                    maxLength: 32
                                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: must be at least 1m and at most 1176h
                                      rule: duration(self) >= duration('1m') && duration(self) <= duration('1176h')
                                type: object
                              name:
                                maxLength: 200
                                minLength: 1
                                pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                                type: string
                              partitions:
                                format: int32
                                maximum: 1000.0
                                minimum: 1.0
                                type: integer
                              retention:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1m and at most 87600h
                                  rule: duration(self) >= duration('1m') && duration(self) <= duration('87600h')
                              retry:
                                properties:
                                  attempts:
                                    format: int32
                                    maximum: 20.0
                                    minimum: 1.0
                                    type: integer
                                  backoff:
                                    maxLength: 32
                                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: must be at least 100ms and at most 24h
                                      rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                                  maxBackoff:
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
                      description: See `brokertiers.spec.rabbitmq`.
                      properties:
                        image:
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        nodes:
                          format: int32
                          maximum: 5.0
                          minimum: 1.0
                          type: integer
                          x-kubernetes-validations:
                          - message: must be 1, 3 or 5, because a queue needs a majority of the nodes
                            rule: self % 2 == 1
                        queues:
                          items:
                            description: >-
                              Durable, replicated queue. Failed jobs are tried again, and then become dead
                              letters.
                            properties:
                              deadLetter:
                                properties:
                                  keep:
                                    maxLength: 32
                                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: must be at least 1m and at most 1176h
                                      rule: duration(self) >= duration('1m') && duration(self) <= duration('1176h')
                                type: object
                              name:
                                maxLength: 40
                                minLength: 1
                                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              retry:
                                properties:
                                  attempts:
                                    format: int32
                                    maximum: 20.0
                                    minimum: 1.0
                                    type: integer
                                  backoff:
                                    maxLength: 32
                                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: must be at least 100ms and at most 24h
                                      rule: duration(self) >= duration('100ms') && duration(self) <= duration('24h')
                                  maxBackoff:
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
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      type: object
                    tolerations:
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                      description: See `cachetiers.spec.classes`.
                      items:
                        description: Class of keys, and its use of the near cache.
                        properties:
                          name:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          nearCache:
                            properties:
                              stale:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 1ms and at most 1h
                                  rule: duration(self) >= duration('1ms') && duration(self) <= duration('1h')
                              ttl:
                                maxLength: 32
                                pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                                type: string
                                x-kubernetes-validations:
                                - message: must be at least 100ms and at most 8760h
                                  rule: duration(self) >= duration('100ms') && duration(self) <= duration('8760h')
                            type: object
                          prefix:
                            maxLength: 64
                            minLength: 1
                            pattern: ^[-a-zA-Z0-9_.:/]+$
                            type: string
                          ttl:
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
                      description: See `cachetiers.spec.deletion`.
                      enum:
                      - Keep
                      - Delete
                      type: string
                    external:
                      description: See `cachetiers.spec.external`.
                      properties:
                        secretName:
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
                      description: See `cachetiers.spec.proxy`.
                      properties:
                        image:
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        maxAge:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 100ms and at most 1m
                            rule: duration(self) >= duration('100ms') && duration(self) <= duration('1m')
                        memory:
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
                          format: int32
                          maximum: 16.0
                          minimum: 0.0
                          type: integer
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          properties:
                            plaintext:
                              enum:
                              - Refuse
                              - Allow
                              type: string
                            secretName:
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
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                      description: See `cachetiers.spec.valkey`.
                      properties:
                        evictionPolicy:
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
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        keyspaceEvents:
                          maxLength: 16
                          minLength: 1
                          pattern: ^[KEg$lshzxetdmnA]+$
                          type: string
                        memory:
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
                          enum:
                          - Sharded
                          - Replicated
                          type: string
                        replicasPerShard:
                          format: int32
                          maximum: 3.0
                          minimum: 0.0
                          type: integer
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          format: int32
                          maximum: 16.0
                          minimum: 1.0
                          type: integer
                        storage:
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
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: "`shards` needs `mode: Sharded`, and `keyspaceEvents` needs `mode: Replicated`"
                        rule: "has(self.mode) && self.mode == 'Replicated' ? !has(self.shards) : !has(self.keyspaceEvents)"
                    zoneMajority:
                      description: See `cachetiers.spec.zoneMajority`.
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
                      description: See `databasetiers.spec.backup`.
                      properties:
                        keep:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 24h and at most 87600h
                            rule: duration(self) >= duration('24h') && duration(self) <= duration('87600h')
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          properties:
                            query:
                              maxLength: 4096
                              minLength: 1
                              type: string
                            schedule:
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
                          maxLength: 100
                          minLength: 6
                          pattern: >-
                            ^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9A-Za-z*?/,-]+(
                            +[0-9A-Za-z*?/,-]+){4})$
                          type: string
                        store:
                          properties:
                            encryptionSecretName:
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            s3:
                              properties:
                                bucket:
                                  maxLength: 63
                                  minLength: 3
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  type: string
                                endpoint:
                                  maxLength: 270
                                  pattern: ^https://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?/?$
                                  type: string
                                path:
                                  maxLength: 512
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                region:
                                  maxLength: 63
                                  minLength: 1
                                  pattern: ^[-A-Za-z0-9._]+$
                                  type: string
                                secretName:
                                  maxLength: 253
                                  minLength: 1
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  type: string
                              required:
                              - bucket
                              - secretName
                              type: object
                            volume:
                              properties:
                                storage:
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
                      description: See `databasetiers.spec.deletion`.
                      enum:
                      - Keep
                      - Delete
                      type: string
                    external:
                      description: See `databasetiers.spec.external`.
                      properties:
                        engine:
                          enum:
                          - PostgreSQL
                          - MongoDB
                          type: string
                        secretName:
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
                      description: See `databasetiers.spec.mongodb`.
                      properties:
                        collections:
                          items:
                            description: Collection with its shard key.
                            properties:
                              database:
                                maxLength: 63
                                minLength: 1
                                pattern: ^[-A-Za-z0-9._]+$
                                type: string
                              key:
                                items:
                                  description: Field of a shard key.
                                  properties:
                                    field:
                                      maxLength: 120
                                      minLength: 1
                                      pattern: ^[-A-Za-z0-9._]+$
                                      type: string
                                    hashed:
                                      type: boolean
                                  required:
                                  - field
                                  type: object
                                maxItems: 8
                                minItems: 1
                                type: array
                              name:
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
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        members:
                          format: int32
                          maximum: 5.0
                          minimum: 1.0
                          type: integer
                          x-kubernetes-validations:
                          - message: must be 1, 3 or 5, because a write needs a majority of the members
                            rule: self % 2 == 1
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          format: int32
                          maximum: 16.0
                          minimum: 1.0
                          type: integer
                        storage:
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
                      description: See `databasetiers.spec.postgres`.
                      properties:
                        extensions:
                          items:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[-A-Za-z0-9._]+$
                            type: string
                          maxItems: 64
                          type: array
                        image:
                          maxLength: 512
                          minLength: 1
                          pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                          type: string
                        locale:
                          maxLength: 17
                          minLength: 1
                          pattern: ^(C|[a-z]{2,3}([-_][A-Z][a-z]{3})?([-_][A-Z]{2})?)([.](UTF-8|utf8))?$
                          type: string
                        parameters:
                          additionalProperties:
                            maxLength: 1024
                            type: string
                          maxProperties: 128
                          type: object
                        pooler:
                          properties:
                            connections:
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                          type: object
                        resources:
                          properties:
                            limits:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              properties:
                                cpu:
                                  maxLength: 20
                                  minimum: 0.0
                                  pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                  x-kubernetes-int-or-string: true
                                memory:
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
                          format: int32
                          maximum: 8.0
                          minimum: 0.0
                          type: integer
                        storage:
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
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        version:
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
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                      and the services answer such requests themselves. Fields: see `appplatforms.spec.services.routes.cors`.
                    properties:
                      credentials:
                        type: boolean
                      origins:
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
                      256Mi memory. Fields: see `appplatforms.spec.services.initContainers.resources`.
                    properties:
                      limits:
                        properties:
                          cpu:
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        properties:
                          cpu:
                            maxLength: 20
                            minimum: 0.0
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                            x-kubernetes-int-or-string: true
                          memory:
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
                    description: See `appplatforms.spec.services.tolerations`.
                    items:
                      properties:
                        effect:
                          enum:
                          - NoSchedule
                          - PreferNoSchedule
                          - NoExecute
                          type: string
                        key:
                          maxLength: 317
                          minLength: 1
                          pattern: >-
                            ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          enum:
                          - Exists
                          - Equal
                          type: string
                        tolerationSeconds:
                          format: int64
                          maximum: 86400.0
                          minimum: 0.0
                          type: integer
                        value:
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
                      description: See `appplatforms.spec.services.release.checks.job.command`.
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
                      description: See `appplatforms.spec.services.egress`.
                      items:
                        properties:
                          application:
                            maxLength: 30
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          component:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          network:
                            maxLength: 43
                            minLength: 2
                            pattern: ^(Internet|ApiServer|[0-9a-f]*[.:][0-9a-f.:]+(/[0-9]{1,3})?)$
                            type: string
                          ports:
                            items:
                              format: int32
                              maximum: 65535.0
                              minimum: 1.0
                              type: integer
                            maxItems: 16
                            minItems: 1
                            type: array
                          protocol:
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
                      description: See `appplatforms.spec.services.env`.
                      items:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          fieldRef:
                            properties:
                              fieldPath:
                                maxLength: 400
                                minLength: 12
                                pattern: >-
                                  ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                type: string
                            required:
                            - fieldPath
                            type: object
                          name:
                            maxLength: 128
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          resourceFieldRef:
                            properties:
                              divisor:
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                              resource:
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
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          value:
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
                      description: See `appplatforms.spec.services.envFrom`.
                      items:
                        properties:
                          configMapRef:
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          prefix:
                            maxLength: 64
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          secretRef:
                            properties:
                              name:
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
                      description: See `appplatforms.spec.services.initContainers`.
                      items:
                        properties:
                          args:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 256
                            type: array
                          command:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            type: array
                          env:
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                            maxLength: 512
                            minLength: 1
                            pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                            type: string
                          mounts:
                            items:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                volume:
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
                            maxLength: 40
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          resources:
                            properties:
                              limits:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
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
                        required:
                        - image
                        - name
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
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
                      description: "CPU and memory of the container. Default: none. Fields: see `appplatforms.spec.services.initContainers.resources`."
                      properties:
                        limits:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                          type: object
                        requests:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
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
                      description: See `appplatforms.spec.services.release.migrate.retries`.
                      format: int32
                      maximum: 10.0
                      minimum: 0.0
                      type: integer
                    runAsUser:
                      description: See `appplatforms.spec.services.runAsUser`.
                      format: int64
                      maximum: 2147483647.0
                      minimum: 1.0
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
                      description: See `appplatforms.spec.services.sidecars`.
                      items:
                        properties:
                          args:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 256
                            type: array
                          command:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            type: array
                          env:
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                            maxLength: 512
                            minLength: 1
                            pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                            type: string
                          mounts:
                            items:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                volume:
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
                            maxLength: 40
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          probes:
                            properties:
                              liveness:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                type: object
                                x-kubernetes-validations:
                                - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                                  rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                              readiness:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                type: object
                                x-kubernetes-validations:
                                - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                                  rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                              startup:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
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
                            properties:
                              limits:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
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
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                      description: See `appplatforms.spec.services.volumes`.
                      items:
                        description: |-
                          Volume of a pod with exactly one of `configMap`, `secret`, `scratch`, `claim` and
                          `existingClaim`.
                        properties:
                          claim:
                            properties:
                              accessModes:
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
                                enum:
                                - Keep
                                - Delete
                                type: string
                              size:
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
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - size
                            type: object
                          configMap:
                            properties:
                              executable:
                                type: boolean
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          existingClaim:
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          name:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          path:
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          scratch:
                            properties:
                              memory:
                                type: boolean
                              size:
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                            type: object
                          secret:
                            properties:
                              executable:
                                type: boolean
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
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
                            exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim` must
                            be set
                          rule: "[has(self.configMap), has(self.secret), has(self.scratch), has(self.claim), has(self.existingClaim)].filter(x, x).size() == 1"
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
                  gets no `preview` and no `keepOld`. Default: the defaults of its settings.
                properties:
                  deadline:
                    description: See `appplatforms.spec.services.release.deadline`.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 1s and at most 24h
                      rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                  drain:
                    description: See `appplatforms.spec.services.release.drain`.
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
                    description: See `appplatforms.spec.services.release.keepOld`.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 0s and at most 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                  preview:
                    description: See `appplatforms.spec.services.release.preview`.
                    properties:
                      header:
                        properties:
                          name:
                            maxLength: 40
                            minLength: 1
                            pattern: ^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$
                            type: string
                          value:
                            maxLength: 64
                            minLength: 1
                            pattern: ^[-A-Za-z0-9._]+$
                            type: string
                        required:
                        - name
                        - value
                        type: object
                      path:
                        maxLength: 64
                        minLength: 2
                        pattern: ^(/[a-z0-9-]+)+$
                        type: string
                      replicas:
                        format: int32
                        maximum: 1000.0
                        minimum: 1.0
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: "`header` must not be set with `path`"
                      rule: "!has(self.header) || !has(self.path)"
                  promote:
                    description: See `appplatforms.spec.services.release.promote`.
                    properties:
                      after:
                        maxLength: 32
                        pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                        type: string
                        x-kubernetes-validations:
                        - message: must be at least 0s and at most 24h
                          rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                      mode:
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
                            description: "Environment variables. Default: none. Fields: see `appplatforms.spec.services.env`."
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                        required:
                        - image
                        - name
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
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
                      description: Port of the container for requests.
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
                            connections on `port`. Fields: see `appplatforms.spec.services.probes.liveness`.
                          properties:
                            exec:
                              properties:
                                command:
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
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              type: object
                            initialDelaySeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              properties:
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              type: object
                            timeoutSeconds:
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
                            `readiness` or else `liveness`. Fields: see `appplatforms.spec.services.probes.liveness`.
                          properties:
                            exec:
                              properties:
                                command:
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
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              type: object
                            initialDelaySeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              properties:
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              type: object
                            timeoutSeconds:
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
                              description: See `appplatforms.spec.services.release.checks.job.command`.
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
                        and has a limit of 256Mi memory. Fields: see `appplatforms.spec.services.initContainers.resources`.
                      properties:
                        limits:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                          type: object
                        requests:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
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
                    runAsUser:
                      description: |-
                        Numeric user of the main container. Default: the user of the image, or 1000 if the image has
                        the name of a user instead of a number.
                      format: int64
                      maximum: 2147483647.0
                      minimum: 1.0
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
                            description: "Environment variables. Default: none. Fields: see `appplatforms.spec.services.env`."
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                            description: See `appplatforms.spec.services.initContainers.mounts`.
                            items:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                volume:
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
                                description: "The pod is ready only while it succeeds. Default: none. Fields: see `appplatforms.spec.services.sidecars.probes.liveness`."
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                type: object
                                x-kubernetes-validations:
                                - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                                  rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                              startup:
                                description: "Later containers start when it has succeeded. Default: `readiness`, or else `liveness`. Fields: see `appplatforms.spec.services.sidecars.probes.liveness`."
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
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
                            description: See `appplatforms.spec.services.initContainers.resources`.
                            properties:
                              limits:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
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
                        required:
                        - image
                        - name
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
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
                          Volume of a pod with exactly one of `configMap`, `secret`, `scratch`, `claim` and
                          `existingClaim`.
                        properties:
                          claim:
                            description: Persistent volume. Orlop creates its PersistentVolumeClaim `<object>-<volume>`.
                            properties:
                              accessModes:
                                description: |-
                                  How nodes can mount the volume. Without `ReadWriteMany` there can be only one replica, and a
                                  release stops it before it starts the next revision. Default: `[ReadWriteOnce]`.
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
                            description: "Secret with the files. A change is released as a new revision. Fields: see `appplatforms.spec.services.volumes.configMap`."
                            properties:
                              executable:
                                type: boolean
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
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
                            exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim` must
                            be set
                          rule: "[has(self.configMap), has(self.secret), has(self.scratch), has(self.claim), has(self.existingClaim)].filter(x, x).size() == 1"
                      maxItems: 16
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                  required:
                  - image
                  - name
                  - port
                  type: object
                  x-kubernetes-validations:
                  - message: "`replicas` must not be set with `scale`"
                    rule: "!has(self.scale) || !has(self.replicas)"
                  - message: "`resources.requests.cpu` must be set with `scale`, because `scale.cpuPercent` is a percentage of it"
                    rule: "!has(self.scale) || (has(self.resources) ? (has(self.resources.requests) && has(self.resources.requests.cpu)) || (has(self.resources.limits) && has(self.resources.limits.cpu)) : false)"
                  - message: "`routes` must not be set with `protocol: TCP`"
                    rule: "!has(self.protocol) || self.protocol != 'TCP' || !has(self.routes) || self.routes.size() == 0"
                maxItems: 24
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              workers:
                description: "Workers that take jobs from queues. Default: none."
                items:
                  description: >-
                    Workers of the application. Their broker and the service of their handler are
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
                      description: See `workerpools.spec.concurrency`.
                      format: int32
                      maximum: 256.0
                      minimum: 1.0
                      type: integer
                    drain:
                      description: See `workerpools.spec.drain`.
                      maxLength: 32
                      pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                      type: string
                      x-kubernetes-validations:
                      - message: must be at least 1s and at most 1h
                        rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
                    egress:
                      description: See `appplatforms.spec.services.egress`.
                      items:
                        properties:
                          application:
                            maxLength: 30
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          component:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          network:
                            maxLength: 43
                            minLength: 2
                            pattern: ^(Internet|ApiServer|[0-9a-f]*[.:][0-9a-f.:]+(/[0-9]{1,3})?)$
                            type: string
                          ports:
                            items:
                              format: int32
                              maximum: 65535.0
                              minimum: 1.0
                              type: integer
                            maxItems: 16
                            minItems: 1
                            type: array
                          protocol:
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
                      description: See `appplatforms.spec.services.env`.
                      items:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          fieldRef:
                            properties:
                              fieldPath:
                                maxLength: 400
                                minLength: 12
                                pattern: >-
                                  ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                type: string
                            required:
                            - fieldPath
                            type: object
                          name:
                            maxLength: 128
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          resourceFieldRef:
                            properties:
                              divisor:
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                              resource:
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
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          value:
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
                      description: See `appplatforms.spec.services.envFrom`.
                      items:
                        properties:
                          configMapRef:
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          prefix:
                            maxLength: 64
                            minLength: 1
                            pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                            type: string
                          secretRef:
                            properties:
                              name:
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
                      description: See `workerpools.spec.handler`.
                      properties:
                        http:
                          properties:
                            path:
                              maxLength: 256
                              minLength: 1
                              pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                              type: string
                            service:
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            timeout:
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
                      description: See `workerpools.spec.image`.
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
                      description: See `appplatforms.spec.services.initContainers`.
                      items:
                        properties:
                          args:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 256
                            type: array
                          command:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            type: array
                          env:
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                            maxLength: 512
                            minLength: 1
                            pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                            type: string
                          mounts:
                            items:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                volume:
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
                            maxLength: 40
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          resources:
                            properties:
                              limits:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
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
                        required:
                        - image
                        - name
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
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
                      description: See `workerpools.spec.prefetch`.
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
                      description: See `workerpools.spec.probes`.
                      properties:
                        liveness:
                          properties:
                            exec:
                              properties:
                                command:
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
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              properties:
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                            rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                        readiness:
                          properties:
                            exec:
                              properties:
                                command:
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
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              properties:
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                            rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                        startup:
                          properties:
                            exec:
                              properties:
                                command:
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
                              format: int32
                              maximum: 1000.0
                              minimum: 1.0
                              type: integer
                            httpGet:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                  type: string
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - path
                              - port
                              type: object
                            initialDelaySeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 0.0
                              type: integer
                            periodSeconds:
                              format: int32
                              maximum: 3600.0
                              minimum: 1.0
                              type: integer
                            tcpSocket:
                              properties:
                                port:
                                  format: int32
                                  maximum: 65535.0
                                  minimum: 1.0
                                  type: integer
                              required:
                              - port
                              type: object
                            timeoutSeconds:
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
                      description: See `workerpools.spec.release`.
                      properties:
                        deadline:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 24h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        history:
                          format: int32
                          maximum: 50.0
                          minimum: 1.0
                          type: integer
                        mode:
                          enum:
                          - Handover
                          - Overlap
                          type: string
                        promote:
                          properties:
                            after:
                              maxLength: 32
                              pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                              type: string
                              x-kubernetes-validations:
                              - message: must be at least 0s and at most 24h
                                rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                            mode:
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
                        128Mi memory, or none for your own consumer. Fields: see `appplatforms.spec.services.initContainers.resources`.
                      properties:
                        limits:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                          type: object
                        requests:
                          properties:
                            cpu:
                              maxLength: 20
                              minimum: 0.0
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                              x-kubernetes-int-or-string: true
                            memory:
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
                    runAsUser:
                      description: See `appplatforms.spec.services.runAsUser`.
                      format: int64
                      maximum: 2147483647.0
                      minimum: 1.0
                      type: integer
                    scale:
                      description: See `workerpools.spec.scale`.
                      properties:
                        drainWithin:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1s and at most 24h
                            rule: duration(self) >= duration('1s') && duration(self) <= duration('24h')
                        expectedServiceTime:
                          maxLength: 32
                          pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                          type: string
                          x-kubernetes-validations:
                          - message: must be at least 1ms and at most 10m
                            rule: duration(self) >= duration('1ms') && duration(self) <= duration('10m')
                        max:
                          format: int32
                          maximum: 1000.0
                          minimum: 1.0
                          type: integer
                        min:
                          format: int32
                          maximum: 1000.0
                          minimum: 0.0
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
                      description: See `appplatforms.spec.services.sidecars`.
                      items:
                        properties:
                          args:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 256
                            type: array
                          command:
                            items:
                              maxLength: 4096
                              type: string
                            maxItems: 64
                            type: array
                          env:
                            items:
                              properties:
                                configMapKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                fieldRef:
                                  properties:
                                    fieldPath:
                                      maxLength: 400
                                      minLength: 12
                                      pattern: >-
                                        ^(metadata\.(name|namespace|uid|(labels|annotations)\['[^']+'\])|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?))$
                                      type: string
                                  required:
                                  - fieldPath
                                  type: object
                                name:
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$
                                  type: string
                                resourceFieldRef:
                                  properties:
                                    divisor:
                                      maxLength: 20
                                      minimum: 0.0
                                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                      x-kubernetes-int-or-string: true
                                    resource:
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
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                                value:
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
                            maxLength: 512
                            minLength: 1
                            pattern: ^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$
                            type: string
                          mounts:
                            items:
                              properties:
                                path:
                                  maxLength: 256
                                  minLength: 1
                                  pattern: ^/[-a-zA-Z0-9._~/]*$
                                  type: string
                                volume:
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
                            maxLength: 40
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          probes:
                            properties:
                              liveness:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                type: object
                                x-kubernetes-validations:
                                - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                                  rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                              readiness:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                type: object
                                x-kubernetes-validations:
                                - message: exactly one of `httpGet`, `tcpSocket`, `exec` must be set
                                  rule: "[has(self.httpGet), has(self.tcpSocket), has(self.exec)].filter(x, x).size() == 1"
                              startup:
                                properties:
                                  exec:
                                    properties:
                                      command:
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
                                    format: int32
                                    maximum: 1000.0
                                    minimum: 1.0
                                    type: integer
                                  httpGet:
                                    properties:
                                      path:
                                        maxLength: 256
                                        minLength: 1
                                        pattern: ^/[-a-zA-Z0-9._~/%:@,+=&?]*$
                                        type: string
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - path
                                    - port
                                    type: object
                                  initialDelaySeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 0.0
                                    type: integer
                                  periodSeconds:
                                    format: int32
                                    maximum: 3600.0
                                    minimum: 1.0
                                    type: integer
                                  tcpSocket:
                                    properties:
                                      port:
                                        format: int32
                                        maximum: 65535.0
                                        minimum: 1.0
                                        type: integer
                                    required:
                                    - port
                                    type: object
                                  timeoutSeconds:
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
                            properties:
                              limits:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                properties:
                                  cpu:
                                    maxLength: 20
                                    minimum: 0.0
                                    pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                    x-kubernetes-int-or-string: true
                                  memory:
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
                      description: See `workerpools.spec.source`.
                      properties:
                        kafka:
                          properties:
                            broker:
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            group:
                              maxLength: 200
                              minLength: 1
                              pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                              type: string
                            topic:
                              maxLength: 200
                              minLength: 1
                              pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9._]*$
                              type: string
                          required:
                          - broker
                          - topic
                          type: object
                        rabbitmq:
                          properties:
                            broker:
                              maxLength: 52
                              minLength: 1
                              pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            queue:
                              maxLength: 255
                              minLength: 1
                              pattern: ^[-a-zA-Z0-9._:/@+]+$
                              type: string
                          required:
                          - broker
                          - queue
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of `rabbitmq`, `kafka` must be set
                        rule: has(self.rabbitmq) != has(self.kafka)
                    tolerations:
                      description: See `appplatforms.spec.services.tolerations`.
                      items:
                        properties:
                          effect:
                            enum:
                            - NoSchedule
                            - PreferNoSchedule
                            - NoExecute
                            type: string
                          key:
                            maxLength: 317
                            minLength: 1
                            pattern: >-
                              ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            type: string
                          operator:
                            enum:
                            - Exists
                            - Equal
                            type: string
                          tolerationSeconds:
                            format: int64
                            maximum: 86400.0
                            minimum: 0.0
                            type: integer
                          value:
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
                        Components that your own consumer connects to beside its broker, as for a service. Default:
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
                      description: See `appplatforms.spec.services.volumes`.
                      items:
                        description: |-
                          Volume of a pod with exactly one of `configMap`, `secret`, `scratch`, `claim` and
                          `existingClaim`.
                        properties:
                          claim:
                            properties:
                              accessModes:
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
                                enum:
                                - Keep
                                - Delete
                                type: string
                              size:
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
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - size
                            type: object
                          configMap:
                            properties:
                              executable:
                                type: boolean
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          existingClaim:
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                          name:
                            maxLength: 20
                            minLength: 1
                            pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          path:
                            maxLength: 256
                            minLength: 1
                            pattern: ^/[-a-zA-Z0-9._~/]*$
                            type: string
                          scratch:
                            properties:
                              memory:
                                type: boolean
                              size:
                                maxLength: 20
                                minimum: 0.0
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$
                                x-kubernetes-int-or-string: true
                            type: object
                          secret:
                            properties:
                              executable:
                                type: boolean
                              key:
                                maxLength: 253
                                minLength: 1
                                pattern: ^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$
                                type: string
                              name:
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
                            exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim` must
                            be set
                          rule: "[has(self.configMap), has(self.secret), has(self.scratch), has(self.claim), has(self.existingClaim)].filter(x, x).size() == 1"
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
              brokenRules:
                description: >-
                  Rules of the environment that the running spec breaks, because it is older than
                  they are.
                items:
                  type: string
                type: array
              cause:
                description: See `appservices.status.cause`.
                properties:
                  component:
                    type: string
                  detail:
                    type: string
                  fix:
                    type: string
                  object:
                    type: string
                  reason:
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
                      description: "Root cause while the component is not ready. Absent when it is ready. Fields: see `appservices.status.cause`."
                      properties:
                        component:
                          type: string
                        detail:
                          type: string
                        fix:
                          type: string
                        object:
                          type: string
                        reason:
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
                description: See `appservices.status.conditions`.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      type: string
                    observedGeneration:
                      format: int64
                      type: integer
                    reason:
                      type: string
                    status:
                      type: string
                    type:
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
                description: See `appservices.status.flows`.
                items:
                  description: Connections that pods open or accept.
                  properties:
                    from:
                      type: string
                    ports:
                      type: string
                    to:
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
              pruning:
                description: See `appservices.status.pruning`.
                items:
                  description: Object that is being deleted.
                  properties:
                    kind:
                      type: string
                    name:
                      type: string
                    uid:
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
              summary:
                description: Number of ready parts and of all parts, for example `3/3`.
                type: string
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
