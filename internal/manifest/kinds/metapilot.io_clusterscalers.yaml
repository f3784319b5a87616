---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.21.0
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
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'ClusterScaler is the autopilot of one tenant: it grows components
          that are too small, at once, and keeps a record of every decision.'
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
            description: ClusterScalerSpec is what is scaled and how. Empty, it grows
              every component of the TenantCluster of its own name, and says which
              ones could be smaller.
            properties:
              components:
                description: Components have what is special about them, in the place
                  of defaults.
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
                description: Defaults hold for every component, in the place of Metapilot's
                  own.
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
              maintenance:
                description: Maintenance windows, in which memory of etcd may shrink;
                  without one it never does. A StatefulSet with etcd in its name is
                  one.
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
                description: Mode of every component that has none of its own. What
                  is left out is as ScalingPolicies say, and else up Auto and down
                  DryRun.
                properties:
                  down:
                    description: Down is what is done with a decision to shrink.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                  up:
                    description: Up is what is done with a decision to grow.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              overrides:
                description: |-
                  Overrides are manual floors for sizes; metapilot override sets and clears them. Leave the field out of manifests
                  in Git, so that applying them does not remove an override.
                items:
                  description: |-
                    SizeOverride is a manual floor for the size of one component. It is applied at once, whatever mode, pause, freeze and
                    bounds say, and is trimmed to what nodes and admission allow. Automatic growth continues above it.
                  properties:
                    cpu:
                      anyOf:
                      - type: integer
                      - type: string
                      description: CPU is the lowest CPU request.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    memory:
                      anyOf:
                      - type: integer
                      - type: string
                      description: Memory is the lowest memory limit, or the lowest
                        request of a container without a limit.
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    name:
                      description: Name of the component.
                      maxLength: 253
                      minLength: 1
                      type: string
                    reason:
                      description: Reason is shown in records and in the status.
                      maxLength: 256
                      minLength: 1
                      type: string
                    until:
                      description: Until is when the override expires; never if left
                        out. The size then stays until a scale-down lowers it.
                      format: date-time
                      type: string
                      x-kubernetes-validations:
                      - message: write a time such as 2026-12-01T08:00:00Z
                        rule: self > timestamp('1970-01-01T00:00:00Z')
                  required:
                  - name
                  - reason
                  type: object
                  x-kubernetes-validations:
                  - message: set cpu, memory or both
                    rule: has(self.cpu) || has(self.memory)
                  - message: 'cpu: write from 10m to 10k cores'
                    rule: '!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity(''10m''))
                      >= 0 && quantity(string(self.cpu)).compareTo(quantity(''10k''))
                      <= 0'
                  - message: 'memory: write from 32Mi to 1Pi'
                    rule: '!has(self.memory) || quantity(string(self.memory)).compareTo(quantity(''32Mi''))
                      >= 0 && quantity(string(self.memory)).compareTo(quantity(''1Pi''))
                      <= 0'
                maxItems: 6
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              pause:
                description: Pause holds every change. Decisions go on being made
                  and shown.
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
              records:
                default: {}
                description: Records says how long ScalingRecords are kept.
                properties:
                  keep:
                    default: 50
                    description: Keep is the number of records of each component.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write how many records of each component to keep, from
                        1 to 1000
                      rule: self >= 1 && self <= 1000
                  maxAge:
                    default: 720h
                    description: MaxAge of a record.
                    type: string
                    x-kubernetes-validations:
                    - message: write a duration from 0s to 8760h, such as 90s, 15m
                        or 6h
                      rule: duration(self) >= duration('0s') && duration(self) <=
                        duration('8760h')
                type: object
              tenantCluster:
                description: TenantCluster whose components are scaled; the one of
                  the ClusterScaler's own name if neither it nor workloads is written.
                properties:
                  name:
                    maxLength: 50
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: 'the target cannot be changed, because records are about
                    it: create another ClusterScaler'
                  rule: self == oldSelf
              workloads:
                description: 'Workloads that are scaled instead: those of a control
                  plane that Metapilot does not run, in the ClusterScaler''s namespace.'
                items:
                  description: WorkloadRef names a workload in the same namespace.
                    Its name is the name of the component.
                  properties:
                    container:
                      description: Container that is scaled, which may be a native
                        sidecar; the first one of the pod if left out.
                      maxLength: 63
                      type: string
                    kind:
                      description: Kind is Deployment or StatefulSet.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: write Deployment or StatefulSet
                        rule: self in ['Deployment', 'StatefulSet']
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                  required:
                  - kind
                  - name
                  type: object
                maxItems: 6
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
            x-kubernetes-validations:
            - message: 'write either tenantCluster or workloads: one ClusterScaler
                looks after one kind of target'
              rule: '!has(self.tenantCluster) || !has(self.workloads)'
            - message: 'the target cannot be changed, because records are about it:
                create another ClusterScaler'
              rule: has(self.tenantCluster) == has(oldSelf.tenantCluster) && has(self.workloads)
                == has(oldSelf.workloads)
            - message: 'the number of a workload''s pods is not decided: leave replicas
                out of components, or scale the workload yourself'
              rule: '!has(self.workloads) || !has(self.components) || self.components.all(c,
                !has(c.replicas))'
          status:
            description: ClusterScalerStatus is what the autopilot sees and does.
            properties:
              components:
                items:
                  description: ScaledComponent is what is known and decided of one
                    component.
                  properties:
                    autoscaler:
                      description: Autoscaler says which requests are not changed
                        because a HorizontalPodAutoscaler scales on their utilization.
                      type: string
                    causes:
                      description: Causes of its trouble, the surest first.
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
                            description: 'Mends: the scaler itself does what would
                              help, if it may.'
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
                      maxItems: 4
                      type: array
                      x-kubernetes-list-map-keys:
                      - type
                      x-kubernetes-list-type: map
                    crowded:
                      description: Crowded is since when more requests come than all
                        API servers take at once, where their number is decided.
                      format: date-time
                      type: string
                    grown:
                      description: Grown is when it last grew.
                      format: date-time
                      type: string
                    held:
                      description: Held is a change that is wanted and not made.
                      properties:
                        guard:
                          description: Guard that holds it.
                          type: string
                        reason:
                          description: Reason in words.
                          type: string
                        since:
                          description: Since when it is held by this guard.
                          format: date-time
                          type: string
                        until:
                          description: Until when at the earliest, if that is known.
                          format: date-time
                          type: string
                        wants:
                          description: Wants is the size that it would get.
                          properties:
                            limits:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                              description: Replicas is how many pods have it; left
                                out where their number is not decided.
                              format: int32
                              type: integer
                            requests:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                      required:
                      - guard
                      - reason
                      - since
                      type: object
                    idle:
                      description: Idle is what is known of its being too large.
                      properties:
                        cpu:
                          description: IdleResource is for how long one resource was
                            too large.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the most that was recommended
                                since, or used in a week, and a fifth more of that.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: 'Seen is when it was looked at last, to
                                some minutes: it is not written at each look.'
                              format: date-time
                              type: string
                            since:
                              format: date-time
                              type: string
                            unknown:
                              description: 'Unknown since when: nobody knows what
                                it needs, or its tenant does not answer.'
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                        memory:
                          description: IdleResource is for how long one resource was
                            too large.
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the most that was recommended
                                since, or used in a week, and a fifth more of that.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: 'Seen is when it was looked at last, to
                                some minutes: it is not written at each look.'
                              format: date-time
                              type: string
                            since:
                              format: date-time
                              type: string
                            unknown:
                              description: 'Unknown since when: nobody knows what
                                it needs, or its tenant does not answer.'
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                        replicas:
                          description: 'Replicas: for how long there were more API
                            servers than would have been enough, and how many would.'
                          properties:
                            highest:
                              anyOf:
                              - type: integer
                              - type: string
                              description: Highest is the most that was recommended
                                since, or used in a week, and a fifth more of that.
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            seen:
                              description: 'Seen is when it was looked at last, to
                                some minutes: it is not written at each look.'
                              format: date-time
                              type: string
                            since:
                              format: date-time
                              type: string
                            unknown:
                              description: 'Unknown since when: nobody knows what
                                it needs, or its tenant does not answer.'
                              format: date-time
                              type: string
                          required:
                          - highest
                          - seen
                          - since
                          type: object
                      type: object
                    kills:
                      description: Kills are the last OOM kills, oldest first.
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
                            description: Container is the id of the container, by
                              which kills are told apart.
                            type: string
                          limit:
                            description: Limit of memory in bytes at which it was
                              killed.
                            format: int64
                            type: integer
                          pod:
                            type: string
                          time:
                            description: Time of the kill, in whole seconds, as the
                              kubelet tells it.
                            format: date-time
                            type: string
                          used:
                            description: Used is the working set in bytes that the
                              container was last seen with, where the cause rests
                              on it.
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
                      description: LastRecord names the ScalingRecord of the last
                        decision.
                      type: string
                    name:
                      type: string
                    needed:
                      description: Needed is when as many API servers as there are
                        were needed last, to some hours, where their number is decided.
                      format: date-time
                      type: string
                    replicas:
                      description: Replicas is how many pods it should have; left
                        out if that is not known.
                      format: int32
                      type: integer
                    restartDebt:
                      description: RestartDebt says what a restart would bring, if
                        it would bring anything.
                      type: string
                    says:
                      description: Says is why it has this size and no other.
                      type: string
                    shrunk:
                      description: Shrunk is when it last shrank.
                      format: date-time
                      type: string
                    size:
                      description: Size that its containers should have.
                      properties:
                        limits:
                          description: Quantities are CPU and memory; what is left
                            out is none.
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
                          description: Replicas is how many pods have it; left out
                            where their number is not decided.
                          format: int32
                          type: integer
                        requests:
                          description: Quantities are CPU and memory; what is left
                            out is none.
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
                    targetUID:
                      description: TargetUID is that of the TenantCluster that all
                        this is about; or that of the workload, a slash, and its container.
                      type: string
                    turn:
                      description: Turn is a step down that waits for nothing but
                        its turn among those of the fleet; the mode may be DryRun.
                      properties:
                        dryRun:
                          description: 'DryRun: it would only be told.'
                          type: boolean
                        risk:
                          description: Risk in points, and what they come from.
                          format: int32
                          type: integer
                        risks:
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        saving:
                          description: Saving of it, over all pods.
                          properties:
                            limits:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                        since:
                          description: Since when it waits.
                          format: date-time
                          type: string
                        to:
                          description: To is the size that it would have.
                          properties:
                            limits:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                              description: Replicas is how many pods have it; left
                                out where their number is not decided.
                              format: int32
                              type: integer
                            requests:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                      required:
                      - risk
                      - saving
                      - since
                      - to
                      type: object
                    usageUnknown:
                      description: UsageUnknown says why it is not known what its
                        pods use; until then only OOM kills make it grow.
                      type: string
                    waits:
                      description: Waits says which pod does not run with this size
                        yet, and why.
                      type: string
                    whyNotSmaller:
                      description: WhyNotSmaller is what keeps it from shrinking.
                      type: string
                    would:
                      description: Would is what would be done with it if every mode
                        were DryRun, or is held; left out if nothing is called for.
                      properties:
                        decision:
                          description: 'Decision: Up, Down, Follow, Revert or Restart,
                            or Hold for what a guard would hold.'
                          type: string
                        guard:
                          description: Guard that holds it.
                          type: string
                        to:
                          description: To is the size that it would get, one step
                            on.
                          properties:
                            limits:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                              description: Replicas is how many pods have it; left
                                out where their number is not decided.
                              format: int32
                              type: integer
                            requests:
                              description: Quantities are CPU and memory; what is
                                left out is none.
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
                      required:
                      - decision
                      type: object
                    yields:
                      description: Yields is until when a size that somebody else
                        has given a plain workload is left alone, or was.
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
              mode:
                description: Mode of every component that has none of its own, all
                  layers merged.
                properties:
                  down:
                    description: Down is what is done with a decision to shrink.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                  up:
                    description: Up is what is done with a decision to grow.
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: write Off (decide nothing), DryRun (decide and record,
                        change nothing) or Auto
                      rule: self in ['Off', 'DryRun', 'Auto']
                type: object
              observedGeneration:
                format: int64
                type: integer
              policy:
                description: Policy is all that somebody has said about how is scaled,
                  all layers merged, and who has. What is not there is as Metapilot's
                  defaults are.
                items:
                  description: PolicyValue is one field of the policy that holds.
                  properties:
                    component:
                      description: Component that it is about; every one of which
                        nothing else is said if left out.
                      type: string
                    field:
                      description: Field as it is written in a ScalingPolicy, such
                        as scaleDown.belowPercent.
                      type: string
                    from:
                      description: From whom it is, such as ScalingPolicy metapilot-system/fleet.
                      type: string
                    value:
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
                description: Probe is what asking the TenantCluster from outside shows;
                  nothing for workloads.
                properties:
                  outage:
                    description: Outage is the last time in which it failed.
                    properties:
                      since:
                        format: date-time
                        type: string
                      until:
                        description: Until is when it was seen to answer again; left
                          out before.
                        format: date-time
                        type: string
                    required:
                    - since
                    type: object
                  says:
                    description: Says what fails, or why it is not known.
                    type: string
                  since:
                    description: Since when; left out if that is not known.
                    format: date-time
                    type: string
                  state:
                    description: State is Answers, Failing, Unknown or Off.
                    type: string
                required:
                - state
                type: object
              scale:
                description: Scale of the tenant's cluster, as its programs told last.
                properties:
                  at:
                    format: date-time
                    type: string
                  bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Bytes of the database that are in use.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  nodes:
                    format: int64
                    type: integer
                  objects:
                    format: int64
                    type: integer
                  pods:
                    format: int64
                    type: integer
                  requests:
                    description: Requests answered in a second, without watches and
                      what was turned away.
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
        - message: 'metadata.name becomes part of its records'' names: write at most
            50 characters and no dot'
          rule: self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      status: {}
