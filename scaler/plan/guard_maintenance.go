package plan

import "github.com/metapilot/metapilot/scaler/model"

// guardMaintenance restricts memory scale-downs of quorum members to maintenance windows, because a wrong one could get
// all members OOM-killed at once.
func guardMaintenance(d *draft) model.Verdict {
	w := &d.obs.Windows
	rule := d.obs.Component + " memory is only scaled down in a maintenance window"
	switch {
	case d.decision != model.Down || !d.obs.Quorum || d.resource != model.Memory || w.Open:
		return passed
	case w.Says != "": // The windows are missing or invalid.
		return block(rule + ": " + w.Says)
	}
	return model.Verdict{Held: true, Says: rule + " (spec.maintenance)", Until: w.Next}
}
