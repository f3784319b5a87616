---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdclusters.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdCluster
    listKind: EtcdClusterList
    plural: etcdclusters
    shortNames:
    - ec
    singular: etcdcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.readyMembers
      name: Members
      type: string
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .status.leader
      name: Leader
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'EtcdCluster is an etcd cluster of the fleet: a tenant''s, a
          standalone one that Metapilot runs, or an imported one.'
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
              gateway:
                description: Gateway puts a gateway with QoS rules before the members.
                properties:
                  classes:
                    description: Classes are limits, which all rules that name a class
                      share.
                    items:
                      description: EtcdQoSClass is a limit that each gateway replica
                        enforces.
                      properties:
                        burst:
                          description: Burst is the size of the token bucket. Defaults
                            to qps.
                          format: int32
                          minimum: 1
                          type: integer
                        maxInFlight:
                          description: MaxInFlight is the number of requests that
                            etcd may work on at the same time.
                          format: int32
                          minimum: 1
                          type: integer
                        maxWait:
                          description: MaxWait is how long a request over the limit
                            is queued before it is rejected. Defaults to 1s.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration from 0s to 10s
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('10s')
                        name:
                          description: Name identifies the class in rules and metrics.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        observeOnly:
                          description: ObserveOnly counts what this class would queue
                            or reject. Its requests go on to the rules of other classes.
                          type: boolean
                        qps:
                          description: QPS is the rate of the token bucket, in requests
                            per second.
                          format: int32
                          minimum: 1
                          type: integer
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: set qps, maxInFlight or both
                        rule: has(self.qps) || has(self.maxInFlight)
                      - message: burst requires qps
                        rule: has(self.qps) || !has(self.burst)
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  memoryLimit:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      MemoryLimit is the memory limit of each gateway pod, at least 64Mi. Defaults to 128Mi. A tenant's ClusterScaler
                      may raise it.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be at least 64Mi
                      rule: quantity(string(self)).compareTo(quantity('64Mi')) >=
                        0
                  observeOnly:
                    description: ObserveOnly counts the requests that would be queued
                      or rejected, and passes all of them.
                    type: boolean
                  presets:
                    description: Presets add built-in classes and rules. A class or
                      rule of the same name replaces the preset's.
                    items:
                      description: EtcdQoSPreset names a built-in set of classes and
                        rules.
                      enum:
                      - Events
                      type: string
                    maxItems: 8
                    type: array
                    x-kubernetes-list-type: set
                  quota:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Quota is etcd's --quota-backend-bytes, for members
                      before etcd 3.6, which do not report it. Defaults to 2Gi.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  replicas:
                    default: 2
                    description: Replicas is the number of gateway pods. Each enforces
                      the limits by itself. Defaults to 2.
                    format: int32
                    maximum: 9
                    minimum: 2
                    type: integer
                  rules:
                    description: Rules assign requests to classes. A request that
                      matches no rule is not limited.
                    items:
                      description: EtcdQoSRule assigns the requests that match all
                        of its fields to a class.
                      properties:
                        class:
                          description: Class is the name of a class, which may be
                            a preset's.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        keysScannedAbove:
                          description: KeysScannedAbove matches if the request's ranges
                            held more keys than this when they were last requested.
                          format: int64
                          minimum: 1
                          type: integer
                        name:
                          description: Name identifies the rule in errors and metrics.
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        operations:
                          description: |-
                            Operations also match in either branch of a transaction, however nested. Defaults to Range, Put, DeleteRange
                            and Txn.
                          items:
                            description: EtcdOperation is a kind of etcd request that
                              can be limited.
                            enum:
                            - Range
                            - Put
                            - DeleteRange
                            - Txn
                            - Watch
                            - LeaseGrant
                            - Authenticate
                            type: string
                          maxItems: 7
                          type: array
                          x-kubernetes-list-type: set
                        prefixes:
                          description: Prefixes match an operation whose key or range
                            overlaps one of them. If unset, all keys match.
                          items:
                            maxLength: 256
                            minLength: 1
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                        priority:
                          description: 'Priority decides among matching rules: the
                            highest wins, and then the first name in alphabetical
                            order.'
                          format: int32
                          maximum: 100
                          minimum: 0
                          type: integer
                        quotaUsedAbovePercent:
                          description: QuotaUsedAbovePercent matches while the data
                            in use on a member exceeds this share of its quota.
                          format: int32
                          maximum: 99
                          minimum: 1
                          type: integer
                        responseSizeAbove:
                          anyOf:
                          - type: integer
                          - type: string
                          description: ResponseSizeAbove matches if the last response
                            to such a request was larger than this.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      required:
                      - class
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  tlsSecretRef:
                    description: |-
                      TLSSecretRef refers to a Secret with the gateway's serving certificate (tls.crt, tls.key) and the CA of its
                      clients (ca.crt). It is required for an imported cluster with https endpoints, and not used for a cluster that
                      Metapilot runs.
                    properties:
                      name:
                        description: Name is the name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                type: object
              imported:
                description: Imported connects to a cluster that runs elsewhere.
                properties:
                  allowMaintenance:
                    description: |-
                      AllowMaintenance permits defragmentation, moving the leader, and recovery from a NOSPACE alarm, which may
                      compact the history. Otherwise Metapilot only reads.
                    type: boolean
                  endpoints:
                    description: Endpoints are client URLs, such as https://10.0.0.1:2379.
                      Only these are dialed, so list every member.
                    items:
                      maxLength: 300
                      type: string
                    maxItems: 9
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - message: each endpoint must have the form https://host:port
                        or http://host:port
                      rule: self.all(e, e.matches('^https?://[^/@?# ]+:[0-9]+$'))
                    - message: all endpoints must use the same scheme
                      rule: self.all(e, e.startsWith('https:')) || self.all(e, e.startsWith('http:'))
                  secretRef:
                    description: SecretRef refers to a Secret with any of the keys
                      ca.crt, tls.crt, tls.key, username and password.
                    properties:
                      name:
                        description: Name is the name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                required:
                - endpoints
                type: object
              maintenance:
                default: {}
                description: Maintenance configures automatic repairs.
                properties:
                  defragmentAbovePercent:
                    default: 50
                    description: |-
                      DefragmentAbovePercent is the unused share of a member's database file above which it is defragmented, if
                      that frees at least 16Mi. 100 turns routine defragmentation off. Defaults to 50.
                    format: int32
                    maximum: 100
                    minimum: 10
                    type: integer
                  paused:
                    description: Paused stops membership changes, defragmentation
                      and clearing of alarms. The status stays current.
                    type: boolean
                  replaceAfter:
                    default: 10m
                    description: |-
                      ReplaceAfter is how long a member may be unhealthy before it is replaced. A member whose data is known to be
                      lost or corrupt is replaced at once, and one whose pod is ready is kept. Defaults to 10m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 10s, such as 10m
                      rule: duration(self) >= duration('10s')
                type: object
              managed:
                description: Managed runs a standalone cluster in the EtcdCluster's
                  namespace.
                properties:
                  deletionPolicy:
                    description: |-
                      DeletionPolicy is what deleting the EtcdCluster does to its volumes and CAs: Retain or Delete. If unset, they are
                      retained, and a new EtcdCluster of the same name adopts them.
                    enum:
                    - Delete
                    - Retain
                    - BackupAndDelete
                    type: string
                    x-kubernetes-validations:
                    - message: must be Retain or Delete
                      rule: self != 'BackupAndDelete'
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
                  image:
                    description: Image overrides the etcd image. It must contain the
                      specified version, with etcd on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  imagePullSecrets:
                    description: ImagePullSecrets name Secrets in the same namespace,
                      in addition to those of the master-operator.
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
                  initialData:
                    description: InitialData is Restore for a cluster that is rebuilt
                      from a backup. If unset, a new cluster starts empty.
                    enum:
                    - Empty
                    - Restore
                    type: string
                  members:
                    default: 3
                    description: 'Members is the number of members: 1, 3 or 5. Defaults
                      to 3.'
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 1, 3 or 5
                      rule: self in [1, 3, 5]
                  placement:
                    description: Placement decides where the members and their agents
                      run.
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
                              description: Key is the key of the taint. If unset,
                                operator Exists tolerates every taint.
                              maxLength: 317
                              type: string
                            operator:
                              description: Operator is Equal or Exists. If unset,
                                it is Equal.
                              enum:
                              - Equal
                              - Exists
                              type: string
                            tolerationSeconds:
                              description: TolerationSeconds is how long a pod stays
                                on a node with a NoExecute taint. If unset, it stays.
                              format: int64
                              type: integer
                            value:
                              description: Value is the value of the taint.
                              maxLength: 63
                              type: string
                          type: object
                          x-kubernetes-validations:
                          - message: operator Exists takes no value, and operator
                              Equal needs a key
                            rule: 'self.?operator.orValue(''Equal'') == ''Exists''
                              ? !has(self.value) || self.value.size() == 0 : has(self.key)
                              && self.key.size() > 0'
                          - message: tolerationSeconds needs effect NoExecute
                            rule: '!has(self.tolerationSeconds) || has(self.effect)
                              && self.effect == ''NoExecute'''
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
                  resources:
                    description: |-
                      Resources are the requests and limits of each member. Requests default to 100m CPU and 256Mi of memory; there are
                      no default limits.
                    properties:
                      limits:
                        description: Limits are the resource limits. Unset values
                          come from the preset.
                        properties:
                          cpu:
                            anyOf:
                            - type: integer
                            - type: string
                            description: CPU is in cores, such as 500m. At least 10m.
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          memory:
                            anyOf:
                            - type: integer
                            - type: string
                            description: Memory is in bytes, such as 512Mi. At least
                              32Mi.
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
                        description: Requests are the resource requests. Unset values
                          come from the preset.
                        properties:
                          cpu:
                            anyOf:
                            - type: integer
                            - type: string
                            description: CPU is in cores, such as 500m. At least 10m.
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          memory:
                            anyOf:
                            - type: integer
                            - type: string
                            description: Memory is in bytes, such as 512Mi. At least
                              32Mi.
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
                  storage:
                    default: {}
                    description: Storage configures the volume of each member. The
                      size can grow; the class is immutable.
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
                    - message: class is immutable
                      rule: '(has(self.class) ? self.class : '''') == (has(oldSelf.class)
                        ? oldSelf.class : '''')'
                    - message: size cannot be decreased, because volumes do not shrink
                      rule: '!has(self.size) || !has(oldSelf.size) || quantity(string(self.size)).compareTo(quantity(string(oldSelf.size)))
                        >= 0'
                  version:
                    description: |-
                      Version is an etcd 3.6 or 3.7 version, such as v3.6.14, or a 3.5 version from v3.5.32 on. Changing it restarts one
                      member at a time. The minor version can be raised by one, and cannot be lowered.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be an etcd 3.6 or 3.7 version with a leading v,
                        such as v3.6.14, or a 3.5 version from v3.5.32 on
                      rule: self.matches('^v3[.]([67][.](0|[1-9][0-9]{0,2})|5[.](3[2-9]|[4-9][0-9]))$')
                required:
                - version
                type: object
              monitoring:
                default: true
                description: |-
                  Monitoring exports the members' state as metrics of the master-operator. Whether the cluster is ready or stalled
                  is always exported. Defaults to true.
                type: boolean
              tenant:
                description: |-
                  Tenant marks an etcd of a TenantCluster, whose spec.etcd configures it. The master-operator creates an
                  EtcdCluster with the tenant's name, and one more for each dedicated etcd.
                properties:
                  resource:
                    description: Resource is set for a dedicated etcd, whose name
                      is that of the tenant, a dash and the resource. Immutable.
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
                  workloadDigest:
                    description: |-
                      WorkloadDigest is set by the master-operator. It identifies the pod template and the settings that it has derived
                      from the TenantCluster, and has stored in a ConfigMap in the tenant's namespace.
                    maxLength: 64
                    type: string
                type: object
                x-kubernetes-validations:
                - message: tenant.resource is immutable; create a new EtcdCluster
                  rule: has(self.resource) == has(oldSelf.resource)
            type: object
            x-kubernetes-validations:
            - message: set exactly one of tenant, managed and imported
              rule: '[has(self.tenant), has(self.managed), has(self.imported)].exists_one(x,
                x)'
            - message: an EtcdCluster cannot change between tenant, managed and imported;
                create a new one
              rule: has(self.tenant) == has(oldSelf.tenant) && has(self.managed) ==
                has(oldSelf.managed)
          status:
            description: Status is the observed state.
            properties:
              bootstrapped:
                description: Bootstrapped is true once no member can form a new cluster
                  without data. Clients are admitted only then.
                type: boolean
              conditions:
                description: |-
                  Conditions report the health of the cluster. Ready is true while it accepts writes, has its data and is not
                  Stalled. Available only reports whether it serves reads.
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
              dataLoss:
                description: |-
                  DataLoss is set once the cluster has served a revision below the recorded one. It stays until the identity
                  changes, because new writes would otherwise hide the loss.
                properties:
                  expected:
                    description: Expected is the identity that was recorded.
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
                  revision:
                    description: Revision is the lower revision that the cluster served.
                    format: int64
                    type: integer
                required:
                - expected
                - revision
                type: object
              desiredMembers:
                description: DesiredMembers is the number of members that the cluster
                  is working toward.
                format: int32
                type: integer
              disruption:
                description: |-
                  Disruption is the change that takes a member out of service now: ScalingUp, ScalingDown, ReplacingMember or
                  Defragmenting. Rollouts and resizes restart no healthy member while it is set.
                enum:
                - ScalingUp
                - ScalingDown
                - ReplacingMember
                - Defragmenting
                type: string
              endpoints:
                description: Endpoints are the client URLs of the voting members.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              features:
                description: Features reports the state of monitoring, backup and
                  inspections.
                items:
                  description: EtcdFeature is the state of monitoring, backup or inspections.
                  properties:
                    message:
                      description: Message explains the state.
                      type: string
                    name:
                      description: Name is Monitoring, Backup or Inspections.
                      type: string
                    state:
                      description: State is Disabled, Pending, Healthy or Failing.
                      type: string
                  required:
                  - name
                  - state
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              gateway:
                description: Gateway is the state of the gateway.
                properties:
                  backends:
                    description: Backends are the other clusters to which the gateway
                      connects, because of a migration.
                    items:
                      description: EtcdGatewayBackend is a cluster to which a gateway
                        connects besides its own.
                      properties:
                        cluster:
                          description: Cluster is the name of the EtcdCluster.
                          type: string
                        endpoints:
                          description: Endpoints are its client URLs.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - cluster
                      - endpoints
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  caDigest:
                    description: CADigest identifies the signing CA and the trust
                      bundle, once all replicas have loaded them.
                    type: string
                  configVersion:
                    description: ConfigVersion identifies the configuration that the
                      replicas should have. It only increases.
                    format: int64
                    type: integer
                  endpoint:
                    description: Endpoint is the URL for clients.
                    type: string
                  membersInUse:
                    description: MembersInUse is the highest number of members to
                      which a replica may send requests.
                    format: int32
                    type: integer
                  message:
                    description: Message explains a phase other than Ready.
                    type: string
                  observedGeneration:
                    description: ObservedGeneration is the metadata.generation that
                      this status describes.
                    format: int64
                    type: integer
                  phase:
                    description: Phase is Pending, Degraded, Ready, Stopped or Removing.
                    type: string
                  replicas:
                    description: Replicas lists the gateway's pods.
                    items:
                      description: EtcdGatewayReplica is the state of a gateway pod.
                      properties:
                        applied:
                          description: Applied is true if the replica has confirmed
                            the current configuration.
                          type: boolean
                        configVersion:
                          description: ConfigVersion identifies the configuration
                            that the replica has confirmed.
                          format: int64
                          type: integer
                        message:
                          description: Message is what is wrong with the replica.
                          type: string
                        name:
                          description: Name is the name of the pod.
                          type: string
                        ready:
                          description: Ready is true if the pod receives new connections.
                          type: boolean
                      required:
                      - applied
                      - name
                      - ready
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  routes:
                    description: Routes are the keys that a migration has moved.
                    items:
                      description: EtcdGatewayRoute names the cluster that stores
                        the keys with a prefix.
                      properties:
                        cluster:
                          description: Cluster is the name of the EtcdCluster. After
                            a rollback it is the gateway's own.
                          type: string
                        minRevision:
                          description: MinRevision is the lowest revision from which
                            a watch may start. Clients with an earlier one list again.
                          format: int64
                          type: integer
                        prefix:
                          description: Prefix is empty for all keys that no other
                            route covers.
                          type: string
                      required:
                      - cluster
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              hibernated:
                description: |-
                  Hibernated is true while the cluster's tenant hibernates. The members are stopped, and nothing is repaired,
                  backed up or inspected.
                type: boolean
              identity:
                description: Identity is recorded once the cluster has served.
                properties:
                  clusterID:
                    description: ClusterID is etcd's cluster ID in hexadecimal. A
                      restore changes it.
                    type: string
                  id:
                    description: ID stays the same across restores and member replacements.
                      Backups carry it.
                    type: string
                  revision:
                    description: Revision is the last known revision. A cluster that
                      reports a lower one has lost data.
                    format: int64
                    type: integer
                required:
                - id
                type: object
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              leader:
                description: Leader is the name of the leader.
                type: string
              lock:
                description: Lock is held by the operation that has stopped the cluster.
                  No repairs are made meanwhile.
                properties:
                  kind:
                    description: Kind is the kind of the operation's object.
                    type: string
                  name:
                    description: Name is its name.
                    type: string
                  uid:
                    description: UID is its UID.
                    type: string
                required:
                - kind
                - name
                - uid
                type: object
              members:
                description: Members lists the members.
                items:
                  description: EtcdMember is the state of an etcd member.
                  properties:
                    alarms:
                      description: 'Alarms are the member''s active alarms: NOSPACE
                        or CORRUPT.'
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    dbSizeBytes:
                      description: DBSizeBytes is the size of the database file.
                      format: int64
                      type: integer
                    dbSizeInUseBytes:
                      description: DBSizeInUseBytes is the part of the file that holds
                        data.
                      format: int64
                      type: integer
                    endpoint:
                      description: Endpoint is the client URL.
                      type: string
                    healthy:
                      description: Healthy is true if the member responds, has a leader
                        and has caught up.
                      type: boolean
                    id:
                      description: ID is the member ID in hexadecimal.
                      type: string
                    message:
                      description: Message is why the member is not healthy.
                      type: string
                    name:
                      description: Name is the member's name, which is also that of
                        its pod.
                      type: string
                    node:
                      description: Node is the node of the member's pod.
                      type: string
                    role:
                      description: Role is Leader, Follower, Learner or Unknown.
                      type: string
                    unhealthySince:
                      description: UnhealthySince is when the member was first seen
                        unhealthy.
                      format: date-time
                      type: string
                    version:
                      description: Version is the etcd version.
                      type: string
                    zone:
                      description: Zone is the zone of that node.
                      type: string
                  required:
                  - healthy
                  - name
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              namespace:
                description: Namespace is where the members run. It is empty for an
                  imported cluster.
                type: string
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              operations:
                description: Operations are the migrations and mirrors that use the
                  cluster. An entry whose object is gone has no effect.
                items:
                  description: EtcdOperationClaim names an operation that uses a running
                    cluster.
                  properties:
                    kind:
                      description: Kind is the kind of the operation's object.
                      type: string
                    name:
                      description: Name is its name.
                      type: string
                    readOnly:
                      description: ReadOnly is true if the operation only reads. It
                        then excludes neither another such operation nor a restore.
                      type: boolean
                    uid:
                      description: UID is its UID.
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              readyMembers:
                description: ReadyMembers is the number of healthy and desired members,
                  such as "3/3".
                type: string
              replicas:
                description: |-
                  Replicas is the number of pods that the StatefulSet needs now. It follows the desired number of members one step
                  at a time, and is 0 while a restore replaces the data.
                format: int32
                type: integer
              rollingOut:
                description: RollingOut is true while members wait for a restart,
                  because of a new pod template or size.
                type: boolean
              serves:
                description: |-
                  Serves is the TenantCluster whose data a migration has moved to this cluster. The cluster hibernates with that
                  tenant, and its backups include the tenant's CAs and keys.
                type: string
              templateHistoryDigest:
                description: |-
                  TemplateHistoryDigest is the digest of the template history on the headless Service. A deleted StatefulSet is
                  recreated from that copy only if it matches.
                type: string
              version:
                description: Version is the lowest version among the members.
                type: string
              volumeSize:
                anyOf:
                - type: integer
                - type: string
                description: |-
                  VolumeSize is the size of the smallest volume of a voting member, which is less than storage.size if it could not
                  be expanded. It is absent while no volume is bound.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              wakeTime:
                description: WakeTime is when the last hibernation ended.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 50 characters and no dots, because
            it is part of pod names
          rule: 'self.metadata.name.size() <= (has(self.spec.tenant) && has(self.spec.tenant.resource)
            ? 57 : 50) && !self.metadata.name.contains(''.'')'
        - message: a dedicated etcd must be named after its tenant and spec.tenant.resource,
            such as demo-events
          rule: '!has(self.spec.tenant) || !has(self.spec.tenant.resource) || self.metadata.name.endsWith(''-''
            + self.spec.tenant.resource)'
    served: true
    storage: true
    subresources:
      status: {}
