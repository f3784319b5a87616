package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// TenantClusterTemplate is the control plane template of a ClusterClass. Cluster API creates a TenantCluster from it
// for each Cluster of the class. Metapilot's controllers do not read it.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:categories=metapilot
// +kubebuilder:metadata:labels="cluster.x-k8s.io/v1beta2=v1alpha1"
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
type TenantClusterTemplate struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec holds the template.
	//
	// +kubebuilder:validation:Required
	Spec TenantClusterTemplateSpec `json:"spec"`
}

// TenantClusterTemplateList is a list of TenantClusterTemplates.
//
// +kubebuilder:object:root=true
type TenantClusterTemplateList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []TenantClusterTemplate `json:"items"`
}

// TenantClusterTemplateSpec is the spec of a TenantClusterTemplate.
type TenantClusterTemplateSpec struct {
	// Template has the metadata and the spec of the TenantClusters. A change reaches all that were created from it.
	Template TenantClusterTemplateResource `json:"template"`
}

// TenantClusterTemplateResource describes a TenantCluster that Cluster API creates.
type TenantClusterTemplateResource struct {
	// Metadata has the TenantCluster's labels and annotations.
	//
	// +optional
	Metadata *ExtraMetadata `json:"metadata,omitempty"`
	// Spec is the spec of a TenantCluster without its version, which comes from the Cluster. It may be incomplete until
	// the class has patched it, so it is validated only when Cluster API applies the TenantCluster. The Cluster's
	// TopologyReconciled condition reports errors.
	//
	// +kubebuilder:pruning:PreserveUnknownFields
	Spec runtime.RawExtension `json:"spec"`
}
