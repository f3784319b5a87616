---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: workloadprofilecheckpoints.metapilot.io
spec:
  group: metapilot.io
  names:
    kind: WorkloadProfileCheckpoint
    listKind: WorkloadProfileCheckpointList
    plural: workloadprofilecheckpoints
    shortNames:
    - wpc
    singular: workloadprofilecheckpoint
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.saved
      name: Saved
      type: date
    - jsonPath: .spec.samples
      name: Samples
      type: integer
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          WorkloadProfileCheckpoint stores the usage history of the WorkloadProfile of the same name, so that it survives a
          restart of the workload-recommender. It is internal state; do not edit it.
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
            description: Spec is the saved history.
            properties:
              containers:
                description: Containers holds the history of each container.
                items:
                  description: ContainerCheckpoint is the usage history of one container.
                  properties:
                    name:
                      description: Name is the name of the container.
                      maxLength: 63
                      minLength: 1
                      type: string
                    state:
                      description: State is the history in a binary encoding, with
                        a version and a checksum.
                      format: byte
                      maxLength: 524288
                      type: string
                  required:
                  - name
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              samples:
                description: Samples is the number of samples over all containers.
                  A checkpoint is never replaced by one with fewer.
                format: int64
                type: integer
              saved:
                description: Saved is when the checkpoint was written.
                format: date-time
                type: string
            required:
            - samples
            - saved
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
