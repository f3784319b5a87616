---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: scalingpolicies.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: ScalingPolicy
    listKind: ScalingPolicyList
    plural: scalingpolicies
    shortNames:
    - spol
    singular: scalingpolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.priority
      name: Priority
      type: integer
    - jsonPath: .spec.mode.up
      name: Up
      type: string
    - jsonPath: .spec.mode.down
      name: Down
      type: string
    - jsonPath: .status.clusterScalers
      name: Scalers
      type: integer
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
          ScalingPolicy provides scaling defaults for many ClusterScalers: the whole fleet, one namespace, or those matching a
          label selector. A ClusterScaler's own settings take precedence, except over pauses and freezes.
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
            description: Spec selects ClusterScalers and sets their defaults.
            properties:
              components:
                description: |-
                  Components sets the policy of individual components. It takes precedence over the defaults of all
                  ScalingPolicies.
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
                description: Defaults is the policy for all components.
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
              discovery:
                description: |-
                  Discovery creates a ClusterScaler for each control plane of another operator in the policy's scope, and a
                  WorkloadProfile for each of its workloads. The ClusterScalers get the labels of selector, never write pod
                  templates, and are deleted with the policy.
                properties:
                  groupByLabel:
                    description: |-
                      GroupByLabel is the label whose value names the control plane of a workload. Workloads without it are ignored.
                      If unset, each namespace is one control plane.
                    maxLength: 317
                    type: string
                  workloads:
                    description: Workloads selects the components of each control
                      plane.
                    items:
                      description: WorkloadSelector selects one container in Deployments
                        and StatefulSets.
                      properties:
                        container:
                          description: Container is the container or native sidecar
                            to scale. Workloads without it are ignored.
                          maxLength: 63
                          minLength: 1
                          type: string
                        role:
                          description: Role is APIServer, Etcd, EtcdEvents, ControllerManager
                            or Scheduler, as in a ClusterScaler's workloads.
                          maxLength: 32
                          type: string
                          x-kubernetes-validations:
                          - message: must be APIServer, Etcd, EtcdEvents, ControllerManager
                              or Scheduler
                            rule: self in ['APIServer', 'Etcd', 'EtcdEvents', 'ControllerManager',
                              'Scheduler']
                        selector:
                          description: Selector is matched against the labels of a
                            workload together with those of its pod template.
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
                      required:
                      - container
                      - selector
                      type: object
                      x-kubernetes-validations:
                      - message: selector must not be empty
                        rule: has(self.selector.matchLabels) && self.selector.matchLabels.size()
                          > 0 || has(self.selector.matchExpressions) && self.selector.matchExpressions.size()
                          > 0
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - workloads
                type: object
              fleet:
                description: Fleet sets fleet-wide disruption budgets. Valid only
                  in a policy in metapilot-system that has no selector.
                properties:
                  downs:
                    description: Downs limits scale-downs, which are admitted lowest
                      risk first. The fleet-wide default is 240 within 1h.
                    properties:
                      count:
                        description: Count is the maximum, from 0 (none allowed) to
                          100000.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: Within is the length of the window, from 1m to
                          24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            10m or 6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  groupBy:
                    description: |-
                      GroupBy is a label key. TenantClusters with the same value form a group, and those without the label form the
                      group with the empty name. For plain workloads the ClusterScaler's label is used. If unset, only the fleet-wide
                      budgets apply.
                    maxLength: 316
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: must be a label key, such as example.com/stage
                      rule: self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$')
                  groups:
                    description: Groups overrides perGroup for individual groups.
                    items:
                      description: GroupBudgets sets the budgets of one group.
                      properties:
                        downs:
                          description: Downs limits scale-downs, which are admitted
                            lowest risk first. The fleet-wide default is 240 within
                            1h.
                          properties:
                            count:
                              description: Count is the maximum, from 0 (none allowed)
                                to 100000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 0 and 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: Within is the length of the window, from
                                1m to 24h.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 1m and 24h, such
                                  as 10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        moves:
                          description: |-
                            Moves limits voluntary disruptions, that is, changes that replace pods. Emergency scale-ups are exempt. The
                            fleet-wide default is 5 within 10m.
                          properties:
                            count:
                              description: Count is the maximum, from 0 (none allowed)
                                to 100000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 0 and 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: Within is the length of the window, from
                                1m to 24h.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 1m and 24h, such
                                  as 10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        name:
                          description: Name is the group's value of the groupBy label.
                          maxLength: 63
                          type: string
                        regrets:
                          description: |-
                            Regrets limits rollbacks of scale-downs. While it is exceeded, scale-down is suspended in the fleet or group. A
                            group's rollbacks count against the fleet-wide budget only up to the group's own budget. The fleet-wide default
                            is 10 within 6h.
                          properties:
                            count:
                              description: Count is the maximum, from 0 (none allowed)
                                to 100000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 0 and 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: Within is the length of the window, from
                                1m to 24h.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 1m and 24h, such
                                  as 10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        requests:
                          description: |-
                            Requests limits increases of memory requests to the week's peak. Emergency scale-ups are exempt. The fleet-wide
                            default is 100 within 10m.
                          properties:
                            count:
                              description: Count is the maximum, from 0 (none allowed)
                                to 100000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 0 and 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: Within is the length of the window, from
                                1m to 24h.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 1m and 24h, such
                                  as 10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        servers:
                          description: |-
                            Servers limits added API servers. Those added only to reach replicas.min wait for this budget; those added for
                            load count against it but do not wait. The fleet-wide default is 10 within 10m.
                          properties:
                            count:
                              description: Count is the maximum, from 0 (none allowed)
                                to 100000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 0 and 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: Within is the length of the window, from
                                1m to 24h.
                              type: string
                              x-kubernetes-validations:
                              - message: must be a duration between 1m and 24h, such
                                  as 10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  moves:
                    description: |-
                      Moves limits voluntary disruptions, that is, changes that replace pods. Emergency scale-ups are exempt. The
                      fleet-wide default is 5 within 10m.
                    properties:
                      count:
                        description: Count is the maximum, from 0 (none allowed) to
                          100000.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: Within is the length of the window, from 1m to
                          24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            10m or 6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  perGroup:
                    description: |-
                      PerGroup sets the budgets of each group, which apply in addition to the fleet-wide ones. Each defaults to the
                      fleet-wide budget, except that regrets defaults to half of it, rounded up.
                    properties:
                      downs:
                        description: Downs limits scale-downs, which are admitted
                          lowest risk first. The fleet-wide default is 240 within
                          1h.
                        properties:
                          count:
                            description: Count is the maximum, from 0 (none allowed)
                              to 100000.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 0 and 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: Within is the length of the window, from
                              1m to 24h.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 1m and 24h, such
                                as 10m or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      moves:
                        description: |-
                          Moves limits voluntary disruptions, that is, changes that replace pods. Emergency scale-ups are exempt. The
                          fleet-wide default is 5 within 10m.
                        properties:
                          count:
                            description: Count is the maximum, from 0 (none allowed)
                              to 100000.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 0 and 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: Within is the length of the window, from
                              1m to 24h.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 1m and 24h, such
                                as 10m or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      regrets:
                        description: |-
                          Regrets limits rollbacks of scale-downs. While it is exceeded, scale-down is suspended in the fleet or group. A
                          group's rollbacks count against the fleet-wide budget only up to the group's own budget. The fleet-wide default
                          is 10 within 6h.
                        properties:
                          count:
                            description: Count is the maximum, from 0 (none allowed)
                              to 100000.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 0 and 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: Within is the length of the window, from
                              1m to 24h.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 1m and 24h, such
                                as 10m or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      requests:
                        description: |-
                          Requests limits increases of memory requests to the week's peak. Emergency scale-ups are exempt. The fleet-wide
                          default is 100 within 10m.
                        properties:
                          count:
                            description: Count is the maximum, from 0 (none allowed)
                              to 100000.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 0 and 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: Within is the length of the window, from
                              1m to 24h.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 1m and 24h, such
                                as 10m or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      servers:
                        description: |-
                          Servers limits added API servers. Those added only to reach replicas.min wait for this budget; those added for
                          load count against it but do not wait. The fleet-wide default is 10 within 10m.
                        properties:
                          count:
                            description: Count is the maximum, from 0 (none allowed)
                              to 100000.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be between 0 and 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: Within is the length of the window, from
                              1m to 24h.
                            type: string
                            x-kubernetes-validations:
                            - message: must be a duration between 1m and 24h, such
                                as 10m or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                    type: object
                  regrets:
                    description: |-
                      Regrets limits rollbacks of scale-downs. While it is exceeded, scale-down is suspended in the fleet or group. A
                      group's rollbacks count against the fleet-wide budget only up to the group's own budget. The fleet-wide default
                      is 10 within 6h.
                    properties:
                      count:
                        description: Count is the maximum, from 0 (none allowed) to
                          100000.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: Within is the length of the window, from 1m to
                          24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            10m or 6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  requests:
                    description: |-
                      Requests limits increases of memory requests to the week's peak. Emergency scale-ups are exempt. The fleet-wide
                      default is 100 within 10m.
                    properties:
                      count:
                        description: Count is the maximum, from 0 (none allowed) to
                          100000.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: Within is the length of the window, from 1m to
                          24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            10m or 6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  servers:
                    description: |-
                      Servers limits added API servers. Those added only to reach replicas.min wait for this budget; those added for
                      load count against it but do not wait. The fleet-wide default is 10 within 10m.
                    properties:
                      count:
                        description: Count is the maximum, from 0 (none allowed) to
                          100000.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: Within is the length of the window, from 1m to
                          24h.
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration between 1m and 24h, such as
                            10m or 6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                type: object
                x-kubernetes-validations:
                - message: perGroup and groups require groupBy; set it to the TenantCluster
                    label key that defines the groups
                  rule: '!(has(self.perGroup) || has(self.groups)) || has(self.groupBy)'
              freezes:
                description: Freezes are recurring periods without voluntary changes.
                  The freezes of all layers apply.
                items:
                  description: |-
                    Freeze is a recurring period without voluntary changes. It blocks scale-downs, restarts and scale-ups for
                    utilization, except for in-place memory increases and CPU requests that follow the daily load.
                  properties:
                    duration:
                      description: Duration is the length of the freeze, from 1m to
                        8760h.
                      type: string
                      x-kubernetes-validations:
                      - message: must be a duration between 1m and 8760h, such as
                          72h
                        rule: duration(self) >= duration('1m') && duration(self) <=
                          duration('8760h')
                    reason:
                      description: Reason is shown with each change that the freeze
                        blocks.
                      maxLength: 256
                      minLength: 1
                      type: string
                    rescues:
                      description: |-
                        Rescues allows emergency scale-ups, in-place memory increases, rollbacks and reverts during the freeze. Defaults
                        to true.
                      type: boolean
                    schedule:
                      description: 'Schedule is the start of the freeze in cron format:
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
                  - reason
                  - schedule
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              maintenance:
                description: |-
                  Maintenance lists the windows in which etcd's memory may be scaled down. Only the highest layer that sets any
                  applies.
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
                description: Mode is the mode of all components. An unset direction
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
              pause:
                description: Pause blocks every automatic change, including emergency
                  scale-ups. No other layer can lift it.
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
              priority:
                description: |-
                  Priority orders policies of the same layer, from -1000 to 1000. If two set the same field, the higher priority
                  wins. Defaults to 0.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: must be between -1000 and 1000
                  rule: self >= -1000 && self <= 1000
              selector:
                description: |-
                  Selector selects ClusterScalers by label. If unset, all in scope are selected. The scope is the policy's
                  namespace, or all namespaces for a policy in metapilot-system.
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
            type: object
            x-kubernetes-validations:
            - message: spec.selector must not be empty; add labels, or omit it to
                select all ClusterScalers
              rule: '!has(self.selector) || has(self.selector.matchLabels) && self.selector.matchLabels.size()
                > 0 || has(self.selector.matchExpressions) && self.selector.matchExpressions.size()
                > 0'
            - message: spec.discovery requires a spec.selector with only matchLabels,
                which become the labels of the ClusterScalers that it creates
              rule: '!has(self.discovery) || has(self.selector) && has(self.selector.matchLabels)
                && !has(self.selector.matchExpressions)'
          status:
            description: Status is the observed state.
            properties:
              clusterScalers:
                description: ClusterScalers is the number of ClusterScalers that the
                  policy applies to.
                format: int32
                type: integer
              conditions:
                description: Conditions are Ready and, while the policy is invalid
                  or conflicts with another, Stalled.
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
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
