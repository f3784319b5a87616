---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: workloadprofiles.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: WorkloadProfile
    listKind: WorkloadProfileList
    plural: workloadprofiles
    shortNames:
    - wp
    singular: workloadprofile
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.targetRef.kind
      name: Kind
      priority: 1
      type: string
    - jsonPath: .spec.targetRef.name
      name: Workload
      priority: 1
      type: string
    - jsonPath: .status.containers[0].cpu.target
      name: CPU
      type: string
    - jsonPath: .status.containers[0].memory.target
      name: Memory
      type: string
    - jsonPath: .status.containers[0].cpu.gapsPercent
      name: Gaps
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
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
          WorkloadProfile reports the CPU and memory usage of each container of one workload, and recommends sizes. The
          workload-recommender creates one for each workload that matches its selector; users may create more.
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
            description: Spec selects the workload, the algorithm and the bounds.
            properties:
              algorithm:
                description: |-
                  Algorithm is auto, peak-trend, window, seasonal, headroom or vpa. Defaults to the workload's
                  metapilot.io/algorithm annotation, then to the workload-recommender's --algorithm flag.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be auto, peak-trend, window, seasonal, headroom or
                    vpa
                  rule: self in ['auto', 'peak-trend', 'window', 'seasonal', 'headroom',
                    'vpa']
              containers:
                description: |-
                  Containers sets bounds on the recommendations per container. The name "*" matches all containers without their
                  own entry.
                items:
                  description: ContainerBounds bounds the recommendations for one
                    container.
                  properties:
                    max:
                      description: Max is the upper bound. An unset resource has none.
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
                      x-kubernetes-validations:
                      - message: cpu must be between 10m and 10k cores
                        rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                          >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                          <= 0'
                      - message: memory must be between 32Mi and 1Pi
                        rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                          >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                          <= 0'
                    memoryPerCore:
                      description: MemoryPerCore keeps the ratio of recommended memory
                        to CPU within a range, by raising whichever is too low.
                      properties:
                        max:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Max is the upper bound. If unset, there is
                            none.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        min:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Min is the lower bound. If unset, there is
                            none.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                      x-kubernetes-validations:
                      - message: memoryPerCore.min must not be above memoryPerCore.max
                        rule: '!has(self.min) || !has(self.max) || quantity(string(self.min)).compareTo(quantity(string(self.max)))
                          <= 0'
                      - message: memoryPerCore.min must be at least 1Mi
                        rule: '!has(self.min) || quantity(string(self.min)).compareTo(quantity(''1Mi''))
                          >= 0'
                      - message: memoryPerCore.max must be at least 1Mi
                        rule: '!has(self.max) || quantity(string(self.max)).compareTo(quantity(''1Mi''))
                          >= 0'
                    min:
                      description: Min is the lower bound. An unset resource has none.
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
                      x-kubernetes-validations:
                      - message: cpu must be between 10m and 10k cores
                        rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                          >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                          <= 0'
                      - message: memory must be between 32Mi and 1Pi
                        rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                          >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                          <= 0'
                    name:
                      description: Name is the name of the container, or "*" for all
                        without their own entry.
                      maxLength: 63
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: bounds.min.cpu must not be above bounds.max.cpu
                    rule: '!has(self.min) || !has(self.max) || !has(self.min.cpu)
                      || !has(self.max.cpu) || quantity(string(self.min.cpu)).compareTo(quantity(string(self.max.cpu)))
                      <= 0'
                  - message: bounds.min.memory must not be above bounds.max.memory
                    rule: '!has(self.min) || !has(self.max) || !has(self.min.memory)
                      || !has(self.max.memory) || quantity(string(self.min.memory)).compareTo(quantity(string(self.max.memory)))
                      <= 0'
                maxItems: 6
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              policyTargetExceedance:
                description: |-
                  PolicyTargetExceedance applies if targetExceedance is unset. The cluster-scaler copies it from
                  estimators.profile.targetExceedance of the component's policy; do not set it.
                maxLength: 5
                type: string
                x-kubernetes-validations:
                - message: must be a percentage from 0.01% to 5% with at most two
                    decimals, such as 0.25%
                  rule: self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')
              targetExceedance:
                description: |-
                  TargetExceedance is the share of time in which CPU usage may exceed the recommendation of the auto algorithm,
                  from 0.01% to 5%. A lower value requests more CPU. Defaults to the workload-recommender's --target-exceedance
                  flag, which defaults to 0.25%.
                maxLength: 5
                type: string
                x-kubernetes-validations:
                - message: must be a percentage from 0.01% to 5% with at most two
                    decimals, such as 0.25%
                  rule: self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')
              targetRef:
                description: TargetRef refers to the workload, in the profile's namespace.
                  Immutable.
                properties:
                  apiVersion:
                    default: apps/v1
                    description: APIVersion is the API version of the workload. Defaults
                      to apps/v1.
                    maxLength: 253
                    minLength: 1
                    type: string
                  kind:
                    description: Kind is the kind of the workload.
                    maxLength: 63
                    minLength: 1
                    type: string
                  name:
                    description: Name is the name of the workload.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - kind
                - name
                type: object
                x-kubernetes-validations:
                - message: targetRef is immutable, because the usage history belongs
                    to it; create a new WorkloadProfile
                  rule: self == oldSelf
            required:
            - targetRef
            type: object
          status:
            description: Status is the observed usage and the recommendations.
            properties:
              algorithm:
                description: Algorithm is the algorithm in use.
                type: string
              conditions:
                description: Conditions are Ready, Stalled, TargetFound, AlgorithmKnown,
                  SourcesAnswer and CheckpointSaved.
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
              containers:
                description: Containers reports the usage and recommendations of each
                  container.
                items:
                  description: ContainerProfile is the usage and recommendation of
                    one container, over all replicas.
                  properties:
                    badSamples:
                      description: BadSamples counts discarded samples by reason.
                      items:
                        description: BadSamples counts the samples discarded for one
                          reason.
                        properties:
                          count:
                            description: Count is the number of samples, capped at
                              255.
                            format: int32
                            type: integer
                          fault:
                            description: Fault is Invalid, OutOfOrder, Future or ClockJump.
                            type: string
                        required:
                        - count
                        - fault
                        type: object
                      type: array
                      x-kubernetes-list-map-keys:
                      - fault
                      x-kubernetes-list-type: map
                    cpu:
                      description: CPU is the CPU usage and recommendation, in cores.
                      properties:
                        algorithms:
                          description: Algorithms lists each algorithm's recommendation,
                            before adjustment for OOM kills, gaps and bounds.
                          items:
                            description: AlgorithmProfile is one algorithm's recommendation
                              and its backtest against actual usage.
                            properties:
                              changesPerDay:
                                anyOf:
                                - type: integer
                                - type: string
                                description: ChangesPerDay is how often the recommendation
                                  changed.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              chosen:
                                description: Chosen is true if the auto algorithm
                                  currently selects this one. It selects one only
                                  for memory.
                                type: boolean
                              exceeded:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Exceeded is the fraction of time in which
                                  usage exceeded the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              idlePercent:
                                description: IdlePercent is the percentage of the
                                  recommended request that was unused.
                                format: int32
                                type: integer
                              lower:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Lower is the lower bound of the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              name:
                                description: Name is the name of the algorithm.
                                type: string
                              reason:
                                description: Reason explains the recommendation, or
                                  why there is none.
                                type: string
                              score:
                                anyOf:
                                - type: integer
                                - type: string
                                description: |-
                                  Score is the recent cost of the recommendations: a weighted sum of idle capacity, time exceeded and number of
                                  changes. Lower is better. Unset during the first day.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              target:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Target is the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              upper:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Upper is the upper bound of the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            required:
                            - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        asleepSeconds:
                          description: |-
                            AsleepSeconds is how long the workload has had no pods since the start of the history. That time counts neither
                            as history nor as a gap.
                          format: int64
                          type: integer
                        gapsPercent:
                          description: GapsPercent is the percentage of the last 24
                            hours awake, or of the history if that is shorter, without
                            samples.
                          format: int32
                          type: integer
                        growthPerHour:
                          anyOf:
                          - type: integer
                          - type: string
                          description: GrowthPerHour is the trend of peak usage over
                            the last six hours.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        lower:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Lower is the lower bound of the recommendation.
                            A smaller size is insufficient.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        marginPercent:
                          description: |-
                            MarginPercent is the margin that the auto algorithm adds to its estimate of CPU usage. It grows while usage exceeds
                            the recommendation more often than the target exceedance allows. Unset for memory and other algorithms.
                          format: int32
                          type: integer
                        mean:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Mean is the mean CPU usage of a replica over
                            about a week. Unset for memory.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        reason:
                          description: Reason explains the target.
                          type: string
                        recent:
                          description: |-
                            Recent lists the half-hourly peaks of the last 24 hours, oldest first, in millicores or MiB. A value of -1 means
                            no data.
                          items:
                            format: int64
                            type: integer
                          maxItems: 48
                          type: array
                          x-kubernetes-list-type: atomic
                        samples:
                          description: Samples is the number of accepted samples.
                          format: int64
                          type: integer
                        since:
                          description: Since is the start of the usage history.
                          format: date-time
                          type: string
                        stdDev:
                          anyOf:
                          - type: integer
                          - type: string
                          description: StdDev is the standard deviation of a replica's
                            CPU usage over about a week. Unset for memory.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        target:
                          anyOf:
                          - type: integer
                          - type: string
                          description: 'Target is the recommendation: the CPU request,
                            or the memory that must be available to the container.'
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        uncapped:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Uncapped is the target before the maximum in
                            spec.containers is applied.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        upper:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Upper is the upper bound of the recommendation.
                            A larger size is wasteful.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        usage:
                          description: Usage gives percentiles for the replica with
                            the highest usage, over several windows.
                          items:
                            description: 'UsageWindow gives percentiles of peak usage:
                              of 5-minute peaks over 1h and 24h, and of 3-hour peaks
                              over 168h.'
                            properties:
                              max:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Max is the maximum.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p50:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P50 is the median.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p90:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P90 is the 90th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p95:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P95 is the 95th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p99:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P99 is the 99th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              window:
                                description: Window is 1h, 24h or 168h.
                                type: string
                            required:
                            - max
                            - p50
                            - p90
                            - p95
                            - p99
                            - window
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                          - window
                          x-kubernetes-list-type: map
                        usual:
                          anyOf:
                          - type: integer
                          - type: string
                          description: |-
                            Usual is the memory usage that recurs or lasts: the third-highest 3-hour peak of the week, or the lowest 5-minute
                            peak of the last hour if that is higher. Unset for CPU, and during the first hour.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    memory:
                      description: Memory is the memory usage and recommendation,
                        in bytes.
                      properties:
                        algorithms:
                          description: Algorithms lists each algorithm's recommendation,
                            before adjustment for OOM kills, gaps and bounds.
                          items:
                            description: AlgorithmProfile is one algorithm's recommendation
                              and its backtest against actual usage.
                            properties:
                              changesPerDay:
                                anyOf:
                                - type: integer
                                - type: string
                                description: ChangesPerDay is how often the recommendation
                                  changed.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              chosen:
                                description: Chosen is true if the auto algorithm
                                  currently selects this one. It selects one only
                                  for memory.
                                type: boolean
                              exceeded:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Exceeded is the fraction of time in which
                                  usage exceeded the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              idlePercent:
                                description: IdlePercent is the percentage of the
                                  recommended request that was unused.
                                format: int32
                                type: integer
                              lower:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Lower is the lower bound of the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              name:
                                description: Name is the name of the algorithm.
                                type: string
                              reason:
                                description: Reason explains the recommendation, or
                                  why there is none.
                                type: string
                              score:
                                anyOf:
                                - type: integer
                                - type: string
                                description: |-
                                  Score is the recent cost of the recommendations: a weighted sum of idle capacity, time exceeded and number of
                                  changes. Lower is better. Unset during the first day.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              target:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Target is the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              upper:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Upper is the upper bound of the recommendation.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                            required:
                            - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        asleepSeconds:
                          description: |-
                            AsleepSeconds is how long the workload has had no pods since the start of the history. That time counts neither
                            as history nor as a gap.
                          format: int64
                          type: integer
                        gapsPercent:
                          description: GapsPercent is the percentage of the last 24
                            hours awake, or of the history if that is shorter, without
                            samples.
                          format: int32
                          type: integer
                        growthPerHour:
                          anyOf:
                          - type: integer
                          - type: string
                          description: GrowthPerHour is the trend of peak usage over
                            the last six hours.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        lower:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Lower is the lower bound of the recommendation.
                            A smaller size is insufficient.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        marginPercent:
                          description: |-
                            MarginPercent is the margin that the auto algorithm adds to its estimate of CPU usage. It grows while usage exceeds
                            the recommendation more often than the target exceedance allows. Unset for memory and other algorithms.
                          format: int32
                          type: integer
                        mean:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Mean is the mean CPU usage of a replica over
                            about a week. Unset for memory.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        reason:
                          description: Reason explains the target.
                          type: string
                        recent:
                          description: |-
                            Recent lists the half-hourly peaks of the last 24 hours, oldest first, in millicores or MiB. A value of -1 means
                            no data.
                          items:
                            format: int64
                            type: integer
                          maxItems: 48
                          type: array
                          x-kubernetes-list-type: atomic
                        samples:
                          description: Samples is the number of accepted samples.
                          format: int64
                          type: integer
                        since:
                          description: Since is the start of the usage history.
                          format: date-time
                          type: string
                        stdDev:
                          anyOf:
                          - type: integer
                          - type: string
                          description: StdDev is the standard deviation of a replica's
                            CPU usage over about a week. Unset for memory.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        target:
                          anyOf:
                          - type: integer
                          - type: string
                          description: 'Target is the recommendation: the CPU request,
                            or the memory that must be available to the container.'
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        uncapped:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Uncapped is the target before the maximum in
                            spec.containers is applied.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        upper:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Upper is the upper bound of the recommendation.
                            A larger size is wasteful.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        usage:
                          description: Usage gives percentiles for the replica with
                            the highest usage, over several windows.
                          items:
                            description: 'UsageWindow gives percentiles of peak usage:
                              of 5-minute peaks over 1h and 24h, and of 3-hour peaks
                              over 168h.'
                            properties:
                              max:
                                anyOf:
                                - type: integer
                                - type: string
                                description: Max is the maximum.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p50:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P50 is the median.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p90:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P90 is the 90th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p95:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P95 is the 95th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              p99:
                                anyOf:
                                - type: integer
                                - type: string
                                description: P99 is the 99th percentile.
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                x-kubernetes-int-or-string: true
                              window:
                                description: Window is 1h, 24h or 168h.
                                type: string
                            required:
                            - max
                            - p50
                            - p90
                            - p95
                            - p99
                            - window
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                          - window
                          x-kubernetes-list-type: map
                        usual:
                          anyOf:
                          - type: integer
                          - type: string
                          description: |-
                            Usual is the memory usage that recurs or lasts: the third-highest 3-hour peak of the week, or the lowest 5-minute
                            peak of the last hour if that is higher. Unset for CPU, and during the first hour.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    name:
                      description: Name is the name of the container.
                      type: string
                    oomFloor:
                      description: OOMFloor is the minimum memory recommendation derived
                        from OOM kills. Unset if there is none.
                      properties:
                        bytes:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Bytes is the minimum.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        contraryHours:
                          description: |-
                            ContraryHours is the number of hours since the last kill with usage well below the floor. At 168 the floor is
                            removed.
                          format: int32
                          type: integer
                        kills:
                          description: Kills is the number of OOM kills since the
                            floor was first set.
                          format: int32
                          type: integer
                        lastKill:
                          description: LastKill is the time of the last OOM kill.
                          format: date-time
                          type: string
                        limit:
                          anyOf:
                          - type: integer
                          - type: string
                          description: Limit is the memory limit at the last OOM kill,
                            or the observed peak if that is higher.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      required:
                      - bytes
                      - contraryHours
                      - kills
                      - lastKill
                      - limit
                      type: object
                    recommended:
                      description: Recommended is the recommended size. Limits keep
                        the workload's ratio to requests, which preserves the QoS
                        class.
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
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled. Change the annotation to request a reconcile.
                type: string
              lastSample:
                description: LastSample is the time of the newest usage sample.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              replicas:
                description: |-
                  Replicas is the number of replicas observed within the last day. Peaks are those of the replica with the highest
                  usage.
                format: int32
                type: integer
              sources:
                description: Sources reports the health of each usage source.
                items:
                  description: ProfileSource is the health of one usage source.
                  properties:
                    fault:
                      description: Fault describes the source's current error. Empty
                        if it is healthy.
                      type: string
                    lastSample:
                      description: LastSample is the time of the source's newest sample
                        for this workload.
                      format: date-time
                      type: string
                    name:
                      description: Name is the name of the source, such as metrics-server
                        or prometheus.
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              targetExceedance:
                description: TargetExceedance is the target exceedance in use. Unset
                  unless the algorithm is auto.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
