package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Unplaced is the plan for a tenant whose Location is stalled. It creates only the EtcdCluster, which an EtcdRestore
// refers to. Only Now, Tenant, EtcdCluster and Backups have to be observed.
func Unplaced(o Observed, l Location) Plan {
	p := Plan{Recheck: diagnosePeriod}
	if o.EtcdCluster == nil {
		p.EtcdCluster = mainEtcd(o).Request("")
	}
	p.Status = status(o, p, cmp.Or(finalBackupFault(o), locate.StallOf(l)))
	p.Status.Namespace, p.Status.Identity = l.Namespace, o.Tenant.Status.Identity
	return p
}

// namespaceConflict reports a namespace that may hold the tenant's real data, such as one that was restored after a
// TenantCluster from Git had started as a new tenant.
func namespaceConflict(o Observed) tenant.Fault {
	if len(o.OtherNamespaces) == 0 {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.NamespaceConflictReason, fmt.Sprintf(
		"the tenant runs in namespace %s, but %s is also labeled as its own and may hold its data; to keep the present data, "+
			"remove the label %s from the other namespace; to adopt that one and discard the present data, delete this TenantCluster "+
			"with its namespace and create it again",
		Namespace(o.Tenant), strings.Join(slices.Sorted(slices.Values(o.OtherNamespaces)), ", "), v1alpha1.TenantLabel))
}
