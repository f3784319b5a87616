package observe

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/drift"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// yieldPeriod is how long the scaler defers to a size that another field manager gives a plain workload. Overwriting it
// at once would start a fight; deferring forever would stop autoscaling because of a single upgrade.
const yieldPeriod = time.Hour

// recordsOf returns a component's sizing records. It skips those of a deleted component with the same name.
func recordsOf(records []*v1alpha1.ScalingRecord, c *target.Component) (matching []*v1alpha1.ScalingRecord) {
	for _, r := range records {
		if r.Spec.Component == c.Name && r.Spec.TargetUID == c.UID && r.Spec.Rule == nil {
			matching = append(matching, r)
		}
	}
	return matching
}

// lastStorm returns when a list storm was last recorded for a tenant. The records are sorted newest first.
func lastStorm(records []*v1alpha1.ScalingRecord, c *target.Component) time.Time {
	for _, r := range records {
		if r.Spec.Rule != nil && r.Spec.TargetUID == c.UID {
			return r.Spec.DecidedAt.Time
		}
	}
	return time.Time{}
}

// addHistory replays the component's records: the decisions that did not fail, and the OOM kills known at the time.
func (obs *Observation) addHistory(records []*v1alpha1.ScalingRecord) {
	o := &obs.Observed
	obs.Records = records
	for _, r := range slices.Backward(records) {
		if r.Status.Phase != v1alpha1.PhaseFailed {
			o.Remember(convert.DecisionFromRecord(r))
		}
		o.Kills = mergeKills(o.Kills, r.Spec.Kills)
	}
	if obs.Component.SizedInTemplate() {
		// Release 0.2 recorded a boost as the size, although the template lacked it.
		last := o.LastChange()
		last.To.Requests.CPU = min(last.To.Requests.CPU, cmp.Or(last.BoostedFrom, last.To.Requests.CPU))
		o.Initial.Requests.CPU = obs.declaredCPU()
	}
	o.RestoreChangeTimes()
	if o.LastChange().To == o.Size || obs.Component.DryRunReason != "" {
		return
	}
	if increased(convert.SizeFromAPI(obs.Previous.Size), o.Size) { // a manual scale-up also starts the cooldown
		o.Grown = o.Now // the time of the last scale-up
	}
	if obs.Component.Workload != nil && o.LastChange().Stored { // The size that the scaler wrote was overwritten.
		o.Drift = drift.Of(obs.Component.TemplateSize, o.LastChange().To, records, o.Now)
		if o.PodsOnly { // Another operator owns the pod template, so nothing in it is restored.
			o.Drift = model.Drift{}
		}
		obs.yieldToOtherManager()
	}
}

// declaredCPU returns the CPU request that a plain workload last got from a writer other than the scaler.
func (obs *Observation) declaredCPU() int64 {
	request := obs.Observed.Size.Requests.CPU
	if declared := obs.Previous.DeclaredCPU; declared != nil {
		if request == convert.SizeFromAPI(obs.Previous.Size).Requests.CPU || request == obs.Observed.LastChange().To.Requests.CPU {
			return declared.MilliValue()
		}
		return request
	}
	// The status has no value yet, so undo the scaler's applied changes, newest first.
	for _, r := range obs.Records {
		if r.Status.AppliedAt != nil && convert.SizeFromAPI(r.Spec.To).Requests.CPU == request {
			request = convert.SizeFromAPI(r.Spec.From).Requests.CPU
		}
	}
	return request
}

// yieldToOtherManager makes the scaler defer to another field manager's size for yieldPeriod after it was first seen.
func (obs *Observation) yieldToOtherManager() {
	o := &obs.Observed
	obs.YieldUntil = convert.TimeFromAPI(obs.Previous.Yields)
	if obs.YieldUntil.IsZero() || convert.SizeFromAPI(obs.Previous.Size) != o.Size {
		obs.YieldUntil = o.Now.Add(yieldPeriod)
	}
	if o.Now.Before(obs.YieldUntil) {
		o.Foreign, o.Yields = obs.Component.LastOtherManager(), obs.YieldUntil
	}
}

// mergeKills appends the kills of containers that are not yet known.
func mergeKills(known []model.Kill, more []v1alpha1.OOMKill) []model.Kill {
	for _, kill := range more {
		if !slices.ContainsFunc(known, func(k model.Kill) bool { return k.Container == kill.Container }) {
			known = append(known, convert.KillFromAPI(kill))
		}
	}
	return known
}

// increased reports whether any part of a previously known size has grown.
func increased(before, now model.Size) bool { return before != (model.Size{}) && now.Exceeds(before) }

// SizedByScaler reports whether a component's current size is the one that the scaler applied last.
func SizedByScaler(o *model.Observed) bool {
	return o.LastChange().Decision != "" && o.LastChange().To == o.Size
}
