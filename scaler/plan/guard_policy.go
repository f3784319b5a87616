package plan

import (
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardMode blocks changes whose mode is Off. A dry run passes all guards like a real change.
func guardMode(d *draft) model.Verdict {
	switch {
	case d.mode() != model.Off:
		return passed
	case !d.isScaleDown():
		return block("mode.up is Off; set it to Auto to allow scale-ups and restarts")
	case d.policy.Down == model.Off:
		return block("mode.down is Off; set it to Auto to allow scale-downs")
	}
	return block("mode.up is Off, so a scale-down could not be rolled back; set mode.up to Auto")
}

// guardPause blocks all changes during spec.pause.
func guardPause(d *draft) model.Verdict {
	if !d.policy.IsPaused(d.obs.Now) {
		return passed
	}
	return model.Verdict{Held: true, Until: d.policy.PausedUntil,
		Says: "autoscaling is paused: " + d.policy.Paused + "; remove spec.pause to resume"}
}

// guardFreeze blocks changes during a change freeze. Some pass unless the freeze also covers emergencies: urgent
// changes, in-place memory increases, and increases of a CPU request that tracks the daily load, which would otherwise
// stay at its night-time low. A freeze with an invalid schedule blocks only scale-downs and restarts.
func guardFreeze(d *draft) model.Verdict {
	freeze, invalidReason := d.obs.Freeze.Choices, d.obs.Freeze.Doubt // Choices is the freeze of routine changes.
	memory := d.resource == model.Memory || d.resource == model.MemoryRequest
	inPlace := memory && !d.obs.Replaced || d.resource == model.CPU && estimator.CPUFollowsLoad(d.obs, d.policy)
	if d.isUrgentOrPrecaution() || d.decision == model.Up && inPlace {
		freeze = d.obs.Freeze.Rescues // the freeze that also covers emergencies
	}
	switch {
	case freeze.Says != "": // A freeze is in effect, and Says is its message.
		return model.Verdict{Held: true, Says: freeze.Says, Until: freeze.Until}
	case invalidReason != "" && (d.isScaleDown() || d.decision == model.Restart):
		return block(invalidReason)
	}
	return passed
}
