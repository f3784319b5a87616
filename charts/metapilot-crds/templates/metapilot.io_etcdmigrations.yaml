---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdmigrations.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdMigration
    listKind: EtcdMigrationList
    plural: etcdmigrations
    shortNames:
    - emig
    singular: etcdmigration
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.source.name
      name: Source
      type: string
    - jsonPath: .spec.target.name
      name: Target
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.cutover.pause
      name: Pause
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
        description: EtcdMigration moves the data of an EtcdCluster, or one resource
          of a tenant, to another EtcdCluster, once.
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
              dryRun:
                description: DryRun runs the preflight checks and reports what would
                  move, without changing anything.
                type: boolean
              maxPause:
                description: |-
                  MaxPause is how long the gateway may hold requests. It then lets them through to the source by itself, and the
                  cutover is tried again later. Defaults to 5s, and to 10m for mode Cold.
                type: string
                x-kubernetes-validations:
                - message: must be a duration from 100ms to 1h
                  rule: duration(self) >= duration('100ms') && duration(self) <= duration('1h')
              memoryLimit:
                anyOf:
                - type: integer
                - type: string
                description: MemoryLimit is the memory limit of agent pods that are
                  created from now on. Defaults to 1Gi.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              mode:
                default: Hot
                description: Mode is Hot, Cold or V2ToV3. Defaults to Hot.
                enum:
                - Hot
                - Cold
                - V2ToV3
                type: string
              resource:
                description: |-
                  Resource moves only this resource, from a tenant's main etcd to its dedicated one. The master-operator creates
                  such an EtcdMigration for a resource that is added to a TenantCluster's spec.etcd.dedicated.
                maxLength: 253
                type: string
              rollback:
                description: |-
                  Rollback returns the clients to the source, with all that they have written to the target. It has no effect once
                  the soak has ended.
                type: boolean
              soak:
                description: Soak is how long after the cutover a rollback stays possible.
                  Defaults to 1h.
                type: string
                x-kubernetes-validations:
                - message: must be a duration such as 0s or 24h
                  rule: duration(self) >= duration('0s')
              source:
                description: Source names the EtcdCluster that has the data. A tenant's
                  has the name of its TenantCluster.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              target:
                description: Target names an empty EtcdCluster.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
            required:
            - source
            - target
            type: object
            x-kubernetes-validations:
            - message: source and target must differ
              rule: self.source.name != self.target.name
            - message: source, target, mode, resource and dryRun are immutable; create
                a new EtcdMigration
              rule: self.source == oldSelf.source && self.target == oldSelf.target
                && self.mode == oldSelf.mode && has(self.resource) == has(oldSelf.resource)
                && (!has(self.resource) || self.resource == oldSelf.resource) && (has(self.dryRun)
                && self.dryRun) == (has(oldSelf.dryRun) && oldSelf.dryRun)
            - message: a rollback cannot be undone; delete the EtcdMigration to leave
                the data where it is
              rule: '!(has(oldSelf.rollback) && oldSelf.rollback) || has(self.rollback)
                && self.rollback'
            - message: resource needs mode Hot
              rule: '!has(self.resource) || self.mode == ''Hot'''
          status:
            description: Status is the observed state.
            properties:
              attempts:
                description: Attempts counts the attempts to pause the clients for
                  the cutover, or for the rollback once that has started.
                format: int32
                type: integer
              completionTime:
                description: CompletionTime is when it reached a final phase.
                format: date-time
                type: string
              conditions:
                description: |-
                  Conditions report the progress. Ready is true once the migration, or its rollback, is complete. Stalled is true
                  if it has failed, or if it waits for a user in another phase.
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
              cutover:
                description: Cutover is set when the move of the clients is committed.
                  The data is then in the target.
                properties:
                  fromRevision:
                    description: FromRevision is the last revision of the cluster
                      that the clients have left.
                    format: int64
                    type: integer
                  hash:
                    description: Hash is the SHA-256 of the keys and values that both
                      clusters had when they were compared in full.
                    type: string
                  minRevision:
                    description: MinRevision is the lowest revision from which a watch
                      may start. It is 0 if all watches resume.
                    format: int64
                    type: integer
                  objects:
                    description: Objects is the result of the comparison of a tenant's
                      objects.
                    type: string
                  pause:
                    description: Pause is the time from the start of the fence until
                      all of the gateway's replicas had removed it.
                    type: string
                  time:
                    description: Time is when the move was committed.
                    format: date-time
                    type: string
                  toRevision:
                    description: ToRevision is the revision at which the other cluster
                      has the same content.
                    format: int64
                    type: integer
                required:
                - fromRevision
                - time
                - toRevision
                type: object
              fence:
                description: Fence is the current attempt to pause the clients.
                properties:
                  deadline:
                    description: Deadline is when the gateway lifts the fence by itself,
                      unless it is committed.
                    format: date-time
                    type: string
                  id:
                    description: ID is the fence's name in the gateway.
                    type: string
                  replicas:
                    description: Replicas are the gateway's pods. The attempt is given
                      up if they change.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  startTime:
                    description: StartTime is when the attempt started.
                    format: date-time
                    type: string
                required:
                - deadline
                - id
                - startTime
                type: object
              gateway:
                description: Gateway is the name of the EtcdCluster whose gateway
                  pauses and routes the clients. It is empty if none does.
                type: string
              keys:
                description: Keys is the number of keys to move, as found in preflight.
                format: int64
                type: integer
              lastAbandoned:
                description: LastAbandoned is the last attempt to pause the clients
                  that was given up before the cutover was committed.
                properties:
                  message:
                    description: Message explains why it was given up.
                    type: string
                  time:
                    description: Time is when it was given up.
                    format: date-time
                    type: string
                required:
                - message
                - time
                type: object
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              phase:
                description: |-
                  Phase is Preflight, Preparing, Copying, Fencing, Switching, Verifying, Soaking, CleaningUp, Succeeded or Failed.
                  A rollback has Aborting, or else RollbackCopying, RollbackFencing, RollbackSwitching and RollbackVerifying, and
                  then RolledBack.
                type: string
              phaseStartTime:
                description: PhaseStartTime is when the current phase started.
                format: date-time
                type: string
              progress:
                description: Progress is the agent's last report while it copies.
                properties:
                  lagRevisions:
                    description: LagRevisions is the number of the source's revisions
                      that are not replayed yet.
                    format: int64
                    type: integer
                  notice:
                    description: Notice is why the target no longer has the source's
                      exact revisions, so that clients will list again.
                    type: string
                  processedBytes:
                    description: ProcessedBytes is what the current snapshot, copy
                      or verification has read.
                    format: int64
                    type: integer
                  sourceRevision:
                    description: SourceRevision is the source's revision.
                    format: int64
                    type: integer
                  sourceRevisionTime:
                    description: SourceRevisionTime is when that revision was first
                      seen.
                    format: date-time
                    type: string
                  step:
                    description: |-
                      Step is Connecting, Snapshotting, AwaitingSeed (the target has yet to start from the snapshot), Copying,
                      Verifying, Ready (for the cutover) or Sealed (the copy is final).
                    type: string
                required:
                - step
                type: object
              rollbackCutover:
                description: RollbackCutover is set when a rollback is committed.
                  The data is then in the source again.
                properties:
                  fromRevision:
                    description: FromRevision is the last revision of the cluster
                      that the clients have left.
                    format: int64
                    type: integer
                  hash:
                    description: Hash is the SHA-256 of the keys and values that both
                      clusters had when they were compared in full.
                    type: string
                  minRevision:
                    description: MinRevision is the lowest revision from which a watch
                      may start. It is 0 if all watches resume.
                    format: int64
                    type: integer
                  objects:
                    description: Objects is the result of the comparison of a tenant's
                      objects.
                    type: string
                  pause:
                    description: Pause is the time from the start of the fence until
                      all of the gateway's replicas had removed it.
                    type: string
                  time:
                    description: Time is when the move was committed.
                    format: date-time
                    type: string
                  toRevision:
                    description: ToRevision is the revision at which the other cluster
                      has the same content.
                    format: int64
                    type: integer
                required:
                - fromRevision
                - time
                - toRevision
                type: object
              sizeBytes:
                description: SizeBytes is their size.
                format: int64
                type: integer
              startTime:
                description: StartTime is when the migration started.
                format: date-time
                type: string
              targetClusterID:
                description: TargetClusterID is the target's etcd cluster ID when
                  it was found empty.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 57 characters and no dots, because
            it is part of pod names
          rule: self.metadata.name.size() <= 57 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      status: {}
