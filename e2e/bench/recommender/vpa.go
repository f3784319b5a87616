package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/model"
)

// theirs adapts VPA to the recommender interface.
type theirs struct{ *vpa.Recommender }

func newVPA() theirs { return theirs{vpa.New(vpa.Default)} }

func (v theirs) addSample(replica string, r model.Resource, p trace.Point) float64 {
	v.See(replica, r, p.At, p.Amount)
	return v.Recommended()[r].Target
}

func (v theirs) addOOMKill(replica string, at time.Time, limit float64) float64 {
	v.Killed(replica, at, limit)
	return v.Recommended()[model.Memory].Target
}
