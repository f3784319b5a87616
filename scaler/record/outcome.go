package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// checkOutcome judges a change that has taken effect.
func (t *tracker) checkOutcome() {
	kills := t.killsAtLimit()
	if kills > 0 && t.spec.Decision == v1alpha1.DecisionUp {
		check := earlyCheck
		if hasOutcome(&t.status, earlyCheck) {
			check = lateCheck
		}
		t.addOutcome(check, kills)
		t.status.Phase, t.status.Message = v1alpha1.PhaseEscalated, "the scale-up was insufficient: OOM-killed again at the new size"
		return
	}
	if why := t.raisedAgain(); why != "" {
		t.status.Phase, t.status.Message = v1alpha1.PhaseSuperseded, why
		return
	}
	t.runDueChecks(kills)
}

// runDueChecks runs the early and the late check when they are due.
func (t *tracker) runDueChecks(kills int32) {
	effectiveAt := t.status.EffectiveAt.Time
	for _, check := range []struct {
		name string
		at   time.Time
	}{{earlyCheck, effectiveAt.Add(t.p.EarlyCheck)}, {lateCheck, effectiveAt.Add(t.p.LateCheck)}} {
		switch {
		case hasOutcome(&t.status, check.name):
		case t.o.Now.Before(check.at):
			t.recheck = check.at.Sub(t.o.Now)
			return
		case check.name == earlyCheck && t.unmeasured() && t.o.Now.Before(effectiveAt.Add(t.p.LateCheck)):
			return // until the symptom can be measured
		case t.probeFailedBefore(check.at):
			t.recheck = probeRecheck
			return
		default:
			t.addOutcome(check.name, kills)
		}
	}
}

// killsAtLimit counts the kills at the decided memory limit since it took effect. Kill times are in whole seconds.
func (t *tracker) killsAtLimit() (n int32) {
	if !t.changesMemoryLimit() {
		return 0
	}
	for _, k := range t.o.Kills {
		if !k.At.Before(t.status.EffectiveAt.Truncate(time.Second)) && k.Limit == t.to.Limits.Memory && k.AtLimit() {
			n++
		}
	}
	return n
}

// addOutcome records the result of a check, and sets the phase to Verified or Degraded.
func (t *tracker) addOutcome(check string, kills int32) {
	var findings []string
	switch {
	case kills > 0:
		findings = []string{fmt.Sprintf("%d OOM kills at this size", kills)}
	case t.changesMemoryLimit() && !t.resizedSinceAdded():
		findings = []string{"no OOM kill at this size"}
	}
	problems := slices.Concat(t.stillUnserved(check), t.unready(), t.symptoms(check))
	outcome := v1alpha1.Outcome{
		Check: check, At: metav1.NewTime(t.o.Now), OOMKills: kills, Good: kills == 0 && len(problems) == 0,
		Says: cmp.Or(strings.Join(append(findings, problems...), "; "), "all pods are ready"),
	}
	if !hasOutcome(&t.status, check) {
		t.status.Outcomes, t.status.Message = append(t.status.Outcomes, outcome), outcome.Says
	}
	t.status.Phase = v1alpha1.PhaseDegraded
	if outcome.Good {
		t.status.Phase = v1alpha1.PhaseVerified
	}
}

// stillUnserved describes an added API server that has not reduced the queued and rejected requests.
func (t *tracker) stillUnserved(check string) []string {
	before := t.spec.Unserved
	if check != earlyCheck || before == nil || !t.o.StillUnserved(before.MilliValue()) {
		return nil
	}
	now, _ := t.o.Unserved()
	return []string{fmt.Sprintf("the added API server did not help: %.1f requests per second are queued or rejected "+
		"with 429, compared with %.1f before; set goaway-chance in spec.apiServer.extraArgs to rebalance "+
		"client connections", float64(now)/1000, float64(before.MilliValue())/1000)}
}

// symptoms lists what is still wrong at a check of a scale-up, apart from kills at its own limit and unready pods. A
// record is Verified only if there is nothing.
func (t *tracker) symptoms(check string) (all []string) {
	if t.spec.Decision != v1alpha1.DecisionUp {
		return nil
	}
	if symptom := estimator.UnderPressure(t.o, t.p); symptom != "" {
		all = append(all, symptom)
	}
	if t.p.Probe && t.o.Probe.Failing {
		all = append(all, t.o.Probe.Problem())
	}
	if check != earlyCheck {
		return append(all, t.curedByAnother()...) // a day later, high usage or a kill is another incident
	}
	all = append(all, t.otherKill()...)
	if propose := remeasure[t.spec.Source]; propose != nil && !t.addsPod() {
		if still := propose(t.o, t.p); still.Value > 0 {
			all = append(all, "the component still needs more: "+still.Says)
		}
	}
	return all
}

// probeRecheck is how often a check that waits for the next probe is retried.
const probeRecheck = 15 * time.Second

// probeFailedBefore reports that the last probe failed, but before a check was due: the tenant may have recovered
// since. The wait is bounded, because a result that is too old becomes unknown.
func (t *tracker) probeFailedBefore(due time.Time) bool {
	return t.spec.Decision == v1alpha1.DecisionUp && t.p.Probe && t.o.Probe.Failing && t.o.Probe.At.Before(due)
}

// otherKill describes the last termination since the decision, if that is not counted as a kill at the decided limit.
func (t *tracker) otherKill() []string {
	if n := len(t.o.Kills); n > 0 {
		if k := &t.o.Kills[n-1]; k.At.After(t.spec.DecidedAt.Time) && (k.Cause == model.Evicted || !t.changesMemoryLimit()) {
			return []string{k.Pod + " " + k.Describe()}
		}
	}
	return nil
}

// curedByAnother keeps a scale-up that failed its early check from taking the credit for a later one.
func (t *tracker) curedByAnother() []string {
	if len(t.status.Outcomes) > 0 && !t.status.Outcomes[0].Good && t.o.Grown.After(t.status.Outcomes[0].At.Time) && !t.addsPod() {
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

func (t *tracker) addsPod() bool { return t.to.Replicas > t.from.Replicas }

// unmeasured reports whether the metrics that triggered the scale-up are missing now, so that its check has to wait.
func (t *tracker) unmeasured() bool {
	if _, known := t.o.Unserved(); t.spec.Unserved != nil && !known {
		return true
	}
	byUsage := t.spec.Source == string(model.CPU) || t.spec.Source == string(model.Memory) || t.spec.Source == model.PressureSource
	return t.spec.Decision == v1alpha1.DecisionUp && byUsage && t.o.Metrics != ""
}

// raisedAgain describes a second scale-up of the same resource before the early check, or returns "". The check could
// not distinguish their effects.
func (t *tracker) raisedAgain() string {
	pastEarlyCheck := hasOutcome(&t.status, earlyCheck) || t.o.Grown.After(t.status.EffectiveAt.Add(t.p.EarlyCheck))
	if t.spec.Decision != v1alpha1.DecisionUp || t.addsPod() || pastEarlyCheck {
		return ""
	}
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		if current := t.o.Size.Amount(r); t.from.Amount(r) < t.to.Amount(r) && t.to.Amount(r) < current {
			return fmt.Sprintf("%s was raised again, to %s, before this change was checked", r, model.Short(r, current))
		}
	}
	return ""
}

func (t *tracker) unready() (all []string) {
	for i := range t.o.Pods {
		if pod := &t.o.Pods[i]; !pod.Ready && !pod.Terminating {
			all = append(all, pod.Name+" is not ready")
		}
	}
	return all
}
