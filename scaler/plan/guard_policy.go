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
	case d.p.Down == model.Off:
		return block("mode.down is Off; set it to Auto to allow scale-downs")
	}
	return block("mode.up is Off, so a scale-down could not be rolled back; set mode.up to Auto")
}

// guardPause blocks all changes during spec.pause.
func guardPause(d *draft) model.Verdict {
	if !d.p.IsPaused(d.o.Now) {
		return passed
	}
	return model.Verdict{Held: true, Until: d.p.PausedUntil,
		Says: "autoscaling is paused: " + d.p.Paused + "; remove spec.pause to resume"}
}

// guardFreeze enforces change freezes. Unless a freeze includes rescues, it lets through urgent changes, in-place
// memory increases, and CPU increases under follow, which would otherwise be stuck at the night's level. An invalid
// freeze blocks only scale-downs and restarts.
func guardFreeze(d *draft) model.Verdict {
	f, wait := &d.o.Freeze, d.o.Freeze.Choices
	memory := d.resource == model.Memory || d.resource == model.MemoryRequest
	inPlace := memory && !d.o.Replaced || d.resource == model.CPU && estimator.Follows(d.o, d.p)
	if d.immediate() || d.decision == model.Up && inPlace {
		wait = f.Rescues
	}
	switch {
	case wait.Says != "":
		return model.Verdict{Held: true, Says: wait.Says, Until: wait.Until}
	case f.Doubt != "" && (d.isScaleDown() || d.decision == model.Restart):
		return block(f.Doubt)
	}
	return passed
}
