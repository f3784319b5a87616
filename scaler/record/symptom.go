package record

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// symptoms lists what is still wrong at a check of a scale-up, apart from kills at its own limit and unready pods. A
// record is Verified only if there is nothing.
func (f *follower) symptoms(check string) (all []string) {
	if f.spec.Decision != v1alpha1.DecisionUp {
		return nil
	}
	if symptom := estimator.UnderPressure(f.o, f.p); symptom != "" {
		all = append(all, symptom)
	}
	if f.p.Probe && f.o.Probe.Failing {
		all = append(all, f.o.Probe.Problem())
	}
	if check != early {
		return append(all, f.curedByAnother()...) // a day later, high usage or a kill is another incident
	}
	all = append(all, f.otherKill()...)
	if propose := remeasure[f.spec.Source]; propose != nil && !f.addsPod() {
		if still := propose(f.o, f.p); still.Value > 0 {
			all = append(all, "the component still needs more: "+still.Says)
		}
	}
	return all
}

// probeRecheck is how often a check that waits for the next probe is retried.
const probeRecheck = 15 * time.Second

// probeFailedBefore reports that the last probe failed, but before a check was due: the tenant may have recovered
// since. The wait is bounded, because a result that is too old becomes unknown.
func (f *follower) probeFailedBefore(due time.Time) bool {
	return f.spec.Decision == v1alpha1.DecisionUp && f.p.Probe && f.o.Probe.Failing && f.o.Probe.At.Before(due)
}

// otherKill describes the last termination since the decision, if that is not counted as a kill at the decided limit.
func (f *follower) otherKill() []string {
	if n := len(f.o.Kills); n > 0 {
		if k := &f.o.Kills[n-1]; k.At.After(f.spec.DecidedAt.Time) && (k.Cause == model.Evicted || !f.aboutMemory()) {
			return []string{k.Pod + " " + k.Describe()}
		}
	}
	return nil
}

// curedByAnother keeps a scale-up that failed its early check from taking the credit for a later one.
func (f *follower) curedByAnother() []string {
	if len(f.status.Outcomes) > 0 && !f.status.Outcomes[0].Good && f.o.Grown.After(f.status.Outcomes[0].At.Time) && !f.addsPod() {
		return []string{"the early check failed, and another scale-up followed"}
	}
	return nil
}

// remeasure has, by a record's source, the estimator that shows whether its symptom persists.
var remeasure = map[string]func(*model.Observed, *model.Policy) model.Proposal{
	string(model.CPU):    estimator.CPU,
	string(model.Memory): estimator.Memory,
	"throttling":         estimator.Throttling,
}

func (f *follower) addsPod() bool {
	return f.sizeOf(f.spec.To).Replicas > f.sizeOf(f.spec.From).Replicas
}

// unmeasured reports that usage called for the scale-up and is unknown now, so its check has to wait.
func (f *follower) unmeasured() bool {
	byUsage := f.spec.Source == string(model.CPU) || f.spec.Source == string(model.Memory) || f.spec.Source == model.PressureSource
	return f.spec.Decision == v1alpha1.DecisionUp && byUsage && f.o.Metrics != ""
}

// raisedAgain ends a scale-up whose resource had to be raised again before its early check: if the symptom has ended
// by then, that is not this decision's doing.
func (f *follower) raisedAgain() bool {
	if f.spec.Decision != v1alpha1.DecisionUp || f.addsPod() || f.looked(early) || f.o.Grown.After(f.status.EffectiveAt.Add(f.p.EarlyCheck)) {
		return false
	}
	from, to := f.sizeOf(f.spec.From), f.sizeOf(f.spec.To)
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		if from.Amount(r) < to.Amount(r) && to.Amount(r) < f.o.Size.Amount(r) {
			f.status.Phase = v1alpha1.PhaseSuperseded
			f.status.Message = fmt.Sprintf("%s was raised again, to %s, before this change was checked", r, model.Short(r, f.o.Size.Amount(r)))
			return true
		}
	}
	return false
}

func (f *follower) unready() (all []string) {
	for i := range f.o.Pods {
		if pod := &f.o.Pods[i]; !pod.Ready && !pod.Terminating {
			all = append(all, pod.Name+" is not ready")
		}
	}
	return all
}
