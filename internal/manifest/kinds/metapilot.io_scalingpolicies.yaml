---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.21.0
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
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'ScalingPolicy says how components are scaled where their ClusterScalers
          say nothing: in the whole fleet, in one namespace, or for some labels.'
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
            description: ScalingPolicySpec is whom it reaches, and what it says. What
              it leaves out is as the layers below it say.
            properties:
              components:
                description: Components have what is special about them. It goes before
                  the defaults of all ScalingPolicies.
                items:
                  description: NamedComponentPolicy is the policy of one component.
                  properties:
                    bounds:
                      description: Bounds that no decision passes. A size that lies
                        outside already is left until something else calls for a change.
                      properties:
                        max:
                          description: BoundAmounts are CPU and memory; what is left
                            out is no bound.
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
                          x-kubernetes-validations:
                          - message: 'cpu: write from 10m to 10k cores'
                            rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                              >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                              <= 0'
                          - message: 'memory: write from 32Mi to 1Pi'
                            rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                              >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                              <= 0'
                        min:
                          description: BoundAmounts are CPU and memory; what is left
                            out is no bound.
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
                          x-kubernetes-validations:
                          - message: 'cpu: write from 10m to 10k cores'
                            rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                              >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                              <= 0'
                          - message: 'memory: write from 32Mi to 1Pi'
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
                      description: Causes says whether root causes are looked for.
                      properties:
                        enabled:
                          description: Enabled is true if left out.
                          type: boolean
                      type: object
                    cooldown:
                      description: Cooldown after a change.
                      properties:
                        down:
                          description: 'Down: until it may shrink (default 6h).'
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        up:
                          description: 'Up: until it may grow again by utilisation
                            (default 60s). An OOM knows no cool-down.'
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    estimators:
                      description: Estimators of what size would be right.
                      properties:
                        oom:
                          description: OOMEstimator multiplies what was too little.
                          properties:
                            factorsPercent:
                              description: FactorsPercent by which the limit grows
                                at the first kill, at the second, and so on; the last
                                one goes on (default 150, 300, 400).
                              items:
                                description: Percent of something, from 1 to 1000.
                                format: int32
                                type: integer
                                x-kubernetes-validations:
                                - message: write percent, a number from 1 to 1000
                                  rule: self >= 1 && self <= 1000
                              maxItems: 8
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: atomic
                              x-kubernetes-validations:
                              - message: 'a factor has to make it larger: write more
                                  than 100'
                                rule: self.all(f, f > 100)
                            repeatWithin:
                              description: 'RepeatWithin: kills further apart than
                                this count as first ones (default 30m).'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 0s to 8760h, such as
                                  90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        profile:
                          description: ProfileEstimator takes the recommendation of
                            the component's WorkloadProfile. It alone proposes less.
                          properties:
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                          type: object
                        size:
                          description: |-
                            SizeEstimator knows what tenants of this scale (nodes, pods, objects, bytes, requests) need: by a table, which is a floor, and by the fleet's other
                            tenants. It raises what has no profile yet, and lowers nothing.
                          properties:
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                          type: object
                        utilization:
                          description: UtilizationEstimator brings utilisation back
                            to its target.
                          properties:
                            cpuTargetPercent:
                              description: CPUTargetPercent of the request is what
                                should be used (default 60).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                            maxStepPercent:
                              description: MaxStepPercent of the present size is the
                                largest step up (default 200).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: 'a step up has to make it larger: write more
                                  than 100'
                                rule: self > 100
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            memoryTargetPercent:
                              description: MemoryTargetPercent of the limit is what
                                should be used (default 70).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                          type: object
                      type: object
                    follow:
                      description: Follow lets requests be what the next hours need,
                        in place, and limits have room to spare.
                      properties:
                        belowPercent:
                          description: 'BelowPercent: a request of which less than
                            this share is needed is lowered to that (default 85).'
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: 'what needs all that it has is not too large:
                              write less than 100'
                            rule: self < 100
                          - message: write percent, a number from 1 to 1000
                            rule: self >= 1 && self <= 1000
                        enabled:
                          description: Enabled is false if left out. It acts where
                            mode.down is Auto.
                          type: boolean
                        listRoomPercent:
                          description: ListRoomPercent of what is recommended is the
                            least memory limit of who answers lists, etcd and kube-apiserver
                            (default 400).
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: 'a limit below what is recommended kills: write
                              at least 100'
                            rule: self >= 100
                          - message: write percent, a number from 1 to 1000
                            rule: self >= 1 && self <= 1000
                        window:
                          description: Window in which that has to be so of CPU, and
                            since the component has grown (default 5m).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    mode:
                      description: Mode of this component.
                      properties:
                        down:
                          description: ModeType is what is done with a decision.
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: write Off (decide nothing), DryRun (decide and
                              record, change nothing) or Auto
                            rule: self in ['Off', 'DryRun', 'Auto']
                        up:
                          description: ModeType is what is done with a decision.
                          maxLength: 16
                          type: string
                          x-kubernetes-validations:
                          - message: write Off (decide nothing), DryRun (decide and
                              record, change nothing) or Auto
                            rule: self in ['Off', 'DryRun', 'Auto']
                      type: object
                    name:
                      description: 'Name of the component: etcd, kube-apiserver, kube-controller-manager
                        or kube-scheduler of a TenantCluster, or the name of a workload.'
                      maxLength: 253
                      minLength: 1
                      type: string
                    outcome:
                      description: Outcome says when the effect of a change is checked.
                      properties:
                        early:
                          description: Early check (default 15m).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        late:
                          description: Late check (default 24h).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    replicas:
                      description: Replicas is how many API servers there may be.
                        Their number is decided only where it is written, of kube-apiserver
                        of a TenantCluster.
                      properties:
                        max:
                          description: Max that are decided. More that spec.replicas
                            of the TenantCluster asks for stay.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: write a number of API servers from 1 to 9
                            rule: self >= 1 && self <= 9
                        min:
                          description: 'Min: where there are fewer, they are added,
                            one by one. With 1 a tenant may be left with a single
                            one.'
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: write a number of API servers from 1 to 9
                            rule: self >= 1 && self <= 9
                      required:
                      - max
                      - min
                      type: object
                      x-kubernetes-validations:
                      - message: replicas.min must not be above replicas.max
                        rule: self.min <= self.max
                    restarts:
                      description: Restarts says when what needs a restart to profit
                        from its new size is restarted.
                      properties:
                        quietFor:
                          description: |-
                            QuietFor: without an OOM or a change of size for so long, pods that need a restart to profit from their size are replaced, one after
                            the other, the new one first (default 15m).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    scaleDown:
                      description: ScaleDown says when and by how much a component
                        shrinks.
                      properties:
                        belowPercent:
                          description: 'BelowPercent: less than this share of the
                            size is recommended and used, all through the window (default
                            40).'
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: 'what needs all that it has is not too large:
                              write less than 100'
                            rule: self < 100
                          - message: write percent, a number from 1 to 1000
                            rule: self >= 1 && self <= 1000
                        history:
                          description: History is how far back a profile has to know
                            its workload before anything is taken from it (default
                            24h).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        maxStepPercent:
                          description: MaxStepPercent of the size is the largest step
                            down (default 25).
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: 'a step down has to leave something: write less
                              than 100'
                            rule: self < 100
                          - message: write percent, a number from 1 to 1000
                            rule: self >= 1 && self <= 1000
                        watch:
                          description: Watch is for how long after a step an OOM kill
                            or use above its threshold takes it back, and no other
                            step is made (default 1h).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                        window:
                          description: Window over which the highest recommendation
                            counts (default 12h).
                          type: string
                          x-kubernetes-validations:
                          - message: write a duration from 0s to 8760h, such as 90s,
                              15m or 6h
                            rule: duration(self) >= duration('0s') && duration(self)
                              <= duration('8760h')
                      type: object
                    sources:
                      description: Sources of what calls for another size.
                      properties:
                        cpu:
                          description: UtilizationSource sees CPU used, relative to
                            the request.
                          properties:
                            abovePercent:
                              description: AbovePercent of the request calls for more
                                (default 80).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                            for:
                              description: For how long it has to be above (default
                                60s).
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 0s to 8760h, such as
                                  90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        memory:
                          description: MemorySource sees memory used, relative to
                            the limit.
                          properties:
                            abovePercent:
                              description: AbovePercent of the limit calls for more
                                (default 85).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                            for:
                              description: For how long it has to be above (default
                                60s).
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 0s to 8760h, such as
                                  90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                            projection:
                              description: 'Projection: growth that would reach the
                                limit within this time calls for more, too (default
                                15m; 0s for none).'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 0s to 8760h, such as
                                  90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                        oom:
                          description: OOMSource sees containers that were killed
                            for want of memory.
                          properties:
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                          type: object
                        pressure:
                          description: |-
                            PressureSource rescues containers that run out of memory without an OOM kill: near the limit and thrashing, unready
                            or terminated, or evicted for memory.
                          properties:
                            abovePercent:
                              description: AbovePercent of the memory limit is the
                                working set from which a container is near its limit
                                (default 90).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be from 50 to 99
                                rule: self >= 50 && self < 100
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                            factorPercent:
                              description: FactorPercent of its limit is what a container
                                under pressure gets (default 200).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be more than 100
                                rule: self > 100
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                          type: object
                        probe:
                          description: ProbeSource asks the tenant from outside, as
                            its users do. While it fails, or nobody knows, the component
                            does not shrink.
                          properties:
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                          type: object
                        throttling:
                          description: ThrottlingSource sees containers that their
                            CPU limit keeps from running.
                          properties:
                            abovePercent:
                              description: AbovePercent of the scheduler's periods
                                in which the limit was used up calls for more (default
                                10).
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: 'no container can be throttled more than
                                  all the time: write less than 100'
                                rule: self < 100
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            enabled:
                              description: Enabled is true if left out.
                              type: boolean
                            for:
                              description: For how long it has to be above (default
                                60s).
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 0s to 8760h, such as
                                  90s, 15m or 6h
                                rule: duration(self) >= duration('0s') && duration(self)
                                  <= duration('8760h')
                          type: object
                      type: object
                    tolerancePercent:
                      description: TolerancePercent is the least change worth making,
                        relative to the size (default 10). An OOM knows no tolerance.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: write percent, a number from 1 to 1000
                        rule: self >= 1 && self <= 1000
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: 'the number of pods is decided of API servers alone:
                      write replicas below the name kube-apiserver'
                    rule: '!has(self.replicas) || self.name == ''kube-apiserver'''
                maxItems: 6
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              defaults:
                description: Defaults hold for every component.
                properties:
                  bounds:
                    description: Bounds that no decision passes. A size that lies
                      outside already is left until something else calls for a change.
                    properties:
                      max:
                        description: BoundAmounts are CPU and memory; what is left
                          out is no bound.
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
                        x-kubernetes-validations:
                        - message: 'cpu: write from 10m to 10k cores'
                          rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                            >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                            <= 0'
                        - message: 'memory: write from 32Mi to 1Pi'
                          rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                            >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                            <= 0'
                      min:
                        description: BoundAmounts are CPU and memory; what is left
                          out is no bound.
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
                        x-kubernetes-validations:
                        - message: 'cpu: write from 10m to 10k cores'
                          rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                            >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                            <= 0'
                        - message: 'memory: write from 32Mi to 1Pi'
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
                    description: Causes says whether root causes are looked for.
                    properties:
                      enabled:
                        description: Enabled is true if left out.
                        type: boolean
                    type: object
                  cooldown:
                    description: Cooldown after a change.
                    properties:
                      down:
                        description: 'Down: until it may shrink (default 6h).'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      up:
                        description: 'Up: until it may grow again by utilisation (default
                          60s). An OOM knows no cool-down.'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  estimators:
                    description: Estimators of what size would be right.
                    properties:
                      oom:
                        description: OOMEstimator multiplies what was too little.
                        properties:
                          factorsPercent:
                            description: FactorsPercent by which the limit grows at
                              the first kill, at the second, and so on; the last one
                              goes on (default 150, 300, 400).
                            items:
                              description: Percent of something, from 1 to 1000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write percent, a number from 1 to 1000
                                rule: self >= 1 && self <= 1000
                            maxItems: 8
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                            x-kubernetes-validations:
                            - message: 'a factor has to make it larger: write more
                                than 100'
                              rule: self.all(f, f > 100)
                          repeatWithin:
                            description: 'RepeatWithin: kills further apart than this
                              count as first ones (default 30m).'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 0s to 8760h, such as
                                90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      profile:
                        description: ProfileEstimator takes the recommendation of
                          the component's WorkloadProfile. It alone proposes less.
                        properties:
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                        type: object
                      size:
                        description: |-
                          SizeEstimator knows what tenants of this scale (nodes, pods, objects, bytes, requests) need: by a table, which is a floor, and by the fleet's other
                          tenants. It raises what has no profile yet, and lowers nothing.
                        properties:
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                        type: object
                      utilization:
                        description: UtilizationEstimator brings utilisation back
                          to its target.
                        properties:
                          cpuTargetPercent:
                            description: CPUTargetPercent of the request is what should
                              be used (default 60).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                          maxStepPercent:
                            description: MaxStepPercent of the present size is the
                              largest step up (default 200).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: 'a step up has to make it larger: write more
                                than 100'
                              rule: self > 100
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          memoryTargetPercent:
                            description: MemoryTargetPercent of the limit is what
                              should be used (default 70).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                        type: object
                    type: object
                  follow:
                    description: Follow lets requests be what the next hours need,
                      in place, and limits have room to spare.
                    properties:
                      belowPercent:
                        description: 'BelowPercent: a request of which less than this
                          share is needed is lowered to that (default 85).'
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: 'what needs all that it has is not too large: write
                            less than 100'
                          rule: self < 100
                        - message: write percent, a number from 1 to 1000
                          rule: self >= 1 && self <= 1000
                      enabled:
                        description: Enabled is false if left out. It acts where mode.down
                          is Auto.
                        type: boolean
                      listRoomPercent:
                        description: ListRoomPercent of what is recommended is the
                          least memory limit of who answers lists, etcd and kube-apiserver
                          (default 400).
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: 'a limit below what is recommended kills: write
                            at least 100'
                          rule: self >= 100
                        - message: write percent, a number from 1 to 1000
                          rule: self >= 1 && self <= 1000
                      window:
                        description: Window in which that has to be so of CPU, and
                          since the component has grown (default 5m).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  outcome:
                    description: Outcome says when the effect of a change is checked.
                    properties:
                      early:
                        description: Early check (default 15m).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      late:
                        description: Late check (default 24h).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  replicas:
                    description: Replicas is how many API servers there may be. Their
                      number is decided only where it is written, of kube-apiserver
                      of a TenantCluster.
                    properties:
                      max:
                        description: Max that are decided. More that spec.replicas
                          of the TenantCluster asks for stay.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number of API servers from 1 to 9
                          rule: self >= 1 && self <= 9
                      min:
                        description: 'Min: where there are fewer, they are added,
                          one by one. With 1 a tenant may be left with a single one.'
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number of API servers from 1 to 9
                          rule: self >= 1 && self <= 9
                    required:
                    - max
                    - min
                    type: object
                    x-kubernetes-validations:
                    - message: replicas.min must not be above replicas.max
                      rule: self.min <= self.max
                  restarts:
                    description: Restarts says when what needs a restart to profit
                      from its new size is restarted.
                    properties:
                      quietFor:
                        description: |-
                          QuietFor: without an OOM or a change of size for so long, pods that need a restart to profit from their size are replaced, one after
                          the other, the new one first (default 15m).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  scaleDown:
                    description: ScaleDown says when and by how much a component shrinks.
                    properties:
                      belowPercent:
                        description: 'BelowPercent: less than this share of the size
                          is recommended and used, all through the window (default
                          40).'
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: 'what needs all that it has is not too large: write
                            less than 100'
                          rule: self < 100
                        - message: write percent, a number from 1 to 1000
                          rule: self >= 1 && self <= 1000
                      history:
                        description: History is how far back a profile has to know
                          its workload before anything is taken from it (default 24h).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      maxStepPercent:
                        description: MaxStepPercent of the size is the largest step
                          down (default 25).
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: 'a step down has to leave something: write less
                            than 100'
                          rule: self < 100
                        - message: write percent, a number from 1 to 1000
                          rule: self >= 1 && self <= 1000
                      watch:
                        description: Watch is for how long after a step an OOM kill
                          or use above its threshold takes it back, and no other step
                          is made (default 1h).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                      window:
                        description: Window over which the highest recommendation
                          counts (default 12h).
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 0s to 8760h, such as 90s,
                            15m or 6h
                          rule: duration(self) >= duration('0s') && duration(self)
                            <= duration('8760h')
                    type: object
                  sources:
                    description: Sources of what calls for another size.
                    properties:
                      cpu:
                        description: UtilizationSource sees CPU used, relative to
                          the request.
                        properties:
                          abovePercent:
                            description: AbovePercent of the request calls for more
                              (default 80).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                          for:
                            description: For how long it has to be above (default
                              60s).
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 0s to 8760h, such as
                                90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      memory:
                        description: MemorySource sees memory used, relative to the
                          limit.
                        properties:
                          abovePercent:
                            description: AbovePercent of the limit calls for more
                              (default 85).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                          for:
                            description: For how long it has to be above (default
                              60s).
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 0s to 8760h, such as
                                90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                          projection:
                            description: 'Projection: growth that would reach the
                              limit within this time calls for more, too (default
                              15m; 0s for none).'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 0s to 8760h, such as
                                90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                      oom:
                        description: OOMSource sees containers that were killed for
                          want of memory.
                        properties:
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                        type: object
                      pressure:
                        description: |-
                          PressureSource rescues containers that run out of memory without an OOM kill: near the limit and thrashing, unready
                          or terminated, or evicted for memory.
                        properties:
                          abovePercent:
                            description: AbovePercent of the memory limit is the working
                              set from which a container is near its limit (default
                              90).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be from 50 to 99
                              rule: self >= 50 && self < 100
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                          factorPercent:
                            description: FactorPercent of its limit is what a container
                              under pressure gets (default 200).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: must be more than 100
                              rule: self > 100
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                        type: object
                      probe:
                        description: ProbeSource asks the tenant from outside, as
                          its users do. While it fails, or nobody knows, the component
                          does not shrink.
                        properties:
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                        type: object
                      throttling:
                        description: ThrottlingSource sees containers that their CPU
                          limit keeps from running.
                        properties:
                          abovePercent:
                            description: AbovePercent of the scheduler's periods in
                              which the limit was used up calls for more (default
                              10).
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: 'no container can be throttled more than all
                                the time: write less than 100'
                              rule: self < 100
                            - message: write percent, a number from 1 to 1000
                              rule: self >= 1 && self <= 1000
                          enabled:
                            description: Enabled is true if left out.
                            type: boolean
                          for:
                            description: For how long it has to be above (default
                              60s).
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 0s to 8760h, such as
                                90s, 15m or 6h
                              rule: duration(self) >= duration('0s') && duration(self)
                                <= duration('8760h')
                        type: object
                    type: object
                  tolerancePercent:
                    description: TolerancePercent is the least change worth making,
                      relative to the size (default 10). An OOM knows no tolerance.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write percent, a number from 1 to 1000
                      rule: self >= 1 && self <= 1000
                type: object
                x-kubernetes-validations:
                - message: 'the number of pods is decided of API servers alone: write
                    replicas in components, below the name kube-apiserver'
                  rule: '!has(self.replicas)'
              fleet:
                description: Fleet limits what is done to many tenants at once.
                properties:
                  downs:
                    description: Downs are steps to a smaller size, the safest first
                      (default 240 within 1h; of a group as many).
                    properties:
                      count:
                        description: Count is how many; 0 is none.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number from 0 to 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: 'Within is the time that is looked back to: scaling
                          records are kept for a day at least.'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 1m to 24h, such as 10m or
                            6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  groupBy:
                    description: |-
                      GroupBy is a label of TenantClusters: those with the same value are a group. Those without it are a group, too, of the empty name. If it is left
                      out there are no groups, and only the budgets of the whole fleet count.
                    maxLength: 316
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write the key of a label, such as example.com/stage
                      rule: self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$')
                  groups:
                    description: Groups have budgets of their own, in the place of
                      perGroup.
                    items:
                      description: GroupBudgets are those of one group.
                      properties:
                        downs:
                          description: Downs are steps to a smaller size, the safest
                            first (default 240 within 1h; of a group as many).
                          properties:
                            count:
                              description: Count is how many; 0 is none.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a number from 0 to 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: 'Within is the time that is looked back
                                to: scaling records are kept for a day at least.'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 1m to 24h, such as
                                  10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        moves:
                          description: Moves are changes that replace pods by choice
                            (default 5 within 10m; of a group as many). What was killed
                            is helped at once, whatever this says.
                          properties:
                            count:
                              description: Count is how many; 0 is none.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a number from 0 to 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: 'Within is the time that is looked back
                                to: scaling records are kept for a day at least.'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 1m to 24h, such as
                                  10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        name:
                          description: 'Name of the group: the value of the label.'
                          maxLength: 63
                          type: string
                        regrets:
                          description: |-
                            Regrets are steps down that were taken back: with more of them nothing shrinks until enough are longer ago (default 10 within 6h; of a group 5). Of
                            one group no more of them count for the fleet than the group itself may have, so that its trouble is its own.
                          properties:
                            count:
                              description: Count is how many; 0 is none.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a number from 0 to 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: 'Within is the time that is looked back
                                to: scaling records are kept for a day at least.'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 1m to 24h, such as
                                  10m or 6h
                                rule: duration(self) >= duration('1m') && duration(self)
                                  <= duration('24h')
                          required:
                          - count
                          - within
                          type: object
                        servers:
                          description: |-
                            Servers are API servers that are added (default 10 within 10m; of a group as many). Those that replicas.min alone asks for wait for it; those that
                            requests or CPU call for count, and do not wait.
                          properties:
                            count:
                              description: Count is how many; 0 is none.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a number from 0 to 100000
                                rule: self >= 0 && self <= 100000
                            within:
                              description: 'Within is the time that is looked back
                                to: scaling records are kept for a day at least.'
                              type: string
                              x-kubernetes-validations:
                              - message: write a duration from 1m to 24h, such as
                                  10m or 6h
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
                    description: Moves are changes that replace pods by choice (default
                      5 within 10m; of a group as many). What was killed is helped
                      at once, whatever this says.
                    properties:
                      count:
                        description: Count is how many; 0 is none.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number from 0 to 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: 'Within is the time that is looked back to: scaling
                          records are kept for a day at least.'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 1m to 24h, such as 10m or
                            6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  perGroup:
                    description: PerGroup are the budgets of each group, beside those
                      of the fleet.
                    properties:
                      downs:
                        description: Downs are steps to a smaller size, the safest
                          first (default 240 within 1h; of a group as many).
                        properties:
                          count:
                            description: Count is how many; 0 is none.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write a number from 0 to 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: 'Within is the time that is looked back to:
                              scaling records are kept for a day at least.'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 1m to 24h, such as 10m
                                or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      moves:
                        description: Moves are changes that replace pods by choice
                          (default 5 within 10m; of a group as many). What was killed
                          is helped at once, whatever this says.
                        properties:
                          count:
                            description: Count is how many; 0 is none.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write a number from 0 to 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: 'Within is the time that is looked back to:
                              scaling records are kept for a day at least.'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 1m to 24h, such as 10m
                                or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      regrets:
                        description: |-
                          Regrets are steps down that were taken back: with more of them nothing shrinks until enough are longer ago (default 10 within 6h; of a group 5). Of
                          one group no more of them count for the fleet than the group itself may have, so that its trouble is its own.
                        properties:
                          count:
                            description: Count is how many; 0 is none.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write a number from 0 to 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: 'Within is the time that is looked back to:
                              scaling records are kept for a day at least.'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 1m to 24h, such as 10m
                                or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                      servers:
                        description: |-
                          Servers are API servers that are added (default 10 within 10m; of a group as many). Those that replicas.min alone asks for wait for it; those that
                          requests or CPU call for count, and do not wait.
                        properties:
                          count:
                            description: Count is how many; 0 is none.
                            format: int32
                            type: integer
                            x-kubernetes-validations:
                            - message: write a number from 0 to 100000
                              rule: self >= 0 && self <= 100000
                          within:
                            description: 'Within is the time that is looked back to:
                              scaling records are kept for a day at least.'
                            type: string
                            x-kubernetes-validations:
                            - message: write a duration from 1m to 24h, such as 10m
                                or 6h
                              rule: duration(self) >= duration('1m') && duration(self)
                                <= duration('24h')
                        required:
                        - count
                        - within
                        type: object
                    type: object
                  regrets:
                    description: |-
                      Regrets are steps down that were taken back: with more of them nothing shrinks until enough are longer ago (default 10 within 6h; of a group 5). Of
                      one group no more of them count for the fleet than the group itself may have, so that its trouble is its own.
                    properties:
                      count:
                        description: Count is how many; 0 is none.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number from 0 to 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: 'Within is the time that is looked back to: scaling
                          records are kept for a day at least.'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 1m to 24h, such as 10m or
                            6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                  servers:
                    description: |-
                      Servers are API servers that are added (default 10 within 10m; of a group as many). Those that replicas.min alone asks for wait for it; those that
                      requests or CPU call for count, and do not wait.
                    properties:
                      count:
                        description: Count is how many; 0 is none.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write a number from 0 to 100000
                          rule: self >= 0 && self <= 100000
                      within:
                        description: 'Within is the time that is looked back to: scaling
                          records are kept for a day at least.'
                        type: string
                        x-kubernetes-validations:
                        - message: write a duration from 1m to 24h, such as 10m or
                            6h
                          rule: duration(self) >= duration('1m') && duration(self)
                            <= duration('24h')
                    required:
                    - count
                    - within
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'budgets of groups need groupBy: write the key of the label
                    of TenantClusters that tells their group'
                  rule: '!(has(self.perGroup) || has(self.groups)) || has(self.groupBy)'
              freezes:
                description: Freezes hold what is done by choice. Those of all layers
                  hold.
                items:
                  description: |-
                    Freeze is a time that comes again in which nothing is done by choice: nothing shrinks, nothing is restarted, and nothing grows by utilisation but memory
                    in place, which disturbs nobody.
                  properties:
                    duration:
                      description: Duration of it.
                      type: string
                      x-kubernetes-validations:
                      - message: write a duration from 1m to 8760h, such as 72h
                        rule: duration(self) >= duration('1m') && duration(self) <=
                          duration('8760h')
                    reason:
                      description: Reason is shown wherever a change is held for it.
                      maxLength: 256
                      minLength: 1
                      type: string
                    rescues:
                      description: 'Rescues: memory grows in place, a component that
                        was killed for want of it grows all the same, and what cannot
                        run is taken back (default true).'
                      type: boolean
                    schedule:
                      description: 'Schedule is when it begins: minute, hour, day
                        of month, month, day of week, as in cron.'
                      maxLength: 64
                      minLength: 9
                      type: string
                    timeZone:
                      description: TimeZone of the schedule, by its IANA name (default
                        UTC).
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
                description: Maintenance windows, in which memory of etcd may shrink.
                  Those of the highest layer that has any count.
                items:
                  description: MaintenanceWindow is a time that comes again.
                  properties:
                    duration:
                      description: Duration that it is open.
                      type: string
                      x-kubernetes-validations:
                      - message: write a duration from 1m to 168h, such as 2h
                        rule: duration(self) >= duration('1m') && duration(self) <=
                          duration('168h')
                    schedule:
                      description: 'Schedule is when it opens: minute, hour, day of
                        month, month, day of week, as in cron.'
                      maxLength: 64
                      minLength: 9
                      type: string
                    timeZone:
                      description: TimeZone of the schedule, by its IANA name (default
                        UTC).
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
                description: Mode of every component.
                properties:
                  down:
                    description: ModeType is what is done with a decision.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                  up:
                    description: ModeType is what is done with a decision.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              pause:
                description: Pause holds every change. No other layer can end it.
                properties:
                  reason:
                    description: Reason is shown wherever a change is held for it.
                    maxLength: 256
                    minLength: 1
                    type: string
                  until:
                    description: Until when; for ever if left out.
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: write a time such as 2026-12-01T08:00:00Z
                      rule: self > timestamp('1970-01-01T00:00:00Z')
                required:
                - reason
                type: object
              priority:
                description: 'Priority among policies of the same layer: of two that
                  set the same, the one with more wins (default 0).'
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: write a priority from -1000 to 1000
                  rule: self >= -1000 && self <= 1000
              selector:
                description: |-
                  Selector of ClusterScalers by their labels; every one that the policy reaches if left out. A policy reaches those of its own namespace,
                  and one in metapilot-system those of all.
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
            - message: 'spec.selector has nothing in it: write labels, or leave it
                out for every ClusterScaler'
              rule: '!has(self.selector) || has(self.selector.matchLabels) && self.selector.matchLabels.size()
                > 0 || has(self.selector.matchExpressions) && self.selector.matchExpressions.size()
                > 0'
          status:
            description: ScalingPolicyStatus is what became of it.
            properties:
              clusterScalers:
                description: ClusterScalers that it reaches.
                format: int32
                type: integer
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
              observedGeneration:
                format: int64
                type: integer
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
