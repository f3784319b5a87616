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

// guardFreeze blocks changes during a change freeze. Urgent changes, in-place memory increases and CPU increases under
// the follow policy (whose request would stay at its night-time low) are blocked only by a freeze that also covers
// emergencies. An invalid freeze blocks only scale-downs and restarts.
func guardFreeze(d *draft) model.Verdict {
	freeze, wait := &d.obs.Freeze, d.obs.Freeze.Choices // Choices is the freeze of routine changes.
	memory := d.resource == model.Memory || d.resource == model.MemoryRequest
	inPlace := memory && !d.obs.Replaced || d.resource == model.CPU && estimator.CPUFollowsLoad(d.obs, d.policy)
	if d.immediate() || d.decision == model.Up && inPlace {
		wait = freeze.Rescues // the freeze that also covers emergencies
	}
	switch {
	case wait.Says != "": // A freeze is in effect, and Says is its message.
		return model.Verdict{Held: true, Says: wait.Says, Until: wait.Until}
	case freeze.Doubt != "" && (d.isScaleDown() || d.decision == model.Restart): // Doubt is why a freeze is invalid.
		return block(freeze.Doubt)
	}
	return passed
}
