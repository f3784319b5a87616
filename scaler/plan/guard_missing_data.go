package plan

import (
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardMissingData: unknown is not zero, so nothing is restarted by choice while usage is not known, and nothing shrinks while the use of any pod is not
// known, or by a profile that is old, young or full of gaps; nor does the number of API servers while nobody knows which seats are taken.
func guardMissingData(d *draft) model.Verdict {
	why := ""
	switch {
	case d.decision == model.Restart && d.o.Metrics != "":
		why = "usage metrics are unavailable: " + d.o.Metrics
	case d.lowers():
		rests := d.resource
		if why = estimator.MissingUsage(d.o); why == "" && rests == model.Replicas {
			why, rests = estimator.MissingSeatMetrics(d.o), model.CPU
		}
		if why == "" {
			why = d.o.Profile.HistoryProblem(rests, d.o.Now, d.p.History)
		}
	}
	if why != "" {
		return hold(why)
	}
	return passed
}
