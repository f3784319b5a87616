package forecast

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/render"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// compareTenants reports the tenants that are created or deleted, and the effects of changed specs.
func (f *comparison) compareTenants() {
	both := maps.Clone(f.before.tenants)
	maps.Copy(both, f.after.tenants)
	for _, key := range slices.SortedFunc(maps.Keys(both), compareKeys) {
		old, next := f.before.tenants[key], f.after.tenants[key]
		switch {
		case old == nil:
			f.addEffect(key, f.tenantEffect(key, next, report.Created, 1))
		case next == nil:
			f.addEffect(key, f.tenantEffect(key, old, report.Deleted, -1))
		case !reflect.DeepEqual(old.Spec, next.Spec):
			f.addRestarts(key, old, next)
			f.addReplicaChanges(key, old, next)
		}
	}
}

func (f *comparison) addEffect(tenant objectKey, e report.Effect) {
	e.Region, e.Namespace, e.Name = f.regions[tenant.namespace], tenant.namespace, tenant.name
	f.report.Effects = append(f.report.Effects, e)
}

// tenantEffect adds (sign 1) or removes (sign -1) the requests of a whole tenant.
func (f *comparison) tenantEffect(key objectKey, t *v1alpha1.TenantCluster, kind report.Kind, sign int64) report.Effect {
	e := report.Effect{Kind: kind, Says: "Kubernetes " + t.Spec.Version}
	for _, component := range tenantplan.ComponentsOf(t) {
		size := f.currentSize(key, t, component)
		e.Pods += size.pods
		e.Adds = e.Adds.Plus(size.podRequests.Times(sign * int64(size.pods)))
	}
	return e
}

// currentSize returns a component's size from a snapshot, or else its initial size.
func (f *comparison) currentSize(key objectKey, t *v1alpha1.TenantCluster, component string) componentSize {
	if size, known := f.sizes[key][component]; known {
		return size
	}
	requests := tenantplan.EffectiveSize(t, component).Requests
	return componentSize{
		podRequests: report.Amounts{MilliCPU: requests.CPU.MilliValue(), Bytes: requests.Memory.Value()},
		pods:        int(tenantplan.PodCount(t, component)),
	}
}

func (f *comparison) addRestarts(key objectKey, old, next *v1alpha1.TenantCluster) {
	replacements, err := tenantplan.Replacements(old, next)
	for _, message := range errorMessages(err) {
		f.report.Red = append(f.report.Red, fmt.Sprintf("the master-operator would not apply TenantCluster %s: %s", key, message))
	}
	for _, r := range replacements {
		pods := max(int(r.Pods), f.sizes[key][r.Component].pods)
		if r.Component == tenantplan.Etcd { // spec.etcd applies to the dedicated etcds, too.
			pods *= len(tenantplan.EtcdClusterNames(old))
		}
		f.addEffect(key, report.Effect{Kind: report.Restarted, Component: r.Component, Pods: pods, Says: r.Because})
	}
}

func (f *comparison) addReplicaChanges(key objectKey, old, next *v1alpha1.TenantCluster) {
	for _, component := range tenantplan.ComponentsOf(old) {
		before, after := int(tenantplan.PodCount(old, component)), int(tenantplan.PodCount(next, component))
		size := f.currentSize(key, old, component)
		if before == after || after == size.pods {
			continue
		}
		e := report.Effect{
			Kind: report.Grown, Component: component, Old: render.Count(size.pods, "pod"), New: render.Count(after, "pod"),
			Adds: size.podRequests.Times(int64(after - size.pods)),
			Says: fmt.Sprintf("replicas changed from %d to %d", before, after),
		}
		if after < size.pods {
			e.Kind = report.Shrunk
		}
		f.addEffect(key, e)
	}
}
