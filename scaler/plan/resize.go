package plan

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/boost"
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
	}
	if largest == nil {
		return nil
	}
	d.value, d.proven, d.urgent, d.reason = round(r, largest.Value), round(r, d.proven), urgent != nil, growthReason(largest, urgent)
	if r == model.CPU {
		d.boostedFrom = lastingCPU(o, p, proposals)
	}
	return d
}

// growthReason is that of the largest proposal, preceded by that of a rollback, or of an emergency that a precaution exceeds.
func growthReason(largest, urgent *model.Proposal) string {
	if urgent != nil && (urgent.Back || !largest.Urgent && isPrecaution(largest.Source)) {
		return joined(urgent.Says, largest.Says)
	}
	return largest.Says
}

// lastingCPU is the CPU request without boosts, once the proposals are applied. It is zero where ending a boost
// would replace the pods. With follow, a request that rose for usage is no boost, because follow lowers it again.
func lastingCPU(o *model.Observed, p *model.Policy, proposals []model.Proposal) int64 {
	if !boost.InPlace(o) {
		return 0
	}
	lasting := cmp.Or(boost.Base(o), o.Size.Requests.CPU)
	for i := range proposals {
		one := &proposals[i]
		temporary := boost.IsTemporary(one.Source) && !one.Back && (one.Source != boost.SourceUsage || !estimator.Follows(o, p))
		if grows(o, one, model.CPU) && !temporary {
			lasting = max(lasting, round(model.CPU, one.Value))
		}
	}
	return lasting
}

// release drafts the next step back from a CPU boost.
func release(o *model.Observed, proposals []model.Proposal) *draft {
	i := slices.IndexFunc(proposals, func(one model.Proposal) bool { return one.Source == boost.SourceRelease })
	if i < 0 {
		return nil
	}
	one := &proposals[i]
	base := one.Proven
	if o.Replaced { // the template keeps its request
		base = boost.Base(o)
	}
	return &draft{
		decision: model.Follow, resource: model.CPU, value: one.Value, step: 100, reason: one.Says, source: one.Source,
		boostedFrom: base,
	}
}

// grows: it is about the resource, and proposes more of it than there is.
func grows(o *model.Observed, one *model.Proposal, r model.Resource) bool {
	return one.Resource == r && !one.Floor && one.Value > o.Size.Steered(r)
}

// stepOf is the largest step that the estimator's policy allows, in percent.
func stepOf(o *model.Observed, p *model.Policy, one *model.Proposal) int64 {
	switch have := o.Size.Steered(one.Resource); {
	case one.Back:
		return one.Value/max(have, 1)*100 + 200 // whatever it is: that much it had a while ago
	case isPrecaution(one.Source): // the amount rests on no sample, so it needs no steps
		return one.Value*100/max(have, 1) + 1
	case one.Urgent:
		return max(slices.Max(p.Factors), p.Pressure.Factor)
	}
	return p.MaxStep
}

// shrink drafts what is proposed below the present amount, if nobody proposes more.
func shrink(o *model.Observed, p *model.Policy, r model.Resource, proposals []model.Proposal) *draft {
	if follows(o, p, r) {
		return nil
	}
	return reduce(&draft{decision: model.Down, resource: r}, o, p, proposals)
}

// follow drafts requests that are as the next hours need them.
func follow(o *model.Observed, p *model.Policy, proposals []model.Proposal) (all []*draft) {
	for _, r := range [...]model.Resource{model.CPU, model.MemoryRequest} {
		if follows(o, p, r) {
			all = append(all, reduce(&draft{decision: model.Follow, resource: r}, o, p, proposals))
		}
	}
	return all
}

func follows(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && estimator.Follows(o, p) || r == model.MemoryRequest && p.Follow && !o.Replaced
}

// reduce drafts the highest amount that is proposed below the present one; nil if there is none.
func reduce(d *draft, o *model.Observed, p *model.Policy, proposals []model.Proposal) *draft {
	r := d.resource
	d.step = estimator.Shrinks(o, p, r).Step
	for i := range proposals {
		switch one := &proposals[i]; {
		case one.Resource != r, one.Source == boost.SourceRelease:
		case one.Value > o.Size.Steered(r):
			return nil
		case one.Less && one.Value > d.value:
			d.value, d.proven, d.reason, d.source = one.Value, one.Proven, one.Says, one.Source
		}
	}
	if d.value == 0 {
		return nil
	}
	d.raise(o.Size.Steered(r), proposals)
	if d.value, d.proven = round(r, d.value), round(r, d.proven); d.value >= o.Size.Steered(r) {
		return nil
	}
	if r == model.CPU {
		d.boostedFrom = boost.Base(o)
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
