package convert

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// ProposalsToAPI converts what the estimators proposed.
func ProposalsToAPI(proposals []model.Proposal) (out []v1alpha1.Proposal) {
	for _, p := range proposals {
		converted := v1alpha1.Proposal{Estimator: p.Estimator, Resource: string(p.Resource), Says: p.Says}
		if p.Value > 0 {
			converted.Value = QuantityToAPI(p.Resource, p.Value)
		}
		out = append(out, converted)
	}
	return out
}

// VerdictsToAPI converts each guard's result: whether it blocks the change (Held), and its message (Says).
func VerdictsToAPI(verdicts []model.Verdict) (out []v1alpha1.GuardVerdict) {
	for _, v := range verdicts {
		converted := v1alpha1.GuardVerdict{Guard: v.Guard, Resource: string(v.Resource), Held: v.Held, Says: v.Says}
		if !v.Until.IsZero() {
			converted.Until = new(metav1.NewTime(v.Until))
		}
		out = append(out, converted)
	}
	return out
}

// DecisionFromRecord converts a ScalingRecord to the history entry that later decisions read.
func DecisionFromRecord(r *v1alpha1.ScalingRecord) model.PastDecision {
	spec := &r.Spec
	sizeWasWritten := r.Status.Phase != "" && r.Status.Phase != v1alpha1.PhaseDecided
	d := model.PastDecision{
		Decision: model.Decision(spec.Decision),
		DryRun:   spec.DryRun,
		From:     SizeFromAPI(spec.From),
		To:       SizeFromAPI(spec.To),
		At:       spec.DecidedAt.Time,
		Source:   spec.Source,
		Guard:    BlockingGuard(spec),
		Stored:   sizeWasWritten,

		BoostedFrom: QuantityFromAPI(model.CPU, spec.BoostedFrom),
	}
	if spec.Decision == v1alpha1.DecisionRevert {
		d.Reason = spec.Reason
	}
	if spec.Unserved != nil { // API requests that were queued or rejected before a replica was added
		d.Unserved = spec.Unserved.MilliValue()
	}
	addOutcome(&d, &r.Status)
	return d
}

// BlockingGuard returns the guard that blocked a recorded decision, or "" if the decision was not blocked.
func BlockingGuard(spec *v1alpha1.ScalingRecordSpec) string {
	i := slices.IndexFunc(spec.Guards, func(g v1alpha1.GuardVerdict) bool { return g.Held })
	if i < 0 || spec.Decision != v1alpha1.DecisionHold {
		return ""
	}
	return spec.Guards[i].Guard
}

// addOutcome copies what happened after the decision was applied.
func addOutcome(d *model.PastDecision, status *v1alpha1.ScalingRecordStatus) {
	if status.EffectiveAt != nil {
		d.Had = status.EffectiveAt.Time // when all pods first ran with the new size
	}
	if status.Phase == v1alpha1.PhaseSuperseded { // A superseded decision is never checked, so it counts as good.
		d.Checked, d.Good = true, true
	}
	if n := len(status.Outcomes); n > 0 {
		d.Checked, d.Good = true, status.Outcomes[0].Good // whether the first outcome check passed
		if status.Phase == v1alpha1.PhaseRegretted {
			d.Regret = status.Outcomes[n-1].At.Time // when the change was rolled back
		}
	}
}
