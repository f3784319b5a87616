---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdmirrors.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdMirror
    listKind: EtcdMirrorList
    plural: etcdmirrors
    shortNames:
    - emir
    singular: etcdmirror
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
    - jsonPath: .status.lag
      name: Lag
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
        description: EtcdMirror keeps a standby copy of an etcd cluster until it is
          promoted. Create it in the standby's region.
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
              consistencyCheck:
                description: ConsistencyCheck configures the comparison of the target
                  with the source.
                properties:
                  interval:
                    description: |-
                      Interval is the time between checks of the current data. 0s leaves only those that are requested with the
                      annotation reconcile.fluxcd.io/requestedAt. Defaults to 1h.
                    type: string
                    x-kubernetes-validations:
                    - message: must be 0s or a duration of at least 10s
                      rule: duration(self) == duration('0s') || duration(self) >=
                        duration('10s')
                  repair:
                    description: Repair overwrites the keys that differ, and deletes
                      those that only the target has.
                    type: boolean
                  revision:
                    description: Revision requests one check at the first checkpoint
                      that includes this revision of the source.
                    format: int64
                    minimum: 1
                    type: integer
                type: object
              learner:
                description: |-
                  Learner replicates everything, including users and roles, with a non-voting member of the source. The target
                  stays empty until the promotion.
                properties:
                  peerSecretRef:
                    description: |-
                      PeerSecretRef refers to a Secret with ca.crt, and a tls.crt and tls.key for the peer URL that the source's members
                      accept. Without it, peer traffic is not encrypted.
                    properties:
                      name:
                        description: Name is the name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                  peerURL:
                    description: |-
                      PeerURL is where the source's members reach port 2380 of the Service NAME-learner. Defaults to the Service's DNS
                      name. Immutable.
                    maxLength: 300
                    type: string
                    x-kubernetes-validations:
                    - message: must have the form https://host:port or http://host:port
                      rule: self.matches('^https?://[^/@?#,=$ ]+:[0-9]+$')
                type: object
                x-kubernetes-validations:
                - message: the peer URL is immutable, and so is the use of peerSecretRef
                    with the default one; create a new EtcdMirror
                  rule: 'has(self.peerURL) ? has(oldSelf.peerURL) && self.peerURL
                    == oldSelf.peerURL : !has(oldSelf.peerURL) && has(self.peerSecretRef)
                    == has(oldSelf.peerSecretRef)'
              maxLag:
                default: 30s
                description: MaxLag is the lag above which the mirror is not Ready.
                  Defaults to 30s.
                type: string
                x-kubernetes-validations:
                - message: must be a duration of at least 2s, such as 30s
                  rule: duration(self) >= duration('2s')
              memoryLimit:
                anyOf:
                - type: integer
                - type: string
                description: MemoryLimit is the memory limit of each agent. Defaults
                  to 256Mi.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              prefixes:
                description: |-
                  Prefixes limit the mirror to some keys, and must not overlap. Each is replayed in parallel with its own
                  checkpoint. Defaults to all keys, in the order in which they were written. Immutable.
                items:
                  maxLength: 256
                  pattern: ^[!#-+\x2d-~]+$
                  type: string
                maxItems: 8
                minItems: 1
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - message: prefixes must not overlap
                  rule: self.all(a, self.all(b, a == b || !a.startsWith(b)))
              promote:
                description: Promote ends the mirror and hands the target over to
                  clients. It cannot be undone once the phase has changed.
                properties:
                  force:
                    description: Force promotes a standby whose copy is incomplete,
                      has failed its consistency check or is too large for the target.
                    type: boolean
                type: object
              replicas:
                description: Replicas is the number of agents. One writes, and another
                  takes over if it fails. Defaults to 2.
                format: int32
                maximum: 5
                minimum: 1
                type: integer
              source:
                description: Source names the EtcdCluster to copy. Import a cluster
                  of another region. Immutable.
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
                description: Target names an empty standalone or imported EtcdCluster.
                  Immutable.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              workers:
                description: Workers is the number of key ranges that are copied or
                  compared at the same time. Defaults to 4.
                format: int32
                maximum: 16
                minimum: 1
                type: integer
            required:
            - source
            - target
            type: object
            x-kubernetes-validations:
            - message: source and target must differ
              rule: self.source.name != self.target.name
            - message: source, target and the use of learner are immutable; create
                a new EtcdMirror
              rule: self.source == oldSelf.source && self.target == oldSelf.target
                && has(self.learner) == has(oldSelf.learner)
            - message: prefixes are immutable; create a new EtcdMirror with an empty
                target
              rule: has(self.prefixes) == has(oldSelf.prefixes) && (!has(self.prefixes)
                || self.prefixes == oldSelf.prefixes)
            - message: prefixes, replicas, workers and consistencyCheck do not apply
                to a learner
              rule: '!has(self.learner) || !(has(self.prefixes) || has(self.replicas)
                || has(self.workers) || has(self.consistencyCheck))'
          status:
            description: Status is the observed state.
            properties:
              conditions:
                description: Conditions report the state. Ready is true while the
                  lag is within spec.maxLag, and after the promotion.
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
              lag:
                description: Lag is the age of syncedUntil when this status was written,
                  or when the promotion began.
                type: string
              lastCheck:
                description: LastCheck is the latest consistency check of the current
                  data.
                properties:
                  differences:
                    description: Differences is the number of keys that are missing,
                      different or only in the target.
                    format: int64
                    type: integer
                  error:
                    description: |-
                      Error is why the check did not finish. Differences is then a lower bound: those that it had found, or those of the
                      previous check if they are more.
                    type: string
                  examples:
                    description: Examples are some of those keys.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  keys:
                    description: Keys is the number of the source's keys that were
                      compared.
                    format: int64
                    type: integer
                  requestedRevision:
                    description: RequestedRevision is the value of spec.consistencyCheck.revision
                      that this check is for.
                    format: int64
                    type: integer
                  revision:
                    description: Revision is the source's revision that was compared;
                      with several prefixes, the lowest.
                    format: int64
                    type: integer
                  time:
                    description: Time is when the check ended.
                    format: date-time
                    type: string
                required:
                - differences
                - keys
                - time
                type: object
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation for which a consistency
                  check has finished.
                type: string
              leader:
                description: Leader is the pod of the agent that writes.
                type: string
              learner:
                description: Learner identifies the learner in the source. It is removed
                  once the learner has left the source.
                properties:
                  initialCluster:
                    description: InitialCluster is the member list with which it joins.
                    type: string
                  memberID:
                    description: MemberID is the learner's member ID in hexadecimal.
                    type: string
                required:
                - memberID
                type: object
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Preflight, Mirroring, CatchingUp, Promoting
                  or Promoted.
                type: string
              phaseStartTime:
                description: PhaseStartTime is when the current phase started.
                format: date-time
                type: string
              possibleLoss:
                description: PossibleLoss describes the writes that the standby may
                  lack. After the promotion it is final.
                type: string
              revision:
                description: Revision is the source's revision up to which the standby
                  has every change.
                format: int64
                type: integer
              revisionCheck:
                description: RevisionCheck is the result for spec.consistencyCheck.revision.
                properties:
                  differences:
                    description: Differences is the number of keys that are missing,
                      different or only in the target.
                    format: int64
                    type: integer
                  error:
                    description: |-
                      Error is why the check did not finish. Differences is then a lower bound: those that it had found, or those of the
                      previous check if they are more.
                    type: string
                  examples:
                    description: Examples are some of those keys.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  keys:
                    description: Keys is the number of the source's keys that were
                      compared.
                    format: int64
                    type: integer
                  requestedRevision:
                    description: RequestedRevision is the value of spec.consistencyCheck.revision
                      that this check is for.
                    format: int64
                    type: integer
                  revision:
                    description: Revision is the source's revision that was compared;
                      with several prefixes, the lowest.
                    format: int64
                    type: integer
                  time:
                    description: Time is when the check ended.
                    format: date-time
                    type: string
                required:
                - differences
                - keys
                - time
                type: object
              sourceReachable:
                description: SourceReachable is true if an agent reaches the source.
                  After the promotion it keeps its value.
                type: boolean
              sourceRevision:
                description: SourceRevision is the source's last known revision.
                format: int64
                type: integer
              syncedUntil:
                description: SyncedUntil is a time such that the standby has every
                  write that the source acknowledged before it.
                format: date-time
                type: string
              targetRevision:
                description: TargetRevision is the revision at which the promoted
                  target was handed over.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must start with a letter and have at most 40 characters
            and no dots, because it is part of pod and Service names
          rule: self.metadata.name.matches('^[a-z][-a-z0-9]{0,39}$')
    served: true
    storage: true
    subresources:
      status: {}
