package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// admissionGuard names the guard that checks ResourceQuotas, LimitRanges, pod-level resources and past rejections.
const admissionGuard = "admission"

// guardAdmission reduces a change to what the API server will admit, and blocks it (Held) if nothing is left. It runs
// after every other guard that reduces changes, so that the size it passes is the one that is written.
func guardAdmission(d *draft) model.Verdict {
	if d.base == (model.Size{}) {
		d.base = d.obs.Size
	}
	if d.decision == model.Revert && d.source != model.SourceRestore {
		return passed
	}
	refusalVerdict := d.avoidRefusals()
	if refusalVerdict.Held || len(d.obs.Admission.Constraints) == 0 {
		return refusalVerdict
	}
	v := d.fitConstraints(d.newAdmissionCheck())
	if !v.Held {
		v.Says = joinMessages(refusalVerdict.Says, v.Says)
	}
	return v
}

// newAdmissionCheck decides whether the draft must leave quota for a surge pod. A change that replaces pods must. An
// in-place scale-up keeps that quota for later rollouts, unless it is used up already, or an override or an emergency
// needs it.
func (d *draft) newAdmissionCheck() admissionCheck {
	check := admissionCheck{obs: d.obs, from: d.base, surge: true, newPods: d.replacesPods()}
	if check.newPods {
		return check
	}
	if d.manual || d.isScaleDown() || !d.surgeFits() {
		check.surge = false
	} else if d.urgent {
		trial, from := *d, d.base.Amount(d.resource)
		trial.fitConstraints(check)
		// Keep the surge quota if the increase still fits in full, or reaches 10% and exceeds the observed need.
		check.surge = trial.value >= min(d.value, max(from+from/10, d.observedNeed+1))
	}
	return check
}

// surgeFits reports whether the quotas on the draft's resource have room for a surge pod at the present size.
func (d *draft) surgeFits() bool {
	check := admissionCheck{obs: d.obs, surge: true, newPods: true}
	for i := range d.obs.Admission.Constraints {
		c := &d.obs.Admission.Constraints[i]
		if c.Quota && (c.Resource == d.resource || d.resource == model.Replicas) && !check.admits(c, d.base) {
			return false
		}
	}
	return true
}

// fitConstraints moves the draft's value back towards the current amount until all constraints admit the size.
func (d *draft) fitConstraints(check admissionCheck) model.Verdict {
	wanted, size := d.value, d.applyTo(d.base)
	constraint := check.violated(size)
	switch {
	case constraint == nil:
		return passed
	case d.decision == model.Restart || d.decision == model.Revert:
		return block(check.explain(constraint, size) + remedy(constraint))
	}
	original, from := *d, d.base.Amount(d.resource)
	setAndCheck := func(value int64) bool {
		d.value, d.maxRequest, d.minRequest = value, original.maxRequest, original.minRequest
		d.fitRequest(check)
		return check.violated(d.applyTo(d.base)) == nil
	}
	fits := setAndCheck(wanted)
	if !fits { // Adjusting the memory request did not help, so report the constraint that is still violated.
		size = d.applyTo(d.base)
		constraint = check.violated(size)
	}
	why := check.explain(constraint, size)
	value := closestAllowed(from, wanted, unitOf(d.resource), setAndCheck)
	setAndCheck(value) // leaves the draft at that value
	negligible := !d.urgent && value != wanted && max(value-from, from-value)*100 < from*d.policy.Tolerance
	if value == from || negligible {
		d.value, d.maxRequest, d.minRequest = from, original.maxRequest, 0
		return block(why + remedy(constraint))
	}
	if value == wanted {
		return model.Verdict{Says: fmt.Sprintf("request adjusted to %s: %s",
			model.FormatAmount(model.Memory, d.applyTo(d.base).Requests.Memory), why)}
	}
	return model.Verdict{Says: fmt.Sprintf("%s capped from %s to %s: %s",
		d.resource, model.FormatAmount(d.resource, wanted), model.FormatAmount(d.resource, value), why)}
}

// fitRequest moves the memory request into the admitted range, where it is independent of the limit.
func (d *draft) fitRequest(check admissionCheck) {
	if d.resource != model.Memory || d.requestIsLimit() {
		return
	}
	low, high := check.requestRange(d.applyTo(d.base))
	high = max(high, d.base.Requests.Memory)
	d.capRequest(high)
	if low < d.value && low <= high {
		d.minRequest = low
	}
}

func remedy(c *model.Constraint) string {
	switch {
	case c.Quota:
		return "; raise the quota or free some of it"
	case c.Kind == model.MinRequest:
		return "; lower that minimum"
	}
	return "; raise that maximum"
}

// avoidRefusals reduces or blocks a draft that repeats a change which admission recently rejected or rewrote.
func (d *draft) avoidRefusals() (v model.Verdict) {
	for i := range d.obs.Admission.Refusals {
		r := &d.obs.Admission.Refusals[i]
		if !d.obs.Now.Before(r.Until) || !d.repeatsRefusal(r) {
			continue
		}
		switch granted, from := r.Granted.Amount(d.resource), d.base.Amount(d.resource); { // Granted is a webhook's rewrite.
		case d.decision == model.Up && from < granted && granted < r.To.Amount(d.resource):
			d.value = min(d.value, granted)
			v.Says = fmt.Sprintf("%s capped at %s: %s", d.resource, model.FormatAmount(d.resource, d.value), r.Message)
		case d.decision == model.Up && d.resource == model.Memory && !d.requestIsLimit() && r.To.Requests.Memory > r.From.Requests.Memory:
			d.maxRequest, v.Says = d.base.Requests.Memory, "only the limit is raised, not the request: "+r.Message
		default:
			return model.Verdict{Held: true, Until: r.Until, Says: r.Message + "; relax that quota or policy for this namespace"}
		}
	}
	return v
}

// repeatsRefusal reports whether the draft repeats the refused change. An urgent draft does not if it is smaller, or if
// it raises memory and the refused change also included CPU.
func (d *draft) repeatsRefusal(r *model.Refusal) bool {
	switch {
	case d.decision == model.Revert:
		return d.revertTo.Pod() == r.To.Pod()
	case d.decision == model.Restart, d.resource == model.Memory && r.From.Requests.CPU != r.To.Requests.CPU && d.urgent:
		return false
	}
	next := d.applyTo(d.base)
	return d.sameDirection(next.Amount(d.resource), r.From.Amount(d.resource), r.To.Amount(d.resource)) ||
		next.Requests != d.base.Requests &&
			d.sameDirection(next.Requests.Of(d.resource), r.From.Requests.Of(d.resource), r.To.Requests.Of(d.resource))
}

// sameDirection reports whether amount moves the same way as the refused change from -> to. An urgent increase counts
// only if it is at least as large.
func (d *draft) sameDirection(amount, from, to int64) bool {
	switch {
	case to < from:
		return amount < from
	case d.urgent:
		return to > from && amount >= to
	}
	return to > from && amount > from
}

// noteBlockedEmergency sets Plan.Stalled if admission blocks urgently needed memory or an override, and Plan.Blocked if
// bounds.max or node capacity blocks urgently needed memory. Both need a person to act.
func (b *builder) noteBlockedEmergency(d *draft, verdict *model.Verdict) {
	switch {
	case b.plan.Stalled != "": // keep the first reason
	case d.source == model.SourceAdmission:
		b.plan.Stalled = d.reason
	case verdict.Held && verdict.Guard == admissionGuard && (d.urgent || d.source == string(model.Memory)):
		b.plan.Stalled = verdict.Says
	case verdict.Held && d.urgent && d.resource == model.Memory && capacityRemedy[verdict.Guard] != "":
		b.plan.Blocked = d.reason + "; the emergency scale-up is blocked: " + verdict.Says + "; " + capacityRemedy[verdict.Guard]
	}
}

// capacityRemedy tells the user, by guard name, how to unblock an emergency scale-up.
var capacityRemedy = map[string]string{
	BoundsGuard:     "raise bounds.max.memory or reduce the load",
	"node-capacity": "free memory on the node or move the pod to a larger node",
}
