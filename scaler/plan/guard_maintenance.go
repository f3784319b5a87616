package plan

import "github.com/metapilot/metapilot/scaler/model"

// guardMaintenance restricts memory scale-downs of quorum members to maintenance windows, because a wrong one could get
// all members OOM-killed at once.
func guardMaintenance(d *draft) model.Verdict {
	windows := &d.obs.Windows
	rule := d.obs.Component + " memory is only scaled down in a maintenance window"
	switch {
	case d.decision != model.Down || !d.obs.Quorum || d.resource != model.Memory || windows.Open:
		return passed
	case windows.Says != "": // The windows are missing or invalid.
		return block(rule + ": " + windows.Says)
	}
	return model.Verdict{Held: true, Says: rule + " (spec.maintenance)", Until: windows.Next}
}
