---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: fleetreports.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: FleetReport
    listKind: FleetReportList
    plural: fleetreports
    shortNames:
    - frep
    singular: fleetreport
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.total.tenants
      name: Tenants
      type: integer
    - jsonPath: .status.total.done.changes
      name: Done
      type: integer
    - jsonPath: .status.total.would.changes
      name: Dry run
      type: integer
    - jsonPath: .status.total.would.saved.requests.cpu
      name: Saves CPU
      priority: 1
      type: string
    - jsonPath: .status.total.would.saved.requests.memory
      name: Saves memory
      priority: 1
      type: string
    - jsonPath: .status.total.held.changes
      name: Blocked
      type: integer
    - jsonPath: .status.total.regrets
      name: Rollbacks
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          FleetReport summarizes the scaling changes applied to a fleet during a period, and previews the changes that are
          pending at its end as if every mode were DryRun.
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
            description: Spec is the scope of the report. Immutable.
            properties:
              by:
                description: 'By lists the groupings of the summaries: "owner" (the
                  namespace), "component" or "label=<key>".'
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              from:
                description: From is the start of the period.
                format: date-time
                type: string
              namespace:
                description: Namespace restricts the report to the ClusterScalers
                  of one namespace. If unset, all namespaces are covered.
                type: string
              to:
                description: To is the end of the period, and the time of the preview.
                format: date-time
                type: string
              top:
                description: Top is the maximum number of entries in each list.
                format: int32
                type: integer
            required:
            - from
            - to
            type: object
            x-kubernetes-validations:
            - message: the spec of a FleetReport is immutable
              rule: self == oldSelf
          status:
            description: Status is the content of the report.
            properties:
              causes:
                description: Causes counts the currently diagnosed root causes, most
                  frequent first.
                items:
                  description: ReportCause counts the components with one root cause.
                  properties:
                    components:
                      description: Components is the number of affected components.
                      format: int32
                      type: integer
                    helps:
                      description: Helps describes the recommended remedy.
                      type: string
                    type:
                      description: Type is the type of the cause.
                      type: string
                  required:
                  - components
                  - type
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              hibernation:
                description: Hibernation lists the tenants that could hibernate, and
                  what that would free.
                properties:
                  candidates:
                    description: Candidates lists the largest of the tenants.
                    items:
                      description: ReportHibernationCandidate is a tenant that could
                        hibernate.
                      properties:
                        name:
                          description: Name is its name.
                          type: string
                        namespace:
                          description: Namespace is the namespace of the TenantCluster.
                          type: string
                        pods:
                          description: Pods is the number of its pods.
                          format: int32
                          type: integer
                        requests:
                          description: Requests is the sum over those pods.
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
                      - name
                      - namespace
                      - pods
                      - requests
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  pods:
                    description: Pods is the number of their pods.
                    format: int32
                    type: integer
                  requests:
                    description: Requests is the sum over those pods.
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
                  tenants:
                    description: Tenants is their number.
                    format: int32
                    type: integer
                required:
                - pods
                - requests
                - tenants
                type: object
              holds:
                description: Holds counts blocked changes by guard, most frequent
                  first.
                items:
                  description: ReportHold counts the changes that one guard blocks.
                  properties:
                    example:
                      description: Example is one of the guard's messages.
                      type: string
                    growth:
                      description: Growth is how many of those are scale-ups.
                      format: int32
                      type: integer
                    guard:
                      description: Guard is the name of the guard.
                      type: string
                    now:
                      description: Now is the number of changes blocked at the time
                        of the report.
                      format: int32
                      type: integer
                    writtenDown:
                      description: |-
                        WrittenDown is the number of Hold records during the period. Only blocked scale-ups are recorded, and an
                        unchanged one at most hourly.
                      format: int32
                      type: integer
                  required:
                  - growth
                  - guard
                  - now
                  - writtenDown
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              nodeGroups:
                description: NodeGroups lists the nodes that each NodeGroup needs
                  or could free now.
                items:
                  description: ReportNodeGroup is a NodeGroup in a FleetReport.
                  properties:
                    freed:
                      description: Freed is the capacity of the removable nodes, according
                        to the group's template.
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
                    monthlyCost:
                      description: MonthlyCost is the price of all its nodes; 0 if
                        the group has no price.
                      format: int64
                      type: integer
                    monthlySaving:
                      description: MonthlySaving is the price of the removable nodes.
                      format: int64
                      type: integer
                    name:
                      description: Name is the name of the NodeGroup.
                      type: string
                    needed:
                      description: Needed is the number of nodes that it lacks.
                      format: int32
                      type: integer
                    nodeSize:
                      description: NodeSize is the allocatable capacity of a node,
                        according to the group's template.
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
                    nodeUsage:
                      description: NodeUsage is how full the nodes are, and what limits
                        them.
                      properties:
                        cpuPercent:
                          description: CPUPercent is the requested share of the allocatable
                            CPU.
                          format: int32
                          type: integer
                        limitedBy:
                          description: LimitedBy is the limit with the highest share,
                            which decides how many nodes are needed.
                          enum:
                          - CPU
                          - Memory
                          - Pods
                          - Volumes
                          type: string
                        memoryPercent:
                          description: MemoryPercent is the requested share of the
                            allocatable memory.
                          format: int32
                          type: integer
                        podsPercent:
                          description: PodsPercent is the used share of the kubelets'
                            maxPods.
                          format: int32
                          type: integer
                        remedy:
                          description: Remedy is how to need fewer nodes.
                          type: string
                        volumesPercent:
                          description: VolumesPercent is the used share of the attachment
                            limit of the fullest CSI driver; 0 if none has a limit.
                          format: int32
                          type: integer
                      required:
                      - cpuPercent
                      - limitedBy
                      - memoryPercent
                      - podsPercent
                      - volumesPercent
                      type: object
                    nodes:
                      description: Nodes is the number of its nodes.
                      format: int32
                      type: integer
                    packed:
                      description: Packed is true if packing is in mode Auto.
                      type: boolean
                    packingFrees:
                      description: PackingFrees is about how many of its nodes packing
                        would free, or has yet to. It includes the removable ones.
                      format: int32
                      type: integer
                    packingMonthlySaving:
                      description: PackingMonthlySaving is the price of those nodes.
                      format: int64
                      type: integer
                    removable:
                      description: Removable is the number of nodes that could be
                        removed.
                      format: int32
                      type: integer
                    state:
                      description: State is the reason and message of its Ready condition.
                      type: string
                  required:
                  - name
                  - needed
                  - nodes
                  - removable
                  - state
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              reactions:
                description: Reactions gives the scale-up latency by triggering source.
                items:
                  description: ReportReaction is the scale-up latency for one source.
                  properties:
                    source:
                      description: Source is the source that triggered the scale-ups.
                      type: string
                    toDecision:
                      description: ToDecision is the time from the signal to the decision.
                      properties:
                        count:
                          description: Count is the number of samples.
                          format: int32
                          type: integer
                        p50:
                          description: P50 is the median in milliseconds.
                          format: int64
                          type: integer
                        p99:
                          description: P99 is the 99th percentile in milliseconds.
                          format: int64
                          type: integer
                      required:
                      - count
                      - p50
                      - p99
                      type: object
                    toEffect:
                      description: ToEffect is the time from the signal until all
                        running containers had the new size.
                      properties:
                        count:
                          description: Count is the number of samples.
                          format: int32
                          type: integer
                        p50:
                          description: P50 is the median in milliseconds.
                          format: int64
                          type: integer
                        p99:
                          description: P99 is the 99th percentile in milliseconds.
                          format: int64
                          type: integer
                      required:
                      - count
                      - p50
                      - p99
                      type: object
                  required:
                  - source
                  - toDecision
                  - toEffect
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              riskiest:
                description: Riskiest lists the tenants with the highest risk score,
                  highest first.
                properties:
                  more:
                    description: More is the number of omitted tenants.
                    format: int32
                    type: integer
                  tenants:
                    description: Tenants are the entries, in rank order.
                    items:
                      description: ReportTenant is one tenant, or the plain workloads
                        of one ClusterScaler.
                      properties:
                        added:
                          description: Added is the sum of the increases of pending
                            and blocked changes.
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
                        name:
                          description: Name is the name of the tenant.
                          type: string
                        namespace:
                          description: Namespace is the namespace of the ClusterScaler.
                          type: string
                        risk:
                          description: Risk scores, from 0 to 100, the risk that the
                            tenant is undersized or that this would go undetected.
                          format: int32
                          type: integer
                        risks:
                          description: Risks lists the factors of the risk score,
                            most severe first.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        saved:
                          description: Saved is the sum of the reductions of pending
                            and blocked changes.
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
                        scaler:
                          description: Scaler is the name of the ClusterScaler.
                          type: string
                        steps:
                          description: Steps describes the pending or blocked change
                            of each component.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - name
                      - namespace
                      - risk
                      - scaler
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              saving:
                description: Saving lists the tenants with the largest potential saving,
                  largest first.
                properties:
                  more:
                    description: More is the number of omitted tenants.
                    format: int32
                    type: integer
                  tenants:
                    description: Tenants are the entries, in rank order.
                    items:
                      description: ReportTenant is one tenant, or the plain workloads
                        of one ClusterScaler.
                      properties:
                        added:
                          description: Added is the sum of the increases of pending
                            and blocked changes.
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
                        name:
                          description: Name is the name of the tenant.
                          type: string
                        namespace:
                          description: Namespace is the namespace of the ClusterScaler.
                          type: string
                        risk:
                          description: Risk scores, from 0 to 100, the risk that the
                            tenant is undersized or that this would go undetected.
                          format: int32
                          type: integer
                        risks:
                          description: Risks lists the factors of the risk score,
                            most severe first.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        saved:
                          description: Saved is the sum of the reductions of pending
                            and blocked changes.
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
                        scaler:
                          description: Scaler is the name of the ClusterScaler.
                          type: string
                        steps:
                          description: Steps describes the pending or blocked change
                            of each component.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - name
                      - namespace
                      - risk
                      - scaler
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              summaries:
                description: Summaries has one summary for each entry of spec.by.
                items:
                  description: ReportSummary has one line per owner, component or
                    label value.
                  properties:
                    by:
                      description: By is the grouping.
                      type: string
                    lines:
                      description: Lines are ordered by size of change, largest first.
                      items:
                        description: ReportLine is the sum over a group of components.
                        properties:
                          components:
                            description: Components is the number of components.
                            format: int32
                            type: integer
                          degraded:
                            description: Degraded is the number of changes that failed
                              an outcome check.
                            format: int32
                            type: integer
                          done:
                            description: Done sums the changes applied during the
                              period.
                            properties:
                              added:
                                description: Added is the sum of the increases.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              changes:
                                description: Changes is the number of changes.
                                format: int32
                                type: integer
                              down:
                                description: Down is the number of scale-downs.
                                format: int32
                                type: integer
                              restarts:
                                description: Restarts is the number of rolling restarts
                                  to make use of a new size.
                                format: int32
                                type: integer
                              saved:
                                description: Saved is the sum of the reductions.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              up:
                                description: Up is the number of scale-ups.
                                format: int32
                                type: integer
                            required:
                            - changes
                            - down
                            - up
                            type: object
                          dryRunRescues:
                            description: DryRunRescues is the number of emergency
                              scale-ups during the period that were only recorded.
                            format: int32
                            type: integer
                          escalated:
                            description: Escalated is the number of scale-ups that
                              proved insufficient.
                            format: int32
                            type: integer
                          failed:
                            description: Failed is the number of changes that could
                              not be applied.
                            format: int32
                            type: integer
                          held:
                            description: Held sums the changes that guards block at
                              the end of the period.
                            properties:
                              added:
                                description: Added is the sum of the increases.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              changes:
                                description: Changes is the number of changes.
                                format: int32
                                type: integer
                              down:
                                description: Down is the number of scale-downs.
                                format: int32
                                type: integer
                              restarts:
                                description: Restarts is the number of rolling restarts
                                  to make use of a new size.
                                format: int32
                                type: integer
                              saved:
                                description: Saved is the sum of the reductions.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              up:
                                description: Up is the number of scale-ups.
                                format: int32
                                type: integer
                            required:
                            - changes
                            - down
                            - up
                            type: object
                          name:
                            description: Name is the owner, component or label value.
                            type: string
                          oomKills:
                            description: OOMKills is the number of known OOM kills
                              during the period.
                            format: int32
                            type: integer
                          regrets:
                            description: Regrets is the number of scale-downs that
                              were rolled back.
                            format: int32
                            type: integer
                          requested:
                            description: Requested is the sum of the current requests
                              and limits over all pods.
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
                                description: Replicas is the number of pods. Unset
                                  if the replica count is not autoscaled.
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
                          tenants:
                            description: Tenants is the number of tenants. The plain
                              workloads of one ClusterScaler count as one tenant.
                            format: int32
                            type: integer
                          would:
                            description: Would sums the changes that a dry run would
                              make at the end of the period.
                            properties:
                              added:
                                description: Added is the sum of the increases.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              changes:
                                description: Changes is the number of changes.
                                format: int32
                                type: integer
                              down:
                                description: Down is the number of scale-downs.
                                format: int32
                                type: integer
                              restarts:
                                description: Restarts is the number of rolling restarts
                                  to make use of a new size.
                                format: int32
                                type: integer
                              saved:
                                description: Saved is the sum of the reductions.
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
                                    description: Replicas is the number of pods. Unset
                                      if the replica count is not autoscaled.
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
                              up:
                                description: Up is the number of scale-ups.
                                format: int32
                                type: integer
                            required:
                            - changes
                            - down
                            - up
                            type: object
                        required:
                        - components
                        - degraded
                        - done
                        - escalated
                        - failed
                        - held
                        - oomKills
                        - regrets
                        - tenants
                        - would
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    more:
                      description: More is the number of omitted lines. The total
                        includes them.
                      format: int32
                      type: integer
                  required:
                  - by
                  - lines
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              total:
                description: Total is the sum over all components.
                properties:
                  components:
                    description: Components is the number of components.
                    format: int32
                    type: integer
                  degraded:
                    description: Degraded is the number of changes that failed an
                      outcome check.
                    format: int32
                    type: integer
                  done:
                    description: Done sums the changes applied during the period.
                    properties:
                      added:
                        description: Added is the sum of the increases.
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
                      changes:
                        description: Changes is the number of changes.
                        format: int32
                        type: integer
                      down:
                        description: Down is the number of scale-downs.
                        format: int32
                        type: integer
                      restarts:
                        description: Restarts is the number of rolling restarts to
                          make use of a new size.
                        format: int32
                        type: integer
                      saved:
                        description: Saved is the sum of the reductions.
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
                      up:
                        description: Up is the number of scale-ups.
                        format: int32
                        type: integer
                    required:
                    - changes
                    - down
                    - up
                    type: object
                  dryRunRescues:
                    description: DryRunRescues is the number of emergency scale-ups
                      during the period that were only recorded.
                    format: int32
                    type: integer
                  escalated:
                    description: Escalated is the number of scale-ups that proved
                      insufficient.
                    format: int32
                    type: integer
                  failed:
                    description: Failed is the number of changes that could not be
                      applied.
                    format: int32
                    type: integer
                  held:
                    description: Held sums the changes that guards block at the end
                      of the period.
                    properties:
                      added:
                        description: Added is the sum of the increases.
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
                      changes:
                        description: Changes is the number of changes.
                        format: int32
                        type: integer
                      down:
                        description: Down is the number of scale-downs.
                        format: int32
                        type: integer
                      restarts:
                        description: Restarts is the number of rolling restarts to
                          make use of a new size.
                        format: int32
                        type: integer
                      saved:
                        description: Saved is the sum of the reductions.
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
                      up:
                        description: Up is the number of scale-ups.
                        format: int32
                        type: integer
                    required:
                    - changes
                    - down
                    - up
                    type: object
                  name:
                    description: Name is the owner, component or label value.
                    type: string
                  oomKills:
                    description: OOMKills is the number of known OOM kills during
                      the period.
                    format: int32
                    type: integer
                  regrets:
                    description: Regrets is the number of scale-downs that were rolled
                      back.
                    format: int32
                    type: integer
                  requested:
                    description: Requested is the sum of the current requests and
                      limits over all pods.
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
                  tenants:
                    description: Tenants is the number of tenants. The plain workloads
                      of one ClusterScaler count as one tenant.
                    format: int32
                    type: integer
                  would:
                    description: Would sums the changes that a dry run would make
                      at the end of the period.
                    properties:
                      added:
                        description: Added is the sum of the increases.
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
                      changes:
                        description: Changes is the number of changes.
                        format: int32
                        type: integer
                      down:
                        description: Down is the number of scale-downs.
                        format: int32
                        type: integer
                      restarts:
                        description: Restarts is the number of rolling restarts to
                          make use of a new size.
                        format: int32
                        type: integer
                      saved:
                        description: Saved is the sum of the reductions.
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
                      up:
                        description: Up is the number of scale-ups.
                        format: int32
                        type: integer
                    required:
                    - changes
                    - down
                    - up
                    type: object
                required:
                - components
                - degraded
                - done
                - escalated
                - failed
                - held
                - oomKills
                - regrets
                - tenants
                - would
                type: object
              unknown:
                description: Unknown describes data that was unavailable and is missing
                  from the report.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              unusedSavings:
                description: UnusedSavings is what scale-down and packing would free.
                  Unset if they are on for all tenants.
                properties:
                  components:
                    description: Components is their number.
                    format: int32
                    type: integer
                  measured:
                    description: Measured is how many of them have enough usage history.
                      Only those are in the sums.
                    format: int32
                    type: integer
                  message:
                    description: Message describes the cost.
                    type: string
                  nodes:
                    description: Nodes is about how many nodes that would free. Unset
                      if unknown.
                    format: int32
                    type: integer
                  remedy:
                    description: Remedy names the settings that avoid it.
                    type: string
                  requests:
                    description: Requests is by how much their requests would fall.
                      Unset if none is measured.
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
                - components
                - measured
                - message
                - remedy
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
