package forecast

import (
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/format/render"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// addTenantDeletion reports a deleted TenantCluster, and what its deletionPolicy does to its data.
func (f *comparison) addTenantDeletion(t *transition) {
	e := report.Effect{Kind: report.Deleted}
	if old := f.before.tenants[t.key]; old != nil {
		e = f.tenantEffect(t.key, old, report.Deleted, -1)
	}
	dataNote, recreateNote := "its data is deleted", ", and it is created again without data"
	switch policy, _ := specOf(t.old)["deletionPolicy"].(string); v1alpha1.DeletionPolicy(policy) {
	case v1alpha1.DeletionPolicyRetain:
		dataNote, recreateNote, e.DataKept = "its data is kept (deletionPolicy: Retain)", ", and adopted when it is created again", true
	case v1alpha1.DeletionPolicyBackupAndDelete:
		dataNote, e.DataKept = "its data is kept only in a final backup (deletionPolicy: BackupAndDelete)", true
	default:
	}
	e.Says = t.deletion + "; " + dataNote
	if t.next != nil && !isHook(t.next.GetAnnotations()) {
		e.Says, e.Adds = e.Says+recreateNote, report.Amounts{}
	}
	f.addEffect(t.key, e)
}

// isHook reports whether an object is a Helm or Argo CD hook, which exists only if and when that hook runs.
func isHook(annotations map[string]string) bool {
	return annotations["helm.sh/hook"] != "" || annotations["argocd.argoproj.io/hook"] != ""
}

// addTenantUpdate reports the pods that stop, start or are replaced.
func (f *comparison) addTenantUpdate(key objectKey, specChanged bool) {
	switch old, next := f.before.tenants[key], f.after.tenants[key]; {
	case next.Spec.Hibernate && !old.Spec.Hibernate:
		e := f.tenantEffect(key, old, report.Disrupted, -1)
		e.Says = "TenantCluster hibernates: all its pods stop, and its API is unavailable; its data is kept"
		f.addEffect(key, e)
	case old.Spec.Hibernate && !next.Spec.Hibernate:
		e := f.tenantEffect(key, next, report.Grown, 1)
		e.Says = "TenantCluster wakes from hibernation"
		f.addEffect(key, e)
	case !next.Spec.Hibernate:
		f.addFileChanges(key, old)
		if specChanged {
			f.addRestarts(key, old, next)
			f.addReplicaChanges(key, old, next)
		}
	}
}

func (f *comparison) addEffect(tenant objectKey, e report.Effect) {
	e.Region, e.Namespace, e.Name = f.regions[tenant.namespace], tenant.namespace, tenant.name
	f.report.Effects = append(f.report.Effects, e)
}

// tenantEffect returns an effect that adds (sign 1) or removes (sign -1) the requests of a whole tenant.
func (f *comparison) tenantEffect(key objectKey, t *v1alpha1.TenantCluster, kind report.Kind, sign int64) report.Effect {
	e := report.Effect{Kind: kind, Says: "Kubernetes " + t.Spec.Version}
	if t.Spec.Hibernate {
		return e
	}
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

// addRestarts reports the pods that the master-operator would replace, and the changes that it would refuse.
func (f *comparison) addRestarts(key objectKey, old, next *v1alpha1.TenantCluster) {
	replacements, err := tenantplan.Replacements(old, next)
	for _, message := range errorMessages(err) {
		format := "the master-operator would not apply TenantCluster %s: %s"
		if strings.Contains(message, "${") {
			format = "not assessed: TenantCluster %s has a variable whose value is unknown: %s"
		}
		f.report.Red = append(f.report.Red, fmt.Sprintf(format, key, message))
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
		if component == tenantplan.Etcd && before >= redundantMembers && after < redundantMembers {
			f.addEffect(key, report.Effect{Kind: report.Disrupted, Says: "TenantCluster changes its etcd members: " + noRedundancy})
		}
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
