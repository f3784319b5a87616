package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/model"
)

// vpaRecommender adapts VPA to the recommender interface.
type vpaRecommender struct{ *vpa.Recommender }

func newVPA() vpaRecommender { return vpaRecommender{vpa.New(vpa.Default)} }

func (v vpaRecommender) addSample(replica string, r model.Resource, p trace.Point) float64 {
	v.AddSample(replica, r, p.At, p.Amount)
	return v.Recommended()[r].Target
}

func (v vpaRecommender) addOOMKill(replica string, at time.Time, limit float64) float64 {
	v.RecordOOMKill(replica, at, limit)
	return v.Recommended()[model.Memory].Target
}
