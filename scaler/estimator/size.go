package estimator

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// CPUBySize proposes the CPU that a component typically needs in a cluster of this scale.
func CPUBySize(o *model.Observed, p *model.Policy) model.Proposal { return bySize(o, p, model.CPU) }

// MemoryBySize is CPUBySize for memory.
func MemoryBySize(o *model.Observed, p *model.Policy) model.Proposal {
	return bySize(o, p, model.Memory)
}

// maxModelError is the error, in percent, above which the estimate learned from other tenants is ignored.
const maxModelError = 50

// bySize raises a component without usage history to what others need in clusters of the same scale, which avoids a
// series of OOM kills in a large cluster. While the profile is new it only sets a lower bound, and later it abstains.
func bySize(o *model.Observed, p *model.Policy, r model.Resource) model.Proposal {
	current, floor := o.Size.Amount(r), o.BySize.Floor.Of(r) // The floor comes from the size table.
	switch {
	case !p.BySize:
		return abstain(r, disabled("estimators.size"))
	case current == 0:
		return abstain(r, "the container has no request or limit for this resource")
	case o.BySize.Unknown != "":
		return abstain(r, o.BySize.Unknown)
	case floor == 0:
		return abstain(r, "the size table has no entry for this component and resource")
	case replacedByProfile(o, p, r):
		return abstain(r, "WorkloadProfile "+o.Profile.Name+" has enough history to replace the size table")
	}
	message := fmt.Sprintf("a cluster with %s needs at least %s (size table, %s)",
		o.Scale.Describe(), model.FormatAmount(r, floor), o.BySize.Row)
	if !lacksUsageHistory(o, p, r) {
		return model.Proposal{Resource: r, Value: floor, Floor: true, Says: message, Source: "size"}
	}
	value := floor
	if e := o.BySize.Fleet.Of(r); e.Amount > floor && e.Error <= maxModelError {
		value = e.Amount
		message = fmt.Sprintf("a cluster with %s needs %s, estimated from %d tenants (p90 error %d%%)",
			o.Scale.Describe(), model.FormatAmount(r, value), e.Tenants, e.Error)
	}
	if value <= current {
		return model.Proposal{Resource: r, Value: floor, Floor: true, Says: message, Source: "size"}
	}
	return model.Proposal{Resource: r, Value: value, Says: message, Source: "size", Signal: o.Scale.At}
}

// replacedByProfile reports whether the WorkloadProfile has enough history to replace the size table. For memory that
// takes a week, because a weekly peak above the limit would be an OOM kill.
func replacedByProfile(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return p.Profile && o.Profile.Problem(o.Now) == "" && o.Profile.HistoryProblem(r, o.Now, p.History) == "" &&
		(r == model.CPU || o.Now.Sub(o.Profile.Memory.Since) >= 7*24*time.Hour)
}

// lacksUsageHistory reports whether the component has no usable profile and has never been scaled down (Lowered).
func lacksUsageHistory(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return o.Lowered.At.IsZero() && (o.Profile.Unknown != "" || o.Profile.HistoryProblem(r, o.Now, p.History) != "")
}
