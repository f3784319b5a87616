---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: upgradepolicies.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: UpgradePolicy
    listKind: UpgradePolicyList
    plural: upgradepolicies
    singular: upgradepolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.tenants
      name: Tenants
      type: integer
    - jsonPath: .status.waiting
      name: Waiting
      type: integer
    - jsonPath: .status.upgrading
      name: Upgrading
      type: integer
    - jsonPath: .status.failed
      name: Failed
      type: integer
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
        description: |-
          UpgradePolicy paces the upgrades of the TenantClusters in its namespace: canaries first, a limited number at a time,
          and no more after a failure. It changes no version. A tenant that several policies select needs the consent of all.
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
              canaries:
                description: Canaries are upgraded before all other tenants.
                properties:
                  selector:
                    description: Selector selects the canaries among the policy's
                      tenants.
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
                  soak:
                    default: 10m
                    description: Soak is how long all canaries must be healthy after
                      their upgrade before other tenants start. Defaults to 10m.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration that is not negative, such as 1h
                      rule: duration(self) >= duration('0s')
                required:
                - selector
                type: object
              maxConcurrent:
                default: 1
                description: MaxConcurrent is the number of tenants that may be upgraded
                  at the same time, from 1 to 500. Defaults to 1.
                format: int32
                maximum: 500
                minimum: 1
                type: integer
              maxFailures:
                description: MaxFailures is the number of failed tenants that is tolerated.
                  A failed canary never is. Defaults to 0.
                format: int32
                minimum: 0
                type: integer
              paused:
                description: Paused starts no further upgrade. Those in progress finish.
                type: boolean
              podTemplates:
                description: |-
                  PodTemplates is Latest to roll out pod templates that a new release of Metapilot has changed. A tenant's own
                  spec.upgrade.podTemplates takes precedence. If unset, a template is kept until another change replaces its pods.
                enum:
                - Keep
                - Latest
                type: string
              selector:
                description: Selector selects TenantClusters by their labels. If unset,
                  all in the namespace are selected.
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
              timeout:
                default: 30m
                description: Timeout is how long one phase of a tenant's upgrade may
                  take before the tenant counts as failed. Defaults to 30m.
                type: string
                x-kubernetes-validations:
                - message: must be a duration of at least 1m
                  rule: duration(self) >= duration('1m')
            type: object
          status:
            description: Status is the observed state.
            properties:
              admitted:
                description: Admitted lists the upgrades that the policy has let start
                  and that have not ended.
                items:
                  description: AdmittedUpgrade identifies one attempt to upgrade a
                    tenant.
                  properties:
                    attempt:
                      description: Attempt is its status.upgrade.attempt.
                      format: int64
                      type: integer
                    name:
                      description: Name is the name of the TenantCluster.
                      type: string
                    uid:
                      description: UID is its UID.
                      type: string
                  required:
                  - attempt
                  - name
                  - uid
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              blocked:
                description: Blocked is the number of waiting tenants that fail a
                  preflight check.
                format: int32
                type: integer
              conditions:
                description: |-
                  Conditions report the progress. Ready is true while no tenant waits or is upgraded. Stalled is true while a
                  failure stops further upgrades.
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
              failed:
                description: Failed is the number of tenants whose upgrade has failed.
                format: int32
                type: integer
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              tenants:
                description: Tenants is the number of selected tenants.
                format: int32
                type: integer
              upgrading:
                description: Upgrading is the number of tenants that count toward
                  maxConcurrent.
                format: int32
                type: integer
              waiting:
                description: Waiting is the number of tenants whose upgrade has not
                  started, including blocked and paused ones.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
