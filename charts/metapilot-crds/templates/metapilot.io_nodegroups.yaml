---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: nodegroups.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: NodeGroup
    listKind: NodeGroupList
    plural: nodegroups
    singular: nodegroup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.nodes
      name: Nodes
      type: integer
    - jsonPath: .status.unhealthy
      name: Unhealthy
      type: integer
    - jsonPath: .status.needed
      name: Needed
      type: integer
    - jsonPath: .status.removable
      name: Removable
      type: integer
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
        description: |-
          NodeGroup manages a set of similar nodes of the meta cluster: their labels and taints, their number, and their
          replacement. Machines come from Cluster API or a node autoscaler, and nodes are emptied by NodeOperations.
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
              catchAll:
                description: |-
                  CatchAll selects the nodes that run control planes and are in no other group, whatever their size. Such a group
                  moves single pods, but labels and drains no node. Its packing is the default for groups that have none, and its
                  placeholders also serve packed groups without a provider.
                type: boolean
              headroom:
                description: Headroom is capacity that is kept free.
                properties:
                  cpu:
                    anyOf:
                    - type: integer
                    - type: string
                    description: CPU is the request of each.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  gpus:
                    description: GPUs is the number of the template's GPUs that each
                      requests.
                    format: int32
                    minimum: 1
                    type: integer
                  memory:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Memory is the request of each.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  pods:
                    default: 1
                    description: Pods is the number of pods. Defaults to 1.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: set cpu, memory or gpus
                  rule: has(self.cpu) || has(self.memory) || has(self.gpus)
              maxNodes:
                description: MaxNodes is the number of nodes beyond which none is
                  requested. Required unless catchAll is set.
                format: int32
                maximum: 5000
                minimum: 1
                type: integer
              minNodes:
                description: MinNodes is the smallest number of nodes. Defaults to
                  0.
                format: int32
                minimum: 0
                type: integer
              monthlyNodePrice:
                description: MonthlyNodePrice is what one node costs in a month, in
                  whole units of a currency that all groups share.
                format: int32
                minimum: 0
                type: integer
              packing:
                description: |-
                  Packing lowers the CPU requests on the group's nodes to each pod's mean usage plus headroom for its variation,
                  and moves pods off hot nodes. Defaults to that of the catch-all group, if there is one.
                properties:
                  hotPercent:
                    default: 95
                    description: |-
                      HotPercent is the summed usage of a node's pods, as a share of its allocatable CPU or memory, from which pods are
                      moved off it. Defaults to 95.
                    format: int32
                    maximum: 100
                    minimum: 20
                    type: integer
                  mode:
                    default: DryRun
                    description: Mode is Auto, DryRun (measure and report only) or
                      "Off". Defaults to DryRun.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                  targetPercent:
                    default: 90
                    description: |-
                      TargetPercent is the share of a node's allocatable memory from which its requests make it full, so that new pods
                      prefer other nodes. Moves off hot nodes and scale-in also keep a node's usage below this share. CPU requests may
                      fill a node. Defaults to 90.
                    format: int32
                    maximum: 100
                    minimum: 20
                    type: integer
                  window:
                    default: 5m
                    description: Window is the period over which a node's CPU usage
                      is averaged. Shorter spikes are ignored. Defaults to 5m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration from 20s to 15m
                      rule: duration(self) >= duration('20s') && duration(self) <=
                        duration('15m')
                type: object
                x-kubernetes-validations:
                - message: targetPercent (90 by default) must not exceed hotPercent
                    (95 by default)
                  rule: self.targetPercent <= self.hotPercent
              paused:
                description: Paused stops all changes, and cancels the group's NodeOperations.
                  Its nodes are no longer packed.
                type: boolean
              provider:
                description: Provider adds and removes machines. If unset, the group
                  only reports the nodes that it needs or could free.
                properties:
                  machineDeployment:
                    description: MachineDeployment is a Cluster API MachineDeployment
                      in the meta cluster, whose replicas the group controls.
                    properties:
                      name:
                        description: Name is its name.
                        maxLength: 63
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                        type: string
                      namespace:
                        description: Namespace is its namespace. Defaults to that
                          of the NodeGroup.
                        maxLength: 63
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                        type: string
                    required:
                    - name
                    type: object
                  placeholders:
                    description: Placeholders publishes demand as pods of low priority,
                      for which cluster-autoscaler or Karpenter add nodes.
                    properties:
                      image:
                        default: registry.k8s.io/pause:3.10
                        description: Image is their image, which must run until it
                          is stopped. Defaults to registry.k8s.io/pause:3.10.
                        maxLength: 512
                        minLength: 1
                        type: string
                    type: object
                type: object
                x-kubernetes-validations:
                - message: set exactly one of machineDeployment and placeholders
                  rule: has(self.machineDeployment) != has(self.placeholders)
              repair:
                default: {}
                description: Repair replaces nodes that are not Ready.
                properties:
                  after:
                    default: 10m
                    description: After is how long a node must have been not Ready.
                      Defaults to 10m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1s
                      rule: duration(self) >= duration('1s')
                  maxUnhealthyPercent:
                    default: 20
                    description: |-
                      MaxUnhealthyPercent is the share of the group's nodes, or of all nodes, that may be not Ready, rounded up to whole
                      nodes. Above it the breaker opens, and the group drains no node. Defaults to 20.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  mode:
                    default: Auto
                    description: Mode is Auto, DryRun (report only) or "Off". Defaults
                      to Auto.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              rollout:
                default: {}
                description: Rollout paces changes of the template's labels and taints.
                properties:
                  batchSize:
                    default: 10
                    description: BatchSize is the number of nodes in each further
                      batch. Defaults to 10.
                    format: int32
                    minimum: 1
                    type: integer
                  canaries:
                    default: 1
                    description: Canaries is the number of nodes in the first batch.
                      Defaults to 1.
                    format: int32
                    minimum: 1
                    type: integer
                  soak:
                    default: 2m
                    description: Soak is how long each batch is watched. If its nodes
                      or their pods fail, all nodes are reverted. Defaults to 2m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1s
                      rule: duration(self) >= duration('1s')
                type: object
              scaleIn:
                default: {}
                description: ScaleIn removes nodes whose pods fit on the others.
                properties:
                  after:
                    default: 10m
                    description: After is how long a node must have been removable.
                      Defaults to 10m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1s
                      rule: duration(self) >= duration('1s')
                  belowPercent:
                    default: 50
                    description: BelowPercent is the share of a node's CPU and memory
                      below which its requests must be. Defaults to 50.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  mode:
                    default: DryRun
                    description: Mode is Auto, DryRun (report only) or "Off". Defaults
                      to DryRun.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              scaleOut:
                default: {}
                description: ScaleOut adds nodes for unschedulable control-plane pods,
                  blocked scale-ups, headroom and minNodes.
                properties:
                  mode:
                    default: Auto
                    description: Mode is Auto, DryRun (report only) or "Off". Defaults
                      to Auto.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                  timeout:
                    default: 15m
                    description: Timeout is how long the provider may take to add
                      or remove a node. Defaults to 15m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration of at least 1s
                      rule: duration(self) >= duration('1s')
                type: object
              selector:
                description: |-
                  Selector selects the nodes, by labels that they have when they join. No node may be in two groups. It must not be
                  empty unless catchAll is set.
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to a set of values.
                            Valid operators are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: |-
                            values is an array of string values. If the operator is In or NotIn,
                            the values array must be non-empty. If the operator is Exists or DoesNotExist,
                            the values array must be empty. This array is replaced during a strategic
                            merge patch.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              template:
                description: Template describes a node of the group. Required unless
                  catchAll is set.
                properties:
                  architecture:
                    default: amd64
                    description: Architecture is amd64 or arm64. Defaults to amd64.
                    enum:
                    - amd64
                    - arm64
                    type: string
                  cpu:
                    anyOf:
                    - type: integer
                    - type: string
                    description: CPU is the allocatable CPU of a node.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  gpu:
                    description: GPU describes a node's GPUs.
                    properties:
                      count:
                        description: Count is the number of GPUs.
                        format: int32
                        minimum: 1
                        type: integer
                      resource:
                        default: nvidia.com/gpu
                        description: Resource is the name of the extended resource.
                          Defaults to nvidia.com/gpu.
                        maxLength: 253
                        pattern: ^[a-z0-9.-]+/[A-Za-z0-9._-]+$
                        type: string
                    required:
                    - count
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels are set on every node. Other labels are left
                      alone.
                    maxProperties: 32
                    type: object
                  memory:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Memory is the allocatable memory of a node.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  taints:
                    description: Taints are set on every node. Other taints are left
                      alone.
                    items:
                      description: NodeGroupTaint is a taint that evicts no pod.
                      properties:
                        effect:
                          description: Effect is NoSchedule or PreferNoSchedule. NoExecute
                            would evict pods regardless of disruption budgets and
                            quorum.
                          enum:
                          - NoSchedule
                          - PreferNoSchedule
                          type: string
                        key:
                          description: Key is the key of the taint.
                          maxLength: 317
                          type: string
                        value:
                          description: Value is the value of the taint.
                          maxLength: 63
                          type: string
                      required:
                      - effect
                      - key
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - key
                    - effect
                    x-kubernetes-list-type: map
                required:
                - cpu
                - memory
                type: object
                x-kubernetes-validations:
                - message: cpu and memory must be positive
                  rule: quantity(string(self.cpu)).isGreaterThan(quantity('0')) &&
                    quantity(string(self.memory)).isGreaterThan(quantity('0'))
              upgrade:
                default: {}
                description: Upgrade replaces the outdated Machines of a MachineDeployment
                  with the rollout strategy OnDelete.
                properties:
                  mode:
                    default: Auto
                    description: Mode is Auto, DryRun (report only) or "Off". Defaults
                      to Auto.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
            type: object
            x-kubernetes-validations:
            - message: minNodes must not exceed maxNodes
              rule: self.?minNodes.orValue(0) <= self.?maxNodes.orValue(0)
            - message: selector, template and maxNodes are required unless catchAll
                is set
              rule: self.?catchAll.orValue(false) || has(self.selector) && has(self.template)
                && has(self.maxNodes)
            - message: catchAll cannot be combined with template, maxNodes, headroom
                or provider.machineDeployment
              rule: '!self.?catchAll.orValue(false) || !(has(self.template) || has(self.maxNodes)
                || has(self.headroom) || self.?provider.machineDeployment.hasValue())'
          status:
            description: Status is the observed state.
            properties:
              backoffs:
                description: Backoffs lists the operations that are not repeated for
                  a while.
                items:
                  description: NodeGroupBackoff delays the repetition of an operation
                    on a node.
                  properties:
                    component:
                      description: Component is the tenant component that was moved
                        off the node, as namespace/name. If unset, a drain has failed.
                      type: string
                    message:
                      description: Message describes the failure.
                      type: string
                    node:
                      description: Node is the name of the node.
                      type: string
                    until:
                      description: Until is when the backoff ends.
                      format: date-time
                      type: string
                  required:
                  - node
                  - until
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              breakerClosesAt:
                description: BreakerClosesAt is when drains resume, after enough nodes
                  have recovered.
                format: date-time
                type: string
              conditions:
                description: Conditions are Ready, Reconciling, Stalled, NodesSelected,
                  NodesHealthy and CapacityAvailable.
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
              demand:
                description: Demand describes the first 10 pods that the needed nodes
                  are for.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              needed:
                description: Needed is the number of nodes that the group lacks, whether
                  or not they have been requested.
                format: int32
                type: integer
              nodeUsage:
                description: NodeUsage is how full the nodes are, and what limits
                  them.
                properties:
                  cpuPercent:
                    description: CPUPercent is the requested share of the allocatable
                      CPU.
                    format: int32
                    type: integer
                  limitedBy:
                    description: LimitedBy is the limit with the highest share, which
                      decides how many nodes are needed.
                    enum:
                    - CPU
                    - Memory
                    - Pods
                    - Volumes
                    type: string
                  memoryPercent:
                    description: MemoryPercent is the requested share of the allocatable
                      memory.
                    format: int32
                    type: integer
                  podsPercent:
                    description: PodsPercent is the used share of the kubelets' maxPods.
                    format: int32
                    type: integer
                  remedy:
                    description: Remedy is how to need fewer nodes.
                    type: string
                  volumesPercent:
                    description: VolumesPercent is the used share of the attachment
                      limit of the fullest CSI driver; 0 if none has a limit.
                    format: int32
                    type: integer
                required:
                - cpuPercent
                - limitedBy
                - memoryPercent
                - podsPercent
                - volumesPercent
                type: object
              nodes:
                description: Nodes is the number of selected nodes.
                format: int32
                type: integer
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              outdated:
                description: Outdated is the number of nodes whose Machine differs
                  from the MachineDeployment.
                format: int32
                type: integer
              packing:
                description: Packing is what has been measured for spec.packing.
                properties:
                  estimatedNodes:
                    description: |-
                      EstimatedNodes is about how many nodes the pods need once they are packed. Unset until most of the
                      autoscaled containers have enough usage history.
                    format: int32
                    type: integer
                  fullNodes:
                    description: FullNodes is the number of nodes that new pods should
                      avoid. In a dry run they are not tainted.
                    format: int32
                    type: integer
                  hotNodes:
                    description: HotNodes is the number of nodes above hotPercent.
                    format: int32
                    type: integer
                  measuredNodes:
                    description: MeasuredNodes is the number of nodes with fresh CPU
                      usage.
                    format: int32
                    type: integer
                  mode:
                    description: Mode is the mode in effect, which may be that of
                      the catch-all group.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                required:
                - fullNodes
                - hotNodes
                - measuredNodes
                type: object
              removable:
                description: Removable is the number of nodes that could be removed
                  together.
                format: int32
                type: integer
              removableNodes:
                description: RemovableNodes lists the first 50 of them, in the order
                  of removal.
                items:
                  description: RemovableNode is a node whose pods fit on the remaining
                    nodes.
                  properties:
                    name:
                      description: Name is the name of the node.
                      type: string
                    since:
                      description: Since is when it became removable.
                      format: date-time
                      type: string
                  required:
                  - name
                  - since
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              rollout:
                description: Rollout is the state of the labels and taints.
                properties:
                  failure:
                    description: Failure is why the revision was reverted. A change
                      of the spec or a reconcile request starts another attempt.
                    type: string
                  revision:
                    description: Revision identifies the selector, labels and taints
                      of the spec.
                    type: string
                  stable:
                    description: Stable is the last revision that reached all nodes.
                      A revert returns to it.
                    properties:
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels are set on every node. Other labels are
                          left alone.
                        maxProperties: 32
                        type: object
                      selector:
                        description: Selector is the selector that the group had.
                        properties:
                          matchExpressions:
                            description: matchExpressions is a list of label selector
                              requirements. The requirements are ANDed.
                            items:
                              description: |-
                                A label selector requirement is a selector that contains values, a key, and an operator that
                                relates the key and values.
                              properties:
                                key:
                                  description: key is the label key that the selector
                                    applies to.
                                  type: string
                                operator:
                                  description: |-
                                    operator represents a key's relationship to a set of values.
                                    Valid operators are In, NotIn, Exists and DoesNotExist.
                                  type: string
                                values:
                                  description: |-
                                    values is an array of string values. If the operator is In or NotIn,
                                    the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                    the values array must be empty. This array is replaced during a strategic
                                    merge patch.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                              required:
                              - key
                              - operator
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          matchLabels:
                            additionalProperties:
                              type: string
                            description: |-
                              matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                              map is equivalent to an element of matchExpressions, whose key field is "key", the
                              operator is "In", and the values array contains only "value". The requirements are ANDed.
                            type: object
                        type: object
                        x-kubernetes-map-type: atomic
                      taints:
                        description: Taints are set on every node. Other taints are
                          left alone.
                        items:
                          description: NodeGroupTaint is a taint that evicts no pod.
                          properties:
                            effect:
                              description: Effect is NoSchedule or PreferNoSchedule.
                                NoExecute would evict pods regardless of disruption
                                budgets and quorum.
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              type: string
                            key:
                              description: Key is the key of the taint.
                              maxLength: 317
                              type: string
                            value:
                              description: Value is the value of the taint.
                              maxLength: 63
                              type: string
                          required:
                          - effect
                          - key
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - key
                        - effect
                        x-kubernetes-list-type: map
                    required:
                    - selector
                    type: object
                  updated:
                    description: Updated is the number of nodes that have the labels
                      and taints of the spec.
                    format: int32
                    type: integer
                type: object
              unhealthy:
                description: Unhealthy is the number of nodes that are not Ready,
                  without those that are still starting.
                format: int32
                type: integer
              waitingSince:
                description: WaitingSince is when the group began to wait for the
                  provider's next node.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name must have at most 40 characters
          rule: self.metadata.name.size() <= 40
    served: true
    storage: true
    subresources:
      status: {}
