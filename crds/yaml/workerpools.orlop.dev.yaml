apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: ServerSideApply=true
  name: workerpools.orlop.dev
spec:
  group: orlop.dev
  names:
    categories:
    - orlop
    kind: WorkerPool
    plural: workerpools
    singular: workerpool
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
    - jsonPath: .spec.source.rabbitmq.queue
      name: Queue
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
          Workers that take jobs from one queue or topic. Their number can follow the
          length of the queue.
        properties:
          spec:
            description: Desired state of the workers.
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
                  Objects that your own consumer connects to beside its source, as for an AppService. Default:
                  none.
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
            required:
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
                  concurrency:
                    description: Number of jobs that each worker runs at the same time.
                    format: int32
                    type: integer
                  drain:
                    description: Time for which a worker that stops can finish its jobs.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                  exclusiveVolume:
                    description: |-
                      Volume that only one node can mount. A release stops the previous revision before it starts
                      the next one. Absent without such a volume.
                    type: string
                  image:
                    description: Container image of the workers.
                    type: string
                  max:
                    description: Maximum number of workers. For Kafka it is at most the number of partitions.
                    format: int32
                    type: integer
                  min:
                    description: Minimum number of workers.
                    format: int32
                    type: integer
                  prefetch:
                    description: |-
                      Number of unfinished jobs that each worker takes from the queue. Absent for Kafka and for your
                      own consumer.
                    format: int32
                    type: integer
                  timeout:
                    description: Time limit of one attempt. Absent for your own consumer.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                required:
                - concurrency
                - drain
                - image
                - max
                - min
                type: object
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
                description: Number of ready workers of the active revision.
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
                description: Number of existing workers of the active revision.
                format: int32
                type: integer
              scaling:
                description: Last decision about the number of workers, with its inputs.
                properties:
                  arrivalsPerSecond:
                    description: New jobs per second, a decimal number such as `12.5`.
                    type: string
                  backlog:
                    description: Number of these jobs that no worker had started.
                    format: int64
                    type: integer
                  concurrency:
                    description: Number of jobs that each worker ran at the same time.
                    format: int32
                    type: integer
                  decidedAt:
                    description: Time of the decision.
                    format: date-time
                    type: string
                  desired:
                    description: Desired number of workers.
                    format: int32
                    type: integer
                  drainWithin:
                    description: Time in which the backlog should be finished.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                  ready:
                    description: Number of jobs that waited in the queue.
                    format: int64
                    type: integer
                  reason:
                    description: What determined the number.
                    enum:
                    - Fixed
                    - Load
                    - Minimum
                    - Maximum
                    - Settling
                    - InFlight
                    - StatisticsMissing
                    type: string
                  serviceTime:
                    description: Duration of one job.
                    maxLength: 32
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                  serviceTimeFrom:
                    description: |-
                      Source of `serviceTime`: `Expected` is `scale.expectedServiceTime`, `Measured` comes from
                      the workers.
                    enum:
                    - Expected
                    - Measured
                    type: string
                  unacknowledged:
                    description: Number of jobs that workers had taken and not finished.
                    format: int64
                    type: integer
                  utilisationPercent:
                    description: Percentage of the workers' time that was planned for new jobs.
                    format: int32
                    type: integer
                required:
                - concurrency
                - decidedAt
                - desired
                - reason
                type: object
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
              warning:
                description: >-
                  A problem with `source.redis` that does not stop the workers, such as a queue
                  that has never appeared.
                type: string
            type: object
        required:
        - spec
        title: WorkerPool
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
