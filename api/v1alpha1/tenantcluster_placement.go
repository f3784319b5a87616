package v1alpha1

// Placement decides where and how the pods of a tenant or of a standalone etcd run in the meta cluster.
type Placement struct {
	// NodeSelector lists labels that a node must have.
	//
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations let the pods run on tainted nodes.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Tolerations []Toleration `json:"tolerations,omitempty"`
	// PriorityClassName is the name of a PriorityClass.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// RuntimeClassName is the name of a RuntimeClass.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	RuntimeClassName string `json:"runtimeClassName,omitempty"`
	// ZoneSpread is how strictly the pods of a component are spread over zones. Defaults to Preferred.
	//
	// +optional
	ZoneSpread Spread `json:"zoneSpread,omitempty"`
	// NodeSpread is how strictly the pods of a component are spread over nodes. Defaults to Preferred.
	//
	// +optional
	NodeSpread Spread `json:"nodeSpread,omitempty"`
}

// Spread is how strictly pods are spread over nodes or zones.
//
// +kubebuilder:validation:Enum=Preferred;Required
type Spread string

// The values of Spread.
const (
	// SpreadPreferred spreads pods where that is possible.
	SpreadPreferred Spread = "Preferred"
	// SpreadRequired leaves a pod pending rather than let one node or zone hold all replicas, or etcd's quorum.
	SpreadRequired Spread = "Required"
)

// Toleration is a toleration as in a pod spec.
//
// +kubebuilder:validation:XValidation:rule="self.?operator.orValue('Equal') == 'Exists' ? !has(self.value) || self.value.size() == 0 : has(self.key) && self.key.size() > 0",message="operator Exists takes no value, and operator Equal needs a key"
// +kubebuilder:validation:XValidation:rule="!has(self.tolerationSeconds) || has(self.effect) && self.effect == 'NoExecute'",message="tolerationSeconds needs effect NoExecute"
type Toleration struct {
	// Key is the key of the taint. If unset, operator Exists tolerates every taint.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=317
	Key string `json:"key,omitempty"`
	// Operator is Equal or Exists. If unset, it is Equal.
	//
	// +optional
	// +kubebuilder:validation:Enum=Equal;Exists
	Operator string `json:"operator,omitempty"`
	// Value is the value of the taint.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Value string `json:"value,omitempty"`
	// Effect is the effect of the taint. If unset, all effects are tolerated.
	//
	// +optional
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule;NoExecute
	Effect string `json:"effect,omitempty"`
	// TolerationSeconds is how long a pod stays on a node with a NoExecute taint. If unset, it stays.
	//
	// +optional
	TolerationSeconds *int64 `json:"tolerationSeconds,omitempty"`
}
