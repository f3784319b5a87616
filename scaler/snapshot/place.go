package snapshot

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
)

// place is a namespace of ClusterScalers, with what they are joined with there.
type place struct {
	homes   map[string]string // where the pods of a TenantCluster run
	past    map[pastKey]*past
	created map[string]time.Time // By the name of the TenantCluster.
	initial map[componentKey]v1alpha1.Size
}

func newPlace() *place {
	return &place{
		homes: map[string]string{}, past: map[pastKey]*past{}, created: map[string]time.Time{},
		initial: map[componentKey]v1alpha1.Size{},
	}
}

type componentKey struct{ tenant, component string }

type pastKey struct {
	scaler, component string
	uid               types.UID
}

// past of a component, as its records tell it.
type past struct {
	changes []Change
	kills   []v1alpha1.OOMKill
}

// places of a page of ClusterScalers. They come in the order of their namespaces, so that what is known of others is not needed any more.
func (g *Gatherer) places(ctx context.Context, h *Header, before map[string]*place, all []v1alpha1.ClusterScaler) (map[string]*place, error) {
	known := map[string]*place{}
	var missing []string
	for i := range all {
		namespace := all[i].Namespace
		if known[namespace] == nil {
			if known[namespace] = before[namespace]; known[namespace] == nil {
				known[namespace], missing = newPlace(), append(missing, namespace)
			}
		}
	}
	problems := make([]error, len(missing))
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), max(g.Workers, 1), len(missing), func(i int) { problems[i] = g.fill(ctx, h, known[missing[i]], missing[i]) })
	return known, cmp.Or(problems...)
}

func (g *Gatherer) fill(ctx context.Context, h *Header, p *place, namespace string) error {
	tenants, records := &v1alpha1.TenantClusterList{}, &v1alpha1.ScalingRecordList{}
	if err := g.list(ctx, "TenantClusters", namespace, tenants, func() {
		for i := range tenants.Items {
			p.homes[strings.Clone(tenants.Items[i].Name)] = strings.Clone(tenants.Items[i].Status.Namespace)
			p.created[strings.Clone(tenants.Items[i].Name)] = tenants.Items[i].CreationTimestamp.UTC()
			for _, size := range tenants.Items[i].Status.Sizes {
				p.initial[componentKey{strings.Clone(tenants.Items[i].Name), strings.Clone(size.Name)}] = *size.Initial.DeepCopy()
			}
		}
	}); err != nil {
		return err
	}
	return g.list(ctx, "ScalingRecords", namespace, records, func() { p.records(records.Items, h) })
}

// records tell of changes that were carried out, and of kills.
func (p *place) records(all []v1alpha1.ScalingRecord, h *Header) {
	for i := range all {
		r := &all[i]
		if r.Spec.DecidedAt.Before(asMicro(h.From)) {
			continue
		}
		key := pastKey{r.Spec.Scaler, r.Spec.Component, r.Spec.TargetUID}
		if p.past[key] == nil {
			p.past[key] = &past{}
		}
		p.past[key].take(r)
	}
}

func (p *past) take(r *v1alpha1.ScalingRecord) {
	p.kills = append(p.kills, r.Spec.Kills...)
	switch r.Status.Phase {
	case "", v1alpha1.PhaseDecided, v1alpha1.PhaseFailed, v1alpha1.PhaseDryRun, v1alpha1.PhaseHeld:
		return
	default: // it was carried out
	}
	if plan.SizeOf(r.Spec.From) != plan.SizeOf(r.Spec.To) {
		p.changes = append(p.changes, Change{At: r.Spec.DecidedAt.UTC(), Decision: r.Spec.Decision, From: *r.Spec.From.DeepCopy(), To: *r.Spec.To.DeepCopy()})
	}
}

// home is a namespace in which components run. Its profiles are read when the first of its ClusterScalers asks for them.
type home struct {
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

// homes of ClusterScalers, in their order; those of one namespace share one.
func (g *Gatherer) homes(ctx context.Context, known map[string]*place, all []v1alpha1.ClusterScaler) []*home {
	homes, named := make([]*home, len(all)), map[string]*home{}
	for i := range all {
		cs := &all[i]
		namespace := cs.Namespace
		if tenant := target.TenantOf(cs); tenant != "" {
			namespace = known[cs.Namespace].homes[tenant]
		}
		if named[namespace] == nil {
			one := &home{namespace: namespace, wanted: map[workload]bool{}}
			one.profiles = sync.OnceValues(func() (map[workload]*profile, error) { return g.profiles(ctx, one) })
			named[namespace] = one
		}
		homes[i] = named[namespace]
		for j := range cs.Status.Components {
			name := cs.Status.Components[j].Name
			homes[i].wanted[workload{target.PartOf(cs, name).Kind, target.WorkloadName(cs, name)}] = true
		}
	}
	return homes
}

// profiles that are wanted of a home, with their histories where nobody else knows the usage.
func (g *Gatherer) profiles(ctx context.Context, at *home) (map[workload]*profile, error) {
	found, named := map[workload]*profile{}, map[string]*profile{}
	if at.namespace == "" || len(at.wanted) == 0 {
		return found, nil
	}
	list, histories := &v1alpha1.WorkloadProfileList{}, &v1alpha1.WorkloadProfileCheckpointList{}
	err := g.list(ctx, "WorkloadProfiles", at.namespace, list, func() {
		for i := range list.Items {
			p := &list.Items[i]
			if of := (workload{p.Spec.TargetRef.Kind, p.Spec.TargetRef.Name}); at.wanted[of] {
				one := &profile{spec: *p.Spec.DeepCopy(), algorithm: strings.Clone(p.Status.Algorithm)}
				if one.spec.TargetExceedance == "" { // The workload-recommender's flag applies.
					one.spec.TargetExceedance = strings.Clone(p.Status.TargetExceedance)
				}
				found[of], named[strings.Clone(p.Name)] = one, one
			}
		}
	})
	if err != nil || g.Usage != nil || len(found) == 0 {
		return found, err
	}
	return found, g.list(ctx, "WorkloadProfileCheckpoints", at.namespace, histories, func() {
		for i := range histories.Items {
			if p := named[histories.Items[i].Name]; p != nil {
				p.containers = slices.Clone(histories.Items[i].Spec.Containers)
			}
		}
	})
}
