package target

import (
	"cmp"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Names of the tenant components that get special treatment.
const (
	Etcd      = "etcd"
	APIServer = "kube-apiserver"
)

const (
	kindDeployment  = "Deployment"
	kindStatefulSet = "StatefulSet"
)

// Components lists the components of a tenant in display order.
var Components = []string{Etcd, APIServer, "kube-controller-manager", "kube-scheduler"}

// ComponentsOf returns Components, followed by the tenant's dedicated etcds, gateways, tunnel server and backup agents.
func ComponentsOf(tc *v1alpha1.TenantCluster) []string {
	all := slices.Clip(Components)
	for _, dedicated := range tc.Status.DedicatedEtcds {
		all = append(all, dedicated.Name)
	}
	for i := range tc.Status.Sizes {
		if c, found := auxiliary.Parse(tc.Status.Sizes[i].Name); found {
			all = append(all, c.Name)
		}
	}
	return all
}

// TenantOf returns the name of the TenantCluster that a ClusterScaler manages, or "" if it manages plain workloads.
func TenantOf(cs *v1alpha1.ClusterScaler) string {
	switch {
	case len(cs.Spec.Workloads) > 0:
		return ""
	case cs.Spec.TenantCluster != nil:
		return cs.Spec.TenantCluster.Name
	}
	return cs.Name
}

// Older reports whether a was created before b, with the name as tie-breaker. Of two ClusterScalers with the same
// target, the older one is active.
func Older(a, b *v1alpha1.ClusterScaler) bool {
	return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name)) < 0
}

// Properties holds the static properties of a component, for tools that evaluate decisions outside the controller.
type Properties struct {
	Kind      string // kind of the workload
	Container string // the scaled container; empty means the first one
	Quorum    bool   // its pods form a quorum
	Replaced  bool   // changing its size replaces its pods
	Told      bool   // its memory limit is passed to the process at startup (GOMEMLIMIT)
}

// PropertiesOf returns the static properties of one component of a ClusterScaler.
func PropertiesOf(cs *v1alpha1.ClusterScaler, component string) Properties {
	if aux, found := auxiliary.Parse(component); found && TenantOf(cs) != "" {
		return Properties{Kind: kindDeployment, Container: aux.Container, Told: aux.NeedsRestart()}
	}
	if TenantOf(cs) != "" {
		return Properties{
			Kind: WorkloadKind(component), Container: component, Quorum: etcdnames.IsEtcd(component),
			Told: component == APIServer,
		}
	}
	ref := cs.Spec.WorkloadComponent(component)
	podsOnly := func(c v1alpha1.ScaledComponent) bool { return c.Name == component && c.Declared != nil }
	return Properties{
		Kind: ref.Kind, Container: ref.Container, Replaced: !ref.PodsOnly && !slices.ContainsFunc(cs.Status.Components, podsOnly),
		Quorum: ref.Kind == kindStatefulSet && isEtcd(component, ref.Container),
	}
}

// WorkloadName returns the name of the workload that runs one component of a ClusterScaler.
func WorkloadName(cs *v1alpha1.ClusterScaler, component string) string {
	if TenantOf(cs) == "" {
		return cmp.Or(cs.Spec.WorkloadComponent(component).Workload, component)
	}
	return auxiliary.WorkloadOf(component)
}

// WorkloadKind returns the kind of workload that the master-operator creates for a tenant component.
func WorkloadKind(component string) string {
	if etcdnames.IsEtcd(component) {
		return kindStatefulSet
	}
	return kindDeployment
}

// isEtcd guesses from workload and container names whether a workload is etcd. A false positive only makes it wait for
// maintenance windows, whereas a false negative could cost its quorum.
func isEtcd(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, Etcd) })
}

// ScaledTarget names the migration target that a tenant's component in a ClusterScaler's status describes, or returns "".
// Its pods run in the ClusterScaler's namespace. With an imported target, the status still describes the source.
func ScaledTarget(tc *v1alpha1.TenantCluster, c *v1alpha1.ScaledComponent) string {
	if c.TargetUID == tc.UID {
		return ""
	}
	return tc.MigrationTargetOf(c.Name)
}
