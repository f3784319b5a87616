package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// scaleUp drafts the largest proposed increase of a resource, or returns nil. It is urgent if any of the proposals is.
func scaleUp(o *model.Observed, p *model.Policy, r model.Resource, proposals []model.Proposal) *draft {
	d := draft{decision: model.Up, resource: r}
	var largest, urgent *model.Proposal
	for i := range proposals {
		proposal := &proposals[i]
		if !isIncrease(o, proposal, r) {
			continue
		}
		if largest == nil || proposal.Value > largest.Value {
			largest = proposal
		}
		if proposal.Urgent {
			urgent = proposal
		}
		if d.source == "" || proposal.Urgent || urgent == nil && isPrecaution(proposal.Source) {
			d.source, d.signal = proposal.Source, proposal.Signal
		}
		d.observedNeed, d.maxStep = max(d.observedNeed, proposal.Proven), max(d.maxStep, maxStepFor(o, p, proposal))
		d.request = max(d.request, roundUp(r, requestForNewLimit(o, p, proposal)))
	}
	if largest == nil {
		return nil
	}
	d.value, d.observedNeed = roundUp(r, largest.Value), roundUp(r, d.observedNeed)
	d.urgent, d.reason = urgent != nil, growthReason(largest, urgent)
	return new(d) // a copy, so that only a real draft is allocated
}

// requestForNewLimit returns the memory request to set along with a larger limit: the observed need (Proven), or zero
// to keep the request. If a WorkloadProfile sizes the request in place, only a rollback (Back) or an eviction sets it.
func requestForNewLimit(o *model.Observed, p *model.Policy, proposal *model.Proposal) int64 {
	if p.Profile && o.Profile.Name != "" && !o.Replaced && !proposal.Back && proposal.Estimator != "eviction" {
		return 0
	}
	return proposal.Proven
}

// growthReason returns the largest proposal's message. The urgent proposal's message is put before it if the urgent one
// is a rollback (Back), or if the largest is only a precaution.
func growthReason(largest, urgent *model.Proposal) string {
	if urgent != nil && (urgent.Back || !largest.Urgent && isPrecaution(largest.Source)) {
		return joinMessages(urgent.Says, largest.Says)
	}
	return largest.Says
}

// returnAddedCPU drafts lowering a CPU request that the scaler has raised, at most to the declared request. It is
// applied even though mode.down is DryRun, because every peak would otherwise raise the request permanently.
func returnAddedCPU(o *model.Observed, p *model.Policy, proposals []model.Proposal) *draft {
	declared := o.Initial.Requests.CPU
	if p.Down != model.DryRun || p.Up != model.Auto || declared == 0 || declared >= o.Size.Requests.CPU {
		return nil
	}
	d := scaleDown(o, p, model.CPU, append(slices.Clip(proposals), model.Proposal{
		Resource: model.CPU, Value: declared, Floor: true,
		Says: "mode.down is DryRun, so the request stays at or above the declared " + model.FormatAmount(model.CPU, declared),
	}))
	if d != nil {
		d.lowersRaisedCPU = true
	}
	return d
}

// isIncrease reports whether a proposal raises a resource. Lower bounds (Floor) and CPU boosts (Temporary) do not.
func isIncrease(o *model.Observed, proposal *model.Proposal, r model.Resource) bool {
	return proposal.Resource == r && !proposal.Floor && !proposal.Temporary && proposal.Value > o.Size.Amount(r)
}

// maxStepFor returns the largest new amount that the policy allows for a proposal, in percent of the current amount.
func maxStepFor(o *model.Observed, p *model.Policy, proposal *model.Proposal) int64 {
	switch have := o.Size.Amount(proposal.Resource); {
	case proposal.Back:
		return proposal.Value/max(have, 1)*100 + 200 // generously rounded up, to restore an earlier size in one step
	case isPrecaution(proposal.Source): // the amount is not derived from noisy samples
		return proposal.Value*100/max(have, 1) + 1
	case proposal.Urgent:
		return max(slices.Max(p.Factors), p.Pressure.Factor)
	}
	return p.MaxStep
}

// scaleDown drafts the smallest proposed decrease. It returns nil if there is none, or if an increase is proposed.
func scaleDown(o *model.Observed, p *model.Policy, r model.Resource, proposals []model.Proposal) *draft {
	var highest *model.Proposal
	for i := range proposals {
		switch proposal := &proposals[i]; {
		case proposal.Resource != r: // skip other resources
		case proposal.Value > o.Size.Amount(r):
			return nil
		case proposal.Less && (highest == nil || proposal.Value > highest.Value): // Less marks a scale-down target.
			highest = proposal
		}
	}
	if highest == nil || highest.Value <= 0 {
		return nil
	}
	d := &draft{
		decision: model.Down, resource: r, value: highest.Value, reason: highest.Says, source: highest.Source,
		maxStep: estimator.ScaleDownRuleFor(o, p, r).Step,
	}
	if estimator.RequestFollowsLoad(o, p, r) {
		d.decision = model.Follow
	}
	d.applyFloors(o.Size.Amount(r), proposals)
	d.value = roundUp(r, d.value)
	if d.value >= o.Size.Amount(r) {
		return nil
	}
	return d
}

// applyFloors raises a scale-down's target to the proposed lower bounds, and mentions those that limit this step.
func (d *draft) applyFloors(from int64, proposals []model.Proposal) {
	for i := range proposals {
		proposal := &proposals[i]
		if proposal.Resource != d.resource || !proposal.Floor || proposal.Value <= d.value {
			continue
		}
		d.value = proposal.Value
		if proposal.Value > from-from*d.maxStep/100 {
			d.reason = joinMessages(d.reason, proposal.Says)
		}
	}
}
