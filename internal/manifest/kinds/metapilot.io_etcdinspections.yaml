---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.21.0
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
                    maxLength: 50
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
              suspend:
                description: Suspend stops the inspections.
                type: boolean
            required:
            - clusterRef
            type: object
          status:
            description: Status is the observed state.
            properties:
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
                description: Findings are the problems that the last inspection found.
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
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              severity:
                description: 'Severity is the highest severity among the findings:
                  None, Info, Warning or Critical.'
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
