package snapshot

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
)

// scalerNamespace holds what a snapshot needs of the TenantClusters and ScalingRecords in a ClusterScaler's namespace.
type scalerNamespace struct {
	tenants   map[string]tenant
	histories map[historyKey]*recordHistory
}

// tenant is what a snapshot needs of a TenantCluster.
type tenant struct {
	namespace    string // where its pods run; empty unless the tenant is verified to own that namespace
	namespaceErr error
	created      time.Time
	initial      map[string]v1alpha1.Size // by component
	migrated     *v1alpha1.TenantCluster  // nil unless one of its etcds was migrated
}

type historyKey struct {
	scaler, component string
	uid               types.UID
}

// recordHistory is what a component's ScalingRecords show.
type recordHistory struct {
	changes []Change
	kills   []v1alpha1.OOMKill
}

// loadNamespaces loads the namespaces of a page of ClusterScalers, reusing those of the previous page (before). Pages
// are sorted by namespace, so earlier ones are not needed again.
func (g *Gatherer) loadNamespaces(
	ctx context.Context, h *Header, before map[string]*scalerNamespace, all []v1alpha1.ClusterScaler,
) (map[string]*scalerNamespace, error) {
	byNamespace := map[string]*scalerNamespace{}
	var missing []string
	for i := range all {
		namespace := all[i].Namespace
		byNamespace[namespace] = cmp.Or(byNamespace[namespace], before[namespace])
		if byNamespace[namespace] == nil {
			byNamespace[namespace] = &scalerNamespace{tenants: map[string]tenant{}, histories: map[historyKey]*recordHistory{}}
			missing = append(missing, namespace)
		}
	}
	errs := make([]error, len(missing))
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), max(g.Workers, 1), len(missing), func(i int) {
		errs[i] = g.loadNamespace(ctx, h, byNamespace[missing[i]], missing[i])
	})
	return byNamespace, cmp.Or(errs...)
}

func (g *Gatherer) loadNamespace(ctx context.Context, h *Header, ns *scalerNamespace, namespace string) error {
	tenants, records := &v1alpha1.TenantClusterList{}, &v1alpha1.ScalingRecordList{}
	if err := g.list(ctx, "TenantClusters", namespace, tenants, func() {
		for i := range tenants.Items {
			tc := &tenants.Items[i]
			t := tenant{created: tc.CreationTimestamp.UTC(), initial: map[string]v1alpha1.Size{}}
			t.namespace, t.namespaceErr = tenanttrust.Namespace(ctx, cmp.Or(g.Reader.Namespaces, g.Reader.Client), tc)
			for _, size := range tc.Status.Sizes {
				t.initial[size.Name] = *size.Initial.DeepCopy()
			}
			if len(tc.MigrationTargets()) > 0 {
				t.migrated = tc.DeepCopy()
			}
			ns.tenants[tc.Name] = t
		}
	}); err != nil {
		return err
	}
	return g.list(ctx, "ScalingRecords", namespace, records, func() { ns.addRecords(records.Items, h) })
}

// addRecords collects the applied resizes and the OOM kills.
func (ns *scalerNamespace) addRecords(all []v1alpha1.ScalingRecord, h *Header) {
	for i := range all {
		r := &all[i]
		if r.Spec.DecidedAt.Time.Before(h.From) {
			continue
		}
		key := historyKey{r.Spec.Scaler, r.Spec.Component, r.Spec.TargetUID}
		if ns.histories[key] == nil {
			ns.histories[key] = &recordHistory{}
		}
		ns.histories[key].add(r)
	}
}

func (h *recordHistory) add(r *v1alpha1.ScalingRecord) {
	h.kills = append(h.kills, r.Spec.Kills...)
	switch r.Status.Phase {
	case "", v1alpha1.PhaseDecided, v1alpha1.PhaseFailed, v1alpha1.PhaseDryRun, v1alpha1.PhaseHeld:
		return
	default: // It was applied.
	}
	if plan.SizeOf(r.Spec.From) != plan.SizeOf(r.Spec.To) {
		h.changes = append(h.changes, Change{At: r.Spec.DecidedAt.UTC(), Decision: r.Spec.Decision, From: *r.Spec.From.DeepCopy(), To: *r.Spec.To.DeepCopy()})
	}
}

// podNamespace is a namespace in which components run. Its profiles are read on first use.
type podNamespace struct {
	namespace string // empty if a tenant has none yet
	wanted    map[workload]bool
	profiles  func() (map[workload]*profile, error)
}

type workload struct{ kind, name string }

type profile struct {
	spec       v1alpha1.WorkloadProfileSpec
	algorithm  string
	containers []v1alpha1.ContainerCheckpoint
}

// location is where the pods of a component run.
type location struct {
	*podNamespace
	workload workload
	// isTarget is true for the target of a migration, which is scaled like a plain workload.
	isTarget bool
}

// locations returns those of each ClusterScaler's components. Equal namespaces share one value.
func (g *Gatherer) locations(ctx context.Context, byNamespace map[string]*scalerNamespace, all []v1alpha1.ClusterScaler) [][]location {
	result, named := make([][]location, len(all)), map[string]*podNamespace{}
	for i := range all {
		cs := &all[i]
		owner := byNamespace[cs.Namespace].tenants[target.TenantOf(cs)]
		for j := range cs.Status.Components {
			c := &cs.Status.Components[j]
			namespace, at := owner.namespace, location{workload: workload{target.PropertiesOf(cs, c.Name).Kind, target.WorkloadName(cs, c.Name)}}
			if target.TenantOf(cs) == "" {
				namespace = cs.Namespace
			} else if owner.migrated != nil && target.ScaledTarget(owner.migrated, c) != "" {
				namespace, at.workload.name, at.isTarget = cs.Namespace, target.ScaledTarget(owner.migrated, c), true
			}
			if named[namespace] == nil {
				entry := &podNamespace{namespace: namespace, wanted: map[workload]bool{}}
				entry.profiles = sync.OnceValues(func() (map[workload]*profile, error) { return g.readProfiles(ctx, entry) })
				named[namespace] = entry
			}
			at.podNamespace = named[namespace]
			at.wanted[at.workload] = true
			result[i] = append(result[i], at)
		}
	}
	return result
}

// readProfiles reads the wanted WorkloadProfiles, and their checkpoints unless usage comes from Prometheus.
func (g *Gatherer) readProfiles(ctx context.Context, pods *podNamespace) (map[workload]*profile, error) {
	found, named := map[workload]*profile{}, map[string]*profile{}
	if pods.namespace == "" || len(pods.wanted) == 0 {
		return found, nil
	}
	list, checkpoints := &v1alpha1.WorkloadProfileList{}, &v1alpha1.WorkloadProfileCheckpointList{}
	err := g.list(ctx, "WorkloadProfiles", pods.namespace, list, func() {
		for i := range list.Items {
			p := &list.Items[i]
			if key := (workload{p.Spec.TargetRef.Kind, p.Spec.TargetRef.Name}); pods.wanted[key] {
				entry := &profile{spec: *p.Spec.DeepCopy(), algorithm: p.Status.Algorithm}
				if entry.spec.TargetExceedance == "" { // The workload-recommender's flag applies.
					entry.spec.TargetExceedance = p.Status.TargetExceedance
				}
				found[key], named[p.Name] = entry, entry
			}
		}
	})
	if err != nil || g.Usage != nil || len(found) == 0 {
		return found, err
	}
	return found, g.list(ctx, "WorkloadProfileCheckpoints", pods.namespace, checkpoints, func() {
		for i := range checkpoints.Items {
			if p := named[checkpoints.Items[i].Name]; p != nil {
				p.containers = slices.Clone(checkpoints.Items[i].Spec.Containers)
			}
		}
	})
}
