package calendar

import (
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/policy"
)

// PolicyProblems describes a ScalingPolicy's windows that are invalid, never open or never end, or returns "".
func (c *Calendar) PolicyProblems(p *v1alpha1.ScalingPolicy, now time.Time) string {
	var all []string
	for i := range p.Spec.Freezes {
		f := &p.Spec.Freezes[i]
		switch state := c.At(Window(f), now); {
		case state.Wrong != "": // Wrong is the validation error.
			all = append(all, fmt.Sprintf("spec.freezes[%d]: %s", i, state.Wrong))
		case state.Endless:
			all = append(all, fmt.Sprintf("spec.freezes[%d]: the freeze never ends, "+
				"because %q fires again within its duration of %s; shorten the duration, or use spec.pause",
				i, f.Schedule, policy.Short(f.Duration.Duration)))
		}
	}
	return strings.Join(append(all, c.WindowProblems(p.Spec.Maintenance, now)...), "; ")
}

// WindowProblems describes the maintenance windows that can never open, each with a remedy.
func (c *Calendar) WindowProblems(windows []v1alpha1.MaintenanceWindow, now time.Time) (all []string) {
	for i := range windows {
		if problem := c.At(windows[i], now).Wrong; problem != "" {
			all = append(all, fmt.Sprintf("spec.maintenance[%d]: %s", i, problem))
		}
	}
	return all
}
