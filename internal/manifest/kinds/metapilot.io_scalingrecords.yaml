---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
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
      priority: 1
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
      priority: 1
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
        description: |-
          ScalingRecord is the audit record of one scaling decision for one component: its evidence, the proposals and guard
          results, and the outcome. The cluster-scaler creates it before it applies the change.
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
            description: Spec is the decision. Immutable.
            properties:
              boostedFrom:
                anyOf:
                - type: integer
                - type: string
                description: BoostedFrom is the CPU request without the boost that
                  a size includes. Only release 0.2 set it.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              causes:
                description: Causes lists the diagnosed root causes, highest confidence
                  first.
                items:
                  description: Cause is a diagnosed root cause of a component's degradation.
                  properties:
                    confidencePercent:
                      description: ConfidencePercent is the confidence in the diagnosis,
                        from 0 to 100.
                      format: int32
                      type: integer
                    evidence:
                      description: Evidence lists the supporting measurements.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    helps:
                      description: Helps describes the recommended remedy.
                      type: string
                    measuredTime:
                      description: |-
                        MeasuredTime is when the evidence was measured. Set only in the status of a ClusterScaler, where the evidence is
                        renewed when the diagnosis changes, and otherwise every 30 minutes.
                      format: date-time
                      type: string
                    mends:
                      description: Mends is true if the cluster-scaler applies the
                        remedy itself, subject to its mode and guards.
                      type: boolean
                    says:
                      description: Says describes the observed symptoms.
                      type: string
                    since:
                      description: Since is when the cause was first observed. Set
                        only in the status of a ClusterScaler.
                      format: date-time
                      type: string
                    type:
                      description: |-
                        Type is CPUBound, SeatsFull, ListStorm, SlowDisk, SlowWebhook, Leak, TooSmallFromBirth (undersized since
                        creation) or QuotaNear.
                      type: string
                  required:
                  - confidencePercent
                  - says
                  - type
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              component:
                description: Component is the name of the component.
                type: string
              decidedAt:
                description: DecidedAt is when the decision was made.
                format: date-time
                type: string
              decision:
                description: |-
                  Decision is Up (scale-up), Down (scale-down), Follow (requests lowered with the daily
                  load), Revert (an ineffective change undone), Restart (rolling restart), Hold (blocked by a guard) or Protect (an
                  API gateway rule).
                type: string
              disruptive:
                description: Disruptive is true if applying the decision replaces
                  pods.
                type: boolean
              dryRun:
                description: DryRun is true if the decision was not applied because
                  the mode is DryRun.
                type: boolean
              evidence:
                description: Evidence lists the observations on which the decision
                  is based.
                items:
                  description: Evidence is one observation by a source.
                  properties:
                    at:
                      description: At is the time of the observation.
                      format: date-time
                      type: string
                    pod:
                      description: Pod is the name of the pod, if the observation
                        concerns a single one.
                      type: string
                    says:
                      description: Says describes the observation.
                      type: string
                    source:
                      description: Source is the name of the source.
                      type: string
                    uses:
                      description: Uses is the pod's resource usage at that time.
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
                  required:
                  - says
                  - source
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              from:
                description: From is the previous size.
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
                    description: Replicas is the number of pods. Unset if the replica
                      count is not autoscaled.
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
              guards:
                description: Guards lists the guard results in evaluation order, up
                  to the guard that blocked the change.
                items:
                  description: GuardVerdict is the result of one guard.
                  properties:
                    guard:
                      description: Guard is the name of the guard.
                      type: string
                    held:
                      description: Held is true if the guard blocked the change.
                      type: boolean
                    resource:
                      description: Resource is the resource that the guard evaluated.
                        Empty for all resources.
                      type: string
                    says:
                      description: Says explains why the guard blocked or adjusted
                        the change.
                      type: string
                    until:
                      description: Until is the earliest time at which the guard may
                        allow the change. Unset if unknown.
                      format: date-time
                      type: string
                  required:
                  - guard
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              kills:
                description: Kills lists the OOM kills known at the time, oldest first.
                items:
                  description: OOMKill is one termination of a container for lack
                    of memory.
                  properties:
                    cause:
                      description: |-
                        Cause is empty for an OOM kill at the container's own limit, ExitAtLimit for any other exit near the limit (such
                        as after a failed liveness probe), Evicted for an eviction under node memory pressure, or NodeOOM for an OOM kill
                        far below the limit on a node that ran out of memory.
                      type: string
                    container:
                      description: Container is the container ID, which identifies
                        the kill.
                      type: string
                    limit:
                      description: Limit is the memory limit at that time, in bytes.
                      format: int64
                      type: integer
                    pod:
                      description: Pod is the name of the pod.
                      type: string
                    requestAtKill:
                      description: RequestAtKill is the memory request at that time,
                        in bytes. Set only if there was no limit.
                      format: int64
                      type: integer
                    time:
                      description: Time is when the container terminated, in whole
                        seconds, as reported by the kubelet.
                      format: date-time
                      type: string
                    unlabeled:
                      description: |-
                        Unlabeled is true if the container runtime reported only exit code 137, and no probe, eviction or deletion
                        explains it. With the systemd cgroup driver, containerd can report an OOM kill that way.
                      type: boolean
                    used:
                      description: Used is the container's last observed working set
                        in bytes. Set only if the cause was derived from it.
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
                description: Pods is the number of pods at the time. Unset if zero
                  or unknown.
                format: int32
                type: integer
              proposals:
                description: Proposals lists the result of every estimator, including
                  those that abstained.
                items:
                  description: Proposal is the result of one estimator for one resource.
                  properties:
                    estimator:
                      description: Estimator is the name of the estimator.
                      type: string
                    resource:
                      description: Resource is cpu, memory or replicas. Empty if the
                        estimator abstained for all resources.
                      type: string
                    says:
                      description: Says explains the proposal or the abstention.
                      type: string
                    value:
                      anyOf:
                      - type: integer
                      - type: string
                      description: Value is the proposed amount, normally of the CPU
                        request or the memory limit. Unset if the estimator abstained.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                  required:
                  - estimator
                  - says
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              reason:
                description: Reason explains the decision.
                type: string
              rule:
                description: Rule is the API gateway rule of a Protect decision.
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
                    description: DryRun only counts the requests that the rule would
                      rewrite or reject.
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
                    description: ExpiresAt is when the rule stops applying. If unset,
                      it never expires.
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
                    description: Name identifies the rule in metrics, warnings and
                      errors.
                    maxLength: 63
                    pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                    type: string
                  requestsPerMinute:
                    description: RequestsPerMinute is the rate of requests for each
                      user on each API server. Later pages of a list do not count.
                    format: int32
                    minimum: 1
                    type: integer
                  resource:
                    description: Resource is a lowercase plural such as pods, in any
                      API group, or "*" for all resources.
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
                - message: action Limit needs requestsPerMinute or maxInFlight, and
                    no other action takes them
                  rule: (self.action == 'Limit') == (has(self.requestsPerMinute) ||
                    has(self.maxInFlight))
                - message: burst needs requestsPerMinute
                  rule: '!has(self.burst) || has(self.requestsPerMinute)'
                - message: maxResponseMiB applies only to action SkipLimit
                  rule: '!has(self.maxResponseMiB) || self.action == ''SkipLimit'''
                - message: verbs applies only to action Limit
                  rule: '!has(self.verbs) || self.action == ''Limit'''
              saving:
                description: Saving is what a scale-down frees, summed over all pods.
                properties:
                  limits:
                    description: Limits is the total reduction of limits.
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
                  pods:
                    description: Pods is the number of affected pods.
                    format: int32
                    type: integer
                  requests:
                    description: Requests is the total reduction of requests.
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
                required:
                - pods
                type: object
              scaler:
                description: Scaler is the name of the ClusterScaler, in the record's
                  namespace.
                type: string
              seenAt:
                description: SeenAt is when the cluster-scaler observed the event.
                format: date-time
                type: string
              signalAt:
                description: SignalAt is when the triggering event happened. Unset
                  if unknown.
                format: date-time
                type: string
              source:
                description: |-
                  Source is the signal that triggered the decision, such as oom, pressure, cpu, memory, throttling, seats, size,
                  profile, probe, override, packing, ready (an unready pod), peer (the tenant's etcd or API server ran out of
                  memory) or boost (the end of a CPU boost that release 0.2 stored). Empty for restarts and some reverts.
                type: string
              targetUID:
                description: |-
                  TargetUID is the UID of the TenantCluster, or "<workload UID>/<container>" for a plain workload. A target that is
                  recreated under the same name does not inherit the record.
                type: string
              to:
                description: To is the new size, or for a Hold the size that was blocked.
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
                    description: Replicas is the number of pods. Unset if the replica
                      count is not autoscaled.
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
              unserved:
                anyOf:
                - type: integer
                - type: string
                description: |-
                  Unserved is the number of requests queued by API Priority and Fairness plus those rejected per second. Set if
                  they caused an API server to be added; the early check compares against it.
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
            - message: the spec of a ScalingRecord is immutable
              rule: self == oldSelf
          status:
            description: Status is the progress and outcome of the decision.
            properties:
              appliedAt:
                description: AppliedAt is when the desired size was stored.
                format: date-time
                type: string
              decisionToEffectMilliseconds:
                description: DecisionToEffectMilliseconds is the time from the decision
                  to effectiveAt.
                format: int64
                type: integer
              effect:
                description: Effect is the load before and after the rule of a Protect
                  decision.
                properties:
                  after:
                    description: After is the load under the rule.
                    properties:
                      apiServer:
                        description: APIServer is the CPU usage and resident memory
                          of the API servers.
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
                      etcd:
                        description: Etcd is the CPU usage and resident memory of
                          the etcd members.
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
                      etcdBytesPerSecond:
                        anyOf:
                        - type: integer
                        - type: string
                        description: EtcdBytesPerSecond is the traffic from etcd to
                          its clients.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                    type: object
                  before:
                    description: Before is the load during the storm.
                    properties:
                      apiServer:
                        description: APIServer is the CPU usage and resident memory
                          of the API servers.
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
                      etcd:
                        description: Etcd is the CPU usage and resident memory of
                          the etcd members.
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
                      etcdBytesPerSecond:
                        anyOf:
                        - type: integer
                        - type: string
                        description: EtcdBytesPerSecond is the traffic from etcd to
                          its clients.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                    type: object
                type: object
              effectiveAt:
                description: EffectiveAt is when the cluster-scaler observed the new
                  size on all running containers.
                format: date-time
                type: string
              message:
                description: Message gives details of the phase.
                type: string
              outcomes:
                description: |-
                  Outcomes lists the results of the early and late checks, and of the observation period if a scale-down was rolled
                  back.
                items:
                  description: Outcome is the result of one outcome check.
                  properties:
                    at:
                      description: At is the time of the check.
                      format: date-time
                      type: string
                    check:
                      description: Check is early, late or watch (the observation
                        period after a scale-down).
                      type: string
                    good:
                      description: |-
                        Good is true if the check passed: there was no OOM kill at this size, the component is ready, and the triggering
                        symptom has ended.
                      type: boolean
                    oomKills:
                      description: OOMKills is the number of OOM kills since the change
                        took effect.
                      format: int32
                      type: integer
                    says:
                      description: Says describes the result.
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
                description: |-
                  Phase is Decided (not yet applied), Applied (desired size stored), Effective (running containers have the size),
                  Verified (outcome check passed), Degraded (outcome check failed), Escalated (a further scale-up was needed),
                  Regretted (scale-down rolled back), Superseded (replaced by a newer decision), Failed (could not be applied),
                  DryRun or Held (blocked by a guard).
                type: string
              signalToDecisionMilliseconds:
                description: SignalToDecisionMilliseconds is the time from the triggering
                  event to the decision.
                format: int64
                type: integer
              signalToEffectMilliseconds:
                description: SignalToEffectMilliseconds is the time from the triggering
                  event to effectiveAt.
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
