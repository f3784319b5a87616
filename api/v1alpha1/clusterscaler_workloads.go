package v1alpha1

import (
	"cmp"
)

// WorkloadRef refers to a workload in the same namespace.
//
// +kubebuilder:validation:XValidation:rule="!has(self.container) || !has(self.containers)",message="container and containers are mutually exclusive"
type WorkloadRef struct {
	// Kind is Deployment or StatefulSet.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self in ['Deployment', 'StatefulSet']",message="must be Deployment or StatefulSet"
	Kind string `json:"kind"`

	// Name is the name of the workload, and also its component name unless containers is set.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`

	// Container is the container or native sidecar to scale. Defaults to the first container of the pod.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Container string `json:"container,omitempty"`

	// Containers lists the containers or native sidecars to scale, each as a component of its own.
	//
	// +optional
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=name
	Containers *[]WorkloadContainer `json:"containers,omitempty"` // A pointer keeps WorkloadRef comparable.

	// PodsOnly leaves the pod template unchanged: running pods are resized in place, and new ones at admission. It is
	// implied if the workload has a controller reference to another operator's object.
	//
	// +optional
	PodsOnly bool `json:"podsOnly,omitempty"`
}

// WorkloadContainer is one scaled container of a workload.
type WorkloadContainer struct {
	// Name is the name of the container. Without a role, the component's name is the workload's, a hyphen and this.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name"`

	// Role is APIServer, Etcd, EtcdEvents, ControllerManager or Scheduler. The component then has the name, the
	// policies and the sizing rules of a tenant's kube-apiserver, etcd, etcd-events, kube-controller-manager or
	// kube-scheduler.
	//
	// +optional
	Role WorkloadRole `json:"role,omitempty"`
}

// WorkloadRole is the part of a control plane that a container runs.
//
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="self in ['APIServer', 'Etcd', 'EtcdEvents', 'ControllerManager', 'Scheduler']",message="must be APIServer, Etcd, EtcdEvents, ControllerManager or Scheduler"
type WorkloadRole string

// Values of WorkloadRole.
const (
	RoleAPIServer         WorkloadRole = "APIServer"
	RoleEtcd              WorkloadRole = "Etcd"
	RoleEtcdEvents        WorkloadRole = "EtcdEvents"
	RoleControllerManager WorkloadRole = "ControllerManager"
	RoleScheduler         WorkloadRole = "Scheduler"
)

var roleComponents = map[WorkloadRole]string{
	RoleAPIServer: "kube-apiserver", RoleEtcd: "etcd", RoleEtcdEvents: "etcd-events",
	RoleControllerManager: "kube-controller-manager", RoleScheduler: "kube-scheduler",
}

// WorkloadComponent is one scaled container in a ClusterScaler's workloads.
//
// +kubebuilder:object:generate=false
type WorkloadComponent struct {
	Name      string
	Kind      string
	Workload  string
	Container string // empty for the pod's first one
	PodsOnly  bool
}

// WorkloadComponents returns the components that Workloads lists.
func (s *ClusterScalerSpec) WorkloadComponents() (all []WorkloadComponent) {
	for _, ref := range s.Workloads {
		c := WorkloadComponent{Name: ref.Name, Kind: ref.Kind, Workload: ref.Name, Container: ref.Container, PodsOnly: ref.PodsOnly}
		if ref.Containers == nil {
			all = append(all, c)
			continue
		}
		for _, container := range *ref.Containers {
			c.Name, c.Container = cmp.Or(roleComponents[container.Role], ref.Name+"-"+container.Name), container.Name
			all = append(all, c)
		}
	}
	return all
}

// WorkloadComponent returns the component of a name, or the zero value if Workloads does not list it.
func (s *ClusterScalerSpec) WorkloadComponent(name string) WorkloadComponent {
	for _, c := range s.WorkloadComponents() {
		if c.Name == name {
			return c
		}
	}
	return WorkloadComponent{}
}
