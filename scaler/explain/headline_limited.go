package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/boost"
)

// cappedValidity is how long a capped scale-up is reported. A size that has lasted a day is evidently enough.
const cappedValidity = 24 * time.Hour

// scaleUpCapped finds a component whose last resize was a scale-up that a quota, a LimitRange or a node cut short.
func (e *Explanation) scaleUpCapped(c *v1alpha1.ScaledComponent) *Headline {
	r := e.lastChange(c)
	if r == nil || r.Spec.Decision != v1alpha1.DecisionUp || e.Now.Sub(r.Spec.DecidedAt.Time) > cappedValidity {
		return nil
	}
	if r.Spec.Source == boost.SourceStartup { // it never takes all that is free
		return nil
	}
	for _, v := range slices.Backward(r.Spec.Guards) {
		if !v.Held && v.Says != "" && (v.Guard == "admission" || v.Guard == "node-capacity") {
			return &Headline{
				Summary: fmt.Sprintf("Scale-up limited %s ago: %s, by guard %s", FormatAge(r.Spec.DecidedAt.Time, e.Now), c.Name, v.Guard),
				Reason:  v.Says,
				Remedy:  "before it needs more, " + GuardRemedy(v.Guard),
			}
		}
	}
	return nil
}

// requestIsQueued reports whether only a larger memory request waits for the fleet's budget. That ends by itself, and
// can apply to a whole fleet at once.
func requestIsQueued(c *v1alpha1.ScaledComponent) bool {
	if c.Held == nil || c.Held.Guard != "fleet-budget" {
		return false
	}
	others := c.Held.Wants
	others.Requests.Memory = nil
	return exceedsSize(c.Held.Wants, c.Size) && !exceedsSize(others, c.Size)
}

func (e *Explanation) requestQueued(c *v1alpha1.ScaledComponent) *Headline {
	if !requestIsQueued(c) {
		return nil
	}
	return e.blocked("Larger memory request", c)
}
