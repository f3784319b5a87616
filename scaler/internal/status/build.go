package status

import (
	"cmp"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/uptime"
	"github.com/metapilot/metapilot/scaler/model"
)

// Input is the outcome of one reconcile.
type Input struct {
	Scaler     *v1alpha1.ClusterScaler
	Target     *target.Target
	Components []Component
	ActErr     error // why a plan could not be executed
	Uptime     uptime.History
	Now        time.Time
}

// Component is the outcome for one component.
type Component struct {
	Observation *observe.Observation
	Plan        *model.Plan
	Preview     *v1alpha1.Rehearsal // the decision if no mode were Off and no guard blocked it
	State       *model.Observed     // after the plan was executed
	Record      string              // the ScalingRecord of this reconcile, if any
}

// Build returns the new status. It shares memory with the old one, so callers must not modify it.
func Build(in *Input) v1alpha1.ClusterScalerStatus {
	old, t := &in.Scaler.Status, in.Target
	next := new(*in.Scaler)
	conditions.Set(next, in.Now, buildConditions(in)...)

	s := next.Status
	s.ObservedGeneration = in.Scaler.Generation
	if requestedAt, ok := fluxmeta.ReconcileAnnotationValue(in.Scaler.Annotations); ok {
		s.LastHandledReconcileAt = requestedAt
	}
	common := &t.Layers.Of("").Policy
	s.Mode = v1alpha1.ScalingMode{Up: v1alpha1.ModeType(common.Up), Down: v1alpha1.ModeType(common.Down)}
	if !t.Hibernated {
		s.Policy = t.Layers.StatusValues(t.ComponentNames())
	}
	s.Components = buildComponents(in)
	s.Probe = nil
	if len(in.Components) == 0 {
		return s
	}

	// All components have the same scale and probe result.
	first := in.Components[0].State
	s.Scale = cmp.Or(convert.ScaleToAPI(&first.Scale), old.Scale)
	if t.Tenant != nil {
		s.Probe = withOutage(old.Probe, convert.ProbeToAPI(&first.Probe))
	}
	if probesWarmingUp(first, old.Probe, s.Probe) {
		s = keepDuringWarmUp(old, &s)
	}
	return skipIdleOnlyUpdate(in, &s)
}

func buildComponents(in *Input) []v1alpha1.ScaledComponent {
	components := make([]v1alpha1.ScaledComponent, len(in.Components))
	for i := range in.Components {
		components[i] = in.Components[i].build()
	}
	t := in.Target
	if t.Hibernated {
		return hibernatedComponents(in)
	}
	tenantMissing := t.Tenant != nil && t.Tenant.Name == ""
	if t.Fault.Reason == "" || tenantMissing {
		return components
	}
	// A mistake in the spec must not erase cooldowns and OOM kills of the components that it hides.
	for _, old := range in.Scaler.Status.Components {
		if !slices.ContainsFunc(components, func(c v1alpha1.ScaledComponent) bool { return c.Name == old.Name }) {
			// Drop its scale-down queue entry (Turn) and its boosts, and mark its idle periods as lacking metrics.
			old.Turn, old.Boosts, old.BoostedFrom = nil, nil, nil
			old.Idle = editIdle(old.Idle, func(p *v1alpha1.IdleResource) { p.Unknown = cmp.Or(p.Unknown, convert.TimeToAPI(in.Now)) })
			components = append(components, old)
		}
	}
	return components
}

// hibernatedComponents returns the previous component statuses with their sizes, cooldowns, idle periods and OOM kills.
// The pods are gone, so it clears blocked (Held), dry-run (Would) and queued (Turn) changes, boosts and causes.
func hibernatedComponents(in *Input) []v1alpha1.ScaledComponent {
	components := slices.Clone(in.Scaler.Status.Components)
	for i := range components {
		c := &components[i]
		if !c.Hibernated { // Seen marks the start of the hibernation.
			c.Idle = editIdle(c.Idle, func(p *v1alpha1.IdleResource) {
				p.Seen = *convert.TimeToAPI(in.Uptime.ObservedUntil(p.Seen.Time))
			})
		}
		c.Hibernated, c.Says, c.WhyNotSmaller = true, "the tenant hibernates", ""
		c.Waits, c.UsageUnknown = "", ""
		c.Held, c.Would, c.Turn, c.Boosts, c.BoostedFrom, c.Causes = nil, nil, nil, nil, nil, nil
	}
	return components
}

// withOutage adds the latest outage to a probe result. It lasts until a probe succeeds, even if the scaler restarts.
func withOutage(old, probe *v1alpha1.ProbeStatus) *v1alpha1.ProbeStatus {
	if old != nil {
		probe.Outage = old.Outage
		if old.State == probe.State && probe.Since != nil {
			probe.Since = cmp.Or(old.Since, probe.Since)
		}
	}
	if probe.Since == nil {
		return probe
	}
	ongoing := probe.Outage != nil && probe.Outage.Until == nil
	switch {
	case probe.State == v1alpha1.ProbeFailing && !ongoing:
		probe.Outage = &v1alpha1.Outage{Since: *probe.Since}
	case probe.State == v1alpha1.ProbeAnswers && ongoing:
		probe.Outage = &v1alpha1.Outage{Since: probe.Outage.Since, Until: probe.Since}
	}
	return probe
}

// probesWarmingUp reports whether the scaler has just started and lacks probe results that the previous leader had:
// this tenant has not been probed yet, or most of the fleet has not and this tenant's result is unchanged.
func probesWarmingUp(o *model.Observed, old, probe *v1alpha1.ProbeStatus) bool {
	unchanged := (old == nil) == (probe == nil) && (old == nil || old.State == probe.State)
	return o.Probe.New || o.Fleet.New && unchanged
}

// keepDuringWarmUp returns the old status unless something changed that does not depend on probes. Otherwise each start
// would rewrite every status three times, and components would lose their places in the scale-down queue.
func keepDuringWarmUp(old, next *v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	if !equality.Semantic.DeepEqual(withoutProbeEffects(*old), withoutProbeEffects(*next)) {
		return *next
	}
	kept := *old.DeepCopy()
	for i := range kept.Components {
		kept.Components[i].Idle = next.Components[i].Idle // an idle period ends unless it is renewed
	}
	return kept
}

// withoutProbeEffects clears the probe result, and the messages, unapplied changes and idle periods that depend on it.
func withoutProbeEffects(s v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	s.Probe, s.Components = nil, slices.Clone(s.Components)
	for i := range s.Components {
		c := &s.Components[i]
		c.Says, c.Held, c.Would, c.WhyNotSmaller, c.Turn, c.Idle = "", nil, nil, "", nil, nil
	}
	return s
}
