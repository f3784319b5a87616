package v1alpha1

import (
	"slices"
	"strings"
)

// DedicatedResource is a resource of a tenant that can be stored in an etcd cluster of its own.
//
// +kubebuilder:validation:Enum=events;leases;pods
// +kubebuilder:validation:MaxLength=6
type DedicatedResource string

// Values of DedicatedResource.
const (
	// DedicatedEvents are the Events of both API groups.
	DedicatedEvents DedicatedResource = "events"
	// DedicatedLeases are the Leases of coordination.k8s.io, which include the heartbeats of nodes.
	DedicatedLeases DedicatedResource = "leases"
	// DedicatedPods are the Pods.
	DedicatedPods DedicatedResource = "pods"
)

// DedicatedEtcdsFixedReason means that spec.etcd.dedicated names other resources than the tenant was created with.
const DedicatedEtcdsFixedReason = "DedicatedEtcdsFixed"

// DedicatedResources returns all values of DedicatedResource.
func DedicatedResources() []DedicatedResource {
	return []DedicatedResource{DedicatedEvents, DedicatedLeases, DedicatedPods}
}

// Component returns the name of the resource's etcd within a tenant, such as etcd-events, or "etcd" for no resource. It
// names the component, the StatefulSet, the Service and the container.
func (r DedicatedResource) Component() string { return r.ClusterName("etcd") }

// ClusterName returns the name of the resource's EtcdCluster, such as demo-events, or the tenant's for no resource.
func (r DedicatedResource) ClusterName(tenant string) string {
	if r == "" {
		return tenant
	}
	return tenant + "-" + string(r)
}

// EtcdComponent reports whether a component of a tenant is an etcd. The resource is empty for the main etcd.
func EtcdComponent(component string) (resource DedicatedResource, isEtcd bool) {
	name, found := strings.CutPrefix(component, "etcd-")
	if found && slices.Contains(DedicatedResources(), DedicatedResource(name)) {
		return DedicatedResource(name), true
	}
	return "", component == "etcd"
}

// DedicatedEtcd is the master-operator's record of an etcd cluster that stores one resource of a tenant.
type DedicatedEtcd struct {
	// Resource is events, leases or pods.
	Resource DedicatedResource `json:"resource"`
	// Initialized is true once the members have formed a cluster. It never starts empty after that.
	//
	// +optional
	Initialized bool `json:"initialized,omitempty"`
	// Routed is true if the API servers store the resource in this cluster.
	//
	// +optional
	Routed bool `json:"routed,omitempty"`
}

// DedicatedEtcdStatus is the state of one dedicated etcd cluster.
type DedicatedEtcdStatus struct {
	// Name is the name of the component, such as etcd-events.
	Name string `json:"name"`

	DedicatedEtcd `json:",inline"`
	EtcdStatus    `json:",inline"`
}

// DedicatedEtcdStatus returns the status of a resource's etcd, or the zero value if there is none.
func (t *TenantCluster) DedicatedEtcdStatus(resource DedicatedResource) DedicatedEtcdStatus {
	for _, s := range t.Status.DedicatedEtcds {
		if s.Resource == resource {
			return s
		}
	}
	return DedicatedEtcdStatus{}
}

// TenantName returns the name of the TenantCluster whose etcd this is, or "" for a managed or imported cluster.
func (c *EtcdCluster) TenantName() string {
	if c.Spec.Tenant == nil {
		return ""
	}
	return strings.TrimSuffix(c.Name, c.Spec.Tenant.Resource.ClusterName(""))
}
