package v1alpha1

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// DedicatedResource is a built-in resource of a tenant that can be stored in an etcd cluster of its own. kube-apiserver
// cannot do that for a custom resource.
//
// +kubebuilder:validation:Enum=configmaps;controllerrevisions;cronjobs;daemonsets;deployments;endpoints;endpointslices;events;jobs;leases;nodes;persistentvolumeclaims;persistentvolumes;pods;replicasets;secrets;serviceaccounts;services;statefulsets
// +kubebuilder:validation:MaxLength=22
type DedicatedResource string

// The values of DedicatedResource that presets use.
const (
	// DedicatedEvents are the Events of both API groups.
	DedicatedEvents DedicatedResource = "events"
	// DedicatedLeases are the Leases of coordination.k8s.io, which include the heartbeats of nodes.
	DedicatedLeases DedicatedResource = "leases"
	// DedicatedPods are the Pods.
	DedicatedPods DedicatedResource = "pods"
)

// DedicatedEtcdsFixedReason means that spec.etcd.dedicated lacks a resource that the tenant stores in its own etcd.
const DedicatedEtcdsFixedReason = "DedicatedEtcdsFixed"

// SplitFailedReason means that a resource in spec.etcd.dedicated was not moved to its own etcd.
const SplitFailedReason = "SplitFailed"

// dedicatedStorage has the API group of each resource, and its folder in etcd where that is not its name.
var dedicatedStorage = map[DedicatedResource]struct{ group, folder string }{
	"configmaps":             {},
	"controllerrevisions":    {group: "apps"},
	"cronjobs":               {group: "batch"},
	"daemonsets":             {group: "apps"},
	"deployments":            {group: "apps"},
	"endpoints":              {folder: "services/endpoints"},
	"endpointslices":         {group: "discovery.k8s.io"},
	"events":                 {},
	"jobs":                   {group: "batch"},
	"leases":                 {group: "coordination.k8s.io"},
	"nodes":                  {folder: "minions"},
	"persistentvolumeclaims": {},
	"persistentvolumes":      {},
	"pods":                   {},
	"replicasets":            {group: "apps"},
	"secrets":                {},
	"serviceaccounts":        {},
	"services":               {folder: "services/specs"},
	"statefulsets":           {group: "apps"},
}

var dedicatedResources = slices.Sorted(maps.Keys(dedicatedStorage))

// DedicatedResources returns all values of DedicatedResource, in alphabetical order.
func DedicatedResources() []DedicatedResource { return slices.Clone(dedicatedResources) }

// IsValid reports whether the resource is one of DedicatedResources.
func (r DedicatedResource) IsValid() bool {
	_, found := dedicatedStorage[r]
	return found
}

// Group returns the resource's API group, which serves it in version v1.
func (r DedicatedResource) Group() string { return dedicatedStorage[r].group }

// KeyPrefix returns the prefix of the resource's keys in a tenant's etcd, or "" if r is empty.
func (r DedicatedResource) KeyPrefix() string {
	if r == "" {
		return ""
	}
	return "/registry/" + cmp.Or(dedicatedStorage[r].folder, string(r)) + "/"
}

// HasOwnSizing reports whether spec.sizing has a field for the resource's etcd. The others are in its auxiliary.
func (r DedicatedResource) HasOwnSizing() bool {
	return r == DedicatedEvents || r == DedicatedLeases || r == DedicatedPods
}

// Component returns the name of the resource's etcd within a tenant, such as etcd-events, or "etcd" if r is empty. It
// names the component, the StatefulSet, the Service and the container.
func (r DedicatedResource) Component() string { return r.ClusterName("etcd") }

// ClusterName returns the name of the resource's EtcdCluster, such as demo-events, or the tenant's if r is empty.
func (r DedicatedResource) ClusterName(tenant string) string {
	if r == "" {
		return tenant
	}
	return tenant + "-" + string(r)
}

// EtcdComponent reports whether a component of a tenant is an etcd. The resource is empty for the main etcd.
func EtcdComponent(component string) (resource DedicatedResource, isEtcd bool) {
	name, found := strings.CutPrefix(component, "etcd-")
	if found && DedicatedResource(name).IsValid() {
		return DedicatedResource(name), true
	}
	return "", component == "etcd"
}

// DedicatedEtcd is the master-operator's record of an etcd cluster that stores one resource of a tenant.
type DedicatedEtcd struct {
	// Resource is the resource, such as events.
	Resource DedicatedResource `json:"resource"`
	// Initialized is true once the members have formed a cluster. It never starts empty after that.
	//
	// +optional
	Initialized bool `json:"initialized,omitempty"`
	// Routed is true if the API servers store the resource in this cluster.
	//
	// +optional
	Routed bool `json:"routed,omitempty"`
	// Moved is true if the resource was migrated here from the main etcd. Until it is routed, the API servers reach it
	// through the main etcd's gateway.
	//
	// +optional
	Moved bool `json:"moved,omitempty"`
}

// DedicatedEtcdStatus is the state of one dedicated etcd cluster.
type DedicatedEtcdStatus struct {
	// Name is the name of the component, such as etcd-events.
	Name string `json:"name"`
	// Removing is true while the cluster is being deleted, because the migration to it was rolled back or has failed.
	//
	// +optional
	Removing bool `json:"removing,omitempty"`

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
	return strings.TrimSuffix(c.Name, c.Spec.Tenant.Resource.ClusterName("")) // Removes a suffix such as "-events".
}

// ServingEtcdCluster returns the name of the EtcdCluster that has the data of a dedicated etcd, or of the main one if
// resource is empty. After a migration that is the migration's target.
func (t *TenantCluster) ServingEtcdCluster(resource DedicatedResource) string {
	if resource == "" {
		return cmp.Or(t.Status.Etcd.ServedBy, t.Name)
	}
	return cmp.Or(t.DedicatedEtcdStatus(resource).ServedBy, resource.ClusterName(t.Name))
}

// ServingEtcdClusters names the EtcdClusters that have the tenant's data, that of the main etcd first.
func (t *TenantCluster) ServingEtcdClusters() []string {
	names := []string{t.ServingEtcdCluster("")}
	for _, dedicated := range t.Status.DedicatedEtcds {
		if dedicated.Routed || dedicated.Moved {
			names = append(names, t.ServingEtcdCluster(dedicated.Resource))
		}
	}
	return names
}

// MigrationTargets names the EtcdClusters to which whole etcds of the tenant were migrated.
func (t *TenantCluster) MigrationTargets() []string {
	names := []string{t.Status.Etcd.ServedBy}
	for _, dedicated := range t.Status.DedicatedEtcds {
		names = append(names, dedicated.ServedBy)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// MigrationTargetOf names the EtcdCluster to which a component, such as etcd-pods, was migrated; "" if there is none.
func (t *TenantCluster) MigrationTargetOf(component string) string {
	resource, isEtcd := EtcdComponent(component)
	if name := t.ServingEtcdCluster(resource); isEtcd && name != resource.ClusterName(t.Name) {
		return name
	}
	return ""
}
