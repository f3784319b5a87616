package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Sizing holds the size that the ClusterScaler has decided for each component. Unset values come from the preset.
type Sizing struct {
	// Etcd is the size of etcd.
	//
	// +optional
	Etcd *EtcdSizing `json:"etcd,omitempty"`
	// EtcdEvents is the size of the dedicated etcd for events.
	//
	// +optional
	EtcdEvents *EtcdSizing `json:"etcdEvents,omitempty"`
	// EtcdLeases is the size of the dedicated etcd for leases.
	//
	// +optional
	EtcdLeases *EtcdSizing `json:"etcdLeases,omitempty"`
	// EtcdPods is the size of the dedicated etcd for pods.
	//
	// +optional
	EtcdPods *EtcdSizing `json:"etcdPods,omitempty"`
	// APIServer is the size of kube-apiserver.
	//
	// +optional
	APIServer *ComponentSizing `json:"apiServer,omitempty"`
	// ControllerManager is the size of kube-controller-manager.
	//
	// +optional
	ControllerManager *ComponentSizing `json:"controllerManager,omitempty"`
	// Scheduler is the size of kube-scheduler.
	//
	// +optional
	Scheduler *ComponentSizing `json:"scheduler,omitempty"`
	// Auxiliary holds the sizes of the tenant's other containers, by their names in status.sizes: api-gateway,
	// konnectivity-server, etcd-gateway (or etcd-events-gateway and so on), NAME-backup for the agent of an
	// EtcdBackup, and extra-NAME or sidecar-NAME. Their memory limits are never below the initial ones.
	// It also holds the dedicated etcds that have no field above, such as etcd-secrets, whose limits may be lower. One
	// without an entry has the size of etcd, so the ClusterScaler adds its entry before it changes that.
	//
	// +optional
	Auxiliary *AuxiliarySizings `json:"auxiliary,omitempty"` // A pointer keeps Sizing comparable.
}

// AuxiliarySizings holds the sizes of auxiliary containers by name.
type AuxiliarySizings map[string]AuxiliarySizing

// Lookup returns the size of a container, and whether it has one. The receiver may be nil.
func (s *AuxiliarySizings) Lookup(name string) (AuxiliarySizing, bool) {
	if s == nil {
		return AuxiliarySizing{}, false
	}
	size, found := (*s)[name]
	return size, found
}

// AuxiliarySizing is the size of a gateway, a tunnel server, a backup agent or a dedicated etcd.
type AuxiliarySizing struct {
	// Resources are the requests and limits of the container.
	//
	// +optional
	Resources AuxiliaryResources `json:"resources,omitempty"`
}

// AuxiliaryResources are the requests and limits of one container. An amount that is unset or not positive comes from
// the initial size, and a request above its limit is lowered to it.
type AuxiliaryResources struct {
	// Requests are the resource requests.
	//
	// +optional
	Requests Quantities `json:"requests,omitempty"`
	// Limits are the resource limits.
	//
	// +optional
	Limits Quantities `json:"limits,omitempty"`
}

// EtcdFor returns the sizing of a resource's dedicated etcd, or else that of the main etcd. It may be nil.
func (s Sizing) EtcdFor(resource DedicatedResource) *EtcdSizing {
	switch resource {
	case DedicatedEvents:
		return s.EtcdEvents
	case DedicatedLeases:
		return s.EtcdLeases
	case DedicatedPods:
		return s.EtcdPods
	}
	if own, found := s.Auxiliary.Lookup(resource.Component()); found && resource != "" {
		return &EtcdSizing{Resources: Resources{Requests: positive(own.Resources.Requests), Limits: positive(own.Resources.Limits)}}
	}
	return s.Etcd
}

// positive drops the amounts that are zero or negative, which the CRD accepts in spec.sizing.auxiliary.
func positive(q Quantities) (a Amounts) {
	if q.CPU != nil && q.CPU.Sign() > 0 {
		a.CPU = q.CPU
	}
	if q.Memory != nil && q.Memory.Sign() > 0 {
		a.Memory = q.Memory
	}
	return a
}

// EtcdSizing is the size of each etcd member.
type EtcdSizing struct {
	// Resources are the requests and limits of each member.
	//
	// +optional
	Resources Resources `json:"resources,omitempty"`
}

// ComponentSizing is the size of a stateless component.
type ComponentSizing struct {
	// Replicas is the number of pods, from 1 to 9.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 9",message="must be between 1 and 9"
	Replicas *int32 `json:"replicas,omitempty"`
	// Resources are the requests and limits of each pod's main container.
	//
	// +optional
	Resources Resources `json:"resources,omitempty"`
	// RestartedAt triggers a rolling restart when it changes. Each old pod is removed only after its replacement is
	// ready.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > timestamp('1970-01-01T00:00:00Z')",message="must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z"
	RestartedAt *metav1.Time `json:"restartedAt,omitempty"`
}

// Resources are the requests and limits of one container.
//
// +kubebuilder:validation:XValidation:rule="!has(self.requests) || !has(self.limits) || !has(self.requests.cpu) || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0",message="requests.cpu must not be above limits.cpu"
// +kubebuilder:validation:XValidation:rule="!has(self.requests) || !has(self.limits) || !has(self.requests.memory) || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0",message="requests.memory must not be above limits.memory"
type Resources struct {
	// Requests are the resource requests. Unset values come from the preset.
	//
	// +optional
	Requests Amounts `json:"requests,omitempty"`
	// Limits are the resource limits. Unset values come from the preset.
	//
	// +optional
	Limits Amounts `json:"limits,omitempty"`
}

// Amounts holds amounts of CPU and memory. Unset values come from the preset.
//
// +kubebuilder:validation:XValidation:rule="!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity('10m')) >= 0",message="cpu must be at least 10m"
// +kubebuilder:validation:XValidation:rule="!has(self.memory) || quantity(string(self.memory)).compareTo(quantity('32Mi')) >= 0",message="memory must be at least 32Mi"
type Amounts struct {
	// CPU is in cores, such as 500m. At least 10m.
	//
	// +optional
	CPU *resource.Quantity `json:"cpu,omitempty"`
	// Memory is in bytes, such as 512Mi. At least 32Mi.
	//
	// +optional
	Memory *resource.Quantity `json:"memory,omitempty"`
}

// APIServers returns the desired number of API servers: the greater of spec.replicas and the autoscaled count.
func (t *TenantCluster) APIServers() int32 {
	n := int32(1)
	if t.Spec.Replicas != nil {
		n = *t.Spec.Replicas
	}
	if s := t.Spec.Sizing.APIServer; s != nil && s.Replicas != nil {
		n = max(n, *s.Replicas)
	}
	return n
}
