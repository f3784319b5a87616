package v1alpha1

// ExtraMetadata is added to objects that Metapilot creates. Its own labels and annotations take precedence.
type ExtraMetadata struct {
	// Labels are added to the object's labels.
	//
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations are added to the object's annotations.
	//
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Annotations map[string]string `json:"annotations,omitempty"`
}

// PodMetadata is added to the pods of a tenant's control plane.
type PodMetadata struct {
	// Component is etcd, kube-apiserver, kube-controller-manager or kube-scheduler. etcd includes dedicated etcds. If
	// unset, all of them are meant.
	//
	// +optional
	// +kubebuilder:validation:Enum=etcd;kube-apiserver;kube-controller-manager;kube-scheduler
	Component string `json:"component,omitempty"`

	ExtraMetadata `json:",inline"`
}

// InvalidMetadataReason means that spec.podMetadata or spec.namespaceMetadata has an invalid or reserved key.
const InvalidMetadataReason = "InvalidMetadata"

// ExtraAnnotationsAnnotation on a tenant's namespace lists the annotations that it has from spec.namespaceMetadata, so
// that those which leave the spec are removed.
const ExtraAnnotationsAnnotation = "metapilot.io/extra-annotations"
