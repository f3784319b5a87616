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

// checkOutcome decides whether a change that has reached all pods worked, and sets the record's phase accordingly.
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

// runDueChecks runs the two outcome checks (outcome.early and outcome.late) once their time has come.
func (t *tracker) runDueChecks(kills int32) {
	effectiveAt := t.status.EffectiveAt.Time
	for _, check := range []struct {
		name string
		at   time.Time
	}{{earlyCheck, effectiveAt.Add(t.policy.EarlyCheck)}, {lateCheck, effectiveAt.Add(t.policy.LateCheck)}} {
		switch {
		case hasOutcome(&t.status, check.name): // This check has already run.
		case t.obs.Now.Before(check.at):
			t.recheck = check.at.Sub(t.obs.Now)
			return
		case check.name == earlyCheck && t.metricsMissing() && t.obs.Now.Before(effectiveAt.Add(t.policy.LateCheck)):
			return // wait until the metrics are back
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
	for _, k := range t.obs.Kills {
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
		Check: check, At: metav1.NewTime(t.obs.Now), OOMKills: kills, Good: kills == 0 && len(problems) == 0,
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
	if check != earlyCheck || before == nil || !t.obs.StillUnserved(before.MilliValue()) {
		return nil
	}
	current, _ := t.obs.Unserved()
	return []string{fmt.Sprintf("the added API server did not help: %.1f requests per second are queued or rejected "+
		"with 429, compared with %.1f before; set goaway-chance in spec.apiServer.extraArgs to rebalance "+
		"client connections", float64(current)/1000, float64(before.MilliValue())/1000)}
}

// symptoms lists the problems that remain after a scale-up, apart from OOM kills at its limit and unready pods. A
// record is Verified only if there are none.
func (t *tracker) symptoms(check string) (all []string) {
	if t.spec.Decision != v1alpha1.DecisionUp {
		return nil
	}
	if symptom := estimator.UnderPressure(t.obs, t.policy); symptom != "" {
		all = append(all, symptom)
	}
	if t.policy.Probe && t.obs.Probe.Failing {
		all = append(all, t.obs.Probe.Problem())
	}
	if check != earlyCheck {
		return append(all, t.fixedByLaterScaleUp()...) // by the late check, high usage or a kill is a new incident
	}
	all = append(all, t.otherKill()...)
	if propose := estimatorBySource[t.spec.Source]; propose != nil && !t.addsPod() {
		if proposal := propose(t.obs, t.policy); proposal.Value > 0 {
			all = append(all, "the component still needs more: "+proposal.Says)
		}
	}
	return all
}

// probeRecheck is how often a check that waits for the next probe is retried.
const probeRecheck = 15 * time.Second

// probeFailedBefore reports whether the last probe failed before the check was due. The check then waits for the next
// probe, because the tenant may have recovered. The wait is bounded, because an old result becomes unknown.
func (t *tracker) probeFailedBefore(due time.Time) bool {
	return t.spec.Decision == v1alpha1.DecisionUp && t.policy.Probe && t.obs.Probe.Failing && t.obs.Probe.At.Before(due)
}

// otherKill describes the last termination since the decision, if that is not counted as a kill at the decided limit.
func (t *tracker) otherKill() []string {
	if n := len(t.obs.Kills); n > 0 {
		if k := &t.obs.Kills[n-1]; k.At.After(t.spec.DecidedAt.Time) && (k.Cause == model.Evicted || !t.changesMemoryLimit()) {
			return []string{k.Pod + " " + k.Describe()}
		}
	}
	return nil
}

// fixedByLaterScaleUp reports a problem if the early check failed and another scale-up (Grown) followed, so that this
// record is not Verified for the effect of the later one.
func (t *tracker) fixedByLaterScaleUp() []string {
	checks := t.status.Outcomes
	if len(checks) > 0 && !checks[0].Good && t.obs.Grown.After(checks[0].At.Time) && !t.addsPod() {
		return []string{"the early check failed, and another scale-up followed"}
	}
	return nil
}

// estimatorBySource maps a record's source to the estimator that shows whether its symptom persists.
var estimatorBySource = map[string]func(*model.Observed, *model.Policy) model.Proposal{
	string(model.CPU):    estimator.CPU,
	string(model.Memory): estimator.Memory,
	"throttling":         estimator.Throttling,
}

func (t *tracker) addsPod() bool { return t.to.Replicas > t.from.Replicas }

// metricsMissing reports whether the metrics that triggered the scale-up are unavailable, so that its check must wait.
func (t *tracker) metricsMissing() bool {
	if _, known := t.obs.Unserved(); t.spec.Unserved != nil && !known {
		return true
	}
	byUsage := t.spec.Source == string(model.CPU) || t.spec.Source == string(model.Memory) || t.spec.Source == model.PressureSource
	return t.spec.Decision == v1alpha1.DecisionUp && byUsage && t.obs.Metrics != ""
}

// raisedAgain describes a second scale-up of the same resource before the early check, or returns "". The check could
// not distinguish their effects.
func (t *tracker) raisedAgain() string {
	pastEarlyCheck := hasOutcome(&t.status, earlyCheck) || t.obs.Grown.After(t.status.EffectiveAt.Add(t.policy.EarlyCheck))
	if t.spec.Decision != v1alpha1.DecisionUp || t.addsPod() || pastEarlyCheck {
		return ""
	}
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		if current := t.obs.Size.Amount(r); t.from.Amount(r) < t.to.Amount(r) && t.to.Amount(r) < current {
			return fmt.Sprintf("%s was raised again, to %s, before this change was checked", r, model.FormatAmount(r, current))
		}
	}
	return ""
}

func (t *tracker) unready() (all []string) {
	for i := range t.obs.Pods {
		if pod := &t.obs.Pods[i]; !pod.Ready && !pod.Terminating {
			all = append(all, pod.Name+" is not ready")
		}
	}
	return all
}
