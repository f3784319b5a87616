package calendar

import (
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Wrong tells what is wrong with the windows of a ScalingPolicy: they cannot be read, never come, or never end. It is empty if nothing is.
func (c *Calendar) Wrong(p *v1alpha1.ScalingPolicy, now time.Time) string {
	var all []string
	for i := range p.Spec.Freezes {
		f := &p.Spec.Freezes[i]
		switch state := c.At(Window(f), now); {
		case state.Wrong != "":
			all = append(all, fmt.Sprintf("spec.freezes[%d]: %s", i, state.Wrong))
		case state.Endless:
			all = append(all, fmt.Sprintf("spec.freezes[%d]: the freeze never ends, "+
				"because %q fires again within its duration of %s; shorten the duration, or use spec.pause",
				i, f.Schedule, policy.Short(f.Duration.Duration)))
		}
	}
	return strings.Join(append(all, c.Unread(p.Spec.Maintenance, now)...), "; ")
}

// Unread tells of maintenance windows which ones are never open, and what to write instead.
func (c *Calendar) Unread(windows []v1alpha1.MaintenanceWindow, now time.Time) (all []string) {
	for i := range windows {
		if wrong := c.At(windows[i], now).Wrong; wrong != "" {
			all = append(all, fmt.Sprintf("spec.maintenance[%d]: %s", i, wrong))
		}
	}
	return all
}
