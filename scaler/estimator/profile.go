package estimator

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// CPUProfile sets the CPU request to the recommendation of the component's WorkloadProfile: at once if that is higher,
// and otherwise to the highest recommendation of a whole stabilization window.
func CPUProfile(o *model.Observed, p *model.Policy) model.Proposal {
	return byProfile(o, p, model.CPU)
}

// MemoryProfile does so for the memory limit: what is recommended of memory has to be there.
func MemoryProfile(o *model.Observed, p *model.Policy) model.Proposal {
	return byProfile(o, p, model.Memory)
}

func byProfile(o *model.Observed, p *model.Policy, r model.Resource) model.Proposal {
	have, known, target := o.Size.Amount(r), o.Profile.Of(r), raised(o, p, r)
	switch {
	case !p.Profile:
		return abstain(r, disabled("estimators.profile"))
	case have == 0 && r == model.MemoryRequest:
		return abstain(r, "the container has no memory request below its limit")
	case have == 0:
		return abstain(r, "the container has no request or limit for this resource")
	case o.Profile.Unknown != "":
		return abstain(r, o.Profile.Unknown)
	case known.Target == 0:
		return abstain(r, nothing(o, r))
	case target > have && premature(o, r) != "":
		return abstain(r, premature(o, r))
	case target > have && o.Profile.Problem(o.Now) == "":
		return more(o, p, r, target)
	}
	return less(o, p, r)
}

// raised returns the size that the profile raises a resource to; zero if it calls for no increase that is worth a change.
func raised(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	have, target := o.Size.Amount(r), wanted(o, p, r)
	worthwhile := up(have*(100+p.Tolerance), 100)
	switch {
	case have == 0 || target <= have:
		return 0
	case r == model.MemoryRequest && target*100 <= have*(100+requestMargin)/2: // half of the margin absorbs noise
		return 0
	case r == model.MemoryRequest: // it has to cover usage, and must not change at every new peak
		return o.Size.With(r, max(target, worthwhile), 0).Requests.Memory
	case requestOnly(o, r) && !packed(o, p, r) && peak(o.Pods, r) > have:
		return max(target, worthwhile)
	case target >= worthwhile, r == model.CPU && wholeCPU(target) >= worthwhile:
		return target
	}
	return 0
}

// more proposes a value that is above the current size.
func more(o *model.Observed, p *model.Policy, r model.Resource, value int64) model.Proposal {
	source, finding := "profile", "recommends"
	switch {
	case r == model.MemoryRequest:
		finding = "recommends, for the usage that recurs or lasts,"
	case packed(o, p, r):
		source, finding = model.SourcePacking, "recommends, for a packed node,"
	case Followed(o, p, r):
		finding = "expects the next hours to need"
	}
	return model.Proposal{
		Resource: r, Value: value, Proven: peak(o.Pods, r), Source: source, Signal: o.Profile.LastSample,
		Says: fmt.Sprintf("WorkloadProfile %s %s %s; the current size is %s",
			o.Profile.Name, finding, model.Short(r, wanted(o, p, r)), model.Short(r, o.Size.Amount(r))),
	}
}

// premature says why a recommendation above the present size is not followed; empty if it is.
func premature(o *model.Observed, r model.Resource) string {
	switch known := o.Profile.Of(r); {
	case known.History(o.Now) < starting:
		return fmt.Sprintf("WorkloadProfile %s has less than %s of history, and startup usage is not representative",
			o.Profile.Name, model.ShortDuration(starting))
	case r == model.Memory && killedByNode(o) && known.Peak*model.HeadroomPercent/100 <= o.Size.Amount(r):
		return fmt.Sprintf("WorkloadProfile %s includes an OOM kill caused by the node; actual usage fits the current size",
			o.Profile.Name)
	}
	return ""
}

// starting is until when a profile is not asked for more: kills and utilisation are answered all the same.
const starting = time.Hour

// less proposes less when the spell has lasted for the window, or says why not.
func less(o *model.Observed, p *model.Policy, r model.Resource) model.Proposal {
	spell, have, s := NextIdle(o, p, r), o.Size.Amount(r), ScaleDownRuleFor(o, p, r)
	since := spell.Since.UTC().Format(time.DateTime)
	switch why := MissingUsage(o); {
	case spell.Since.IsZero() && why != "":
		return abstain(r, why)
	case spell.Since.IsZero() && p.Probe && o.Probe.Failing:
		return abstain(r, o.Probe.Problem())
	case spell.Since.IsZero():
		return abstain(r, busy(o, r, s))
	case o.Now.Sub(spell.Since) < s.Window:
		return abstain(r, fmt.Sprintf("less than %d%% of the current size has been needed since %s; "+
			"scale-down starts after %s (%s)", s.Below, since, model.ShortDuration(s.Window), windowField(o, p, r)))
	}
	value := ScaleDownTarget(o, p, r, &spell)
	if value >= have {
		return abstain(r, "the current size is needed")
	}
	finding := "at most " + model.Short(r, spell.Highest) + " has been needed"
	if packed(o, p, r) {
		finding += " on a packed node"
	}
	return model.Proposal{
		Resource: r, Value: value, Proven: spell.Highest, Less: true, Source: "profile",
		Says: fmt.Sprintf("WorkloadProfile %s shows that %s since %s (%d%% of %s)",
			o.Profile.Name, finding, since, spell.Highest*100/have, model.Short(r, have)),
	}
}

// windowField names the policy field that sets the stabilization window of a resource.
func windowField(o *model.Observed, p *model.Policy, r model.Resource) string {
	if Followed(o, p, r) {
		return "follow.window"
	}
	return "scaleDown.window"
}

// ScaleDownTarget is what a resource is lowered to after a spell in which it was too large: no less than was recommended in it, and than is used now.
func ScaleDownTarget(o *model.Observed, p *model.Policy, r model.Resource, spell *model.Idle) int64 {
	switch {
	case r == model.Memory:
		aboveRequest := o.Size.Amount(model.MemoryRequest) * model.HeadroomPercent / 100 // the request has a rule of its own
		return max(spell.Highest, aboveRequest, roomy(o, p, r, p.Memory, p.MemoryTarget))
	case packed(o, p, r):
		return spell.Highest
	case r == model.MemoryRequest, Follows(o, p), p.CPU.Above == 0 && o.Size.Limits.CPU == 0:
		return max(spell.Highest, peak(o.Pods, r))
	}
	return max(spell.Highest, roomy(o, p, r, boost.UsageTrigger(o, p), p.CPUTarget))
}

// roomy is the least size for what is used and will be soon, and was not killed a moment ago: with less, the sources would call for more, and what was
// taken would come back at once.
func roomy(o *model.Observed, p *model.Policy, r model.Resource, source model.Utilization, target int64) int64 {
	used := peak(o.Pods, r)
	least := ample(used, source, target)
	for _, k := range o.Kills {
		if r == model.Memory && k.AtLimit() && o.Now.Sub(k.At) <= p.RepeatWithin {
			least = max(least, k.Limit+1)
		}
	}
	if source.Enabled && source.Projection > 0 {
		for i := range o.Pods {
			if usage := o.Pods[i].Usage; len(usage) > 0 {
				least = max(least, project(usage, source.Projection))
			}
		}
	}
	return least
}

// ample is the least size of which so much can be used that nobody calls for more.
func ample(used int64, source model.Utilization, target int64) int64 {
	least := max(used*model.HeadroomPercent/100, used*100/target)
	if source.Enabled {
		least = max(least, used*100/source.Above+1)
	}
	return least
}
