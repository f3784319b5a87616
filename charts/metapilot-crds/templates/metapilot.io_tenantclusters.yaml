---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.21.0
    helm.sh/resource-policy: keep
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
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'TenantCluster is one hosted control plane: an etcd cluster,
          API servers, a controller manager and a scheduler in a namespace of their
          own.'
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
            description: TenantClusterSpec is what the user wants of a tenant.
            properties:
              apiServer:
                description: APIServer holds what is special about the API servers.
                properties:
                  extraArgs:
                    description: ExtraArgs are flags beside those that Metapilot sets.
                      They are checked against the flags that the component's version
                      knows.
                    items:
                      description: Arg is a flag of a program.
                      properties:
                        name:
                          description: Name of the flag without the leading dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: write the flag's name without the leading dashes
                              and without =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value of the flag; write "true" for a switch.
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
                    description: Image replaces the component's image. It must hold
                      the tenant's version, with the component on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: write an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                type: object
              certificates:
                default: {}
                description: Certificates says how long certificates are valid.
                properties:
                  leafValidity:
                    default: 8760h
                    description: LeafValidity is how long a certificate that is no
                      authority is valid, from 1h to 8760h (one year).
                    type: string
                    x-kubernetes-validations:
                    - message: write a duration from 1h to 8760h (one year)
                      rule: duration(self) >= duration('1h') && duration(self) <=
                        duration('8760h')
                  renewBefore:
                    description: RenewBefore is how long before its end a certificate
                      is replaced; a third of its validity if left out.
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'certificates.renewBefore: write at least 10m and at most
                    two thirds of certificates.leafValidity'
                  rule: '!has(self.renewBefore) || (duration(self.renewBefore) >=
                    duration(''10m'') && duration(self.renewBefore).getSeconds() *
                    3 <= duration(self.leafValidity).getSeconds() * 2)'
              controlPlaneEndpoint:
                description: ControlPlaneEndpoint is where clients reach the API servers.
                  The operator fills it in; it cannot be changed afterwards.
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
                description: ControllerManager holds what is special about the controller
                  manager.
                properties:
                  extraArgs:
                    description: ExtraArgs are flags beside those that Metapilot sets.
                      They are checked against the flags that the component's version
                      knows.
                    items:
                      description: Arg is a flag of a program.
                      properties:
                        name:
                          description: Name of the flag without the leading dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: write the flag's name without the leading dashes
                              and without =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value of the flag; write "true" for a switch.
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
                    description: Image replaces the component's image. It must hold
                      the tenant's version, with the component on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: write an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                type: object
              etcd:
                default: {}
                description: Etcd is the tenant's store.
                properties:
                  extraArgs:
                    description: ExtraArgs are flags for etcd beside those that Metapilot
                      sets.
                    items:
                      description: Arg is a flag of a program.
                      properties:
                        name:
                          description: Name of the flag without the leading dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: write the flag's name without the leading dashes
                              and without =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value of the flag; write "true" for a switch.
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
                    description: Image replaces the image of etcd. It must hold the
                      given version, with etcd on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: write an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                  members:
                    default: 1
                    description: 'Members is the number of members: 1, or 3 to survive
                      the loss of one. It cannot be changed.'
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write 1 member, or 3 to survive the loss of one
                      rule: self in [1, 3]
                    - message: 'etcd.members cannot be changed yet: create another
                        TenantCluster'
                      rule: self == oldSelf
                  storage:
                    default: {}
                    description: Storage of each member. It cannot be changed.
                    properties:
                      class:
                        description: Class is the StorageClass; empty for the default
                          one of the meta cluster.
                        maxLength: 253
                        type: string
                      size:
                        anyOf:
                        - type: integer
                        - type: string
                        default: 8Gi
                        description: Size of the volume. Twice the quota of the database
                          (2Gi) and some is a good start.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: write at least 1Gi, as a string such as 8Gi
                          rule: type(self) == string && isQuantity(self) && quantity(self).compareTo(quantity('1Gi'))
                            >= 0
                    type: object
                    x-kubernetes-validations:
                    - message: 'etcd.storage cannot be changed, because a StatefulSet''s
                        volume claims cannot: create another TenantCluster'
                      rule: self == oldSelf
                  version:
                    description: |-
                      Version of etcd, such as v3.6.14. It may change within 3.6. If it is left out, a tenant keeps the version that it runs, and a new one gets
                      the newest that the operator was given an image for, or else v3.6.8.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write a version of etcd 3.6 with a leading v, such
                        as v3.6.14
                      rule: self.matches('^v3[.]6[.][0-9]+$')
                type: object
              expose:
                default:
                  type: ClusterIP
                description: Expose says how clients reach the API servers.
                properties:
                  hostname:
                    description: Hostname is the DNS name or IP address that clients
                      use; the API servers' certificate holds for it.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: write a DNS name in lower case or an IP address, without
                        scheme and port
                      rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') || isIP(self)
                  type:
                    default: ClusterIP
                    description: Type is ClusterIP or NodePort.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write ClusterIP (clients inside the meta cluster) or
                        NodePort (clients outside)
                      rule: self in ['ClusterIP', 'NodePort']
                type: object
                x-kubernetes-validations:
                - message: 'expose.type NodePort needs expose.hostname: write the
                    name or address under which clients reach the meta cluster''s
                    nodes'
                  rule: self.type != 'NodePort' || (has(self.hostname) && self.hostname.size()
                    > 0)
                - message: 'expose cannot be changed, because kubeconfigs name the
                    endpoint: create another TenantCluster'
                  rule: self == oldSelf
              imagePullSecrets:
                description: ImagePullSecrets name Secrets with registry credentials
                  in the namespace of the TenantCluster. The operator copies them
                  to the tenant's namespace.
                items:
                  description: PullSecretRef names an image pull secret.
                  properties:
                    name:
                      description: Name of a Secret of type kubernetes.io/dockerconfigjson.
                      maxLength: 200
                      type: string
                      x-kubernetes-validations:
                      - message: write the name of a Secret in the namespace of the
                          TenantCluster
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
                description: ImageRepository replaces registry.k8s.io, or the images
                  that the operator is configured with, for this tenant.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: write a registry with an optional path, without scheme,
                    tag or trailing slash, such as registry.example.org/k8s
                  rule: self.matches('^([a-zA-Z0-9][a-zA-Z0-9.-]*(:[0-9]+)?(/[a-z0-9][a-z0-9._-]*)*)?$')
              network:
                default: {}
                description: Network of the tenant's own nodes, pods and Services.
                  It cannot be changed.
                properties:
                  clusterDomain:
                    default: cluster.local
                    description: ClusterDomain is the DNS domain of Services.
                    maxLength: 100
                    type: string
                    x-kubernetes-validations:
                    - message: write a DNS domain in lower case, such as cluster.local
                      rule: self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')
                  podCIDRs:
                    default:
                    - 10.244.0.0/16
                    description: 'PodCIDRs are the ranges of pod addresses: one, or
                      one for each IP family.'
                    items:
                      description: CIDR is a range of addresses.
                      maxLength: 43
                      type: string
                      x-kubernetes-validations:
                      - message: write a range of addresses such as 10.96.0.0/16
                        rule: isCIDR(self)
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  serviceCIDRs:
                    default:
                    - 10.96.0.0/16
                    description: 'ServiceCIDRs are the ranges of Service addresses:
                      one, or one for each IP family.'
                    items:
                      description: CIDR is a range of addresses.
                      maxLength: 43
                      type: string
                      x-kubernetes-validations:
                      - message: write a range of addresses such as 10.96.0.0/16
                        rule: isCIDR(self)
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
                x-kubernetes-validations:
                - message: 'network cannot be changed in a living cluster: create
                    another TenantCluster'
                  rule: self == oldSelf
              replicas:
                default: 1
                description: Replicas is the number of API servers; sizing may have
                  decided for more, and never for fewer.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: write a number of API servers from 1 to 9
                  rule: self >= 1 && self <= 9
              scheduler:
                description: Scheduler holds what is special about the scheduler.
                properties:
                  extraArgs:
                    description: ExtraArgs are flags beside those that Metapilot sets.
                      They are checked against the flags that the component's version
                      knows.
                    items:
                      description: Arg is a flag of a program.
                      properties:
                        name:
                          description: Name of the flag without the leading dashes.
                          maxLength: 100
                          type: string
                          x-kubernetes-validations:
                          - message: write the flag's name without the leading dashes
                              and without =value, such as event-ttl
                            rule: self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')
                        value:
                          description: Value of the flag; write "true" for a switch.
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
                    description: Image replaces the component's image. It must hold
                      the tenant's version, with the component on its PATH.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: write an image reference without scheme or spaces,
                        such as registry.example.org/name:tag
                      rule: self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')
                type: object
              sizing:
                description: 'Sizing belongs to the ClusterScaler: replicas and resources
                  that it has decided. Leave it out of Git.'
                properties:
                  apiServer:
                    description: ComponentSizing is the decided size of a stateless
                      component.
                    properties:
                      replicas:
                        description: Replicas is the number of pods.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number of replicas from 1 to 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources of one container.
                        properties:
                          limits:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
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
                        description: 'RestartedAt: pods that are older are replaced,
                          one after the other, the new one first.'
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: write a time such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                  controllerManager:
                    description: ComponentSizing is the decided size of a stateless
                      component.
                    properties:
                      replicas:
                        description: Replicas is the number of pods.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number of replicas from 1 to 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources of one container.
                        properties:
                          limits:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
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
                        description: 'RestartedAt: pods that are older are replaced,
                          one after the other, the new one first.'
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: write a time such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                  etcd:
                    description: EtcdSizing is the decided size of each etcd member.
                    properties:
                      resources:
                        description: Resources of one container.
                        properties:
                          limits:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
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
                    description: ComponentSizing is the decided size of a stateless
                      component.
                    properties:
                      replicas:
                        description: Replicas is the number of pods.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number of replicas from 1 to 9
                          rule: self >= 1 && self <= 9
                      resources:
                        description: Resources of one container.
                        properties:
                          limits:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
                              rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                                >= 0'
                          requests:
                            description: Amounts of resources. What is left out stays
                              as the preset has it.
                            properties:
                              cpu:
                                anyOf:
                                - type: integer
                                - type: string
                                description: CPU in cores, such as 500m.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              memory:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Memory in bytes, such as 512Mi.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            type: object
                            x-kubernetes-validations:
                            - message: 'cpu: write at least 10m'
                              rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                                >= 0'
                            - message: 'memory: write at least 32Mi'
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
                        description: 'RestartedAt: pods that are older are replaced,
                          one after the other, the new one first.'
                        format: date-time
                        type: string
                        x-kubernetes-validations:
                        - message: write a time such as 2026-12-01T08:00:00Z
                          rule: self > timestamp('1970-01-01T00:00:00Z')
                    type: object
                type: object
              version:
                description: Version of Kubernetes, such as v1.36.3. It may be raised
                  by one minor version at a time and never lowered by one.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: write a version of Kubernetes 1.35 or 1.36 with a leading
                    v, such as v1.36.3
                  rule: self.matches('^v1[.](35|36)[.][0-9]+$')
                - message: 'the minor version may stay or go up by one: write the
                    next one first; it cannot go down'
                  rule: '!self.matches(''^v1[.][0-9]+[.][0-9]+$'') || !oldSelf.matches(''^v1[.][0-9]+[.][0-9]+$'')
                    || (int(self.split(''.'')[1]) - int(oldSelf.split(''.'')[1]))
                    in [0, 1]'
            required:
            - version
            type: object
            x-kubernetes-validations:
            - message: 'controlPlaneEndpoint cannot be changed once it is set, because
                kubeconfigs name it: leave it as it is, or create another TenantCluster'
              rule: '!has(oldSelf.controlPlaneEndpoint) || oldSelf.controlPlaneEndpoint
                == self.?controlPlaneEndpoint.orValue(oldSelf.controlPlaneEndpoint)'
          status:
            description: TenantClusterStatus is how the tenant is.
            properties:
              certificates:
                description: Certificates are those that end first, one for each authority.
                items:
                  description: CertificateStatus is how long a certificate is valid.
                  properties:
                    name:
                      type: string
                    notAfter:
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
              etcd:
                description: EtcdStatus is how etcd is.
                properties:
                  leader:
                    description: Leader is the pod of the leader.
                    type: string
                  members:
                    description: Members that are wanted.
                    format: int32
                    type: integer
                  readyMembers:
                    description: ReadyMembers is the number of members that answer,
                      such as "3/3".
                    type: string
                  version:
                    description: Version of etcd that the members run, or are being
                      updated to.
                    type: string
                type: object
              externalManagedControlPlane:
                description: 'ExternalManagedControlPlane is always true: no machine
                  of the tenant runs its control plane (Cluster API''s contract).'
                type: boolean
              initialization:
                description: Initialization follows Cluster API's contract.
                properties:
                  controlPlaneInitialized:
                    type: boolean
                type: object
              kubeconfigSecretRef:
                description: KubeconfigSecretRef names the Secret with the administrator's
                  kubeconfig, beside the TenantCluster.
                properties:
                  name:
                    type: string
                required:
                - name
                type: object
              namespace:
                description: Namespace in which the tenant runs.
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status is about.
                format: int64
                type: integer
              readyReplicas:
                description: ReadyReplicas is the number of API servers that are ready.
                format: int32
                type: integer
              replicas:
                description: Replicas is the number of API servers.
                format: int32
                type: integer
              selector:
                description: Selector selects the API servers' pods, as the scale
                  subresource wants it.
                type: string
              sizes:
                description: 'Sizes are those that the components'' pods should have:
                  the preset''s, and what sizing says in their place.'
                items:
                  description: ComponentSize is the size of one component.
                  properties:
                    name:
                      type: string
                    replicas:
                      description: Replicas is the number of pods.
                      format: int32
                      type: integer
                    size:
                      description: Size of each of them.
                      properties:
                        limits:
                          description: Quantities are CPU and memory; what is left
                            out is none.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                          type: object
                        replicas:
                          description: Replicas is how many pods have it; left out
                            where their number is not decided.
                          format: int32
                          type: integer
                        requests:
                          description: Quantities are CPU and memory; what is left
                            out is none.
                          properties:
                            cpu:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            memory:
                              anyOf:
                              - type: integer
                              - type: string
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
              version:
                description: Version that all API servers run.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name becomes part of a namespace''s name: write at most
            50 characters and no dot'
          rule: self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
