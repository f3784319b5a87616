package datastore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Evidence is what shows which dedicated etcds (those for a single resource, such as events) a tenant has. Each gets a
// record, a v1alpha1.DedicatedEtcd, which is Routed if API servers use that etcd. Only Tenant is required.
type Evidence struct {
	Tenant           *v1alpha1.TenantCluster
	Copies           []credential.Copy
	NamespaceMissing bool
	// HasAPIServers is true if the API servers have a Deployment, and APIServerArgs are its arguments.
	HasAPIServers bool
	APIServerArgs []string
	// Found lists the resources whose etcd still has a StatefulSet, a volume or an EtcdCluster.
	Found []v1alpha1.DedicatedResource
}

// Records returns the dedicated etcds that the tenant has now, including those whose data is still being moved in.
func (in Evidence) Records() (all []v1alpha1.DedicatedEtcd) {
	for _, resource := range v1alpha1.DedicatedResources() {
		if record, has := in.record(resource); has {
			all = append(all, record)
		}
	}
	return all
}

// record returns the tenant's dedicated etcd for a resource, if any. The status wins over the spec, which users write.
func (in Evidence) record(resource v1alpha1.DedicatedResource) (record v1alpha1.DedicatedEtcd, has bool) {
	t := in.Tenant
	if t.Spec.Identity != nil {
		record, has = findRecord(t.Spec.Identity.DedicatedEtcds, resource)
	}
	if stored := t.DedicatedEtcdStatus(resource).DedicatedEtcd; stored.Resource != "" {
		stored.Initialized = stored.Initialized || record.Initialized
		return stored, true
	}
	if t.Status.Initialization.ControlPlaneInitialized {
		return v1alpha1.DedicatedEtcd{}, false
	}
	if !has {
		record, has = in.recovered(resource)
	}
	if in.HasAPIServers { // API servers that may have written keep their routes.
		record.Routed = CountOverrideServers(in.APIServerArgs, resource) > 0
	}
	return record, has
}

func findRecord(all []v1alpha1.DedicatedEtcd, resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	return tenant.Find(all, func(d v1alpha1.DedicatedEtcd) bool { return d.Resource == resource })
}

// recovered derives the record if neither spec.identity nor the status has one. A new tenant gets the etcds in its
// spec. An adopted or rebuilt tenant gets the etcds that it had, and follows its spec only if nothing is left of it.
func (in Evidence) recovered(resource v1alpha1.DedicatedResource) (v1alpha1.DedicatedEtcd, bool) {
	t := in.Tenant
	record := v1alpha1.DedicatedEtcd{Resource: resource, Routed: true, Initialized: tenant.HasHadData(t)}
	ca := tenant.RecordedDigests(t)[credential.CA]
	for _, c := range in.Copies {
		ours := c.Namespace == tenant.Namespace(t) || ca != "" && c.Digests[credential.CA] == ca
		if copied, found := findRecord(c.DedicatedEtcds, resource); found && ours {
			record.Routed = copied.Routed || copied.Moved
			return record, true
		}
	}
	if slices.Contains(in.Found, resource) || CountOverrideServers(in.APIServerArgs, resource) > 0 {
		return record, true
	}
	return record, (!tenant.HasHadData(t) || in.leftNoTrace()) && isRequested(t, resource)
}

// leftNoTrace reports whether a tenant is rebuilt from nothing but its manifest.
func (in Evidence) leftNoTrace() bool {
	_, restored := credential.RestoredCopy(credential.Input{Copies: in.Copies})
	return in.NamespaceMissing && !restored && tenant.RecordedDigests(in.Tenant)[credential.EtcdClientCA] == ""
}

func isRequested(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) bool {
	if t.Spec.Etcd.Dedicated != nil {
		return slices.Contains(t.Spec.Etcd.Dedicated, resource)
	}
	return slices.Contains(sizing.DedicatedResources(t.Spec.Preset), string(resource))
}

// IsDropped reports whether spec.etcd.dedicated is set and lacks the resource. If unset, the tenant keeps its etcds.
func IsDropped(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) bool {
	return t.Spec.Etcd.Dedicated != nil && !slices.Contains(t.Spec.Etcd.Dedicated, resource)
}

// Resources lists the resource of each etcd that the TenantCluster records. The first is "", for the main etcd.
func Resources(t *v1alpha1.TenantCluster) []v1alpha1.DedicatedResource {
	all := []v1alpha1.DedicatedResource{""}
	for _, record := range (Evidence{Tenant: t}).Records() {
		all = append(all, record.Resource)
	}
	return all
}

// MayBootstrap reports whether the tenant's etcd for a resource ("" for the main etcd) may start empty.
func MayBootstrap(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) bool {
	if resource == "" {
		return !tenant.HasHadData(t)
	}
	record, has := Evidence{Tenant: t}.record(resource)
	return has && !record.Initialized
}

// DroppedFault rejects a spec.etcd.dedicated that omits a resource which already has its own etcd. A preset may do so.
func DroppedFault(t *v1alpha1.TenantCluster) tenant.Fault {
	var routed []string
	anyDropped := false
	for _, record := range (Evidence{Tenant: t}).Records() {
		if record.Routed {
			routed, anyDropped = append(routed, string(record.Resource)), anyDropped || IsDropped(t, record.Resource)
		}
	}
	if !anyDropped {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.DedicatedEtcdsFixedReason, fmt.Sprintf("spec.etcd.dedicated is not applied, because a resource "+
		"cannot move back into the main etcd; include [%s] in it, or remove it", strings.Join(routed, ", ")))
}
