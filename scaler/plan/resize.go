package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// grow drafts the largest proposal for a resource. An urgent one makes it urgent, also where another one wants more.
func grow(o *model.Observed, p *model.Policy, r model.Resource, proposals []model.Proposal) *draft {
	d := &draft{decision: model.Up, resource: r}
	var largest, urgent *model.Proposal
	for i := range proposals {
		one := &proposals[i]
		if !grows(o, one, r) {
			continue
		}
		if largest == nil || one.Value > largest.Value {
			largest = one
		}
		if one.Urgent {
			urgent = one
		}
		if d.source == "" || one.Urgent || urgent == nil && isPrecaution(one.Source) {
			d.source, d.signal = one.Source, one.Signal
		}
		d.proven, d.step = max(d.proven, one.Proven), max(d.step, stepOf(o, p, one))
		d.request = max(d.request, round(r, requestWith(o, p, one)))
	}
	if largest == nil {
		return nil
	}
	d.value, d.proven, d.urgent, d.reason = round(r, largest.Value), round(r, d.proven), urgent != nil, growthReason(largest, urgent)
	return d
}

// requestWith is the memory request that a larger limit brings with it. Where a profile maintains the request, a storm
// is no reason to raise it; only a rollback or an eviction is.
func requestWith(o *model.Observed, p *model.Policy, one *model.Proposal) int64 {
	if p.Profile && o.Profile.Name != "" && !o.Replaced && !one.Back && one.Estimator != "eviction" {
		return 0
	}
	return one.Proven
}

// growthReason is that of the largest proposal, preceded by that of a rollback, or of an emergency that a precaution exceeds.
func growthReason(largest, urgent *model.Proposal) string {
	if urgent != nil && (urgent.Back || !largest.Urgent && isPrecaution(largest.Source)) {
		return joined(urgent.Says, largest.Says)
	}
	return largest.Says
}

// giveBack drafts the return of CPU that the scaler added, where other scale-downs are dry runs. Otherwise every peak
// would raise the request for good.
func giveBack(o *model.Observed, p *model.Policy, proposals []model.Proposal) *draft {
	declared := o.Initial.Requests.CPU
	if p.Down != model.DryRun || p.Up != model.Auto || declared == 0 || declared >= o.Size.Requests.CPU {
		return nil
	}
	d := shrink(o, p, model.CPU, append(slices.Clip(proposals), model.Proposal{
		Resource: model.CPU, Value: declared, Floor: true,
		Says: "mode.down is DryRun, so the request stays at or above the declared " + model.Short(model.CPU, declared),
	}))
	if d != nil {
		d.givesBack = true
	}
	return d
}

// grows: it is about the resource, and proposes more of it than there is.
func grows(o *model.Observed, one *model.Proposal, r model.Resource) bool {
	return one.Resource == r && !one.Floor && !one.Temporary && one.Value > o.Size.Amount(r)
}

// stepOf is the largest step that the estimator's policy allows, in percent.
func stepOf(o *model.Observed, p *model.Policy, one *model.Proposal) int64 {
	switch have := o.Size.Amount(one.Resource); {
	case one.Back:
		return one.Value/max(have, 1)*100 + 200 // whatever it is: that much it had a while ago
	case isPrecaution(one.Source): // the amount rests on no sample, so it needs no steps
		return one.Value*100/max(have, 1) + 1
	case one.Urgent:
		return max(slices.Max(p.Factors), p.Pressure.Factor)
	}
	return p.MaxStep
}

// shrink drafts the highest amount that is proposed below the present one; nil if there is none.
func shrink(o *model.Observed, p *model.Policy, r model.Resource, proposals []model.Proposal) *draft {
	d := &draft{decision: model.Down, resource: r, step: estimator.ScaleDownRuleFor(o, p, r).Step}
	if estimator.Followed(o, p, r) {
		d.decision = model.Follow
	}
	for i := range proposals {
		switch one := &proposals[i]; {
		case one.Resource != r:
		case one.Value > o.Size.Amount(r):
			return nil
		case one.Less && one.Value > d.value:
			d.value, d.reason, d.source = one.Value, one.Says, one.Source
		}
	}
	if d.value == 0 {
		return nil
	}
	d.raise(o.Size.Amount(r), proposals)
	d.value = round(r, d.value)
	if d.value >= o.Size.Amount(r) {
		return nil
	}
	return d
}

// raise it to what nothing is made smaller than, and say so if the step would come to it.
func (d *draft) raise(from int64, proposals []model.Proposal) {
	for i := range proposals {
		one := &proposals[i]
		if one.Resource != d.resource || !one.Floor || one.Value <= d.value {
			continue
		}
		if d.value = one.Value; one.Value > from-from*d.step/100 {
			d.reason = joined(d.reason, one.Says)
		}
	}
}
