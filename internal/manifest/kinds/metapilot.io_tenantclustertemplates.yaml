---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
  name: tenantclustertemplates.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: TenantClusterTemplate
    listKind: TenantClusterTemplateList
    plural: tenantclustertemplates
    singular: tenantclustertemplate
  scope: Namespaced
  versions:
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          TenantClusterTemplate is the control plane template of a ClusterClass. Cluster API creates a TenantCluster from it
          for each Cluster of the class. Metapilot's controllers do not read it.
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
            description: Spec holds the template.
            properties:
              template:
                description: Template has the metadata and the spec of the TenantClusters.
                  A change reaches all that were created from it.
                properties:
                  metadata:
                    description: Metadata has the TenantCluster's labels and annotations.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations are added to the object's annotations.
                        maxProperties: 32
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels are added to the object's labels.
                        maxProperties: 32
                        type: object
                    type: object
                  spec:
                    description: |-
                      Spec is the spec of a TenantCluster without its version, which comes from the Cluster. It may be incomplete until
                      the class has patched it, so it is validated only when Cluster API applies the TenantCluster. The Cluster's
                      TopologyReconciled condition reports errors.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - spec
                type: object
            required:
            - template
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
