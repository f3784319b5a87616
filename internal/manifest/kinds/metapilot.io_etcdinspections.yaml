---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdinspections.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdInspection
    listKind: EtcdInspectionList
    plural: etcdinspections
    shortNames:
    - ei
    singular: etcdinspection
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.severity
      name: Severity
      type: string
    - jsonPath: .status.lastInspectionTime
      name: Inspected
      type: date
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
        description: EtcdInspection periodically checks an EtcdCluster. It only reads.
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
              checks:
                description: Checks are the checks to run. Defaults to all.
                items:
                  enum:
                  - health
                  - alarms
                  - consistency
                  - quota
                  - latency
                  - leader-changes
                  - resources
                  - split
                  - large-objects
                  - event-flood
                  - slow-watchers
                  - backup-age
                  - certificate-expiry
                  - version-skew
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              clusterRef:
                description: ClusterRef names the EtcdCluster. A tenant's has the
                  name of its TenantCluster. Immutable.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: clusterRef is immutable
                  rule: self == oldSelf
              interval:
                default: 5m
                description: Interval is the time between inspections. Defaults to
                  5m.
                type: string
                x-kubernetes-validations:
                - message: must be a duration between 10s and 168h, such as 5m
                  rule: duration(self) >= duration('10s') && duration(self) <= duration('168h')
              keyPrefix:
                description: KeyPrefix is the --etcd-prefix of the Kubernetes API
                  servers that use the cluster. Defaults to /registry.
                maxLength: 256
                type: string
              suspend:
                description: Suspend stops the inspections.
                type: boolean
              thresholds:
                description: Thresholds are the levels at which checks report a warning.
                properties:
                  backupDelay:
                    description: BackupDelay is how long a delta or a scheduled snapshot
                      may be overdue. Defaults to 15m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1s and 8760h, such as 15m
                      rule: duration(self) >= duration('1s') && duration(self) <=
                        duration('8760h')
                  events:
                    description: Events is the number of stored Events. Defaults to
                      50000.
                    format: int64
                    minimum: 1
                    type: integer
                  eventsPerSecond:
                    description: EventsPerSecond is the write rate of Events. Defaults
                      to 50.
                    format: int64
                    minimum: 1
                    type: integer
                  keysPerResource:
                    description: KeysPerResource is the number of keys of one resource,
                      other than Events. Defaults to 150000.
                    format: int64
                    minimum: 1
                    type: integer
                  objectBytes:
                    description: ObjectBytes is the size of one value. Defaults to
                      524288 (512 KiB).
                    format: int64
                    minimum: 1
                    type: integer
                  quotaPercent:
                    description: QuotaPercent is the size of a member's database file
                      relative to its quota. Defaults to 80.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  writesPerSecond:
                    description: WritesPerSecond is the write rate of one resource,
                      other than Events. Defaults to 500.
                    format: int64
                    minimum: 1
                    type: integer
                type: object
            required:
            - clusterRef
            type: object
          status:
            description: Status is the observed state.
            properties:
              checks:
                description: Checks has the result of each check.
                items:
                  description: EtcdCheck is the result of a check.
                  properties:
                    message:
                      description: Message is what the check measured, or why it could
                        not run.
                      type: string
                    name:
                      description: Name is the name of the check.
                      type: string
                    result:
                      description: |-
                        Result is Passed, Failed (it has a Warning or Critical finding), Unknown (it could not run, or not on all
                        members) or NotApplicable.
                      type: string
                  required:
                  - name
                  - result
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              conditions:
                description: Conditions report whether the checks run. Findings do
                  not make the inspection unready.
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
              findings:
                description: 'Findings are the problems that the last inspection found,
                  most severe first: up to ten for each check.'
                items:
                  description: EtcdFinding is a problem that a check found.
                  properties:
                    check:
                      description: Check is the name of the check.
                      type: string
                    message:
                      description: Message describes the problem.
                      type: string
                    remedy:
                      description: Remedy is what to do about it.
                      type: string
                    severity:
                      description: Severity is Info, Warning or Critical.
                      type: string
                    since:
                      description: Since is when it was first found.
                      format: date-time
                      type: string
                    subject:
                      description: Subject is the member, resource or key concerned.
                      type: string
                  required:
                  - check
                  - message
                  - remedy
                  - severity
                  - since
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              lastInspectionTime:
                description: LastInspectionTime is when the checks last ran.
                format: date-time
                type: string
              lastScanTime:
                description: |-
                  LastScanTime is when the data was last hashed or scanned. On a large database this is not repeated in every
                  inspection, so that it takes at most 1% of the time. Changing the reconcile.fluxcd.io/requestedAt annotation
                  repeats it now.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              resources:
                description: 'Resources are the resources with the most keys, bytes
                  and writes: up to ten of each.'
                items:
                  description: EtcdResourceUsage is the share of one Kubernetes resource,
                    or of one key prefix, in an etcd cluster.
                  properties:
                    keys:
                      description: Keys is the number of keys.
                      format: int64
                      type: integer
                    name:
                      description: Name is the resource, such as pods or widgets.example.com,
                        or the prefix of other keys.
                      type: string
                    sizeBytes:
                      description: SizeBytes is the size of the keys and their current
                        values.
                      format: int64
                      type: integer
                    writesPerMinute:
                      description: WritesPerMinute is the rate of puts and deletes,
                        sampled for a few seconds.
                      format: int64
                      type: integer
                  required:
                  - keys
                  - name
                  - sizeBytes
                  - writesPerMinute
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              severity:
                description: |-
                  Severity is the highest severity among the findings: None, Info, Warning or Critical. It is Unknown instead of
                  None or Info if a check could not run.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
