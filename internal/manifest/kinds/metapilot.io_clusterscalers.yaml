---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: clusterscalers.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: ClusterScaler
    listKind: ClusterScalerList
    plural: clusterscalers
    shortNames:
    - cls
    singular: clusterscaler
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.mode.up
      name: Up
      type: string
    - jsonPath: .status.mode.down
      name: Down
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
          ClusterScaler autoscales the control plane of one TenantCluster, or a set of plain workloads. It scales up components
          that run short of CPU or memory, scales down oversized ones gradually, and stores its decisions as ScalingRecords.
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
            default: {}
            description: Spec selects the target and configures scaling. It may be
              empty.
            properties:
              components:
                description: Components sets the policy of individual components.
                  It takes precedence over defaults, field by field.
                items:
                  description: NamedComponentPolicy is the policy of one component.
                  properties:
                    bounds:
                      description: |-
                        Bounds limits the CPU request and the memory limit that automatic scaling may choose. Unbounded by default. A
                        size already outside the bounds stays until something else triggers a resize.
                      properties:
                        max:
                          description: Max is the upper bound. An unset resource has
                            none.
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
                        min:
                          description: Min is the lower bound. An unset resource has
                            none.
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
                    causes:
                      description: Causes configures root cause analysis.
                      properties:
                        enabled:
                          description: Enabled reports root causes, and blocks a CPU
                            scale-up that would not fix the diagnosed cause. Defaults
                            to true.
                          type: boolean
                      type: object
                    cooldown:
                      description: Cooldown sets the minimum time between a scale-up
                        and the next resize.
                      properties:
                        boost:
                          description: Boost is how long a CPU boost outlasts its
                            need. Defaults to 1m.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        down:
                          description: Down is the time until a scale-down is allowed.
                            Defaults to 6h.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        up:
                          description: Up is the time until the next scale-up for
                            utilization. Emergency scale-ups ignore it. Defaults to
                            60s.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    estimators:
                      description: Estimators configures how the new size is calculated.
                      properties:
                        oom:
                          description: OOM multiplies the memory limit after an OOM
                            kill.
                          properties:
                            factorsPercent:
                              description: |-
                                FactorsPercent gives the new limit, as a percentage of the limit at the kill, for the first, second and later
                                consecutive OOM kills. The last value repeats. Each must be above 100. Defaults to [150, 300, 400].
                              items:
                                description: Percent is a whole percentage from 1
                                  to 1000.
                                format: int32
                                type: integer
                                x-kubernetes-validations:
                                - message: must be a percentage between 1 and 1000
                                  rule: self >= 1 && self <= 1000
                              maxItems: 8
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: atomic
                              x-kubernetes-validations:
                              - message: each factor must be greater than 100, so
                                  that the limit increases
                                rule: self.all(f, f > 100)
                            repeatWithin:
                              description: |-
                                RepeatWithin is the longest gap between OOM kills that count as consecutive. An older kill triggers no scale-up.
                                Defaults to 30m.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 0s and 8760h,
                                  such as 90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        profile:
                          description: Profile applies the recommendation of the component's
                            WorkloadProfile. Scale-down of CPU and memory requires
                            it.
                          properties:
                            enabled:
                              description: Enabled turns this estimator on. Defaults
                                to true.
                              type: boolean
                            targetExceedance:
                              description: |-
                                TargetExceedance is the share of time in which CPU usage may exceed the CPU request, from 0.01% to 5%. A lower
                                value requests more CPU. A WorkloadProfile's own spec.targetExceedance takes precedence. Defaults to the
                                workload-recommender's --target-exceedance flag, which defaults to 0.25%.
                              maxLength: 5
                              type: string
                              x-kubernetes-validations:
                              - message: must be a percentage from 0.01% to 5% with
                                  at most two decimals, such as 0.25%
                                rule: self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')
                          type: object
                        size:
                          description: Size proposes a minimum size from the scale
                            of the tenant's cluster.
                          properties:
                            enabled:
                              description: Enabled turns this estimator on. Defaults
                                to true.
                              type: boolean
                          type: object
                        utilization:
                          description: Utilization raises the size so that usage returns
                            to a target percentage.
                          properties:
                            cpuTargetPercent:
                              description: CPUTargetPercent is the target usage as
                                a percentage of the CPU request. Defaults to 60.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled turns this estimator on. Defaults
                                to true.
                              type: boolean
                            maxStepPercent:
                              description: |-
                                MaxStepPercent is the largest size after one scale-up, as a percentage of the current size. Must be above 100;
                                defaults to 200.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be greater than 100, so that a scale-up
                                  increases the size
                                rule: self > 100
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            memoryTargetPercent:
                              description: MemoryTargetPercent is the target usage
                                as a percentage of the memory limit. Defaults to 70.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                          type: object
                      type: object
                    follow:
                      description: Follow configures in-place adjustment of requests
                        to the daily load pattern. Disabled by default.
                      properties:
                        belowPercent:
                          description: |-
                            BelowPercent lowers a request to the needed amount when that is below this percentage of the request. Must be
                            below 100; defaults to 85.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be less than 100, because a fully used component
                              is not oversized
                            rule: self < 100
                          - message: must be a percentage between 1 and 1000
                            rule: self >= 1 && self <= 1000
                        enabled:
                          description: Enabled turns the adjustment on. It changes
                            sizes only where mode.down is Auto. Defaults to false.
                          type: boolean
                        listRoomPercent:
                          description: |-
                            ListRoomPercent is the headroom for bursts of LIST requests, as a percentage of the memory recommendation. The
                            limit of etcd and kube-apiserver is never lowered below it, and is raised to it if follow is enabled. At least
                            100; defaults to 400.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be at least 100, because a limit below the
                              recommendation causes OOM kills
                            rule: self >= 100
                          - message: must be a percentage between 1 and 1000
                            rule: self >= 1 && self <= 1000
                        window:
                          description: |-
                            Window is how long CPU usage must stay low, and how long ago the last scale-up must be, before a request is
                            lowered. Defaults to 5m.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    listStorms:
                      description: ListStorms configures the response to a client
                        that overloads a tenant with list requests.
                      properties:
                        mode:
                          description: |-
                            Mode is Auto (apply a gateway rule against the client), DryRun (only propose it in a ScalingRecord) or "Off".
                            Leaving Auto removes the rules that were applied. Defaults to DryRun.
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: must be Auto (apply changes), DryRun (only record
                              them) or Off (show them as blocked)
                            rule: self in ['Off', 'DryRun', 'Auto']
                        ruleDuration:
                          description: RuleDuration is how long a rule applies, from
                            1m to 24h. Defaults to 30m.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 1m and 24h, such as
                              30m
                            rule: duration(self) >= duration('1m') && duration(self)
                              <= duration('24h')
                      type: object
                    mode:
                      description: Mode is the mode of this component. An unset direction
                        is inherited.
                      properties:
                        down:
                          description: |-
                            Down is the mode for scale-downs: Auto (apply), DryRun (record only) or "Off" (show as blocked). The stricter of
                            up and down applies, because a scale-down must be able to roll back. With DryRun, CPU that the cluster-scaler
                            added is still given back, down to the declared request.
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: must be Auto (apply changes), DryRun (only record
                              them) or Off (show them as blocked)
                            rule: self in ['Off', 'DryRun', 'Auto']
                        up:
                          description: |-
                            Up is the mode for scale-ups, restarts, reverts and rollbacks: Auto (apply), DryRun (record only) or "Off" (show
                            as blocked). Quote "Off" in YAML.
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: must be Auto (apply changes), DryRun (only record
                              them) or Off (show them as blocked)
                            rule: self in ['Off', 'DryRun', 'Auto']
                      type: object
                    name:
                      description: |-
                        Name is etcd, kube-apiserver, kube-controller-manager or kube-scheduler for a TenantCluster, or the name of a
                        component in workloads. A tenant's dedicated etcds, such as etcd-events, use the entry for etcd unless they have
                        their own.
                      maxLength: 253
                      minLength: 1
                      type: string
                    outcome:
                      description: Outcome configures when the result of a change
                        is checked.
                      properties:
                        early:
                          description: Early is the delay of the first check. Defaults
                            to 15m.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        late:
                          description: Late is the delay of the final check. Defaults
                            to 24h.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    replicas:
                      description: |-
                        Replicas enables horizontal scaling of API servers within a range. Valid only for the kube-apiserver component of
                        a TenantCluster. If unset, the replica count is not autoscaled.
                      properties:
                        max:
                          description: |-
                            Max is the maximum number of API servers, from 1 to 9. A higher spec.replicas of the TenantCluster takes
                            precedence.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: the number of API servers must be between 1 and
                              9
                            rule: self >= 1 && self <= 9
                        min:
                          description: Min is the minimum number of API servers, from
                            1 to 9. Missing ones are added one at a time.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: the number of API servers must be between 1 and
                              9
                            rule: self >= 1 && self <= 9
                      required:
                      - max
                      - min
                      type: object
                      x-kubernetes-validations:
                      - message: replicas.min must not be above replicas.max
                        rule: self.min <= self.max
                    restarts:
                      description: Restarts configures restarts of pods that need
                        one to make full use of a new size.
                      properties:
                        quietFor:
                          description: QuietFor is how long there must be no OOM kill
                            and no resize before the rolling restart begins. Defaults
                            to 15m.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    scaleDown:
                      description: ScaleDown configures when and by how much an oversized
                        component is scaled down.
                      properties:
                        belowPercent:
                          description: |-
                            BelowPercent is the percentage of the current size that both recommendation and usage must stay below for the
                            whole window. Must be below 100. If unset, a request is lowered as soon as the change exceeds tolerancePercent,
                            and a change that lowers a limit or replaces pods waits for 40.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be less than 100, because a fully used component
                              is not oversized
                            rule: self < 100
                          - message: must be a percentage between 1 and 1000
                            rule: self >= 1 && self <= 1000
                        history:
                          description: History is the minimum usage history that the
                            WorkloadProfile needs before a scale-down. Defaults to
                            24h.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        maxStepPercent:
                          description: |-
                            MaxStepPercent is the largest reduction in one scale-down, as a percentage of the current size. Must be below
                            100; defaults to 25.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be less than 100, because a scale-down cannot
                              remove the whole size
                            rule: self < 100
                          - message: must be a percentage between 1 and 1000
                            rule: self >= 1 && self <= 1000
                        watch:
                          description: |-
                            Watch is the observation period after a scale-down. During it, further scale-downs are blocked, and an OOM kill,
                            usage above the scale-up threshold, an unready pod or a newly failing probe causes a rollback. Defaults to 1h.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        window:
                          description: |-
                            Window is the stabilization window: how long a resource must be oversized before a scale-down. The highest
                            recommendation in the window is used. Defaults to 12h, and to 2h for a CPU request that changes in place if
                            belowPercent is unset.
                          type: string
                          x-kubernetes-validations:
                          - message: must be a duration between 0s and 8760h, such
                              as 90s, 15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    sources:
                      description: Sources configures the signals that trigger a resize.
                      properties:
                        cpu:
                          description: CPU triggers a temporary boost of the CPU request
                            for a component that runs short of CPU, or starts on a
                            busy node.
                          properties:
                            abovePercent:
                              description: |-
                                AbovePercent is the usage, as a percentage of the CPU request, above which a boost is triggered whether or not
                                the component is short of CPU. If unset, the threshold is 80 for a container that shows symptoms or has a CPU limit,
                                and 100 on a node that is busy or whose usage is unknown; there is no boost on a node with idle CPU.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled turns this source on. Defaults
                                to true.
                              type: boolean
                            for:
                              description: For is how long usage must stay above the
                                threshold. Defaults to 60s.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 0s and 8760h,
                                  such as 90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        memory:
                          description: Memory triggers a scale-up on high memory usage
                            relative to the limit.
                          properties:
                            abovePercent:
                              description: |-
                                AbovePercent is the usage, as a percentage of the memory limit, above which a scale-up is triggered. Defaults to
                                85.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled turns this source on. Defaults
                                to true.
                              type: boolean
                            for:
                              description: For is how long usage must stay above the
                                threshold. Defaults to 60s.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 0s and 8760h,
                                  such as 90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                            projection:
                              description: |-
                                Projection also triggers a scale-up if usage is projected to reach the limit within this time. Defaults to 15m;
                                0s disables the projection.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 0s and 8760h,
                                  such as 90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        oom:
                          description: OOM triggers an emergency scale-up after an
                            OOM kill.
                          properties:
                            enabled:
                              description: Enabled turns this source on. Defaults
                                to true.
                              type: boolean
                          type: object
                        pressure:
                          description: Pressure triggers an emergency scale-up for
                            a container that runs out of memory without an OOM kill.
                          properties:
                            abovePercent:
                              description: |-
                                AbovePercent is the working set, as a percentage of the memory limit, from which a container counts as near its
                                limit. From 50 to 99; defaults to 90.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 50 and 99
                                rule: self >= 50 && self < 100
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled turns this source on. Defaults
                                to true.
                              type: boolean
                            factorPercent:
                              description: FactorPercent is the new memory limit as
                                a percentage of the current one. Must be above 100;
                                defaults to 200.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be greater than 100
                                rule: self > 100
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                          type: object
                        probe:
                          description: Probe blocks scale-down while the tenant's
                            API probe fails or has no result.
                          properties:
                            enabled:
                              description: Enabled makes decisions depend on the probe.
                                Defaults to true.
                              type: boolean
                          type: object
                        throttling:
                          description: Throttling triggers a scale-up when a container
                            is throttled by its CPU limit.
                          properties:
                            abovePercent:
                              description: |-
                                AbovePercent is the percentage of throttled CFS periods above which a scale-up is triggered. Must be below 100;
                                defaults to 10.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be less than 100, because throttling
                                  cannot exceed 100% of CFS periods
                                rule: self < 100
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled turns this source on. Defaults
                                to true.
                              type: boolean
                            for:
                              description: For is how long throttling must stay above
                                the threshold. Defaults to 60s.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 0s and 8760h,
                                  such as 90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                      type: object
                    tolerancePercent:
                      description: |-
                        TolerancePercent is the smallest change worth making, as a percentage of the current size. Emergency scale-ups
                        and rollbacks ignore it. Defaults to 10.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be a percentage between 1 and 1000
                        rule: self >= 1 && self <= 1000
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: replicas is only supported for the kube-apiserver component
                    rule: '!has(self.replicas) || self.name == ''kube-apiserver'''
                maxItems: 7
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              defaults:
                description: Defaults is the policy for all components. It takes precedence
                  over ScalingPolicies, field by field.
                properties:
                  bounds:
                    description: |-
                      Bounds limits the CPU request and the memory limit that automatic scaling may choose. Unbounded by default. A
                      size already outside the bounds stays until something else triggers a resize.
                    properties:
                      max:
                        description: Max is the upper bound. An unset resource has
                          none.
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
                      min:
                        description: Min is the lower bound. An unset resource has
                          none.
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
                  causes:
                    description: Causes configures root cause analysis.
                    properties:
                      enabled:
                        description: Enabled reports root causes, and blocks a CPU
                          scale-up that would not fix the diagnosed cause. Defaults
                          to true.
                        type: boolean
                    type: object
                  cooldown:
                    description: Cooldown sets the minimum time between a scale-up
                      and the next resize.
                    properties:
                      boost:
                        description: Boost is how long a CPU boost outlasts its need.
                          Defaults to 1m.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      down:
                        description: Down is the time until a scale-down is allowed.
                          Defaults to 6h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      up:
                        description: Up is the time until the next scale-up for utilization.
                          Emergency scale-ups ignore it. Defaults to 60s.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  estimators:
                    description: Estimators configures how the new size is calculated.
                    properties:
                      oom:
                        description: OOM multiplies the memory limit after an OOM
                          kill.
                        properties:
                          factorsPercent:
                            description: |-
                              FactorsPercent gives the new limit, as a percentage of the limit at the kill, for the first, second and later
                              consecutive OOM kills. The last value repeats. Each must be above 100. Defaults to [150, 300, 400].
                            items:
                              description: Percent is a whole percentage from 1 to
                                1000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be a percentage between 1 and 1000
                                rule: self >= 1 && self <= 1000
                            maxItems: 8
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                            x-kubernetes-validations:
                            - message: each factor must be greater than 100, so that
                                the limit increases
                              rule: self.all(f, f > 100)
                          repeatWithin:
                            description: |-
                              RepeatWithin is the longest gap between OOM kills that count as consecutive. An older kill triggers no scale-up.
                              Defaults to 30m.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 0s and 8760h, such
                                as 90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      profile:
                        description: Profile applies the recommendation of the component's
                          WorkloadProfile. Scale-down of CPU and memory requires it.
                        properties:
                          enabled:
                            description: Enabled turns this estimator on. Defaults
                              to true.
                            type: boolean
                          targetExceedance:
                            description: |-
                              TargetExceedance is the share of time in which CPU usage may exceed the CPU request, from 0.01% to 5%. A lower
                              value requests more CPU. A WorkloadProfile's own spec.targetExceedance takes precedence. Defaults to the
                              workload-recommender's --target-exceedance flag, which defaults to 0.25%.
                            maxLength: 5
                            type: string
                            x-kubernetes-validations:
                            - message: must be a percentage from 0.01% to 5% with
                                at most two decimals, such as 0.25%
                              rule: self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')
                        type: object
                      size:
                        description: Size proposes a minimum size from the scale of
                          the tenant's cluster.
                        properties:
                          enabled:
                            description: Enabled turns this estimator on. Defaults
                              to true.
                            type: boolean
                        type: object
                      utilization:
                        description: Utilization raises the size so that usage returns
                          to a target percentage.
                        properties:
                          cpuTargetPercent:
                            description: CPUTargetPercent is the target usage as a
                              percentage of the CPU request. Defaults to 60.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled turns this estimator on. Defaults
                              to true.
                            type: boolean
                          maxStepPercent:
                            description: |-
                              MaxStepPercent is the largest size after one scale-up, as a percentage of the current size. Must be above 100;
                              defaults to 200.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be greater than 100, so that a scale-up
                                increases the size
                              rule: self > 100
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          memoryTargetPercent:
                            description: MemoryTargetPercent is the target usage as
                              a percentage of the memory limit. Defaults to 70.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                        type: object
                    type: object
                  follow:
                    description: Follow configures in-place adjustment of requests
                      to the daily load pattern. Disabled by default.
                    properties:
                      belowPercent:
                        description: |-
                          BelowPercent lowers a request to the needed amount when that is below this percentage of the request. Must be
                          below 100; defaults to 85.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be less than 100, because a fully used component
                            is not oversized
                          rule: self < 100
                        - message: must be a percentage between 1 and 1000
                          rule: self >= 1 && self <= 1000
                      enabled:
                        description: Enabled turns the adjustment on. It changes sizes
                          only where mode.down is Auto. Defaults to false.
                        type: boolean
                      listRoomPercent:
                        description: |-
                          ListRoomPercent is the headroom for bursts of LIST requests, as a percentage of the memory recommendation. The
                          limit of etcd and kube-apiserver is never lowered below it, and is raised to it if follow is enabled. At least
                          100; defaults to 400.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be at least 100, because a limit below the
                            recommendation causes OOM kills
                          rule: self >= 100
                        - message: must be a percentage between 1 and 1000
                          rule: self >= 1 && self <= 1000
                      window:
                        description: |-
                          Window is how long CPU usage must stay low, and how long ago the last scale-up must be, before a request is
                          lowered. Defaults to 5m.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  listStorms:
                    description: ListStorms configures the response to a client that
                      overloads a tenant with list requests.
                    properties:
                      mode:
                        description: |-
                          Mode is Auto (apply a gateway rule against the client), DryRun (only propose it in a ScalingRecord) or "Off".
                          Leaving Auto removes the rules that were applied. Defaults to DryRun.
                        maxLength: 16
                        type: string
                        x-kubernetes-validations:
                        - message: must be Auto (apply changes), DryRun (only record
                            them) or Off (show them as blocked)
                          rule: self in ['Off', 'DryRun', 'Auto']
                      ruleDuration:
                        description: RuleDuration is how long a rule applies, from
                          1m to 24h. Defaults to 30m.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            30m
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    type: object
                  outcome:
                    description: Outcome configures when the result of a change is
                      checked.
                    properties:
                      early:
                        description: Early is the delay of the first check. Defaults
                          to 15m.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      late:
                        description: Late is the delay of the final check. Defaults
                          to 24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  replicas:
                    description: |-
                      Replicas enables horizontal scaling of API servers within a range. Valid only for the kube-apiserver component of
                      a TenantCluster. If unset, the replica count is not autoscaled.
                    properties:
                      max:
                        description: |-
                          Max is the maximum number of API servers, from 1 to 9. A higher spec.replicas of the TenantCluster takes
                          precedence.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: the number of API servers must be between 1 and
                            9
                          rule: self >= 1 && self <= 9
                      min:
                        description: Min is the minimum number of API servers, from
                          1 to 9. Missing ones are added one at a time.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: the number of API servers must be between 1 and
                            9
                          rule: self >= 1 && self <= 9
                    required:
                    - max
                    - min
                    type: object
                    x-kubernetes-validations:
                    - message: replicas.min must not be above replicas.max
                      rule: self.min <= self.max
                  restarts:
                    description: Restarts configures restarts of pods that need one
                      to make full use of a new size.
                    properties:
                      quietFor:
                        description: QuietFor is how long there must be no OOM kill
                          and no resize before the rolling restart begins. Defaults
                          to 15m.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  scaleDown:
                    description: ScaleDown configures when and by how much an oversized
                      component is scaled down.
                    properties:
                      belowPercent:
                        description: |-
                          BelowPercent is the percentage of the current size that both recommendation and usage must stay below for the
                          whole window. Must be below 100. If unset, a request is lowered as soon as the change exceeds tolerancePercent,
                          and a change that lowers a limit or replaces pods waits for 40.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be less than 100, because a fully used component
                            is not oversized
                          rule: self < 100
                        - message: must be a percentage between 1 and 1000
                          rule: self >= 1 && self <= 1000
                      history:
                        description: History is the minimum usage history that the
                          WorkloadProfile needs before a scale-down. Defaults to 24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      maxStepPercent:
                        description: |-
                          MaxStepPercent is the largest reduction in one scale-down, as a percentage of the current size. Must be below
                          100; defaults to 25.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be less than 100, because a scale-down cannot
                            remove the whole size
                          rule: self < 100
                        - message: must be a percentage between 1 and 1000
                          rule: self >= 1 && self <= 1000
                      watch:
                        description: |-
                          Watch is the observation period after a scale-down. During it, further scale-downs are blocked, and an OOM kill,
                          usage above the scale-up threshold, an unready pod or a newly failing probe causes a rollback. Defaults to 1h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      window:
                        description: |-
                          Window is the stabilization window: how long a resource must be oversized before a scale-down. The highest
                          recommendation in the window is used. Defaults to 12h, and to 2h for a CPU request that changes in place if
                          belowPercent is unset.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 0s and 8760h, such as
                            90s, 15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  sources:
                    description: Sources configures the signals that trigger a resize.
                    properties:
                      cpu:
                        description: CPU triggers a temporary boost of the CPU request
                          for a component that runs short of CPU, or starts on a busy
                          node.
                        properties:
                          abovePercent:
                            description: |-
                              AbovePercent is the usage, as a percentage of the CPU request, above which a boost is triggered whether or not
                              the component is short of CPU. If unset, the threshold is 80 for a container that shows symptoms or has a CPU limit,
                              and 100 on a node that is busy or whose usage is unknown; there is no boost on a node with idle CPU.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled turns this source on. Defaults to
                              true.
                            type: boolean
                          for:
                            description: For is how long usage must stay above the
                              threshold. Defaults to 60s.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 0s and 8760h, such
                                as 90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      memory:
                        description: Memory triggers a scale-up on high memory usage
                          relative to the limit.
                        properties:
                          abovePercent:
                            description: |-
                              AbovePercent is the usage, as a percentage of the memory limit, above which a scale-up is triggered. Defaults to
                              85.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled turns this source on. Defaults to
                              true.
                            type: boolean
                          for:
                            description: For is how long usage must stay above the
                              threshold. Defaults to 60s.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 0s and 8760h, such
                                as 90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                          projection:
                            description: |-
                              Projection also triggers a scale-up if usage is projected to reach the limit within this time. Defaults to 15m;
                              0s disables the projection.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 0s and 8760h, such
                                as 90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      oom:
                        description: OOM triggers an emergency scale-up after an OOM
                          kill.
                        properties:
                          enabled:
                            description: Enabled turns this source on. Defaults to
                              true.
                            type: boolean
                        type: object
                      pressure:
                        description: Pressure triggers an emergency scale-up for a
                          container that runs out of memory without an OOM kill.
                        properties:
                          abovePercent:
                            description: |-
                              AbovePercent is the working set, as a percentage of the memory limit, from which a container counts as near its
                              limit. From 50 to 99; defaults to 90.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 50 and 99
                              rule: self >= 50 && self < 100
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled turns this source on. Defaults to
                              true.
                            type: boolean
                          factorPercent:
                            description: FactorPercent is the new memory limit as
                              a percentage of the current one. Must be above 100;
                              defaults to 200.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be greater than 100
                              rule: self > 100
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                        type: object
                      probe:
                        description: Probe blocks scale-down while the tenant's API
                          probe fails or has no result.
                        properties:
                          enabled:
                            description: Enabled makes decisions depend on the probe.
                              Defaults to true.
                            type: boolean
                        type: object
                      throttling:
                        description: Throttling triggers a scale-up when a container
                          is throttled by its CPU limit.
                        properties:
                          abovePercent:
                            description: |-
                              AbovePercent is the percentage of throttled CFS periods above which a scale-up is triggered. Must be below 100;
                              defaults to 10.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be less than 100, because throttling cannot
                                exceed 100% of CFS periods
                              rule: self < 100
                            - message: must be a percentage between 1 and 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled turns this source on. Defaults to
                              true.
                            type: boolean
                          for:
                            description: For is how long throttling must stay above
                              the threshold. Defaults to 60s.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 0s and 8760h, such
                                as 90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                    type: object
                  tolerancePercent:
                    description: |-
                      TolerancePercent is the smallest change worth making, as a percentage of the current size. Emergency scale-ups
                      and rollbacks ignore it. Defaults to 10.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be a percentage between 1 and 1000
                      rule: self >= 1 && self <= 1000
                type: object
                x-kubernetes-validations:
                - message: replicas is not allowed in defaults; set it in the components
                    entry for kube-apiserver
                  rule: '!has(self.replicas)'
              maintenance:
                description: |-
                  Maintenance lists the windows in which etcd's memory may be scaled down. If unset, it is inherited from
                  ScalingPolicies; without any window etcd's memory is never scaled down. A StatefulSet in workloads counts as etcd
                  if it has that role, or if its name or its container's name contains "etcd".
                items:
                  description: MaintenanceWindow is a recurring period, in which etcd's
                    memory may be scaled down or a tenant hibernates.
                  properties:
                    duration:
                      description: Duration is the length of the window, from 1m to
                        168h.
                      type: string
                      x-kubernetes-validations:
                      - message: must be a duration between 1m and 168h, such as 2h
                        rule: duration(self) >= duration('1m') && duration(self) <=
                          duration('168h')
                    schedule:
                      description: 'Schedule is the start of the window in cron format:
                        minute, hour, day of month, month, day of week.'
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
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              mode:
                description: |-
                  Mode applies to components that have no mode of their own. An unset direction is inherited from ScalingPolicies,
                  and otherwise defaults to Auto for up and DryRun for down.
                properties:
                  down:
                    description: |-
                      Down is the mode for scale-downs: Auto (apply), DryRun (record only) or "Off" (show as blocked). The stricter of
                      up and down applies, because a scale-down must be able to roll back. With DryRun, CPU that the cluster-scaler
                      added is still given back, down to the declared request.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                  up:
                    description: |-
                      Up is the mode for scale-ups, restarts, reverts and rollbacks: Auto (apply), DryRun (record only) or "Off" (show
                      as blocked). Quote "Off" in YAML.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              overrides:
                description: |-
                  Overrides are manual minimum sizes, set and cleared by "metapilot override". Omit this field from manifests in
                  Git, so that applying them does not remove an override.
                items:
                  description: |-
                    SizeOverride is a manual minimum for the size of one component. It applies immediately, regardless of mode, pause,
                    freezes and bounds, but is limited by node capacity and admission. Automatic scale-up continues above it.
                  properties:
                    cpu:
                      anyOf:
                      - type: integer
                      - type: string
                      description: CPU is the minimum CPU request, from 10m to 10k
                        cores.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    memory:
                      anyOf:
                      - type: integer
                      - type: string
                      description: Memory is the minimum memory limit, from 32Mi to
                        1Pi. For a container without a limit it is the minimum request.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    name:
                      description: Name is the name of the component.
                      maxLength: 253
                      minLength: 1
                      type: string
                    reason:
                      description: Reason is shown in ScalingRecords and in the status.
                      maxLength: 256
                      minLength: 1
                      type: string
                    until:
                      description: |-
                        Until is when the override expires. If unset, it never expires. After expiry the size stays until a scale-down
                        lowers it.
                      format: date-time
                      type: string
                      x-kubernetes-validations:
                      - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                        rule: self > timestamp('1970-01-01T00:00:00Z')
                  required:
                  - name
                  - reason
                  type: object
                  x-kubernetes-validations:
                  - message: set cpu, memory or both
                    rule: has(self.cpu) || has(self.memory)
                  - message: cpu must be between 10m and 10k cores
                    rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                      >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                      <= 0'
                  - message: memory must be between 32Mi and 1Pi
                    rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                      >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                      <= 0'
                maxItems: 7
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              pause:
                description: |-
                  Pause blocks every automatic change, including emergency scale-ups. Decisions are still made and shown as
                  blocked.
                properties:
                  reason:
                    description: Reason is shown with each change that the pause blocks.
                    maxLength: 256
                    minLength: 1
                    type: string
                  until:
                    description: Until is when the pause expires. If unset, it never
                      expires.
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z
                      rule: self > timestamp('1970-01-01T00:00:00Z')
                required:
                - reason
                type: object
              records:
                default: {}
                description: Records configures the retention of ScalingRecords.
                properties:
                  keep:
                    default: 50
                    description: |-
                      Keep is the number of records to keep per component, from 1 to 1000. In a large fleet the cluster-scaler's
                      --fleet-records flag lowers it. Defaults to 50.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: the number of records per component must be between
                        1 and 1000
                      rule: self >= 1 && self <= 1000
                  maxAge:
                    default: 720h
                    description: MaxAge is the age at which a record is deleted. Defaults
                      to 720h.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 0s and 8760h, such as 90s,
                        15m or 6h
                      rule: duration(self) >= duration('0s') && duration(self) <=
                        duration('8760h')
                type: object
              tenantCluster:
                description: |-
                  TenantCluster is the target. If neither it nor workloads is set, the target is the TenantCluster with the
                  ClusterScaler's name. Immutable.
                properties:
                  name:
                    description: Name is the name of the TenantCluster.
                    maxLength: 50
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: the target is immutable, because ScalingRecords refer to
                    it; create a new ClusterScaler
                  rule: self == oldSelf
              workloads:
                description: |-
                  Workloads are Deployments or StatefulSets in the ClusterScaler's namespace to scale instead of a TenantCluster,
                  for a control plane that Metapilot does not run.
                items:
                  description: WorkloadRef refers to a workload in the same namespace.
                  properties:
                    container:
                      description: Container is the container or native sidecar to
                        scale. Defaults to the first container of the pod.
                      maxLength: 63
                      type: string
                    containers:
                      description: Containers lists the containers or native sidecars
                        to scale, each as a component of its own.
                      items:
                        description: WorkloadContainer is one scaled container of
                          a workload.
                        properties:
                          name:
                            description: Name is the name of the container. Without
                              a role, the component's name is the workload's, a hyphen
                              and this.
                            maxLength: 63
                            minLength: 1
                            type: string
                          role:
                            description: |-
                              Role is APIServer, Etcd, EtcdEvents, ControllerManager or Scheduler. The component then has the name, the
                              policies and the sizing rules of a tenant's kube-apiserver, etcd, etcd-events, kube-controller-manager or
                              kube-scheduler.
                            maxLength: 32
                            type: string
                            x-kubernetes-validations:
                            - message: must be APIServer, Etcd, EtcdEvents, ControllerManager
                                or Scheduler
                              rule: self in ['APIServer', 'Etcd', 'EtcdEvents', 'ControllerManager',
                                'Scheduler']
                        required:
                        - name
                        type: object
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                    kind:
                      description: Kind is Deployment or StatefulSet.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: must be Deployment or StatefulSet
                        rule: self in ['Deployment', 'StatefulSet']
                    name:
                      description: Name is the name of the workload, and also its
                        component name unless containers is set.
                      maxLength: 253
                      minLength: 1
                      type: string
                    podsOnly:
                      description: |-
                        PodsOnly leaves the pod template unchanged: running pods are resized in place, and new ones at admission. It is
                        implied if the workload has a controller reference to another operator's object.
                      type: boolean
                  required:
                  - kind
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: container and containers are mutually exclusive
                    rule: '!has(self.container) || !has(self.containers)'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
            x-kubernetes-validations:
            - message: tenantCluster and workloads are mutually exclusive
              rule: '!has(self.tenantCluster) || !has(self.workloads)'
            - message: the target is immutable, because ScalingRecords refer to it;
                create a new ClusterScaler
              rule: has(self.tenantCluster) == has(oldSelf.tenantCluster) && has(self.workloads)
                == has(oldSelf.workloads)
            - message: replicas of plain workloads are not autoscaled; remove replicas
                from components
              rule: '!has(self.workloads) || !has(self.components) || self.components.all(c,
                !has(c.replicas))'
          status:
            description: Status is the observed state.
            properties:
              components:
                description: Components reports the size, pending changes and recent
                  history of each component.
                items:
                  description: ScaledComponent is the scaling state of one component.
                  properties:
                    autoscaler:
                      description: |-
                        Autoscaler names the requests that are left unchanged because a HorizontalPodAutoscaler scales on their
                        utilization.
                      type: string
                    boostedFrom:
                      anyOf:
                      - type: integer
                      - type: string
                      description: BoostedFrom is the CPU request that the pods in
                        boosts return to. Unset if there is no boost.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    boosts:
                      description: Boosts lists the running pods that request more
                        CPU than size for the moment.
                      items:
                        description: Boost is a temporary CPU request for one running
                          pod. The pod's replacement does not get it.
                        properties:
                          cpu:
                            anyOf:
                            - type: integer
                            - type: string
                            description: CPU is the container's request during the
                              boost.
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          dryRun:
                            description: DryRun is true if the pod is left alone,
                              because mode.up is DryRun.
                            type: boolean
                          endTime:
                            description: EndTime is when the boost ends. It is extended
                              while the boost is needed.
                            format: date-time
                            type: string
                          pod:
                            description: Pod is the name of the pod.
                            type: string
                          reason:
                            description: Reason is the evidence for the boost.
                            type: string
                          source:
                            description: Source is startup, saturation or cpu.
                            type: string
                          uid:
                            description: UID is the UID of the pod.
                            type: string
                        required:
                        - cpu
                        - endTime
                        - pod
                        - reason
                        - source
                        - uid
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    causes:
                      description: Causes lists the diagnosed root causes of degradation,
                        highest confidence first.
                      items:
                        description: Cause is a diagnosed root cause of a component's
                          degradation.
                        properties:
                          confidencePercent:
                            description: ConfidencePercent is the confidence in the
                              diagnosis, from 0 to 100.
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
                            description: Mends is true if the cluster-scaler applies
                              the remedy itself, subject to its mode and guards.
                            type: boolean
                          says:
                            description: Says describes the observed symptoms.
                            type: string
                          since:
                            description: Since is when the cause was first observed.
                              Set only in the status of a ClusterScaler.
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
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - type
                      x-kubernetes-list-type: map
                    crowded:
                      description: |-
                        Crowded is when the API servers began to queue or reject requests because all API Priority and Fairness seats
                        were in use. Set only if replicas are autoscaled.
                      format: date-time
                      type: string
                    declared:
                      description: Declared is the size in the pod template. Set only
                        for a workload whose template the cluster-scaler never writes.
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
                    declaredCPU:
                      anyOf:
                      - type: integer
                      - type: string
                      description: DeclaredCPU is the CPU request that a plain workload
                        had before the cluster-scaler changed it.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    dryRunReason:
                      description: DryRunReason explains why decisions are dry runs
                        even in mode Auto, such as an active VerticalPodAutoscaler.
                      type: string
                    grown:
                      description: Grown is the time of the last scale-up.
                      format: date-time
                      type: string
                    held:
                      description: Held is a change that a guard is blocking.
                      properties:
                        guard:
                          description: Guard is the name of the guard.
                          type: string
                        reason:
                          description: Reason explains why the change is blocked.
                          type: string
                        since:
                          description: Since is when this guard began to block the
                            change.
                          format: date-time
                          type: string
                        until:
                          description: Until is the earliest time at which the guard
                            may allow the change. Unset if unknown.
                          format: date-time
                          type: string
                        wants:
                          description: Wants is the size that the change would set.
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
                              description: Replicas is the number of pods. Unset if
                                the replica count is not autoscaled.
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
                      - guard
                      - reason
                      - since
                      type: object
                    hibernated:
                      description: Hibernated is true while the tenant has no pods
                        on purpose. That time does not count for any window.
                      type: boolean
                    idle:
                      description: Idle tracks how long each resource has been oversized.
                      properties:
                        cpu:
                          description: CPU tracks the CPU request.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the highest need during the
                                period. No scale-down goes below it.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: Seen is the time of the last observation,
                                as of the last status write.
                              format: date-time
                              type: string
                            since:
                              description: Since is the start of the period.
                              format: date-time
                              type: string
                            unknown:
                              description: Unknown is when usage data became unavailable
                                or the tenant's probe began to fail. Unset otherwise.
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                        memory:
                          description: Memory tracks the memory limit.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the highest need during the
                                period. No scale-down goes below it.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: Seen is the time of the last observation,
                                as of the last status write.
                              format: date-time
                              type: string
                            since:
                              description: Since is the start of the period.
                              format: date-time
                              type: string
                            unknown:
                              description: Unknown is when usage data became unavailable
                                or the tenant's probe began to fail. Unset otherwise.
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                        memoryRequest:
                          description: MemoryRequest tracks the memory request.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the highest need during the
                                period. No scale-down goes below it.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: Seen is the time of the last observation,
                                as of the last status write.
                              format: date-time
                              type: string
                            since:
                              description: Since is the start of the period.
                              format: date-time
                              type: string
                            unknown:
                              description: Unknown is when usage data became unavailable
                                or the tenant's probe began to fail. Unset otherwise.
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                        replicas:
                          description: Replicas tracks surplus API servers. Its field
                            highest is the number of API servers that would have been
                            enough.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the highest need during the
                                period. No scale-down goes below it.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: Seen is the time of the last observation,
                                as of the last status write.
                              format: date-time
                              type: string
                            since:
                              description: Since is the start of the period.
                              format: date-time
                              type: string
                            unknown:
                              description: Unknown is when usage data became unavailable
                                or the tenant's probe began to fail. Unset otherwise.
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                      type: object
                    kills:
                      description: Kills lists the most recent OOM kills, oldest first.
                      items:
                        description: OOMKill is one termination of a container for
                          lack of memory.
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
                            description: Limit is the memory limit at that time, in
                              bytes.
                            format: int64
                            type: integer
                          pod:
                            description: Pod is the name of the pod.
                            type: string
                          requestAtKill:
                            description: RequestAtKill is the memory request at that
                              time, in bytes. Set only if there was no limit.
                            format: int64
                            type: integer
                          time:
                            description: Time is when the container terminated, in
                              whole seconds, as reported by the kubelet.
                            format: date-time
                            type: string
                          unlabeled:
                            description: |-
                              Unlabeled is true if the container runtime reported only exit code 137, and no probe, eviction or deletion
                              explains it. With the systemd cgroup driver, containerd can report an OOM kill that way.
                            type: boolean
                          used:
                            description: Used is the container's last observed working
                              set in bytes. Set only if the cause was derived from
                              it.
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
                    lastRecord:
                      description: LastRecord is the name of the ScalingRecord of
                        the latest decision.
                      type: string
                    leastRequests:
                      description: |-
                        LeastRequests is what each container would request with mode.down Auto on packed nodes, to within 10%. Unset
                        until the WorkloadProfile has enough history. If declared is set, packing is not assumed.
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
                    meanCPU:
                      anyOf:
                      - type: integer
                      - type: string
                      description: MeanCPU is the mean CPU usage of a pod over about
                        a week, to within 10%. Unset if unknown.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    name:
                      description: Name is the name of the component.
                      type: string
                    needed:
                      description: |-
                        Needed is when the current number of API servers was last needed, accurate to a few hours. Set only if replicas
                        are autoscaled.
                      format: date-time
                      type: string
                    packed:
                      description: |-
                        Packed is true while all pods run on nodes that a NodeGroup packs. A CPU request without a limit that can be
                        changed in place then follows the mean and the standard deviation of its usage.
                      type: boolean
                    replicas:
                      description: Replicas is the desired number of pods. Unset if
                        unknown.
                      format: int32
                      type: integer
                    restartDebt:
                      description: RestartDebt explains why the pods need a restart
                        to make full use of their size. Unset if they do not.
                      type: string
                    says:
                      description: Says explains the current size.
                      type: string
                    shrunk:
                      description: Shrunk is the time of the last scale-down.
                      format: date-time
                      type: string
                    size:
                      description: Size is the desired size of each container.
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
                    targetUID:
                      description: TargetUID is the UID of the TenantCluster, or "<workload
                        UID>/<container>" for a plain workload.
                      type: string
                    turn:
                      description: Turn is set while a scale-down waits only for its
                        place in the fleet's scale-down queue, also in DryRun mode.
                      properties:
                        dryRun:
                          description: DryRun is true if the scale-down would only
                            be recorded, not applied.
                          type: boolean
                        risk:
                          description: Risk is the risk score in points. Lower scores
                            go first.
                          format: int32
                          type: integer
                        risks:
                          description: Risks lists the factors of the risk score.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        saving:
                          description: Saving is the total over all pods.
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
                        since:
                          description: Since is when the scale-down entered the queue.
                          format: date-time
                          type: string
                        to:
                          description: To is the size after the scale-down.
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
                              description: Replicas is the number of pods. Unset if
                                the replica count is not autoscaled.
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
                      - risk
                      - saving
                      - since
                      - to
                      type: object
                    usageUnknown:
                      description: |-
                        UsageUnknown explains why usage metrics are unavailable. While it is set, there is no scale-up for utilization
                        and no scale-down; OOM kills still trigger a scale-up.
                      type: string
                    waits:
                      description: Waits names a pod that does not have the desired
                        size yet, and gives the reason.
                      type: string
                    whyNotSmaller:
                      description: WhyNotSmaller explains what prevents a scale-down,
                        or what one would save.
                      type: string
                    would:
                      description: |-
                        Would previews the next change as if every mode were DryRun, including a blocked one. Unset if no change is
                        needed.
                      properties:
                        decision:
                          description: Decision is Up, Down, Follow, Revert or Restart,
                            or Hold if a guard would block the change.
                          type: string
                        guard:
                          description: Guard is the guard that would block the change.
                          type: string
                        to:
                          description: To is the size after the next step.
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
                              description: Replicas is the number of pods. Unset if
                                the replica count is not autoscaled.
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
                      - decision
                      type: object
                    yields:
                      description: |-
                        Yields is the end of the period in which the cluster-scaler keeps a size that another field manager set on a
                        plain workload. It may be in the past.
                      format: date-time
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              conditions:
                description: |-
                  Conditions are Ready, Reconciling, Stalled, UsageKnown and NodesFit. Reconciling and Stalled are present only
                  while true, and either makes Ready false.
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
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled. Change the annotation to request a reconcile.
                type: string
              mode:
                description: Mode is the effective mode of components that have no
                  mode of their own.
                properties:
                  down:
                    description: |-
                      Down is the mode for scale-downs: Auto (apply), DryRun (record only) or "Off" (show as blocked). The stricter of
                      up and down applies, because a scale-down must be able to roll back. With DryRun, CPU that the cluster-scaler
                      added is still given back, down to the declared request.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                  up:
                    description: |-
                      Up is the mode for scale-ups, restarts, reverts and rollbacks: Auto (apply), DryRun (record only) or "Off" (show
                      as blocked). Quote "Off" in YAML.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: must be Auto (apply changes), DryRun (only record them)
                        or Off (show them as blocked)
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              policy:
                description: |-
                  Policy lists each explicitly set field of the effective policy and the object that set it. Fields not listed use
                  the built-in defaults.
                items:
                  description: PolicyValue is one field of the effective policy.
                  properties:
                    component:
                      description: |-
                        Component is the component that the value applies to. If unset, it applies to all components without a value of
                        their own.
                      type: string
                    field:
                      description: Field is the path of the field, such as scaleDown.belowPercent.
                      type: string
                    from:
                      description: From is the object that set the value, such as
                        "ScalingPolicy metapilot-system/fleet".
                      type: string
                    value:
                      description: Value is the effective value.
                      type: string
                  required:
                  - field
                  - from
                  - value
                  type: object
                maxItems: 400
                type: array
                x-kubernetes-list-type: atomic
              probe:
                description: Probe is the result of probing the tenant's API. Unset
                  for plain workloads.
                properties:
                  outage:
                    description: Outage is the most recent period in which the probe
                      failed.
                    properties:
                      since:
                        description: Since is when the probe began to fail.
                        format: date-time
                        type: string
                      until:
                        description: Until is when the probe succeeded again. Unset
                          while the outage lasts.
                        format: date-time
                        type: string
                    required:
                    - since
                    type: object
                  says:
                    description: Says describes the failure, or why there is no result.
                    type: string
                  since:
                    description: Since is when this state began. Unset if unknown.
                    format: date-time
                    type: string
                  state:
                    description: |-
                      State is Answers (healthy), Failing, Unknown (no recent result) or Off (probing is disabled). Failing and Unknown
                      block scale-down.
                    type: string
                required:
                - state
                type: object
              scale:
                description: Scale is the size of the tenant's cluster, as last scraped
                  from its API servers and etcd.
                properties:
                  at:
                    description: At is the time of the measurement.
                    format: date-time
                    type: string
                  bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Bytes is the size of the etcd database in use.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  nodes:
                    description: Nodes is the number of nodes.
                    format: int64
                    type: integer
                  objects:
                    description: Objects is the number of stored API objects.
                    format: int64
                    type: integer
                  pods:
                    description: Pods is the number of pods.
                    format: int64
                    type: integer
                  requests:
                    description: Requests is the number of API requests served per
                      second, excluding watches and rejected requests.
                    format: int64
                    type: integer
                required:
                - at
                - bytes
                - nodes
                - objects
                - pods
                - requests
                type: object
            type: object
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 50 characters and no dots, because
            it is part of ScalingRecord names
          rule: self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      status: {}
