---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.21.0
    helm.sh/resource-policy: keep
  name: scalingrecords.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: ScalingRecord
    listKind: ScalingRecordList
    plural: scalingrecords
    shortNames:
    - sr
    singular: scalingrecord
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.scaler
      name: Scaler
      type: string
    - jsonPath: .spec.component
      name: Component
      type: string
    - jsonPath: .spec.decision
      name: Decision
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.signalToEffectMilliseconds
      name: Effect ms
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.reason
      name: Reason
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'ScalingRecord is one decision about one component: what it rested
          on, what else was proposed, what was done, and what came of it.'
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
            description: ScalingRecordSpec is the decision. It never changes.
            properties:
              causes:
                description: Causes of the trouble, the surest first.
                items:
                  description: Cause of a component's trouble.
                  properties:
                    confidencePercent:
                      description: ConfidencePercent is how sure that is.
                      format: int32
                      type: integer
                    evidence:
                      description: Evidence with its numbers; in records only.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    helps:
                      description: 'Helps: what would help.'
                      type: string
                    mends:
                      description: 'Mends: the scaler itself does what would help,
                        if it may.'
                      type: boolean
                    says:
                      description: Says what was seen.
                      type: string
                    since:
                      description: Since when it is seen; in the status only.
                      format: date-time
                      type: string
                    type:
                      description: 'Type: CPUBound, SeatsFull, ListStorm, SlowDisk,
                        SlowWebhook, Leak, TooSmallFromBirth or QuotaNear.'
                      type: string
                  required:
                  - confidencePercent
                  - says
                  - type
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              component:
                description: Component that the decision is about.
                type: string
              decidedAt:
                description: DecidedAt is when it was decided.
                format: date-time
                type: string
              decision:
                description: 'Decision: Up, Down, Follow, Revert, Restart or Hold.'
                type: string
              disruptive:
                description: 'Disruptive: pods are replaced to carry it out.'
                type: boolean
              dryRun:
                description: 'DryRun: the decision was not carried out because of
                  the mode.'
                type: boolean
              evidence:
                description: Evidence that the decision rests on.
                items:
                  description: Evidence is something that a source has seen.
                  properties:
                    at:
                      format: date-time
                      type: string
                    pod:
                      type: string
                    says:
                      description: Says it in words, with its numbers.
                      type: string
                    source:
                      type: string
                    uses:
                      description: Uses is what the pod used then.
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
                  required:
                  - says
                  - source
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              from:
                description: From is the size before.
                properties:
                  limits:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
                    description: Replicas is how many pods have it; left out where
                      their number is not decided.
                    format: int32
                    type: integer
                  requests:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
              guards:
                description: Guards in their order, up to the one that held.
                items:
                  description: GuardVerdict is what a guard said.
                  properties:
                    guard:
                      type: string
                    held:
                      description: 'Held: the guard held the change.'
                      type: boolean
                    resource:
                      description: Resource that it was asked about; empty for all.
                      type: string
                    says:
                      description: Says why it held, or what it changed.
                      type: string
                    until:
                      description: Until when it holds at least.
                      format: date-time
                      type: string
                  required:
                  - guard
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              kills:
                description: 'Kills that were known, oldest first: what a status that
                  was not written in time does not tell.'
                items:
                  description: OOMKill is one container killed for want of memory.
                  properties:
                    cause:
                      description: |-
                        Cause is empty for an OOM kill at the container's own limit. ExitAtLimit is any other exit near the limit, such as
                        after a failed liveness probe; Evicted is an eviction for node memory pressure; NodeOOM is an OOM kill far below the
                        limit on a node that ran out of memory.
                      type: string
                    container:
                      description: Container is the id of the container, by which
                        kills are told apart.
                      type: string
                    limit:
                      description: Limit of memory in bytes at which it was killed.
                      format: int64
                      type: integer
                    pod:
                      type: string
                    time:
                      description: Time of the kill, in whole seconds, as the kubelet
                        tells it.
                      format: date-time
                      type: string
                    used:
                      description: Used is the working set in bytes that the container
                        was last seen with, where the cause rests on it.
                      format: int64
                      type: integer
                  required:
                  - container
                  - limit
                  - pod
                  - time
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              pods:
                description: Pods that the component had; left out if it had none,
                  or if that was not known.
                format: int32
                type: integer
              proposals:
                description: Proposals of all estimators, also of those that abstained.
                items:
                  description: Proposal is what an estimator proposes for one resource.
                  properties:
                    estimator:
                      type: string
                    resource:
                      description: Resource is cpu or memory; empty if the estimator
                        abstained as a whole.
                      type: string
                    says:
                      description: Says why so much, or why nothing.
                      type: string
                    value:
                      anyOf:
                      - type: integer
                      - type: string
                      description: 'Value that is proposed: of the CPU request or
                        of the memory limit.'
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                  required:
                  - estimator
                  - says
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              reason:
                description: Reason in words.
                type: string
              saving:
                description: Saving of a smaller size, over all pods.
                properties:
                  limits:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
                  pods:
                    format: int32
                    type: integer
                  requests:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
                required:
                - pods
                type: object
              scaler:
                description: Scaler is the ClusterScaler that decided, in the record's
                  namespace.
                type: string
              seenAt:
                description: SeenAt is when the scaler saw it.
                format: date-time
                type: string
              signalAt:
                description: SignalAt is when what called for the change happened,
                  as far as it is known.
                format: date-time
                type: string
              source:
                description: 'Source that has seen what called for the change: oom,
                  pressure, cpu, memory, seats, profile, probe, or ready for a pod
                  that is not; empty for what no source calls for.'
                type: string
              targetUID:
                description: |-
                  TargetUID is that of the TenantCluster or workload that the component belongs to, of a workload with a slash and its container: another one of the same name
                  starts anew.
                type: string
              to:
                description: To is the size that was decided; for a Hold the one that
                  was wanted.
                properties:
                  limits:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
                    description: Replicas is how many pods have it; left out where
                      their number is not decided.
                    format: int32
                    type: integer
                  requests:
                    description: Quantities are CPU and memory; what is left out is
                      none.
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
              unserved:
                anyOf:
                - type: integer
                - type: string
                description: |-
                  Unserved are the requests that waited for a seat and those that were turned away in a second, where another API server was called for because of
                  them: the early check compares.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
            required:
            - component
            - decidedAt
            - decision
            - from
            - reason
            - scaler
            - seenAt
            - to
            type: object
            x-kubernetes-validations:
            - message: 'a record says what was decided and cannot be changed: delete
                it if it must not be kept'
              rule: self == oldSelf
          status:
            description: ScalingRecordStatus is what came of the decision.
            properties:
              appliedAt:
                description: AppliedAt is when the size was stored.
                format: date-time
                type: string
              decisionToEffectMilliseconds:
                description: DecisionToEffectMilliseconds is the time from the decision
                  to its effect.
                format: int64
                type: integer
              effectiveAt:
                description: EffectiveAt is when the scaler saw all running containers
                  with it.
                format: date-time
                type: string
              message:
                description: Message in words.
                type: string
              outcomes:
                description: Outcomes of the early and the late check, and of the
                  watch after a step down that was taken back.
                items:
                  description: Outcome is what a check has found.
                  properties:
                    at:
                      description: At is when it was looked.
                      format: date-time
                      type: string
                    check:
                      description: 'Check: early, late, or watch.'
                      type: string
                    good:
                      description: 'Good: no OOM at or below the new limit, and the
                        component is ready.'
                      type: boolean
                    oomKills:
                      description: OOMKills since the effect.
                      format: int32
                      type: integer
                    says:
                      description: Says it in words.
                      type: string
                  required:
                  - at
                  - check
                  - good
                  - says
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - check
                x-kubernetes-list-type: map
              phase:
                description: RecordPhase is how far a decision has got.
                type: string
              signalToDecisionMilliseconds:
                description: SignalToDecisionMilliseconds is the time from what happened
                  to the decision.
                format: int64
                type: integer
              signalToEffectMilliseconds:
                description: SignalToEffectMilliseconds is both together.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
