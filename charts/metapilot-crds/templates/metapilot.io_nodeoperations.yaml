---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: nodeoperations.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: NodeOperation
    listKind: NodeOperationList
    plural: nodeoperations
    shortNames:
    - nodeop
    singular: nodeoperation
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.drainedNodes
      name: Drained
      type: string
    - jsonPath: .status.remainingPods
      name: Remaining
      type: integer
    - jsonPath: .status.blockedPods
      name: Blocked
      type: integer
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
          NodeOperation drains nodes of the meta cluster without interrupting tenants. It runs once, and only in the namespace
          of Metapilot's controllers, because nodes belong to no fleet. The nodes stay cordoned when it has succeeded.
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
              cancel:
                description: Cancel ends an unfinished operation, and uncordons the
                  nodes that it has cordoned. Deleting it does the same.
                type: boolean
              deleteEmptyDirData:
                description: DeleteEmptyDirData permits evicting pods with an emptyDir
                  volume on disk. Metapilot's own pods need no permission.
                type: boolean
              dryRun:
                description: DryRun stops at the plan. Turning it off drains the nodes
                  of that plan.
                type: boolean
              evictUnmanagedPods:
                description: EvictUnmanagedPods permits evicting pods that no controller
                  recreates.
                type: boolean
              limits:
                description: Limits pace the moves.
                properties:
                  fleet:
                    description: Fleet applies to the whole meta cluster. Defaults
                      to 20 at a time and 300 per minute.
                    properties:
                      concurrent:
                        description: Concurrent is the number of moves that may be
                          in progress.
                        format: int32
                        maximum: 500
                        minimum: 1
                        type: integer
                      perMinute:
                        description: PerMinute is the number of moves that may start
                          within any minute.
                        format: int32
                        maximum: 3000
                        minimum: 1
                        type: integer
                    type: object
                  tenant:
                    description: Tenant applies to each tenant and each standalone
                      EtcdCluster. Defaults to 1 at a time and 6 per minute.
                    properties:
                      concurrent:
                        description: Concurrent is the number of moves that may be
                          in progress.
                        format: int32
                        maximum: 500
                        minimum: 1
                        type: integer
                      perMinute:
                        description: PerMinute is the number of moves that may start
                          within any minute.
                        format: int32
                        maximum: 3000
                        minimum: 1
                        type: integer
                    type: object
                  zone:
                    description: Zone applies to the nodes of each zone. Defaults
                      to 10 at a time and 150 per minute.
                    properties:
                      concurrent:
                        description: Concurrent is the number of moves that may be
                          in progress.
                        format: int32
                        maximum: 500
                        minimum: 1
                        type: integer
                      perMinute:
                        description: PerMinute is the number of moves that may start
                          within any minute.
                        format: int32
                        maximum: 3000
                        minimum: 1
                        type: integer
                    type: object
                type: object
              mode:
                default: Drain
                description: Mode is Drain or Follow. Defaults to Drain. Immutable.
                enum:
                - Drain
                - Follow
                type: string
                x-kubernetes-validations:
                - message: mode is immutable
                  rule: self == oldSelf
              moveTimeout:
                description: MoveTimeout is how long one move may take before the
                  operation is Stalled. The move goes on. Defaults to 15m.
                type: string
                x-kubernetes-validations:
                - message: must be a duration of at least 10s, such as 15m
                  rule: duration(self) >= duration('10s')
              nodes:
                description: Nodes selects the nodes to drain. Immutable.
                properties:
                  count:
                    description: Count takes at most this many of the nodes, in the
                      order of orderBy, and skips those that cannot be drained.
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  empty:
                    description: Empty selects nodes without pods to move. DaemonSet
                      pods, static pods and pods of negative priority do not count.
                    type: boolean
                  names:
                    description: Names are names of nodes.
                    items:
                      maxLength: 253
                      type: string
                    maxItems: 1000
                    type: array
                    x-kubernetes-list-type: set
                  olderThan:
                    description: OlderThan selects nodes that were created at least
                      this long ago.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration, such as 720h
                      rule: duration(self) > duration('0s')
                  orderBy:
                    description: OrderBy is the order in which nodes are taken and
                      drained. Defaults to LeastTenantImpact.
                    enum:
                    - LeastTenantImpact
                    - LeastUtilized
                    - Oldest
                    - Name
                    type: string
                  selector:
                    description: Selector selects nodes by their labels.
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
                  utilizationBelowPercent:
                    description: UtilizationBelowPercent selects nodes whose CPU and
                      memory requests are both below this share of the allocatable.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: nodes is immutable; create a new NodeOperation
                  rule: self == oldSelf
              paused:
                description: Paused starts no further move. Those in progress finish,
                  and the nodes stay cordoned.
                type: boolean
              pods:
                description: Pods limits the operation to these pods. The nodes are
                  then uncordoned at the end. Immutable.
                items:
                  description: PodReference names a pod.
                  properties:
                    name:
                      description: Name is its name.
                      maxLength: 253
                      type: string
                    namespace:
                      description: Namespace is the namespace of the pod.
                      maxLength: 63
                      type: string
                  required:
                  - name
                  - namespace
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
            required:
            - nodes
            type: object
            x-kubernetes-validations:
            - message: dryRun cannot be turned on later; set paused or cancel
              rule: '!has(self.dryRun) || !self.dryRun || (has(oldSelf.dryRun) &&
                oldSelf.dryRun)'
            - message: cancel cannot be undone; create a new NodeOperation
              rule: '!has(oldSelf.cancel) || !oldSelf.cancel || (has(self.cancel)
                && self.cancel)'
            - message: pods is immutable; create a new NodeOperation
              rule: has(self.pods) == has(oldSelf.pods) && (!has(self.pods) || self.pods
                == oldSelf.pods)
          status:
            description: Status is the observed state.
            properties:
              blockedPods:
                description: BlockedPods is the number of remaining pods that cannot
                  be moved.
                format: int32
                type: integer
              completionTime:
                description: CompletionTime is when the operation finished.
                format: date-time
                type: string
              conditions:
                description: Conditions report the progress. Ready is true once the
                  nodes are empty, or a dry run has found nothing blocked.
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
              drainedNodes:
                description: DrainedNodes is the number of empty and of selected nodes,
                  such as "1/3".
                type: string
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              moves:
                description: Moves are the moves in progress. Each is stored here
                  before it starts.
                items:
                  description: ActiveMove is a move in progress.
                  properties:
                    component:
                      description: Component is the tenant's component that the pod
                        belongs to.
                      type: string
                    etcdCluster:
                      description: EtcdCluster is the EtcdCluster of a member, as
                        namespace/name.
                      type: string
                    memberID:
                      description: MemberID is the ID of the member in hexadecimal.
                      type: string
                    message:
                      description: Message is what the move waits for.
                      type: string
                    name:
                      description: Name is its name.
                      type: string
                    namespace:
                      description: Namespace is the namespace of the pod.
                      type: string
                    node:
                      description: Node is the node that it leaves.
                      type: string
                    readyPods:
                      description: ReadyPods is the number of the component's pods
                        that have to be ready again for the move to end.
                      format: int32
                      type: integer
                    shrinking:
                      description: Shrinking is true once a grown cluster returns
                        to a single member.
                      type: boolean
                    strategy:
                      description: Strategy is how it leaves.
                      type: string
                    tenant:
                      description: Tenant is the pod's TenantCluster or standalone
                        EtcdCluster, as namespace/name.
                      type: string
                    time:
                      description: Time is when the move started.
                      format: date-time
                      type: string
                    uid:
                      description: UID is its UID.
                      type: string
                    zone:
                      description: Zone is the zone that the pod leaves.
                      type: string
                  required:
                  - name
                  - namespace
                  - node
                  - strategy
                  - time
                  - uid
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              nodes:
                description: Nodes are the selected nodes, in the order of draining.
                  They do not change after Planning.
                items:
                  description: DrainedNode is a node of a NodeOperation.
                  properties:
                    name:
                      description: Name is the name of the node.
                      type: string
                    remainingPods:
                      description: RemainingPods is the number of pods that have yet
                        to leave it.
                      format: int32
                      type: integer
                    uid:
                      description: UID is its UID. A later node of the same name is
                        left alone.
                      type: string
                    zone:
                      description: Zone is its zone.
                      type: string
                  required:
                  - name
                  - remainingPods
                  - uid
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Planning, Planned, Preparing, Draining, Cancelling,
                  Succeeded, Cancelled or Failed.
                type: string
              plan:
                description: Plan is the plan for the remaining pods.
                properties:
                  freed:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: Freed is the allocatable capacity of the nodes, by
                      resource.
                    type: object
                  omittedPods:
                    description: OmittedPods is the number of further pods.
                    format: int32
                    type: integer
                  pods:
                    description: Pods are the pods to move. A NodeOperation lists
                      at most 200, blocked ones first.
                    items:
                      description: PlannedMove is the plan for one pod.
                      properties:
                        blockedBy:
                          description: BlockedBy is the reason for which the pod cannot
                            be moved.
                          type: string
                        budget:
                          description: Budget is the PodDisruptionBudget that covers
                            the pod.
                          type: string
                        budgetRepair:
                          description: BudgetRepair is Create or Update if that budget
                            is missing or wrong. It is repaired before any pod moves.
                          type: string
                        destination:
                          description: Destination is a node on which its replacement
                            fits. The scheduler may choose another.
                          type: string
                        message:
                          description: Message explains what blocks the pod, or what
                            it waits for.
                          type: string
                        name:
                          description: Name is its name.
                          type: string
                        namespace:
                          description: Namespace is the namespace of the pod.
                          type: string
                        node:
                          description: Node is the node that it leaves.
                          type: string
                        strategy:
                          description: Strategy is how it leaves.
                          type: string
                        tenant:
                          description: Tenant is its TenantCluster or standalone EtcdCluster,
                            as namespace/name.
                          type: string
                      required:
                      - name
                      - namespace
                      - node
                      - strategy
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  tenants:
                    description: Tenants is the number of tenants and standalone EtcdClusters
                      with a pod to move.
                    format: int32
                    type: integer
                required:
                - tenants
                type: object
              recentMoves:
                description: RecentMoves are the moves that started within the last
                  minute, which count toward the limits.
                items:
                  description: MoveStart is what the limits count of a move.
                  properties:
                    tenant:
                      description: Tenant is the pod's TenantCluster or standalone
                        EtcdCluster, as namespace/name.
                      type: string
                    time:
                      description: Time is when the move started.
                      format: date-time
                      type: string
                    zone:
                      description: Zone is the zone that the pod leaves.
                      type: string
                  required:
                  - time
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              remainingPods:
                description: RemainingPods is the number of pods that have yet to
                  leave.
                format: int32
                type: integer
              startTime:
                description: StartTime is when the operation left Planning.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
