package plan

import (
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardWatch: the next step down waits until the one before it was watched for long enough.
func guardWatch(d *draft) model.Verdict {
	if !d.lowers() {
		return passed
	}
	until, watched := estimator.Watched(d.o, d.p)
	last := d.o.Shrunk // its record is gone or was not seen yet
	if end := last.Add(d.p.Watch); !watched && !last.IsZero() && d.o.Now.Before(end) {
		until, watched = end, true
	}
	if !watched {
		return passed
	}
	return model.Verdict{Held: true, Until: until, Says: "the previous scale-down is still in its " +
		model.ShortDuration(d.p.Watch) + " observation period (scaleDown.watch)"}
}
