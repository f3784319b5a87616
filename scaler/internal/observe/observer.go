package observe

import (
	"cmp"
	"context"
	"slices"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/uptime"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// maxKills is the number of OOM kills that the status can hold.
const maxKills = 16

// Observation is what is known about one component before a decision. Nothing modifies it after Observe returns.
type Observation struct {
	Component *target.Component
	Observed  model.Observed
	Policy    model.Policy
	Previous  v1alpha1.ScaledComponent  // its entry in the current status
	Records   []*v1alpha1.ScalingRecord // newest first
	Profile   *v1alpha1.WorkloadProfile // nil unless exactly one targets the workload

	// YieldUntil is when the scaler stops, or stopped, deferring to a size that another field manager has set.
	YieldUntil time.Time
	// UnmanagedReplicas is a replica count that remains in spec.sizing although the policy no longer scales replicas.
	UnmanagedReplicas int32
}

// SizeEstimator estimates what a component needs from the scale of its tenant's cluster.
type SizeEstimator interface {
	Estimate(component string, scale *model.Scale) model.BySize
}

// Observer observes targets. It is safe for concurrent use.
type Observer struct {
	// SizeInTemplate is true if resizing a tenant replaces its pods. Set it before the first use.
	SizeInTemplate bool

	cache    client.Reader
	clock    clock.PassiveClock
	sources  []source.Source
	profiles Profiles
	sizes    SizeEstimator
	refusals admission.Refusals
}

// New returns an Observer.
func New(
	cache client.Reader, clock clock.PassiveClock, sources []source.Source, profiles Profiles, sizes SizeEstimator,
) *Observer {
	return &Observer{cache: cache, clock: clock, sources: sources, profiles: profiles, sizes: sizes}
}

// Observe returns one observation for each component of a target. The records are the ClusterScaler's, newest first.
func (r *Observer) Observe(
	ctx context.Context, cs *v1alpha1.ClusterScaler, t *target.Target, records []*v1alpha1.ScalingRecord, up *uptime.History,
) ([]Observation, error) {
	if len(t.Components) == 0 {
		return nil, nil
	}
	profiles, err := r.profiles.List(ctx, t.Namespace)
	if err != nil {
		return nil, err
	}
	now := r.clock.Now()
	all := make([]Observation, len(t.Components))
	for i := range all {
		c, obs := &t.Components[i], &all[i]
		*obs = newObservation(cs, t, c, now)
		obs.addIdlePeriods(up)
		obs.Observed.Replaced = c.SizedInTemplate() || c.Workload == nil && r.SizeInTemplate // a resize replaces pods
		candidates := profiles
		if c.Namespace != t.Namespace { // a backup agent, or a migration's target
			candidates, err = r.profiles.List(ctx, c.Namespace, cache.ProfilesOf(c.WorkloadName))
			if err != nil {
				return nil, err
			}
		}
		obs.Observed.Profile = r.profiles.Select(candidates, c.Kind, c.WorkloadName, c.Container)
		if found := targeting(candidates, c.Kind, c.WorkloadName); len(found) == 1 {
			obs.Profile, obs.Observed.Profile.Name = found[0], found[0].Name
		}
		obs.Observed.Admission.Refusals = r.refusals.Of(c.UID)
		obs.addReplicas(t.Tenant)
		obs.addHistory(recordsOf(records, c))
		obs.Observed.StormRecorded = lastStorm(records, c)
		obs.addPods()
		r.addPacking(ctx, obs)
		obs.addSources(r.sources, t.TenantKey)
		r.addAllocatableCPU(ctx, obs.Observed.Pods)
	}
	scale := clusterScale(cs.Status.Scale, all, now)
	for i := range all {
		o := &all[i].Observed
		o.Scale, o.BySize = scale, r.sizes.Estimate(o.Component, &scale)
	}
	addSiblingPods(all)
	addPeers(all)
	return all, r.addAutoscalers(ctx, all)
}

// newObservation starts from the target and from what the last reconcile stored in the status.
func newObservation(cs *v1alpha1.ClusterScaler, t *target.Target, c *target.Component, now time.Time) Observation {
	previous := v1alpha1.ScaledComponent{Name: c.Name}
	for i := range cs.Status.Components {
		if s := &cs.Status.Components[i]; s.Name == c.Name && s.TargetUID == c.UID {
			previous = *s
		}
	}
	policy, override := t.Layers.Of(c.Name).Policy, convert.OverrideFromAPI(cs, c.Name, now)
	if c.DryRunReason != "" {
		override = model.Override{}
		if policy.Up == model.Auto { // The stricter mode also applies to scale-downs.
			policy.Up = model.DryRun
		}
	}
	return Observation{
		Component: c,
		Policy:    policy,
		Previous:  previous,
		Observed: model.Observed{
			Now: now, Component: c.Name, Target: string(c.UID), Born: c.Created,
			Quorum: c.Quorum, Size: c.Size, Initial: c.Initial, Replicas: c.Replicas, PodsOnly: c.Stored != nil,
			Resizable: c.Resizable, Foreign: c.ForeignManager, Restarted: c.RestartedAt, Restarting: c.Restarting(now),
			Stuck: t.Immutable, Windows: t.Maintenance, Freeze: t.Freeze,
			Override: override,
			Kills:    mergeKills(nil, previous.Kills),
			Grown:    convert.TimeFromAPI(previous.Grown),  // the last scale-up
			Shrunk:   convert.TimeFromAPI(previous.Shrunk), // the last scale-down or revert
			Boosts:   convert.BoostsFromAPI(previous.Boosts),
			Causes:   convert.CauseStartTimes(previous.Causes),
		},
	}
}

// addIdlePeriods loads the idle periods from the status, and extends them by the time that the scaler has been
// observing since then. The status is not rewritten merely because a period continues.
func (obs *Observation) addIdlePeriods(up *uptime.History) {
	idle := &obs.Observed.Idle
	*idle = convert.IdleFromAPI(obs.Previous.Idle)
	if obs.Previous.Hibernated {
		idle.Resume(obs.Observed.Now)
		return
	}
	for _, period := range [...]*model.Idle{&idle.CPU, &idle.Memory, &idle.MemoryRequest, &idle.Replicas} {
		if !period.Since.IsZero() {
			period.Seen = up.ObservedUntil(period.Seen)
		}
	}
}

// addSources lets each source add its data: usage, OOM kills, probe results and scraped metrics.
func (obs *Observation) addSources(sources []source.Source, tenant types.NamespacedName) {
	o, c := &obs.Observed, obs.Component
	cpuTrigger, _ := estimator.CPUSource(o, &obs.Policy)
	for _, s := range sources {
		s.Look(source.Component{
			Name: c.Name, Tenant: tenant, Home: c.Namespace, Container: c.Container, Pods: c.Pods, Selector: c.Selector,
			Bears:            estimator.ScaleUpThresholds(o, &obs.Policy), // the usage above which a scale-up is triggered
			Follows:          cpuTrigger.Above >= 100,                     // using the whole CPU request is normal
			NearLimitPercent: obs.Policy.Pressure.Threshold(),
		}, o)
	}
	slices.SortStableFunc(o.Kills, func(a, b model.Kill) int { return a.At.Compare(b.At) })
	o.Kills = o.Kills[max(0, len(o.Kills)-maxKills):]
}

// addSiblingPods gives each component the pods of the other components, because an API server may be slow due to etcd.
func addSiblingPods(all []Observation) {
	for i := range all {
		siblings := map[string][]model.Pod{}
		for j := range all {
			if i != j {
				siblings[all[j].Component.Name] = all[j].Observed.Pods
			}
		}
		all[i].Observed.Beside = siblings
	}
}

// addAutoscalers adds the HorizontalPodAutoscalers of plain workloads.
func (r *Observer) addAutoscalers(ctx context.Context, all []Observation) error {
	first := all[0].Component
	if first.Workload == nil {
		return nil
	}
	var list autoscalingv2.HorizontalPodAutoscalerList
	if err := r.cache.List(ctx, &list, client.InNamespace(first.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range all {
		c := all[i].Component
		all[i].Observed.HPA = hpa.Find(list.Items, c.Kind, c.WorkloadName, c.Container)
	}
	return nil
}

// addPeers sets Observed.Peer to the component at the other end of LIST requests, if that recently had an emergency
// memory scale-up: an etcd for an API server, and the API server for an etcd. The most enlarged one is chosen.
func addPeers(all []Observation) {
	for i := range all {
		o := &all[i].Observed
		for j := range all {
			other := &all[j].Observed
			peers := o.Component == target.APIServer && other.Quorum || servesLargeLists(o.Component) && other.Component == target.APIServer
			// The target of a migration has no initial size, so its limit before the last scale-up stands in.
			initial := cmp.Or(other.Initial.Limits.Memory, other.Carried.From.Limits.Memory)
			if !peers || initial == 0 || o.Now.Sub(other.Rescued) > all[i].Policy.RepeatWithin {
				continue
			}
			if percent := other.Size.Limits.Memory * 100 / initial; percent > o.Peer.LimitPercent {
				o.Peer = model.Peer{Name: other.Component, Rescued: other.Rescued, LimitPercent: percent}
			}
		}
	}
}

// servesLargeLists is true for every etcd but those of events and leases, which are seldom listed.
func servesLargeLists(component string) bool {
	resource, isEtcd := v1alpha1.EtcdComponent(component)
	return isEtcd && resource != v1alpha1.DedicatedEvents && resource != v1alpha1.DedicatedLeases
}
