---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
  name: tenantclusters.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: TenantCluster
    listKind: TenantClusterList
    plural: tenantclusters
    shortNames:
    - tc
    singular: tenantcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.etcd.readyMembers
      name: Members
      type: string
    - jsonPath: .spec.controlPlaneEndpoint.host
      name: Endpoint
      priority: 1
      type: string
    - jsonPath: .status.namespace
      name: Namespace
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          TenantCluster is a hosted Kubernetes control plane: etcd, API servers, a controller manager and a scheduler, running
          in a dedicated namespace of the meta cluster.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec is the desired state.
            properties:
              allowUnsupportedVersion:
                description: |-
                  AllowUnsupportedVersion accepts a version after 1.38, with which this release is not tested. It gets the flags of
                  1.38, and the condition VersionSupported is false.
                type: boolean
              apiGateway:
                description: APIGateway puts a gateway before each API server that
                  protects it from expensive list requests.
                properties:
                  automaticRules:
                    description: |-
                      AutomaticRules are applied by the cluster-scaler during a list storm, and removed when they expire. Do not set
                      them, and omit them from manifests in Git.
                    items:
                      description: APIGatewayRule selects requests and rewrites or
                        limits them. All fields that are set must match.
                      properties:
                        action:
                          description: |-
                            Action is ReadCache (serve from the watch cache), SkipLimit (also ignore the client's page size) or Limit (reject
                            with 429 above a rate or a concurrency).
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: must be ReadCache, SkipLimit or Limit
                            rule: self in ['ReadCache', 'SkipLimit', 'Limit']
                        burst:
                          description: |-
                            Burst is the number of requests that may exceed the rate at once. Defaults to the requests of one second, and at
                            least 1.
                          format: int32
                          minimum: 1
                          type: integer
                        dryRun:
                          description: DryRun only counts the requests that the rule
                            would rewrite or reject.
                          type: boolean
                        excludeUserAgents:
                          description: |-
                            ExcludeUserAgents makes every user agent match that has none of these prefixes. It is consulted only if
                            userAgents does not match.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 8
                          type: array
                          x-kubernetes-list-type: atomic
                        expiresAt:
                          description: ExpiresAt is when the rule stops applying.
                            If unset, it never expires.
                          format: date-time
                          type: string
                          x-kubernetes-validations:
                          - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                            rule: self > timestamp('1970-01-01T00:00:00Z')
                        maxInFlight:
                          description: MaxInFlight is the number of concurrent requests,
                            or open watches, for each user on each API server.
                          format: int32
                          minimum: 1
                          type: integer
                        maxResponseMiB:
                          description: |-
                            MaxResponseMiB bounds what SkipLimit may return, from 1 to 256. A larger list is served in pages, as the client
                            requested. Defaults to 16.
                          format: int32
                          maximum: 256
                          minimum: 1
                          type: integer
                        name:
                          description: Name identifies the rule in metrics, warnings
                            and errors.
                          maxLength: 63
                          pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                          type: string
                        requestsPerMinute:
                          description: RequestsPerMinute is the rate of requests for
                            each user on each API server. Later pages of a list do
                            not count.
                          format: int32
                          minimum: 1
                          type: integer
                        resource:
                          description: Resource is a lowercase plural such as pods,
                            in any API group, or "*" for all resources.
                          maxLength: 63
                          pattern: ^([*]|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$
                          type: string
                        userAgents:
                          description: |-
                            UserAgents are prefixes of the User-Agent header that match. If neither they nor excludeUserAgents are set, all
                            user agents match.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 8
                          type: array
                          x-kubernetes-list-type: atomic
                        users:
                          description: |-
                            Users are the authenticated user names that match. If unset, all users match. A name that ends in * matches by
                            prefix, and its users share one limit. It matches system clients only if its prefix is theirs, as in system:node:*.
                          items:
                            maxLength: 512
                            minLength: 1
                            type: string
                          maxItems: 4
                          type: array
                          x-kubernetes-list-type: atomic
                        verbs:
                          description: |-
                            Verbs are the requests that a Limit rule matches: list, watch, create, update, patch or delete. Defaults to list,
                            which includes the initial events of a watch. Writes to Leases are never limited, nor the watches and writes of
                            a system client that users does not name.
                          items:
                            enum:
                            - list
                            - watch
                            - create
                            - update
                            - patch
                            - delete
                            type: string
                          maxItems: 6
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - action
                      - name
                      - resource
                      type: object
                      x-kubernetes-validations:
                      - message: action Limit needs requestsPerMinute or maxInFlight,
                          and no other action takes them
                        rule: (self.action == 'Limit') == (has(self.requestsPerMinute)
                          || has(self.maxInFlight))
                      - message: burst needs requestsPerMinute
                        rule: '!has(self.burst) || has(self.requestsPerMinute)'
                      - message: maxResponseMiB applies only to action SkipLimit
                        rule: '!has(self.maxResponseMiB) || self.action == ''SkipLimit'''
                      - message: verbs applies only to action Limit
                        rule: '!has(self.verbs) || self.action == ''Limit'''
                    maxItems: 8
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  featureGates:
                    description: FeatureGates enable the rewriting actions, for rules
                      from all sources.
                    properties:
                      TKEListSkipLimit:
                        description: ListSkipLimit enables SkipLimit rules. Defaults
                          to false.
                        type: boolean
                      TKEResetListRVZero:
                        description: ResetListRVZero enables ReadCache rules. Defaults
                          to true.
                        type: boolean
                    type: object
                  listBudget:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      ListBudget bounds the bytes that one user's lists of one resource may scan or return at a time on one API server.
                      Further lists wait; one always runs. The budgets that all users share, and those for writing events, follow from
                      it. System clients are exempt. Defaults to 32Mi; 0 disables all of them.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must not be negative
                      rule: quantity(string(self)).compareTo(quantity('0')) >= 0
                  memoryLimit:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      MemoryLimit is the memory limit of each gateway container, at least 64Mi. Defaults to 256Mi. A ClusterScaler
                      may raise it.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 64Mi
                      rule: quantity(string(self)).compareTo(quantity('64Mi')) >=
                        0
                  rules:
                    description: |-
                      Rules rewrite lists, or limit lists, watches and writes. They add to those of the tenant's ConfigMap
                      kube-system/tke-request-match-config.
                    items:
                      description: APIGatewayRule selects requests and rewrites or
                        limits them. All fields that are set must match.
                      properties:
                        action:
                          description: |-
                            Action is ReadCache (serve from the watch cache), SkipLimit (also ignore the client's page size) or Limit (reject
                            with 429 above a rate or a concurrency).
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: must be ReadCache, SkipLimit or Limit
                            rule: self in ['ReadCache', 'SkipLimit', 'Limit']
                        burst:
                          description: |-
                            Burst is the number of requests that may exceed the rate at once. Defaults to the requests of one second, and at
                            least 1.
                          format: int32
                          minimum: 1
                          type: integer
                        dryRun:
                          description: DryRun only counts the requests that the rule
                            would rewrite or reject.
                          type: boolean
                        excludeUserAgents:
                          description: |-
                            ExcludeUserAgents makes every user agent match that has none of these prefixes. It is consulted only if
                            userAgents does not match.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 8
                          type: array
                          x-kubernetes-list-type: atomic
                        expiresAt:
                          description: ExpiresAt is when the rule stops applying.
                            If unset, it never expires.
                          format: date-time
                          type: string
                          x-kubernetes-validations:
                          - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                            rule: self > timestamp('1970-01-01T00:00:00Z')
                        maxInFlight:
                          description: MaxInFlight is the number of concurrent requests,
                            or open watches, for each user on each API server.
                          format: int32
                          minimum: 1
                          type: integer
                        maxResponseMiB:
                          description: |-
                            MaxResponseMiB bounds what SkipLimit may return, from 1 to 256. A larger list is served in pages, as the client
                            requested. Defaults to 16.
                          format: int32
                          maximum: 256
                          minimum: 1
                          type: integer
                        name:
                          description: Name identifies the rule in metrics, warnings
                            and errors.
                          maxLength: 63
                          pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                          type: string
                        requestsPerMinute:
                          description: RequestsPerMinute is the rate of requests for
                            each user on each API server. Later pages of a list do
                            not count.
                          format: int32
                          minimum: 1
                          type: integer
                        resource:
                          description: Resource is a lowercase plural such as pods,
                            in any API group, or "*" for all resources.
                          maxLength: 63
                          pattern: ^([*]|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$
                          type: string
                        userAgents:
                          description: |-
                            UserAgents are prefixes of the User-Agent header that match. If neither they nor excludeUserAgents are set, all
                            user agents match.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 8
                          type: array
                          x-kubernetes-list-type: atomic
                        users:
                          description: |-
                            Users are the authenticated user names that match. If unset, all users match. A name that ends in * matches by
                            prefix, and its users share one limit. It matches system clients only if its prefix is theirs, as in system:node:*.
                          items:
                            maxLength: 512
                            minLength: 1
                            type: string
                          maxItems: 4
                          type: array
                          x-kubernetes-list-type: atomic
                        verbs:
                          description: |-
                            Verbs are the requests that a Limit rule matches: list, watch, create, update, patch or delete. Defaults to list,
                            which includes the initial events of a watch. Writes to Leases are never limited, nor the watches and writes of
                            a system client that users does not name.
                          items:
                            enum:
                            - list
                            - watch
                            - create
                            - update
                            - patch
                            - delete
                            type: string
                          maxItems: 6
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - action
                      - name
                      - resource
                      type: object
                      x-kubernetes-validations:
                      - message: action Limit needs requestsPerMinute or maxInFlight,
                          and no other action takes them
                        rule: (self.action == 'Limit') == (has(self.requestsPerMinute)
                          || has(self.maxInFlight))
                      - message: burst needs requestsPerMinute
                        rule: '!has(self.burst) || has(self.requestsPerMinute)'
                      - message: maxResponseMiB applies only to action SkipLimit
                        rule: '!has(self.maxResponseMiB) || self.action == ''SkipLimit'''
                      - message: verbs applies only to action Limit
                        rule: '!has(self.verbs) || self.action == ''Limit'''
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
                x-kubernetes-validations:
                - message: a SkipLimit rule returns more objects than a client requested;
                    to allow that, set featureGates.TKEListSkipLimit to true
                  rule: '!has(self.rules) || self.?featureGates.?TKEListSkipLimit.orValue(false)
                    || self.rules.all(r, r.action != ''SkipLimit'')'
                - message: automaticRules must expire and cannot be SkipLimit; add
                    your own rules to rules
                  rule: '!has(self.automaticRules) || self.automaticRules.all(r, r.action
                    != ''SkipLimit'' && has(r.expiresAt))'
              apiServer:
                description: APIServer customizes kube-apiserver.
                properties:
                  env:
                    description: Env are additional environment variables. They replace
                      the preset's GOGC and GOMAXPROCS.
                    items:
                      description: EnvVar is an environment variable of a component's
                        container.
                      properties:
                        name:
                          description: |-
                            Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
                            LD_ are reserved.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a variable name of letters, digits and
                              underscores, such as HTTPS_PROXY
                            rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                          - message: GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER,
                              ETCD_* and LD_* are reserved; etcd's settings belong
                              in extraArgs
                            rule: '!self.matches(''^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$'')'
                        value:
                          description: Value is the literal value. References such
                            as $(NAME) are not expanded.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                      x-kubernetes-validations:
                      - message: GOMAXPROCS must be a whole number of cores, such
                          as 4
                        rule: self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')
                      - message: GOGC must be a percentage without a sign, such as
                          100, or off
                        rule: self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  extraArgs:
                    description: |-
                      ExtraArgs are additional command-line flags. They are validated against the flags of the component's version.
                      A flag that takes a list can be repeated, and is merged with the entries that Metapilot sets.
                    items:
                      description: Arg is a command-line flag.
                      properties:
                        name:
                          description: Name is the name of the flag, without leading
                            dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a flag name without leading dashes or
                              =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value is the value of the flag. Use "true"
                            to enable a boolean flag.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                  files:
                    description: Files are mounted into the component's container,
                      for flags that name a file.
                    items:
                      description: File is a read-only file in a component's container.
                        A change of its content rolls out new pods.
                      properties:
                        configMap:
                          description: ConfigMap selects a key of a ConfigMap.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        path:
                          description: 'Path is where the file appears: below /etc,
                            but not below /etc/metapilot.'
                          maxLength: 200
                          type: string
                          x-kubernetes-validations:
                          - message: must be a file path below /etc, such as /etc/kubernetes/admission.yaml
                            rule: self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')
                          - message: is reserved for Metapilot or the kubelet; choose
                              a path such as /etc/kubernetes/admission.yaml
                            rule: '!self.matches(''^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)'')'
                        secret:
                          description: Secret selects a key of a Secret.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                      required:
                      - path
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of secret and configMap
                        rule: has(self.secret) != has(self.configMap)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - path
                    x-kubernetes-list-type: map
                  image:
                    description: |-
                      Image overrides the component's image. It must contain the tenant's Kubernetes version, with the component on its
                      PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  probes:
                    description: Probes overrides the timing of the kubelet's probes.
                    properties:
                      liveness:
                        description: Liveness restarts a container that hangs.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      readiness:
                        description: Readiness takes a failing pod out of its Service.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      startup:
                        description: Startup runs until the container has started.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                    type: object
                type: object
              audit:
                description: Audit turns on the audit log.
                properties:
                  policy:
                    description: Policy is an audit.k8s.io/v1 Policy.
                    properties:
                      configMap:
                        description: ConfigMap selects a key of a ConfigMap.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      secret:
                        description: Secret selects a key of a Secret.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of secret and configMap
                      rule: has(self.secret) != has(self.configMap)
                  webhook:
                    description: Webhook is a kubeconfig for the server that receives
                      the events. If unset, they go to standard output.
                    properties:
                      configMap:
                        description: ConfigMap selects a key of a ConfigMap.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      secret:
                        description: Secret selects a key of a Secret.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of secret and configMap
                      rule: has(self.secret) != has(self.configMap)
                required:
                - policy
                type: object
              authentication:
                description: Authentication configures OIDC, structured authentication
                  and service account issuers.
                properties:
                  acceptedIssuers:
                    description: AcceptedIssuers are further issuers whose service
                      account tokens are accepted.
                    items:
                      description: Issuer is the URL of a token issuer.
                      maxLength: 512
                      type: string
                      x-kubernetes-validations:
                      - message: must be an https URL without query or fragment, such
                          as https://issuer.example.org/tenant
                        rule: self.matches('^https://[a-zA-Z0-9][a-zA-Z0-9._~:/%-]*$')
                    maxItems: 8
                    type: array
                    x-kubernetes-list-type: set
                  config:
                    description: Config is an AuthenticationConfiguration, for several
                      providers, CEL mappings or limits on anonymous requests.
                    properties:
                      configMap:
                        description: ConfigMap selects a key of a ConfigMap.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      secret:
                        description: Secret selects a key of a Secret.
                        properties:
                          key:
                            description: Key is the key that holds the content.
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9._-]+$
                            type: string
                          name:
                            description: Name is the name of the object.
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of secret and configMap
                      rule: has(self.secret) != has(self.configMap)
                  oidc:
                    description: OIDC accepts the ID tokens of one OpenID Connect
                      provider.
                    properties:
                      ca:
                        description: CA holds the PEM certificates that verify the
                          provider. If unset, those of the image are used.
                        properties:
                          configMap:
                            description: ConfigMap selects a key of a ConfigMap.
                            properties:
                              key:
                                description: Key is the key that holds the content.
                                maxLength: 253
                                pattern: ^[a-zA-Z0-9._-]+$
                                type: string
                              name:
                                description: Name is the name of the object.
                                maxLength: 253
                                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secret:
                            description: Secret selects a key of a Secret.
                            properties:
                              key:
                                description: Key is the key that holds the content.
                                maxLength: 253
                                pattern: ^[a-zA-Z0-9._-]+$
                                type: string
                              name:
                                description: Name is the name of the object.
                                maxLength: 253
                                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: set exactly one of secret and configMap
                          rule: has(self.secret) != has(self.configMap)
                      clientID:
                        description: ClientID is the audience that tokens must have.
                        maxLength: 512
                        minLength: 1
                        type: string
                      groupsClaim:
                        description: GroupsClaim is the claim with the user's groups.
                          If unset, users have no groups.
                        maxLength: 256
                        type: string
                      groupsPrefix:
                        description: |-
                          GroupsPrefix is put before group names, so that the provider cannot name a group such as system:masters.
                          Defaults to "oidc:".
                        maxLength: 256
                        type: string
                      issuerURL:
                        description: IssuerURL is the provider's issuer.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an https URL without query or fragment,
                            such as https://issuer.example.org/tenant
                          rule: self.matches('^https://[a-zA-Z0-9][a-zA-Z0-9._~:/%-]*$')
                      usernameClaim:
                        description: UsernameClaim is the claim with the user's name.
                          Defaults to sub.
                        maxLength: 256
                        type: string
                      usernamePrefix:
                        description: UsernamePrefix is put before user names; "-"
                          means none. Defaults to the issuer, unless the claim is
                          email.
                        maxLength: 256
                        type: string
                    required:
                    - clientID
                    - issuerURL
                    type: object
                  serviceAccountIssuer:
                    description: |-
                      ServiceAccountIssuer is the issuer of new service account tokens. Defaults to
                      https://kubernetes.default.svc.<clusterDomain>, whose tokens are always accepted. To change any other issuer,
                      move it to acceptedIssuers.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an https URL without query or fragment, such
                        as https://issuer.example.org/tenant
                      rule: self.matches('^https://[a-zA-Z0-9][a-zA-Z0-9._~:/%-]*$')
                type: object
                x-kubernetes-validations:
                - message: set either oidc or config; a config can list OIDC providers
                    under jwt
                  rule: '!has(self.oidc) || !has(self.config)'
              certificates:
                default: {}
                description: Certificates configures the validity and renewal of certificates.
                properties:
                  leafValidity:
                    default: 8760h
                    description: LeafValidity is the validity of certificates other
                      than CAs, from 1h to 8760h. Defaults to 8760h (one year).
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1h and 8760h (one year)
                      rule: duration(self) >= duration('1h') && duration(self) <=
                        duration('8760h')
                  renewBefore:
                    description: |-
                      RenewBefore is how long before expiry a certificate is renewed, from 10m to two thirds of leafValidity. Defaults
                      to one third of leafValidity.
                    type: string
                  serviceAccountKeyType:
                    description: |-
                      ServiceAccountKeyType is ECDSA or RSA, which some identity providers require. It applies to the next key that is
                      generated: at creation or in a rotation. If unset, a new tenant gets ECDSA, and a rotation keeps the type.
                    enum:
                    - ECDSA
                    - RSA
                    type: string
                type: object
                x-kubernetes-validations:
                - message: certificates.renewBefore must be between 10m and two thirds
                    of certificates.leafValidity
                  rule: '!has(self.renewBefore) || (duration(self.renewBefore) >=
                    duration(''10m'') && duration(self.renewBefore).getSeconds() *
                    3 <= duration(self.leafValidity).getSeconds() * 2)'
              controlPlaneEndpoint:
                description: ControlPlaneEndpoint is the address of the tenant's API.
                  The master-operator sets it. Immutable once set.
                properties:
                  host:
                    description: Host is a DNS name or an IP address.
                    maxLength: 253
                    minLength: 1
                    type: string
                  port:
                    description: Port is a TCP port.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                required:
                - host
                - port
                type: object
              controllerManager:
                description: ControllerManager customizes kube-controller-manager.
                properties:
                  env:
                    description: Env are additional environment variables. They replace
                      the preset's GOGC and GOMAXPROCS.
                    items:
                      description: EnvVar is an environment variable of a component's
                        container.
                      properties:
                        name:
                          description: |-
                            Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
                            LD_ are reserved.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a variable name of letters, digits and
                              underscores, such as HTTPS_PROXY
                            rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                          - message: GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER,
                              ETCD_* and LD_* are reserved; etcd's settings belong
                              in extraArgs
                            rule: '!self.matches(''^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$'')'
                        value:
                          description: Value is the literal value. References such
                            as $(NAME) are not expanded.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                      x-kubernetes-validations:
                      - message: GOMAXPROCS must be a whole number of cores, such
                          as 4
                        rule: self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')
                      - message: GOGC must be a percentage without a sign, such as
                          100, or off
                        rule: self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  extraArgs:
                    description: |-
                      ExtraArgs are additional command-line flags. They are validated against the flags of the component's version.
                      A flag that takes a list can be repeated, and is merged with the entries that Metapilot sets.
                    items:
                      description: Arg is a command-line flag.
                      properties:
                        name:
                          description: Name is the name of the flag, without leading
                            dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a flag name without leading dashes or
                              =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value is the value of the flag. Use "true"
                            to enable a boolean flag.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                  files:
                    description: Files are mounted into the component's container,
                      for flags that name a file.
                    items:
                      description: File is a read-only file in a component's container.
                        A change of its content rolls out new pods.
                      properties:
                        configMap:
                          description: ConfigMap selects a key of a ConfigMap.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        path:
                          description: 'Path is where the file appears: below /etc,
                            but not below /etc/metapilot.'
                          maxLength: 200
                          type: string
                          x-kubernetes-validations:
                          - message: must be a file path below /etc, such as /etc/kubernetes/admission.yaml
                            rule: self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')
                          - message: is reserved for Metapilot or the kubelet; choose
                              a path such as /etc/kubernetes/admission.yaml
                            rule: '!self.matches(''^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)'')'
                        secret:
                          description: Secret selects a key of a Secret.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                      required:
                      - path
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of secret and configMap
                        rule: has(self.secret) != has(self.configMap)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - path
                    x-kubernetes-list-type: map
                  image:
                    description: |-
                      Image overrides the component's image. It must contain the tenant's Kubernetes version, with the component on its
                      PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  probes:
                    description: Probes overrides the timing of the kubelet's probes.
                    properties:
                      liveness:
                        description: Liveness restarts a container that hangs.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      readiness:
                        description: Readiness takes a failing pod out of its Service.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      startup:
                        description: Startup runs until the container has started.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                    type: object
                type: object
              deletionPolicy:
                description: |-
                  DeletionPolicy is what deleting the TenantCluster does to its data: Delete, Retain or BackupAndDelete. If unset,
                  the data is deleted.
                enum:
                - Delete
                - Retain
                - BackupAndDelete
                type: string
              encryption:
                description: Encryption encrypts resources in etcd. If unset, they
                  are stored in clear.
                properties:
                  kms:
                    description: KMS leaves the key to a key management service. If
                      unset, it is kept in a Secret of the meta cluster.
                    properties:
                      component:
                        description: |-
                          Component is the name of a sidecar in extraComponents that listens on /run/metapilot/NAME.sock. Naming another
                          one rewrites all objects; the previous one has to stay until that rotation has completed.
                        maxLength: 30
                        type: string
                    required:
                    - component
                    type: object
                  resources:
                    description: |-
                      Resources are encrypted in addition to Secrets. Each is a lowercase plural, followed by its API group unless that
                      is the core group, such as configmaps or widgets.example.com.
                    items:
                      description: EncryptedResource names a resource as plural.group.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - message: must be a lowercase plural with its API group, such
                          as configmaps or widgets.example.com; wildcards are not
                          supported
                        rule: self.matches('^[a-z][a-z0-9-]*([.][a-z0-9][a-z0-9-]*)*$')
                      - message: kube-apiserver cannot encrypt a resource of this
                          name; for Events, use events
                        rule: '!(self in [''apiserveripinfo'', ''serviceipallocations'',
                          ''servicenodeportallocations'']) && !self.matches(''^[^.]*[.](events[.]k8s[.]io|extensions)$'')'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                type: object
              etcd:
                default: {}
                description: Etcd configures the tenant's etcd cluster.
                properties:
                  dedicated:
                    description: |-
                      Dedicated lists the resources that get an etcd cluster of their own, such as events, leases or pods. All other
                      fields of spec.etcd apply to each of them. If unset, the preset decides when the tenant is created; an empty list
                      means none. Adding a resource splits it from the running main etcd. Removing it before the soak has ended rolls
                      that back.
                    items:
                      description: |-
                        DedicatedResource is a built-in resource of a tenant that can be stored in an etcd cluster of its own. kube-apiserver
                        cannot do that for a custom resource.
                      enum:
                      - configmaps
                      - controllerrevisions
                      - cronjobs
                      - daemonsets
                      - deployments
                      - endpoints
                      - endpointslices
                      - events
                      - jobs
                      - leases
                      - nodes
                      - persistentvolumeclaims
                      - persistentvolumes
                      - pods
                      - replicasets
                      - secrets
                      - serviceaccounts
                      - services
                      - statefulsets
                      maxLength: 22
                      type: string
                    maxItems: 8
                    type: array
                    x-kubernetes-list-type: set
                  env:
                    description: Env are additional environment variables. They replace
                      the preset's GOGC and GOMAXPROCS.
                    items:
                      description: EnvVar is an environment variable of a component's
                        container.
                      properties:
                        name:
                          description: |-
                            Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
                            LD_ are reserved.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a variable name of letters, digits and
                              underscores, such as HTTPS_PROXY
                            rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                          - message: GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER,
                              ETCD_* and LD_* are reserved; etcd's settings belong
                              in extraArgs
                            rule: '!self.matches(''^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$'')'
                        value:
                          description: Value is the literal value. References such
                            as $(NAME) are not expanded.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                      x-kubernetes-validations:
                      - message: GOMAXPROCS must be a whole number of cores, such
                          as 4
                        rule: self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')
                      - message: GOGC must be a percentage without a sign, such as
                          100, or off
                        rule: self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  extraArgs:
                    description: ExtraArgs are additional command-line flags for etcd.
                    items:
                      description: Arg is a command-line flag.
                      properties:
                        name:
                          description: Name is the name of the flag, without leading
                            dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a flag name without leading dashes or
                              =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value is the value of the flag. Use "true"
                            to enable a boolean flag.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  files:
                    description: Files are mounted into the members' containers, for
                      flags that name a file.
                    items:
                      description: File is a read-only file in a component's container.
                        A change of its content rolls out new pods.
                      properties:
                        configMap:
                          description: ConfigMap selects a key of a ConfigMap.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        path:
                          description: 'Path is where the file appears: below /etc,
                            but not below /etc/metapilot.'
                          maxLength: 200
                          type: string
                          x-kubernetes-validations:
                          - message: must be a file path below /etc, such as /etc/kubernetes/admission.yaml
                            rule: self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')
                          - message: is reserved for Metapilot or the kubelet; choose
                              a path such as /etc/kubernetes/admission.yaml
                            rule: '!self.matches(''^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)'')'
                        secret:
                          description: Secret selects a key of a Secret.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                      required:
                      - path
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of secret and configMap
                        rule: has(self.secret) != has(self.configMap)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - path
                    x-kubernetes-list-type: map
                  image:
                    description: Image overrides the etcd image. It must contain the
                      specified version, with etcd on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  members:
                    default: 1
                    description: |-
                      Members is the number of members: 1, 3 to tolerate the loss of one, or 5 to tolerate the loss of two. Defaults
                      to 1. A change restarts no member.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1, or 3 to tolerate the loss of one member,
                        or 5 to tolerate the loss of two
                      rule: self in [1, 3, 5]
                  probes:
                    description: Probes overrides the timing of the kubelet's probes.
                    properties:
                      liveness:
                        description: Liveness restarts a container that hangs.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      readiness:
                        description: Readiness takes a failing pod out of its Service.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      startup:
                        description: Startup runs until the container has started.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                    type: object
                  splitSoak:
                    description: |-
                      SplitSoak is how long the main etcd keeps a resource that was split from it, for a rollback. Defaults to 1h.
                      A change also applies to splits that are under way.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration such as 0s or 24h
                      rule: duration(self) >= duration('0s')
                  storage:
                    default: {}
                    description: |-
                      Storage configures the volume of each member. The size can grow if the StorageClass allows volume expansion. The
                      class is immutable.
                    properties:
                      class:
                        description: Class is the name of the StorageClass. If unset,
                          the meta cluster's default is used.
                        maxLength: 253
                        type: string
                      size:
                        anyOf:
                        - type: integer
                        - type: string
                        default: 8Gi
                        description: |-
                          Size is the capacity of the volume, at least 1Gi. Allow more than twice the database quota of 2Gi. Defaults to
                          8Gi.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be a quantity string of at least 1Gi, such
                            as 8Gi
                          rule: type(self) == string && isQuantity(self) && quantity(self).compareTo(quantity('1Gi'))
                            >= 0
                    type: object
                    x-kubernetes-validations:
                    - message: etcd.storage.class is immutable; restore the previous
                        value, and move the data to another class with an EtcdMigration
                      rule: has(self.class) == has(oldSelf.class) && (!has(self.class)
                        || self.class == oldSelf.class)
                    - message: etcd.storage.size cannot be lowered, because volumes
                        cannot shrink
                      rule: '!has(self.size) || !has(oldSelf.size) || type(self.size)
                        != string || !isQuantity(self.size) || quantity(self.size).compareTo(quantity(oldSelf.size))
                        >= 0'
                  version:
                    description: |-
                      Version is an etcd 3.6 or 3.7 version, such as v3.6.14. If unset, an existing tenant keeps its version, and a new
                      one gets the newest 3.6 version for which the master-operator has an image configured, or else v3.6.14. An upgrade
                      to 3.7 needs v3.6.11 or later, and cannot be taken back.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be an etcd 3.6 or 3.7 version with a leading v,
                        such as v3.6.14
                      rule: self.matches('^v3[.][67][.][0-9]+$')
                type: object
              expose:
                default:
                  type: ClusterIP
                description: Expose configures how clients reach the API servers.
                  Immutable.
                properties:
                  advertiseAddress:
                    description: |-
                      AdvertiseAddress is the IP address behind the tenant's "kubernetes" Service. It defaults to the addresses that
                      the hostname resolves to. Clients of that Service send no SNI and cannot use a route, so with a route it must be
                      an address of the meta cluster's nodes: they connect to a NodePort there.
                    maxLength: 45
                    type: string
                    x-kubernetes-validations:
                    - message: must be an IP address that is not loopback, link-local,
                        multicast or unspecified
                      rule: isIP(self) && ip(self).isGlobalUnicast()
                  externalTrafficPolicy:
                    description: |-
                      ExternalTrafficPolicy is that of the tenant's NodePort and LoadBalancer Services. With Local they keep the
                      client's address, and only nodes with an API server answer. If unset, it is Cluster.
                    enum:
                    - Cluster
                    - Local
                    type: string
                  extraSANs:
                    description: ExtraSANs are further DNS names and IP addresses
                      for the API servers' certificate. A change restarts nothing.
                    items:
                      description: SubjectAltName is a DNS name, which may start with
                        "*.", or an IP address.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - message: must be a lowercase DNS name or an IP address, without
                          scheme or port
                        rule: self.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          || isIP(self)
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  hostname:
                    description: |-
                      Hostname is the DNS name or IP address that clients use. It is added to the API servers' certificate. Required
                      for NodePort and routes; for LoadBalancer it defaults to the load balancer's first address. Immutable.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be a lowercase DNS name or an IP address, without
                        scheme or port
                      rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') || isIP(self)
                  loadBalancer:
                    description: LoadBalancer configures the Services of type LoadBalancer.
                    properties:
                      allocateNodePorts:
                        description: |-
                          AllocateNodePorts is the Services' allocateLoadBalancerNodePorts. Set it to false if the load balancer sends
                          traffic straight to pods. A Service keeps the node ports that it already has. If unset, it is true.
                        type: boolean
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations are set on the API servers' Service.
                        maxProperties: 64
                        type: object
                      class:
                        description: Class is the Services' loadBalancerClass. Immutable.
                        maxLength: 253
                        type: string
                      sourceRanges:
                        description: SourceRanges restricts the clients of both load
                          balancers. Include the workers and the meta cluster's pods.
                        items:
                          description: CIDR is an IP address range in CIDR notation.
                          maxLength: 43
                          type: string
                          x-kubernetes-validations:
                          - message: must be a CIDR, such as 10.96.0.0/16
                            rule: isCIDR(self)
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: set
                      tunnelAnnotations:
                        additionalProperties:
                          type: string
                        description: |-
                          TunnelAnnotations are set on the tunnel's Service. They default to annotations, without those of ExternalDNS. Set
                          them if annotations select a fixed address or name.
                        maxProperties: 64
                        type: object
                    type: object
                  rollout:
                    description: Rollout makes a rollout of the API servers wait for
                      a load balancer.
                    properties:
                      minReadySeconds:
                        description: MinReadySeconds is how long a new API server
                          must be ready before an old one is stopped.
                        format: int32
                        maximum: 540
                        minimum: 0
                        type: integer
                      readinessGates:
                        description: |-
                          ReadinessGates are pod conditions that a load balancer's controller sets once it has registered the pod. Until
                          then the pod is not ready. A change replaces the API servers.
                        items:
                          maxLength: 317
                          pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/[a-zA-Z0-9]([a-zA-Z0-9._-]{0,61}[a-zA-Z0-9])?$
                          type: string
                        maxItems: 8
                        type: array
                        x-kubernetes-list-type: set
                    type: object
                  route:
                    description: Route configures the TLS-passthrough routes.
                    properties:
                      gateway:
                        description: |-
                          Gateway is the parent of the TLSRoutes. It needs a TLS listener in mode Passthrough that allows routes from the
                          tenant's namespace.
                        properties:
                          name:
                            description: Name is the name of the Gateway.
                            maxLength: 253
                            minLength: 1
                            type: string
                          namespace:
                            description: Namespace is the namespace of the Gateway.
                              Defaults to that of the TenantCluster.
                            maxLength: 63
                            type: string
                          sectionName:
                            description: SectionName selects one listener of the Gateway.
                            maxLength: 253
                            type: string
                        required:
                        - name
                        type: object
                      port:
                        description: Port is the port at which clients reach the Gateway
                          or router. Defaults to 443. Immutable.
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                      tunnelHostname:
                        description: TunnelHostname is the DNS name of the tunnel's
                          route. Defaults to the hostname with the prefix "konnectivity-".
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be a lowercase DNS name, without scheme or
                            port
                          rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') &&
                            !isIP(self)
                    type: object
                  skipProbe:
                    description: |-
                      SkipProbe stops the master-operator's probe of the endpoint. Set it if the meta cluster's pods cannot reach the
                      endpoint by design. An outage of the endpoint is then not reported.
                    type: boolean
                  type:
                    default: ClusterIP
                    description: |-
                      Type is ClusterIP for clients inside the meta cluster. For clients outside it is NodePort, LoadBalancer, TLSRoute
                      (Gateway API) or OpenShiftRoute. Defaults to ClusterIP. Immutable.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be ClusterIP (clients inside the meta cluster)
                        or NodePort, LoadBalancer, TLSRoute or OpenShiftRoute (clients
                        outside)
                      rule: self in ['ClusterIP', 'NodePort', 'LoadBalancer', 'TLSRoute',
                        'OpenShiftRoute']
                type: object
                x-kubernetes-validations:
                - message: expose.hostname is required for type NodePort; set it to
                    the DNS name or IP address of the meta cluster's nodes
                  rule: self.type != 'NodePort' || (has(self.hostname) && self.hostname.size()
                    > 0)
                - message: expose.hostname must be a DNS name for a route, because
                    TLS passthrough selects the tenant by SNI
                  rule: '!(self.type in [''TLSRoute'', ''OpenShiftRoute'']) || (has(self.hostname)
                    && !isIP(self.hostname))'
                - message: expose.route.gateway is required for type TLSRoute, and
                    not allowed for other types
                  rule: (self.type == 'TLSRoute') == (has(self.route) && has(self.route.gateway))
                - message: expose.route needs type TLSRoute or OpenShiftRoute
                  rule: '!has(self.route) || self.type in [''TLSRoute'', ''OpenShiftRoute'']'
                - message: expose.loadBalancer needs type LoadBalancer
                  rule: '!has(self.loadBalancer) || self.type == ''LoadBalancer'''
                - message: expose.externalTrafficPolicy needs type NodePort or LoadBalancer
                  rule: '!has(self.externalTrafficPolicy) || self.type in [''NodePort'',
                    ''LoadBalancer'']'
                - message: expose.advertiseAddress is not allowed for type ClusterIP
                  rule: '!has(self.advertiseAddress) || self.type != ''ClusterIP'''
                - message: expose is immutable, because kubeconfigs refer to the endpoint;
                    restore its type, hostname and port, and add further names to
                    expose.extraSANs
                  rule: 'self.type == oldSelf.type && has(self.hostname) == has(oldSelf.hostname)
                    && (!has(self.hostname) || self.hostname == oldSelf.hostname)
                    && (has(self.route) && has(self.route.port) ? self.route.port
                    : 443) == (has(oldSelf.route) && has(oldSelf.route.port) ? oldSelf.route.port
                    : 443)'
                - message: expose.loadBalancer.class is immutable, as it is in a Service;
                    restore the previous value
                  rule: 'has(self.loadBalancer) && has(self.loadBalancer.class) ?
                    has(oldSelf.loadBalancer) && has(oldSelf.loadBalancer.class) &&
                    self.loadBalancer.class == oldSelf.loadBalancer.class : !(has(oldSelf.loadBalancer)
                    && has(oldSelf.loadBalancer.class))'
              extraComponents:
                description: |-
                  ExtraComponents run with the control plane, out of the tenant's reach: as sidecars of the API servers, or in pods
                  of their own.
                items:
                  description: |-
                    ExtraComponent is a container of the user's that runs with the control plane, such as a cloud controller manager or a
                    KMS plugin. It runs without root, on a read-only file system with a writable /tmp.
                  properties:
                    args:
                      description: Args are the command's arguments. $(NAME) is replaced
                        by an environment variable.
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 64
                      type: array
                      x-kubernetes-list-type: atomic
                    command:
                      description: Command replaces the image's entrypoint.
                      items:
                        maxLength: 4096
                        type: string
                      maxItems: 8
                      type: array
                      x-kubernetes-list-type: atomic
                    env:
                      description: Env are environment variables.
                      items:
                        description: EnvVar is an environment variable of a component's
                          container.
                        properties:
                          name:
                            description: |-
                              Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
                              LD_ are reserved.
                            maxLength: 100
                            type: string
                            x-kubernetes-validations:
                            - message: must be a variable name of letters, digits
                                and underscores, such as HTTPS_PROXY
                              rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                            - message: GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER,
                                ETCD_* and LD_* are reserved; etcd's settings belong
                                in extraArgs
                              rule: '!self.matches(''^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$'')'
                          value:
                            description: Value is the literal value. References such
                              as $(NAME) are not expanded.
                            maxLength: 4096
                            type: string
                        required:
                        - name
                        - value
                        type: object
                        x-kubernetes-validations:
                        - message: GOMAXPROCS must be a whole number of cores, such
                            as 4
                          rule: self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')
                        - message: GOGC must be a percentage without a sign, such
                            as 100, or off
                          rule: self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')
                      maxItems: 16
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                    files:
                      description: Files are mounted into this container only, such
                        as the credentials for a cloud.
                      items:
                        description: File is a read-only file in a component's container.
                          A change of its content rolls out new pods.
                        properties:
                          configMap:
                            description: ConfigMap selects a key of a ConfigMap.
                            properties:
                              key:
                                description: Key is the key that holds the content.
                                maxLength: 253
                                pattern: ^[a-zA-Z0-9._-]+$
                                type: string
                              name:
                                description: Name is the name of the object.
                                maxLength: 253
                                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          path:
                            description: 'Path is where the file appears: below /etc,
                              but not below /etc/metapilot.'
                            maxLength: 200
                            type: string
                            x-kubernetes-validations:
                            - message: must be a file path below /etc, such as /etc/kubernetes/admission.yaml
                              rule: self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')
                            - message: is reserved for Metapilot or the kubelet; choose
                                a path such as /etc/kubernetes/admission.yaml
                              rule: '!self.matches(''^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)'')'
                          secret:
                            description: Secret selects a key of a Secret.
                            properties:
                              key:
                                description: Key is the key that holds the content.
                                maxLength: 253
                                pattern: ^[a-zA-Z0-9._-]+$
                                type: string
                              name:
                                description: Name is the name of the object.
                                maxLength: 253
                                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - path
                        type: object
                        x-kubernetes-validations:
                        - message: set exactly one of secret and configMap
                          rule: has(self.secret) != has(self.configMap)
                      maxItems: 8
                      type: array
                      x-kubernetes-list-map-keys:
                      - path
                      x-kubernetes-list-type: map
                    healthCheck:
                      description: |-
                        HealthCheck decides whether the container is ready, and restarts it after five minutes of failure. If unset, it
                        is ready while it runs.
                      properties:
                        path:
                          description: Path is the path of the URL. If unset, it is
                            /healthz.
                          maxLength: 200
                          pattern: ^/
                          type: string
                        port:
                          description: Port is the container's port.
                          format: int32
                          maximum: 65535
                          minimum: 1024
                          type: integer
                        scheme:
                          description: Scheme is HTTP or HTTPS. If unset, it is HTTP.
                          enum:
                          - HTTP
                          - HTTPS
                          type: string
                      required:
                      - port
                      type: object
                    image:
                      description: Image is the container's image.
                      maxLength: 512
                      type: string
                      x-kubernetes-validations:
                      - message: must be an image reference without scheme or spaces,
                          such as registry.example.org/name:tag
                        rule: self.matches('^[a-zA-Z0-9._:/@-]+$') && !self.contains('//')
                    kubeconfig:
                      description: |-
                        Kubeconfig mounts a kubeconfig for the tenant, whose path is in the variable KUBECONFIG. Its user,
                        metapilot:component:NAME, has only the roles that are bound to it in the tenant, for example by workers.addons.
                      type: boolean
                    memoryLimit:
                      anyOf:
                      - type: integer
                      - type: string
                      description: MemoryLimit is the initial memory limit, which
                        the ClusterScaler may raise. If unset, it is 256Mi.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    name:
                      description: |-
                        Name identifies the component. Its container, and its entry in status.sizes, are called extra-NAME, or
                        sidecar-NAME for a sidecar.
                      maxLength: 30
                      type: string
                      x-kubernetes-validations:
                      - message: must be lowercase letters, digits and dashes, such
                          as cloud-controller
                        rule: self.matches('^[a-z]([a-z0-9-]*[a-z0-9])?$')
                      - message: must not end in backup, which is reserved for backup
                          agents
                        rule: '!self.matches(''(^|-)backup$'')'
                    ports:
                      description: Ports are TCP ports. They get a Service with the
                        container's name.
                      items:
                        format: int32
                        maximum: 65535
                        minimum: 1024
                        type: integer
                      maxItems: 8
                      type: array
                      x-kubernetes-list-type: set
                    replicas:
                      description: Replicas is the number of pods, from 1 to 9. If
                        unset, there is one.
                      format: int32
                      maximum: 9
                      minimum: 1
                      type: integer
                    sidecar:
                      description: |-
                        Sidecar runs it in the pods of the API servers, with which it shares the directory /run/metapilot. While it fails,
                        its API server is not ready. If unset, the component has a Deployment of its own.
                      type: boolean
                  required:
                  - image
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: a sidecar runs once beside each API server; remove replicas
                    rule: '!self.?sidecar.orValue(false) || !has(self.replicas)'
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              hibernate:
                description: Hibernate stops all pods and keeps the data. Unset it
                  to wake the tenant at its last size.
                type: boolean
              hibernationSchedule:
                description: HibernationSchedule also hibernates the tenant at recurring
                  times, or when it is idle.
                properties:
                  idleAfter:
                    description: |-
                      IdleAfter hibernates the tenant once it has had neither nodes nor requests of users for this long. It then stays
                      hibernated until "metapilot wake". Requests in the group system:masters are not seen.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1m
                      rule: duration(self) >= duration('1m')
                  resumeTime:
                    description: ResumeTime suspends the schedule until this time.
                      "metapilot wake" sets it; keep it out of Git.
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                      rule: self > timestamp('1970-01-01T00:00:00Z')
                  windows:
                    description: Windows are the periods in which the tenant hibernates.
                      They may overlap.
                    items:
                      description: MaintenanceWindow is a recurring period, in which
                        etcd's memory may be scaled down or a tenant hibernates.
                      properties:
                        duration:
                          description: Duration is the length of the window, from
                            1m to 168h.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 1m and 168h, such
                              as 2h
                            rule: duration(self) >= duration('1m') && duration(self)
                              <= duration('168h')
                        schedule:
                          description: 'Schedule is the start of the window in cron
                            format: minute, hour, day of month, month, day of week.'
                          maxLength: 64
                          minLength: 9
                          type: string
                        timeZone:
                          description: TimeZone is the IANA time zone of the schedule.
                            Defaults to UTC.
                          maxLength: 64
                          type: string
                      required:
                      - duration
                      - schedule
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              identity:
                description: |-
                  Identity is recorded by the master-operator once the tenant has data. It is in the spec so that it survives an
                  export or a restore without status. Omit it from the manifest of a new tenant.
                properties:
                  credentials:
                    additionalProperties:
                      type: string
                    description: |-
                      Credentials are the digests of the CA certificates and of the public service account key, and the ID of the
                      keyring, by Secret name.
                    maxProperties: 16
                    type: object
                  dedicatedEtcds:
                    description: DedicatedEtcds are the etcd clusters that store one
                      resource each. They stay when the preset changes.
                    items:
                      description: DedicatedEtcd is the master-operator's record of
                        an etcd cluster that stores one resource of a tenant.
                      properties:
                        initialized:
                          description: Initialized is true once the members have formed
                            a cluster. It never starts empty after that.
                          type: boolean
                        moved:
                          description: |-
                            Moved is true if the resource was migrated here from the main etcd. Until it is routed, the API servers reach it
                            through the main etcd's gateway.
                          type: boolean
                        resource:
                          description: Resource is the resource, such as events.
                          enum:
                          - configmaps
                          - controllerrevisions
                          - cronjobs
                          - daemonsets
                          - deployments
                          - endpoints
                          - endpointslices
                          - events
                          - jobs
                          - leases
                          - nodes
                          - persistentvolumeclaims
                          - persistentvolumes
                          - pods
                          - replicasets
                          - secrets
                          - serviceaccounts
                          - services
                          - statefulsets
                          maxLength: 22
                          type: string
                        routed:
                          description: Routed is true if the API servers store the
                            resource in this cluster.
                          type: boolean
                      required:
                      - resource
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - resource
                    x-kubernetes-list-type: map
                  etcd:
                    description: |-
                      Etcd is a revision that etcd has reached. It is recorded for a tenant with etcd pods that would start empty, so
                      that a restore of those pods onto empty volumes is recognized even without the status.
                    properties:
                      clusterID:
                        description: ClusterID is etcd's cluster ID in hexadecimal.
                          A restore changes it.
                        type: string
                      id:
                        description: ID stays the same across restores and member
                          replacements. Backups carry it.
                        type: string
                      revision:
                        description: Revision is the last known revision. A cluster
                          that reports a lower one has lost data.
                        format: int64
                        type: integer
                    required:
                    - id
                    type: object
                  namespace:
                    description: |-
                      Namespace is where the control plane runs. An existing namespace is adopted only if its labels name this
                      TenantCluster.
                    maxLength: 63
                    pattern: ^tc-[a-z0-9-]+-[0-9a-f]{8}$
                    type: string
                required:
                - namespace
                type: object
              imagePullSecrets:
                description: |-
                  ImagePullSecrets refers to Secrets with registry credentials in the TenantCluster's namespace. The
                  master-operator copies them to the control plane's namespace.
                items:
                  description: PullSecretRef refers to an image pull secret.
                  properties:
                    name:
                      description: Name is the name of a Secret of type kubernetes.io/dockerconfigjson.
                      maxLength: 200
                      type: string
                      x-kubernetes-validations:
                      - message: must be the name of a Secret in the TenantCluster's
                          namespace
                        rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')
                  required:
                  - name
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              imageRepository:
                description: |-
                  ImageRepository is the registry, with an optional path, for this tenant's images. If unset, the images configured
                  in the master-operator are used, by default from registry.k8s.io.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: must be a registry with an optional path and no scheme,
                    tag or trailing slash, such as registry.example.org/k8s
                  rule: self.matches('^([a-zA-Z0-9][a-zA-Z0-9.-]*(:[0-9]+)?(/[a-z0-9][a-z0-9._-]*)*)?$')
              initialData:
                description: |-
                  InitialData is Restore for a tenant that is rebuilt from a backup. If unset, a new tenant starts empty. It has no
                  effect on an initialized tenant.
                enum:
                - Empty
                - Restore
                type: string
              namespaceMetadata:
                description: NamespaceMetadata adds labels and annotations to the
                  namespace of the control plane.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations are added to the object's annotations.
                    maxProperties: 32
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels are added to the object's labels.
                    maxProperties: 32
                    type: object
                type: object
              network:
                default: {}
                description: Network is the network configuration of the tenant cluster.
                  Immutable.
                properties:
                  clusterDomain:
                    default: cluster.local
                    description: ClusterDomain is the DNS domain of Services. Defaults
                      to cluster.local.
                    maxLength: 100
                    type: string
                    x-kubernetes-validations:
                    - message: must be a lowercase DNS domain, such as cluster.local
                      rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')
                  nodeCIDRMaskSize:
                    description: NodeCIDRMaskSize is the prefix length of each node's
                      IPv4 pod range, from 16 to 28. If unset, it is 24.
                    format: int32
                    maximum: 28
                    minimum: 16
                    type: integer
                  podCIDRs:
                    default:
                    - 10.244.0.0/16
                    description: 'PodCIDRs are the pod address ranges: one, or one
                      per IP family. Defaults to 10.244.0.0/16.'
                    items:
                      description: CIDR is an IP address range in CIDR notation.
                      maxLength: 43
                      type: string
                      x-kubernetes-validations:
                      - message: must be a CIDR, such as 10.96.0.0/16
                        rule: isCIDR(self)
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  serviceCIDRs:
                    default:
                    - 10.96.0.0/16
                    description: 'ServiceCIDRs are the Service address ranges: one,
                      or one per IP family. Defaults to 10.96.0.0/16.'
                    items:
                      description: CIDR is an IP address range in CIDR notation.
                      maxLength: 43
                      type: string
                      x-kubernetes-validations:
                      - message: must be a CIDR, such as 10.96.0.0/16
                        rule: isCIDR(self)
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
                x-kubernetes-validations:
                - message: network is immutable; restore the previous value (in the
                    region chart, the previous preset) and grow the tenant with spec.preset;
                    other ranges need a new TenantCluster
                  rule: self == oldSelf
              networkPolicy:
                description: NetworkPolicy denies all traffic of the control plane
                  that it does not need. If unset, none is denied.
                properties:
                  apiSources:
                    description: |-
                      APISources may connect to the API and to the tunnel. If empty, every source may. A NodePort or load balancer can
                      replace the client's address with that of a node.
                    items:
                      description: NetworkPeer is an address range, or pods of the
                        meta cluster.
                      properties:
                        cidr:
                          description: CIDR is an address range.
                          maxLength: 43
                          type: string
                          x-kubernetes-validations:
                          - message: must be a CIDR, such as 10.96.0.0/16
                            rule: isCIDR(self)
                        except:
                          description: Except are smaller ranges within cidr that
                            are left out.
                          items:
                            description: CIDR is an IP address range in CIDR notation.
                            maxLength: 43
                            type: string
                            x-kubernetes-validations:
                            - message: must be a CIDR, such as 10.96.0.0/16
                              rule: isCIDR(self)
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                        namespaceName:
                          description: NamespaceName selects the pods of a namespace.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        podLabels:
                          additionalProperties:
                            type: string
                          description: PodLabels selects only the pods of that namespace
                            with these labels.
                          maxProperties: 16
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either cidr or namespaceName
                        rule: has(self.cidr) != has(self.namespaceName)
                      - message: except needs cidr, and podLabels needs namespaceName
                        rule: 'has(self.cidr) ? !has(self.podLabels) : !has(self.except)'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                  egress:
                    description: |-
                      Egress lists what the API servers may connect to besides etcd and DNS, such as an OIDC issuer or an audit
                      webhook. Without the tunnel, that includes kubelets and admission webhooks.
                    items:
                      description: NetworkEgress allows TCP connections to a destination.
                      properties:
                        component:
                          description: |-
                            Component makes this a rule for one of spec.extraComponents, in place of the API servers. A sidecar shares its
                            network with them.
                          maxLength: 30
                          type: string
                        ports:
                          description: Ports are TCP ports; for pods, those of the
                            containers and not of a Service. If empty, all ports are
                            allowed.
                          items:
                            format: int32
                            maximum: 65535
                            minimum: 1
                            type: integer
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                        to:
                          description: To is the destination.
                          properties:
                            cidr:
                              description: CIDR is an address range.
                              maxLength: 43
                              type: string
                              x-kubernetes-validations:
                              - message: must be a CIDR, such as 10.96.0.0/16
                                rule: isCIDR(self)
                            except:
                              description: Except are smaller ranges within cidr that
                                are left out.
                              items:
                                description: CIDR is an IP address range in CIDR notation.
                                maxLength: 43
                                type: string
                                x-kubernetes-validations:
                                - message: must be a CIDR, such as 10.96.0.0/16
                                  rule: isCIDR(self)
                              maxItems: 16
                              type: array
                              x-kubernetes-list-type: atomic
                            namespaceName:
                              description: NamespaceName selects the pods of a namespace.
                              maxLength: 63
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            podLabels:
                              additionalProperties:
                                type: string
                              description: PodLabels selects only the pods of that
                                namespace with these labels.
                              maxProperties: 16
                              type: object
                          type: object
                          x-kubernetes-validations:
                          - message: set either cidr or namespaceName
                            rule: has(self.cidr) != has(self.namespaceName)
                          - message: except needs cidr, and podLabels needs namespaceName
                            rule: 'has(self.cidr) ? !has(self.podLabels) : !has(self.except)'
                      required:
                      - to
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                  metricsSources:
                    description: MetricsSources may scrape the components, such as
                      a Prometheus outside Metapilot's namespace.
                    items:
                      description: NetworkPeer is an address range, or pods of the
                        meta cluster.
                      properties:
                        cidr:
                          description: CIDR is an address range.
                          maxLength: 43
                          type: string
                          x-kubernetes-validations:
                          - message: must be a CIDR, such as 10.96.0.0/16
                            rule: isCIDR(self)
                        except:
                          description: Except are smaller ranges within cidr that
                            are left out.
                          items:
                            description: CIDR is an IP address range in CIDR notation.
                            maxLength: 43
                            type: string
                            x-kubernetes-validations:
                            - message: must be a CIDR, such as 10.96.0.0/16
                              rule: isCIDR(self)
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                        namespaceName:
                          description: NamespaceName selects the pods of a namespace.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        podLabels:
                          additionalProperties:
                            type: string
                          description: PodLabels selects only the pods of that namespace
                            with these labels.
                          maxProperties: 16
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either cidr or namespaceName
                        rule: has(self.cidr) != has(self.namespaceName)
                      - message: except needs cidr, and podLabels needs namespaceName
                        rule: 'has(self.cidr) ? !has(self.podLabels) : !has(self.except)'
                    maxItems: 8
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              placement:
                description: Placement decides where and how the tenant's pods run
                  in the meta cluster.
                properties:
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: NodeSelector lists labels that a node must have.
                    maxProperties: 16
                    type: object
                  nodeSpread:
                    description: NodeSpread is how strictly the pods of a component
                      are spread over nodes. Defaults to Preferred.
                    enum:
                    - Preferred
                    - Required
                    type: string
                  priorityClassName:
                    description: PriorityClassName is the name of a PriorityClass.
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    type: string
                  runtimeClassName:
                    description: RuntimeClassName is the name of a RuntimeClass.
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    type: string
                  tolerations:
                    description: Tolerations let the pods run on tainted nodes.
                    items:
                      description: Toleration is a toleration as in a pod spec.
                      properties:
                        effect:
                          description: Effect is the effect of the taint. If unset,
                            all effects are tolerated.
                          enum:
                          - NoSchedule
                          - PreferNoSchedule
                          - NoExecute
                          type: string
                        key:
                          description: Key is the key of the taint. If unset, operator
                            Exists tolerates every taint.
                          maxLength: 317
                          type: string
                        operator:
                          description: Operator is Equal or Exists. If unset, it is
                            Equal.
                          enum:
                          - Equal
                          - Exists
                          type: string
                        tolerationSeconds:
                          description: TolerationSeconds is how long a pod stays on
                            a node with a NoExecute taint. If unset, it stays.
                          format: int64
                          type: integer
                        value:
                          description: Value is the value of the taint.
                          maxLength: 63
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: operator Exists takes no value, and operator Equal
                          needs a key
                        rule: 'self.?operator.orValue(''Equal'') == ''Exists'' ? !has(self.value)
                          || self.value.size() == 0 : has(self.key) && self.key.size()
                          > 0'
                      - message: tolerationSeconds needs effect NoExecute
                        rule: '!has(self.tolerationSeconds) || has(self.effect) &&
                          self.effect == ''NoExecute'''
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  zoneSpread:
                    description: ZoneSpread is how strictly the pods of a component
                      are spread over zones. Defaults to Preferred.
                    enum:
                    - Preferred
                    - Required
                    type: string
                type: object
              podMetadata:
                description: PodMetadata adds labels and annotations to the pods of
                  the control plane. A change replaces those pods.
                items:
                  description: PodMetadata is added to the pods of a tenant's control
                    plane.
                  properties:
                    annotations:
                      additionalProperties:
                        type: string
                      description: Annotations are added to the object's annotations.
                      maxProperties: 32
                      type: object
                    component:
                      description: |-
                        Component is etcd, kube-apiserver, kube-controller-manager or kube-scheduler. etcd includes dedicated etcds. If
                        unset, all of them are meant.
                      enum:
                      - etcd
                      - kube-apiserver
                      - kube-controller-manager
                      - kube-scheduler
                      type: string
                    labels:
                      additionalProperties:
                        type: string
                      description: Labels are added to the object's labels.
                      maxProperties: 32
                      type: object
                  type: object
                maxItems: 5
                type: array
                x-kubernetes-list-type: atomic
              preset:
                description: |-
                  Preset selects flags and initial sizes by the expected number of nodes: S (100), M (500), L (2,000) or XL
                  (5,000). If unset, S applies. The preset at creation also decides which resources get a dedicated etcd.
                enum:
                - S
                - M
                - L
                - XL
                type: string
              replicas:
                default: 1
                description: |-
                  Replicas is the minimum number of API servers, from 1 to 9. If sizing.apiServer.replicas is higher, that applies.
                  Defaults to 1.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: the number of API servers must be between 1 and 9
                  rule: self >= 1 && self <= 9
              rotation:
                description: Rotation requests the rotation of CAs and keys.
                properties:
                  requests:
                    description: Requests has the latest request for each CA or key.
                    items:
                      description: RotationRequest requests the rotation of one CA
                        or key.
                      properties:
                        confirm:
                          description: |-
                            Confirm, set to the ID of the running rotation of ca, states that kubeconfigs and other client certificates have
                            been replaced. The old CA is then removed once every node has a certificate from the new one.
                          maxLength: 64
                          type: string
                        force:
                          description: |-
                            Force, set to the ID of the running rotation, skips the phase WaitingForClients. Nodes, kubeconfigs and tokens
                            that depend on the old CA or key stop working.
                          maxLength: 64
                          type: string
                        id:
                          description: ID is any text, such as a date. A new value
                            starts a rotation, after the running one has completed.
                          maxLength: 64
                          minLength: 1
                          type: string
                        name:
                          description: Name is the CA or key.
                          enum:
                          - ca
                          - front-proxy-ca
                          - etcd-client-ca
                          - etcd-peer-ca
                          - service-account
                          - encryption-key
                          type: string
                      required:
                      - id
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: set confirm or force to the rotation's id, not both
                        rule: '!has(self.confirm) || !has(self.force) || self.confirm
                          != self.force'
                    maxItems: 6
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  serviceAccountKeyOverlap:
                    description: |-
                      ServiceAccountKeyOverlap is how long the old service account key stays valid after the last token was signed
                      with it. Defaults to 25h, because kubelets refresh projected tokens at least daily.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1h, such as 25h
                      rule: self.matches('^([0-9]{1,5}(s|m|h)){1,3}$') && duration(self)
                        >= duration('1h')
                type: object
              scheduler:
                description: Scheduler customizes kube-scheduler.
                properties:
                  env:
                    description: Env are additional environment variables. They replace
                      the preset's GOGC and GOMAXPROCS.
                    items:
                      description: EnvVar is an environment variable of a component's
                        container.
                      properties:
                        name:
                          description: |-
                            Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
                            LD_ are reserved.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a variable name of letters, digits and
                              underscores, such as HTTPS_PROXY
                            rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                          - message: GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER,
                              ETCD_* and LD_* are reserved; etcd's settings belong
                              in extraArgs
                            rule: '!self.matches(''^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$'')'
                        value:
                          description: Value is the literal value. References such
                            as $(NAME) are not expanded.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                      x-kubernetes-validations:
                      - message: GOMAXPROCS must be a whole number of cores, such
                          as 4
                        rule: self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')
                      - message: GOGC must be a percentage without a sign, such as
                          100, or off
                        rule: self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  extraArgs:
                    description: |-
                      ExtraArgs are additional command-line flags. They are validated against the flags of the component's version.
                      A flag that takes a list can be repeated, and is merged with the entries that Metapilot sets.
                    items:
                      description: Arg is a command-line flag.
                      properties:
                        name:
                          description: Name is the name of the flag, without leading
                            dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: must be a flag name without leading dashes or
                              =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value is the value of the flag. Use "true"
                            to enable a boolean flag.
                          maxLength: 4096
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                  files:
                    description: Files are mounted into the component's container,
                      for flags that name a file.
                    items:
                      description: File is a read-only file in a component's container.
                        A change of its content rolls out new pods.
                      properties:
                        configMap:
                          description: ConfigMap selects a key of a ConfigMap.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        path:
                          description: 'Path is where the file appears: below /etc,
                            but not below /etc/metapilot.'
                          maxLength: 200
                          type: string
                          x-kubernetes-validations:
                          - message: must be a file path below /etc, such as /etc/kubernetes/admission.yaml
                            rule: self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')
                          - message: is reserved for Metapilot or the kubelet; choose
                              a path such as /etc/kubernetes/admission.yaml
                            rule: '!self.matches(''^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)'')'
                        secret:
                          description: Secret selects a key of a Secret.
                          properties:
                            key:
                              description: Key is the key that holds the content.
                              maxLength: 253
                              pattern: ^[a-zA-Z0-9._-]+$
                              type: string
                            name:
                              description: Name is the name of the object.
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                              type: string
                          required:
                          - key
                          - name
                          type: object
                      required:
                      - path
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of secret and configMap
                        rule: has(self.secret) != has(self.configMap)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - path
                    x-kubernetes-list-type: map
                  image:
                    description: |-
                      Image overrides the component's image. It must contain the tenant's Kubernetes version, with the component on its
                      PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  probes:
                    description: Probes overrides the timing of the kubelet's probes.
                    properties:
                      liveness:
                        description: Liveness restarts a container that hangs.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      readiness:
                        description: Readiness takes a failing pod out of its Service.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                      startup:
                        description: Startup runs until the container has started.
                        properties:
                          failureThreshold:
                            description: FailureThreshold is how many probes in a
                              row must fail.
                            format: int32
                            maximum: 86400
                            minimum: 1
                            type: integer
                          periodSeconds:
                            description: PeriodSeconds is the time between two probes.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                          timeoutSeconds:
                            description: TimeoutSeconds is how long a probe may take.
                            format: int32
                            maximum: 120
                            minimum: 1
                            type: integer
                        type: object
                    type: object
                type: object
              sizing:
                description: |-
                  Sizing holds the replicas and resources that the ClusterScaler has decided. Do not set it, and omit it from
                  manifests in Git: a component whose sizing has another field manager is not autoscaled, even after an OOM kill.
                  Use "metapilot override" instead.
                properties:
                  apiServer:
                    description: APIServer is the size of kube-apiserver.
                    properties:
                      replicas:
                        description: Replicas is the number of pods, from 1 to 9.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 1 and 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources are the requests and limits of each
                          pod's main container.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                      restartedAt:
                        description: |-
                          RestartedAt triggers a rolling restart when it changes. Each old pod is removed only after its replacement is
                          ready.
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                  auxiliary:
                    additionalProperties:
                      description: AuxiliarySizing is the size of a gateway, a tunnel
                        server, a backup agent or a dedicated etcd.
                      properties:
                        resources:
                          description: Resources are the requests and limits of the
                            container.
                          properties:
                            limits:
                              description: Limits are the resource limits.
                              properties:
                                cpu:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  description: CPU is in cores, such as 500m.
                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  description: Memory is in bytes, such as 512Mi.
                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                              type: object
                            requests:
                              description: Requests are the resource requests.
                              properties:
                                cpu:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  description: CPU is in cores, such as 500m.
                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                memory:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  description: Memory is in bytes, such as 512Mi.
                                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                              type: object
                          type: object
                      type: object
                    description: |-
                      Auxiliary holds the sizes of the tenant's other containers, by their names in status.sizes: api-gateway,
                      konnectivity-server, etcd-gateway (or etcd-events-gateway and so on), NAME-backup for the agent of an
                      EtcdBackup, and extra-NAME or sidecar-NAME. Their memory limits are never below the initial ones.
                      It also holds the dedicated etcds that have no field above, such as etcd-secrets, whose limits may be lower. One
                      without an entry has the size of etcd, so the ClusterScaler adds its entry before it changes that.
                    type: object
                  controllerManager:
                    description: ControllerManager is the size of kube-controller-manager.
                    properties:
                      replicas:
                        description: Replicas is the number of pods, from 1 to 9.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 1 and 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources are the requests and limits of each
                          pod's main container.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                      restartedAt:
                        description: |-
                          RestartedAt triggers a rolling restart when it changes. Each old pod is removed only after its replacement is
                          ready.
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                  etcd:
                    description: Etcd is the size of etcd.
                    properties:
                      resources:
                        description: Resources are the requests and limits of each
                          member.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                    type: object
                  etcdEvents:
                    description: EtcdEvents is the size of the dedicated etcd for
                      events.
                    properties:
                      resources:
                        description: Resources are the requests and limits of each
                          member.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                    type: object
                  etcdLeases:
                    description: EtcdLeases is the size of the dedicated etcd for
                      leases.
                    properties:
                      resources:
                        description: Resources are the requests and limits of each
                          member.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                    type: object
                  etcdPods:
                    description: EtcdPods is the size of the dedicated etcd for pods.
                    properties:
                      resources:
                        description: Resources are the requests and limits of each
                          member.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                    type: object
                  scheduler:
                    description: Scheduler is the size of kube-scheduler.
                    properties:
                      replicas:
                        description: Replicas is the number of pods, from 1 to 9.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 1 and 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources are the requests and limits of each
                          pod's main container.
                        properties:
                          limits:
                            description: Limits are the resource limits. Unset values
                              come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Requests are the resource requests. Unset
                              values come from the preset.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU is in cores, such as 500m. At least
                                  10m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory is in bytes, such as 512Mi. At
                                  least 32Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: cpu must be at least 10m
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: memory must be at least 32Mi
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                        type: object
                        x-kubernetes-validations:
                        - message: requests.cpu must not be above limits.cpu
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.cpu)
                            || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu)))
                            <= 0'
                        - message: requests.memory must not be above limits.memory
                          rule: '!has(self.requests) || !has(self.limits) || !has(self.requests.memory)
                            || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory)))
                            <= 0'
                      restartedAt:
                        description: |-
                          RestartedAt triggers a rolling restart when it changes. Each old pod is removed only after its replacement is
                          ready.
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                type: object
              standbyControllers:
                description: |-
                  StandbyControllers runs a second controller manager and a second scheduler. They take over when the leader's
                  Lease expires, which is sooner than a pod on a lost node is replaced.
                type: boolean
              upgrade:
                description: Upgrade controls how a change of version is rolled out.
                properties:
                  paused:
                    description: Paused keeps an upgrade from entering its next phase.
                      A component that is being rolled out finishes.
                    type: boolean
                  podTemplates:
                    description: |-
                      PodTemplates is Latest to roll out pod templates that a new release of Metapilot has changed, in the same phases
                      as an upgrade. If unset, the tenant's UpgradePolicies decide.
                    enum:
                    - Keep
                    - Latest
                    type: string
                  requireBackup:
                    description: |-
                      RequireBackup blocks upgrades while an etcd with the tenant's data has no active EtcdBackup. If unset, such an etcd is
                      upgraded without a backup.
                    type: boolean
                  skipChecks:
                    description: SkipChecks lists the checks whose failure does not
                      block an upgrade.
                    items:
                      description: UpgradeCheck names a precondition of an upgrade.
                      enum:
                      - NodeSkew
                      - RemovedAPIs
                      - Webhooks
                      - ControlPlaneHealth
                      - EtcdHealth
                      - EtcdAlarms
                      - EtcdQuota
                      - Flags
                      - Images
                      - SurgePod
                      - Restore
                      - Rotation
                      - Hibernation
                      - Backup
                      - Migration
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                type: object
              version:
                description: |-
                  Version is the Kubernetes version, 1.33 to 1.38, such as v1.36.3. The minor version can be raised by one at a
                  time and cannot be lowered. An upgrade that has not started can be taken back.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be Kubernetes 1.33 or later with a leading v, such
                    as v1.36.3
                  rule: self.matches('^v1[.](3[3-9]|[4-9][0-9])[.][0-9]+$')
              workers:
                description: Workers configures the tunnel to worker nodes and the
                  add-ons that run on them.
                properties:
                  addons:
                    description: Addons are further manifests to apply in the tenant,
                      such as a CNI plugin.
                    items:
                      description: Addon refers to manifests in the TenantCluster's
                        namespace. Every key holds YAML or JSON objects.
                      properties:
                        configMap:
                          description: ConfigMap is the name of a ConfigMap with the
                            manifests.
                          maxLength: 253
                          pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          type: string
                        name:
                          description: Name identifies the add-on in the status, and
                            in the label metapilot.io/addon of its objects.
                          maxLength: 63
                          pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                          type: string
                          x-kubernetes-validations:
                          - message: bootstrap, endpoint, inventory, konnectivity,
                              coredns and kube-proxy are reserved; choose another
                              name
                            rule: '!(self in [''bootstrap'', ''endpoint'', ''inventory'',
                              ''konnectivity'', ''coredns'', ''kube-proxy''])'
                        secret:
                          description: Secret is the name of a Secret with the manifests.
                          maxLength: 253
                          pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          type: string
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of configMap and secret
                        rule: has(self.configMap) != has(self.secret)
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  coreDNS:
                    description: CoreDNS is the cluster DNS.
                    properties:
                      disabled:
                        description: Disabled removes the add-on from the tenant.
                        type: boolean
                      image:
                        description: Image overrides the image that runs on the workers.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an image reference without scheme or spaces,
                            such as registry.example.org/name:tag
                          rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                    type: object
                  konnectivity:
                    description: |-
                      Konnectivity is the tunnel through which API servers reach kubelets, webhooks and aggregated APIs. Enabling or
                      disabling it rolls the API servers.
                    properties:
                      disabled:
                        description: Disabled removes the add-on from the tenant.
                        type: boolean
                      image:
                        description: Image overrides the image that runs on the workers.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an image reference without scheme or spaces,
                            such as registry.example.org/name:tag
                          rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                      serverImage:
                        description: ServerImage overrides the image of the API servers'
                          sidecar.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an image reference without scheme or spaces,
                            such as registry.example.org/name:tag
                          rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                    type: object
                  kubeProxy:
                    description: KubeProxy implements Services on each node.
                    properties:
                      configuration:
                        description: |-
                          Configuration holds fields of a KubeProxyConfiguration (kubeproxy.config.k8s.io/v1alpha1), which are merged over
                          the defaults.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      disabled:
                        description: Disabled removes the add-on from the tenant.
                        type: boolean
                      image:
                        description: Image overrides the image that runs on the workers.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an image reference without scheme or spaces,
                            such as registry.example.org/name:tag
                          rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                    type: object
                  kubeletConfiguration:
                    description: |-
                      KubeletConfiguration holds fields of a KubeletConfiguration (kubelet.config.k8s.io/v1beta1), which are merged
                      over the defaults. Nodes read it when they join, and with "kubeadm upgrade node".
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  takeOverJoinConfig:
                    description: |-
                      TakeOverJoinConfig overwrites the ConfigMaps of "kubeadm join" even if Metapilot did not create them. They then
                      follow the tenant's endpoint, CA and version. "metapilot adopt" sets it.
                    type: boolean
                type: object
            required:
            - version
            type: object
            x-kubernetes-validations:
            - message: controlPlaneEndpoint is immutable once set, because kubeconfigs
                refer to it; restore the previous value, or omit the field
              rule: '!has(oldSelf.controlPlaneEndpoint) || oldSelf.controlPlaneEndpoint
                == self.?controlPlaneEndpoint.orValue(oldSelf.controlPlaneEndpoint)'
            - message: 'network.podCIDRs is too small for the preset''s nodes and
                cannot be changed later; with a /24 per node use 10.128.0.0/15 for
                M, 10.128.0.0/13 for L or 10.128.0.0/11 for XL (IPv6: /55, /53, /51)'
              optionalOldSelf: true
              rule: 'oldSelf.hasValue() || has(self.identity) || has(self.initialData)
                || !has(self.preset) || self.preset == ''S'' || self.network.podCIDRs.all(c,
                !isCIDR(c) || (c.contains('':'') ? 64 : self.network.?nodeCIDRMaskSize.orValue(24))
                - cidr(c).prefixLength() >= (self.preset == ''M'' ? 9 : self.preset
                == ''L'' ? 11 : 13))'
            - fieldPath: .version
              message: this release supports Kubernetes up to 1.38; to run a later
                one untested, set allowUnsupportedVersion
              rule: '!self.version.matches(''^v1[.](39|[4-9][0-9])[.]'') || self.?allowUnsupportedVersion.orValue(false)'
            - message: encryption.kms.component must name one of extraComponents that
                is a sidecar and has no kubeconfig
              rule: '!has(self.encryption) || !has(self.encryption.kms) || has(self.extraComponents)
                && self.extraComponents.exists(c, c.name == self.encryption.kms.component
                && has(c.sidecar) && c.sidecar && !(has(c.kubeconfig) && c.kubeconfig))'
          status:
            description: Status is the observed state.
            properties:
              apiGateway:
                description: APIGateway is the state of the API gateways.
                properties:
                  errors:
                    description: |-
                      Errors lists rules that the gateways rejected or ignore, and gateways that cannot be reached. A source with a
                      rejected rule keeps its last valid rules.
                    items:
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  gateways:
                    description: Gateways is the number of running API server pods
                      that have a gateway.
                    format: int32
                    type: integer
                  updatedGateways:
                    description: UpdatedGateways is the number of gateways that report
                      that they use the current spec.apiGateway.
                    format: int32
                    type: integer
                required:
                - gateways
                - updatedGateways
                type: object
              availableReplicas:
                description: AvailableReplicas equals readyReplicas. It is part of
                  the Cluster API control plane contract.
                format: int32
                type: integer
              certificates:
                description: Certificates lists, for each CA, the leaf certificate
                  that expires first.
                items:
                  description: CertificateStatus is the expiry of a certificate.
                  properties:
                    name:
                      description: Name identifies the certificate.
                      type: string
                    notAfter:
                      description: NotAfter is when the certificate expires.
                      format: date-time
                      type: string
                  required:
                  - name
                  - notAfter
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              conditions:
                description: |-
                  Conditions report the health of the control plane. Ready is true while the tenant is usable, also during a
                  rollout, and false while Stalled is true; Available then shows whether it still serves requests. Reconciling
                  and Stalled are present only while true.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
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
              dedicatedEtcds:
                description: DedicatedEtcds is the state of the etcd clusters that
                  hold one resource each.
                items:
                  description: DedicatedEtcdStatus is the state of one dedicated etcd
                    cluster.
                  properties:
                    identity:
                      description: |-
                        Identity is a copy of the EtcdCluster's status.identity, so that the loss of either object does not lose it. Its
                        revision may lag.
                      properties:
                        clusterID:
                          description: ClusterID is etcd's cluster ID in hexadecimal.
                            A restore changes it.
                          type: string
                        id:
                          description: ID stays the same across restores and member
                            replacements. Backups carry it.
                          type: string
                        revision:
                          description: Revision is the last known revision. A cluster
                            that reports a lower one has lost data.
                          format: int64
                          type: integer
                      required:
                      - id
                      type: object
                    initialized:
                      description: Initialized is true once the members have formed
                        a cluster. It never starts empty after that.
                      type: boolean
                    leader:
                      description: Leader is the name of the leader's pod. If servedBy
                        is set, it is that cluster's.
                      type: string
                    members:
                      description: Members is the desired number of members.
                      format: int32
                      type: integer
                    membersInUse:
                      description: MembersInUse is the number of members that API
                        servers connect to. A scale-down waits for it to drop.
                      format: int32
                      type: integer
                    moved:
                      description: |-
                        Moved is true if the resource was migrated here from the main etcd. Until it is routed, the API servers reach it
                        through the main etcd's gateway.
                      type: boolean
                    name:
                      description: Name is the name of the component, such as etcd-events.
                      type: string
                    readyMembers:
                      description: ReadyMembers is the number of healthy and desired
                        members, such as "3/3". If servedBy is set, it is that cluster's.
                      type: string
                    removing:
                      description: Removing is true while the cluster is being deleted,
                        because the migration to it was rolled back or has failed.
                      type: boolean
                    resource:
                      description: Resource is the resource, such as events.
                      enum:
                      - configmaps
                      - controllerrevisions
                      - cronjobs
                      - daemonsets
                      - deployments
                      - endpoints
                      - endpointslices
                      - events
                      - jobs
                      - leases
                      - nodes
                      - persistentvolumeclaims
                      - persistentvolumes
                      - pods
                      - replicasets
                      - secrets
                      - serviceaccounts
                      - services
                      - statefulsets
                      maxLength: 22
                      type: string
                    rollingOut:
                      description: RollingOut is true while members have an outdated
                        pod template.
                      type: boolean
                    routed:
                      description: Routed is true if the API servers store the resource
                        in this cluster.
                      type: boolean
                    servedBy:
                      description: ServedBy is the EtcdCluster that has the data in
                        place of this etcd, after a migration.
                      type: string
                    version:
                      description: Version is the etcd version that the members run
                        or are being updated to.
                      type: string
                  required:
                  - name
                  - resource
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              etcd:
                description: Etcd is the state of the etcd cluster.
                properties:
                  identity:
                    description: |-
                      Identity is a copy of the EtcdCluster's status.identity, so that the loss of either object does not lose it. Its
                      revision may lag.
                    properties:
                      clusterID:
                        description: ClusterID is etcd's cluster ID in hexadecimal.
                          A restore changes it.
                        type: string
                      id:
                        description: ID stays the same across restores and member
                          replacements. Backups carry it.
                        type: string
                      revision:
                        description: Revision is the last known revision. A cluster
                          that reports a lower one has lost data.
                        format: int64
                        type: integer
                    required:
                    - id
                    type: object
                  leader:
                    description: Leader is the name of the leader's pod. If servedBy
                      is set, it is that cluster's.
                    type: string
                  members:
                    description: Members is the desired number of members.
                    format: int32
                    type: integer
                  membersInUse:
                    description: MembersInUse is the number of members that API servers
                      connect to. A scale-down waits for it to drop.
                    format: int32
                    type: integer
                  readyMembers:
                    description: ReadyMembers is the number of healthy and desired
                      members, such as "3/3". If servedBy is set, it is that cluster's.
                    type: string
                  rollingOut:
                    description: RollingOut is true while members have an outdated
                      pod template.
                    type: boolean
                  servedBy:
                    description: ServedBy is the EtcdCluster that has the data in
                      place of this etcd, after a migration.
                    type: string
                  version:
                    description: Version is the etcd version that the members run
                      or are being updated to.
                    type: string
                type: object
              externalManagedControlPlane:
                description: |-
                  ExternalManagedControlPlane is always true: the control plane does not run on the tenant's machines. It is part
                  of the Cluster API control plane contract.
                type: boolean
              hibernation:
                description: Hibernation is the progress of hibernating or waking.
                properties:
                  phase:
                    description: Phase is Hibernating, Hibernated or Waking.
                    enum:
                    - Hibernating
                    - Hibernated
                    - Waking
                    type: string
                  since:
                    description: Since is when the phase began.
                    format: date-time
                    type: string
                  stopEtcd:
                    description: StopEtcd is true once etcd has no client left. The
                      tenant's EtcdClusters then pause, and their members stop.
                    type: boolean
                required:
                - phase
                - since
                type: object
              hibernationSchedule:
                description: HibernationSchedule is the state of spec.hibernationSchedule.
                properties:
                  active:
                    description: Active is true while the schedule asks for hibernation.
                    type: boolean
                  inWindow:
                    description: InWindow is true while a window is open.
                    type: boolean
                  nextTransitionTime:
                    description: NextTransitionTime is when a window next opens or
                      closes. Unset if there are no windows.
                    format: date-time
                    type: string
                type: object
              identity:
                description: Identity is a copy of spec.identity, from which that
                  is restored if the spec is replaced.
                properties:
                  credentials:
                    additionalProperties:
                      type: string
                    description: |-
                      Credentials are the digests of the CA certificates and of the public service account key, and the ID of the
                      keyring, by Secret name.
                    maxProperties: 16
                    type: object
                  dedicatedEtcds:
                    description: DedicatedEtcds are the etcd clusters that store one
                      resource each. They stay when the preset changes.
                    items:
                      description: DedicatedEtcd is the master-operator's record of
                        an etcd cluster that stores one resource of a tenant.
                      properties:
                        initialized:
                          description: Initialized is true once the members have formed
                            a cluster. It never starts empty after that.
                          type: boolean
                        moved:
                          description: |-
                            Moved is true if the resource was migrated here from the main etcd. Until it is routed, the API servers reach it
                            through the main etcd's gateway.
                          type: boolean
                        resource:
                          description: Resource is the resource, such as events.
                          enum:
                          - configmaps
                          - controllerrevisions
                          - cronjobs
                          - daemonsets
                          - deployments
                          - endpoints
                          - endpointslices
                          - events
                          - jobs
                          - leases
                          - nodes
                          - persistentvolumeclaims
                          - persistentvolumes
                          - pods
                          - replicasets
                          - secrets
                          - serviceaccounts
                          - services
                          - statefulsets
                          maxLength: 22
                          type: string
                        routed:
                          description: Routed is true if the API servers store the
                            resource in this cluster.
                          type: boolean
                      required:
                      - resource
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - resource
                    x-kubernetes-list-type: map
                  etcd:
                    description: |-
                      Etcd is a revision that etcd has reached. It is recorded for a tenant with etcd pods that would start empty, so
                      that a restore of those pods onto empty volumes is recognized even without the status.
                    properties:
                      clusterID:
                        description: ClusterID is etcd's cluster ID in hexadecimal.
                          A restore changes it.
                        type: string
                      id:
                        description: ID stays the same across restores and member
                          replacements. Backups carry it.
                        type: string
                      revision:
                        description: Revision is the last known revision. A cluster
                          that reports a lower one has lost data.
                        format: int64
                        type: integer
                    required:
                    - id
                    type: object
                  namespace:
                    description: |-
                      Namespace is where the control plane runs. An existing namespace is adopted only if its labels name this
                      TenantCluster.
                    maxLength: 63
                    pattern: ^tc-[a-z0-9-]+-[0-9a-f]{8}$
                    type: string
                required:
                - namespace
                type: object
              idle:
                description: Idle is the state of spec.hibernationSchedule.idleAfter.
                properties:
                  hibernationTime:
                    description: HibernationTime is when the tenant was found idle
                      for long enough.
                    format: date-time
                    type: string
                  message:
                    description: Message says when the tenant will hibernate, or why
                      it will not.
                    type: string
                  requestDigest:
                    description: RequestDigest is a hash that changes when an API
                      server has served a user's request or has restarted.
                    type: string
                  startTime:
                    description: StartTime is since when the tenant has had neither
                      nodes nor requests of users. A restart of an API server resets
                      it.
                    format: date-time
                    type: string
                type: object
              initialization:
                description: Initialization follows the Cluster API control plane
                  contract.
                properties:
                  controlPlaneInitialized:
                    description: ControlPlaneInitialized is true once the control
                      plane has been usable. It never returns to false.
                    type: boolean
                type: object
              kubeconfigSecretRef:
                description: |-
                  KubeconfigSecretRef refers to the Secret with the admin kubeconfig (key "value") in the TenantCluster's
                  namespace.
                properties:
                  name:
                    description: Name is the name of the Secret.
                    type: string
                required:
                - name
                type: object
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled. Change the annotation to request a reconcile.
                type: string
              namespace:
                description: Namespace is the namespace of the meta cluster in which
                  the control plane runs.
                type: string
              observedGeneration:
                description: |-
                  ObservedGeneration is the metadata.generation that this status describes. While an initialized tenant rolls out a
                  new spec, it stays at the previous generation until the rollout finishes or stalls.
                format: int64
                type: integer
              outdatedTemplates:
                description: |-
                  OutdatedTemplates lists the components and add-ons that keep the pod template or the image of an earlier release
                  of Metapilot. See spec.upgrade.podTemplates.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              readyReplicas:
                description: ReadyReplicas is the number of ready API servers.
                format: int32
                type: integer
              replicas:
                description: Replicas is the number of API servers.
                format: int32
                type: integer
              rotations:
                description: Rotations is the progress of each rotation of CAs and
                  keys.
                items:
                  description: |-
                    RotationStatus is the progress of the latest rotation of one CA or key. The entry encryption-key also covers
                    switching encryption on or off, changing its resources, and encrypting restored data.
                  properties:
                    id:
                      description: ID is that of the request.
                      type: string
                    message:
                      description: Message is what the phase waits for.
                      type: string
                    name:
                      description: Name is the CA or key.
                      enum:
                      - ca
                      - front-proxy-ca
                      - etcd-client-ca
                      - etcd-peer-ca
                      - service-account
                      - encryption-key
                      type: string
                    phase:
                      description: Phase is how far the rotation is.
                      type: string
                    since:
                      description: Since is when the phase began.
                      format: date-time
                      type: string
                  required:
                  - name
                  - phase
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              selector:
                description: Selector is the label selector of the API server pods,
                  for the scale subresource.
                type: string
              sizes:
                description: 'Sizes lists the desired size of each component: the
                  preset, overridden by spec.sizing.'
                items:
                  description: ComponentSize is the desired size of one component.
                  properties:
                    initial:
                      description: Initial is the size without spec.sizing.
                      properties:
                        limits:
                          description: Limits are the resource limits.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              description: CPU is in cores, such as 500m.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Memory is in bytes, such as 512Mi.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                          type: object
                        replicas:
                          description: Replicas is the number of pods. Unset if the
                            replica count is not autoscaled.
                          format: int32
                          type: integer
                        requests:
                          description: Requests are the resource requests.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              description: CPU is in cores, such as 500m.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Memory is in bytes, such as 512Mi.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                          type: object
                      type: object
                    name:
                      description: Name is the name of the component.
                      type: string
                    replicas:
                      description: Replicas is the number of pods.
                      format: int32
                      type: integer
                    size:
                      description: Size is the size of the component's container in
                        each pod.
                      properties:
                        limits:
                          description: Limits are the resource limits.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              description: CPU is in cores, such as 500m.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Memory is in bytes, such as 512Mi.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                          type: object
                        replicas:
                          description: Replicas is the number of pods. Unset if the
                            replica count is not autoscaled.
                          format: int32
                          type: integer
                        requests:
                          description: Requests are the resource requests.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              description: CPU is in cores, such as 500m.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Memory is in bytes, such as 512Mi.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                          type: object
                      type: object
                  required:
                  - name
                  - replicas
                  - size
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              upToDateReplicas:
                description: UpToDateReplicas is the number of API servers that have
                  the desired version and pod template.
                format: int32
                type: integer
              upgrade:
                description: Upgrade is the progress of a change of version.
                properties:
                  attempt:
                    description: Attempt grows each time the tenant enters Preflight.
                      An UpgradePolicy admits one attempt.
                    format: int64
                    type: integer
                  backup:
                    description: Backup names the snapshots that were stored before
                      the upgrade, or why there is none.
                    type: string
                  blockedBy:
                    description: BlockedBy lists the failed checks that block the
                      upgrade.
                    items:
                      description: UpgradeBlocker is a failed check.
                      properties:
                        message:
                          description: Message gives the cause and the remedy.
                          type: string
                        name:
                          description: Name is the name of the check, as spec.upgrade.skipChecks
                            takes it.
                          enum:
                          - NodeSkew
                          - RemovedAPIs
                          - Webhooks
                          - ControlPlaneHealth
                          - EtcdHealth
                          - EtcdAlarms
                          - EtcdQuota
                          - Flags
                          - Images
                          - SurgePod
                          - Restore
                          - Rotation
                          - Hibernation
                          - Backup
                          - Migration
                          type: string
                      required:
                      - message
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  checkedAt:
                    description: CheckedAt is when the tenant's nodes, API usage and
                      webhooks were last checked.
                    format: date-time
                    type: string
                  from:
                    description: From are the versions before the upgrade.
                    properties:
                      etcd:
                        description: Etcd is the version of etcd.
                        type: string
                      kubernetes:
                        description: Kubernetes is the version of the API servers,
                          the controller manager and the scheduler.
                        type: string
                    required:
                    - kubernetes
                    type: object
                  message:
                    description: Message describes what the phase does or waits for.
                    type: string
                  phase:
                    description: Phase is Preflight, Queued, Backup, Etcd, APIServers,
                      Controllers, Addons, Completed or Canceled.
                    type: string
                  phaseStartedAt:
                    description: 'PhaseStartedAt is when the phase began: for Completed,
                      when the upgrade ended.'
                    format: date-time
                    type: string
                  podTemplates:
                    description: PodTemplates is true if the upgrade also replaces
                      outdated pod templates.
                    type: boolean
                  skipped:
                    description: Skipped lists the failed checks that spec.upgrade.skipChecks
                      overrides, and checks that could not run.
                    items:
                      description: UpgradeBlocker is a failed check.
                      properties:
                        message:
                          description: Message gives the cause and the remedy.
                          type: string
                        name:
                          description: Name is the name of the check, as spec.upgrade.skipChecks
                            takes it.
                          enum:
                          - NodeSkew
                          - RemovedAPIs
                          - Webhooks
                          - ControlPlaneHealth
                          - EtcdHealth
                          - EtcdAlarms
                          - EtcdQuota
                          - Flags
                          - Images
                          - SurgePod
                          - Restore
                          - Rotation
                          - Hibernation
                          - Backup
                          - Migration
                          type: string
                      required:
                      - message
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  startedAt:
                    description: StartedAt is when the upgrade had passed the checks
                      and was admitted.
                    format: date-time
                    type: string
                  to:
                    description: To are the versions after it. If spec.version is
                      more than one minor version ahead, further upgrades follow.
                    properties:
                      etcd:
                        description: Etcd is the version of etcd.
                        type: string
                      kubernetes:
                        description: Kubernetes is the version of the API servers,
                          the controller manager and the scheduler.
                        type: string
                    required:
                    - kubernetes
                    type: object
                required:
                - attempt
                - from
                - phase
                - phaseStartedAt
                - to
                type: object
              upgradeCheck:
                description: UpgradeCheck is the result of the last "metapilot upgrade
                  check".
                properties:
                  blockedBy:
                    description: BlockedBy lists the failed checks that would block
                      the upgrade.
                    items:
                      description: UpgradeBlocker is a failed check.
                      properties:
                        message:
                          description: Message gives the cause and the remedy.
                          type: string
                        name:
                          description: Name is the name of the check, as spec.upgrade.skipChecks
                            takes it.
                          enum:
                          - NodeSkew
                          - RemovedAPIs
                          - Webhooks
                          - ControlPlaneHealth
                          - EtcdHealth
                          - EtcdAlarms
                          - EtcdQuota
                          - Flags
                          - Images
                          - SurgePod
                          - Restore
                          - Rotation
                          - Hibernation
                          - Backup
                          - Migration
                          type: string
                      required:
                      - message
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  checkedAt:
                    description: CheckedAt is when the checks ran.
                    format: date-time
                    type: string
                  error:
                    description: Error is why the request is invalid.
                    type: string
                  request:
                    description: Request is the value of the metapilot.io/upgrade-check
                      annotation that was handled.
                    type: string
                  skipped:
                    description: Skipped lists the failed checks that spec.upgrade.skipChecks
                      overrides, and checks that could not run.
                    items:
                      description: UpgradeBlocker is a failed check.
                      properties:
                        message:
                          description: Message gives the cause and the remedy.
                          type: string
                        name:
                          description: Name is the name of the check, as spec.upgrade.skipChecks
                            takes it.
                          enum:
                          - NodeSkew
                          - RemovedAPIs
                          - Webhooks
                          - ControlPlaneHealth
                          - EtcdHealth
                          - EtcdAlarms
                          - EtcdQuota
                          - Flags
                          - Images
                          - SurgePod
                          - Restore
                          - Rotation
                          - Hibernation
                          - Backup
                          - Migration
                          type: string
                      required:
                      - message
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - checkedAt
                - request
                type: object
              version:
                description: Version is the Kubernetes version that all API servers
                  run.
                type: string
              versions:
                description: Versions lists the versions that API servers run, oldest
                  first.
                items:
                  description: VersionReplicas is the number of API servers that run
                    one version.
                  properties:
                    replicas:
                      description: Replicas is the number of API servers.
                      format: int32
                      type: integer
                    version:
                      description: Version is the Kubernetes version.
                      type: string
                  required:
                  - version
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - version
                x-kubernetes-list-type: map
              workers:
                description: Workers is the state of the tenant's nodes and add-ons.
                properties:
                  addons:
                    description: |-
                      Addons is the state of each add-on. "bootstrap" stands for the objects that kubeadm join needs, and "endpoint"
                      for the endpoints of the "kubernetes" Service.
                    items:
                      description: AddonStatus is the state of one add-on.
                      properties:
                        image:
                          description: Image is the image of a built-in add-on.
                          type: string
                        message:
                          description: Message explains the state.
                          type: string
                        name:
                          description: Name is the name of the add-on.
                          type: string
                        nextImage:
                          description: |-
                            NextImage is another version of that image, which the tenant's next upgrade rolls out. See
                            spec.upgrade.podTemplates.
                          type: string
                        state:
                          description: State is Ready, Progressing, WaitingForNodes,
                            Unmanaged or Failed.
                          type: string
                      required:
                      - name
                      - state
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  caBundleDigest:
                    description: |-
                      CABundleDigest is the SHA-256, in hex, of the CA bundle that is in cluster-info and that the built-in add-ons on
                      ready nodes have been restarted with.
                    type: string
                  nodes:
                    description: Nodes is the number of Nodes in the tenant.
                    format: int32
                    type: integer
                  observedGeneration:
                    description: ObservedGeneration is the metadata.generation that
                      the add-ons were last applied for.
                    format: int64
                    type: integer
                  readyNodes:
                    description: ReadyNodes is the number of those that are Ready.
                    format: int32
                    type: integer
                  version:
                    description: Version is the Kubernetes version that kubeadm-config
                      and kube-proxy have been applied for.
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 50 characters and no dots, because
            it is part of a namespace name
          rule: self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')
        - fieldPath: .spec.version
          message: the minor version cannot be lowered or skipped; upgrade one minor
            version at a time
          rule: '!self.spec.version.matches(''^v1[.][0-9]+[.][0-9]+$'') || !oldSelf.spec.version.matches(''^v1[.][0-9]+[.][0-9]+$'')
            || (int(self.spec.version.split(''.'')[1]) - int(oldSelf.spec.version.split(''.'')[1]))
            in [0, 1] || oldSelf.?status.?upgrade.?phase.orValue(''none'') in [''Preflight'',
            ''Queued''] && self.spec.version == oldSelf.?status.?version.orValue(''none'')'
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
