package plan

import "github.com/metapilot/metapilot/scaler/model"

// guardMode: Off decides nothing. A dry run passes, and is left out where it would act.
func guardMode(d *draft) model.Verdict {
	switch {
	case d.mode() != model.Off:
		return passed
	case !d.lowers():
		return hold("mode.up is Off; set it to Auto to allow scale-ups and restarts")
	case d.p.Down == model.Off:
		return hold("mode.down is Off; set it to Auto to allow scale-downs")
	}
	return hold("mode.up is Off, so a scale-down could not be rolled back; set mode.up to Auto")
}
