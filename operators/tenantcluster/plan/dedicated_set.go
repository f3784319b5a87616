package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// WithDedicatedEtcds returns the observation with a copy of the tenant, whose status.dedicatedEtcds lists the etcds that
// it has now. Everything else reads the set from there. A split adds an entry that is neither initialized nor routed.
func WithDedicatedEtcds(o Observed) Observed {
	t := *o.Tenant
	t.Status.DedicatedEtcds = nil
	for _, resource := range v1alpha1.DedicatedResources() {
		if record, has := dedicatedRecord(o, resource); has {
			s := o.Tenant.DedicatedEtcdStatus(resource)
			s.Name, s.DedicatedEtcd = resource.Component(), record
			t.Status.DedicatedEtcds = append(t.Status.DedicatedEtcds, s)
		}
	}
	o.Tenant = &t
	for i, view := range dedicatedViews(o) {
		s := &t.Status.DedicatedEtcds[i]
		_, hasClients := o.Deployments[APIServer]
		hasIdentity := etcdClusterStatus(view).Identity != nil && !view.BootstrapExists
		s.Initialized = s.Initialized || s.Routed && hasClients || hasIdentity || etcdOf(view).Formed()
	}
	return o
}

// dedicatedRecord reports whether the tenant has an etcd for a resource. The status, which users do not write, wins.
func dedicatedRecord(o Observed, resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	t := o.Tenant
	inSpec, recorded := recordInSpec(t, resource)
	if record := t.DedicatedEtcdStatus(resource).DedicatedEtcd; record.Resource != "" {
		record.Initialized = record.Initialized || inSpec.Initialized
		return record, true
	}
	if t.Status.Initialization.ControlPlaneInitialized {
		return v1alpha1.DedicatedEtcd{}, false
	}
	record, has := inSpec, recorded
	if !has {
		record, has = recoveredRecord(o, resource)
	}
	if _, deployed := o.Deployments[APIServer]; deployed { // API servers that may have written keep their routes.
		record.Routed = countOverrideServers(o.Configuration.APIServerArgs, resource) > 0
	}
	return record, has
}

func recordInSpec(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	if t.Spec.Identity == nil {
		return v1alpha1.DedicatedEtcd{}, false
	}
	return findRecord(t.Spec.Identity.DedicatedEtcds, resource)
}

func findRecord(all []v1alpha1.DedicatedEtcd, resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	if i := slices.IndexFunc(all, func(d v1alpha1.DedicatedEtcd) bool { return d.Resource == resource }); i >= 0 {
		return all[i], true
	}
	return v1alpha1.DedicatedEtcd{}, false
}

// recoveredRecord is for a TenantCluster that has no record. A new one gets what its spec asks for. One that adopts or
// rebuilds a tenant gets what that tenant had, and what its spec asks for only if nothing at all is left of it.
func recoveredRecord(o Observed, resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	t := o.Tenant
	record := v1alpha1.DedicatedEtcd{Resource: resource, Routed: true, Initialized: HasHadData(t)}
	ca := tenant.RecordedDigests(t)[CA]
	for _, c := range o.Copies {
		ours := c.Namespace == Namespace(t) || ca != "" && c.Digests[CA] == ca
		if copied, found := findRecord(c.DedicatedEtcds, resource); found && ours {
			record.Routed = copied.Routed || copied.Moved
			return record, true
		}
	}
	if o.DedicatedEtcd.Clusters[resource].Found || countOverrideServers(o.Configuration.APIServerArgs, resource) > 0 {
		return record, true
	}
	return record, (!HasHadData(t) || leftNoTrace(o)) && slices.Contains(requestedResources(t), resource)
}

// leftNoTrace reports whether a tenant is rebuilt from nothing but its manifest.
func leftNoTrace(o Observed) bool {
	_, restored := credential.RestoredCopy(credential.Input{Copies: o.Copies})
	return o.NamespaceMissing && !restored && tenant.RecordedDigests(o.Tenant)[EtcdClientCA] == ""
}

// requestedResources are those for which the spec asks for a dedicated etcd.
func requestedResources(t *v1alpha1.TenantCluster) (all []v1alpha1.DedicatedResource) {
	if t.Spec.Etcd.Dedicated != nil {
		return slices.Sorted(slices.Values(t.Spec.Etcd.Dedicated))
	}
	for _, name := range DedicatedResources(t.Spec.Preset) {
		all = append(all, v1alpha1.DedicatedResource(name))
	}
	return all
}

// dedicatedResourcesOf returns the resources that have a dedicated etcd, judging by the TenantCluster alone.
func dedicatedResourcesOf(t *v1alpha1.TenantCluster) []v1alpha1.DedicatedResource {
	return slices.DeleteFunc(v1alpha1.DedicatedResources(), func(resource v1alpha1.DedicatedResource) bool {
		_, has := dedicatedRecord(Observed{Tenant: t}, resource)
		return !has
	})
}

// MayBootstrap reports whether a TenantCluster allows one of its etcds, the main one for no resource, to start empty.
func MayBootstrap(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) bool {
	if resource == "" {
		return !HasHadData(t)
	}
	record, has := dedicatedRecord(Observed{Tenant: t}, resource)
	return has && !record.Initialized
}

// ComponentsOf returns the components of a tenant in starting order: Components and its dedicated etcds.
func ComponentsOf(t *v1alpha1.TenantCluster) []string {
	all := []string{Etcd}
	for _, resource := range dedicatedResourcesOf(t) {
		all = append(all, resource.Component())
	}
	return append(all, Components[1:]...)
}

// EtcdClusterNames returns the names of all of a tenant's EtcdClusters, the main one first.
func EtcdClusterNames(t *v1alpha1.TenantCluster) []string {
	all := []string{t.Name}
	for _, resource := range dedicatedResourcesOf(t) {
		all = append(all, resource.ClusterName(t.Name))
	}
	return all
}

// dedicatedSetFault rejects a spec that lacks a resource which API servers store in its own etcd. A preset may differ.
func dedicatedSetFault(t *v1alpha1.TenantCluster) tenant.Fault {
	var names []string
	lacks := false
	for _, resource := range v1alpha1.DedicatedResources() {
		if record, has := dedicatedRecord(Observed{Tenant: t}, resource); has && record.Routed {
			names, lacks = append(names, string(resource)), lacks || isDropped(t, resource)
		}
	}
	if !lacks {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.DedicatedEtcdsFixedReason, fmt.Sprintf("spec.etcd.dedicated is not applied, because a resource "+
		"cannot move back into the main etcd; include [%s] in it, or remove it", strings.Join(names, ", ")))
}
