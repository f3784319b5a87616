package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

// recommender is an algorithm under test. It takes a sample and returns a request, or 0 if it has none.
type recommender interface {
	addSample(replica string, r model.Resource, p trace.Point) float64
	addOOMKill(replica string, at time.Time, limit float64) float64
}

// metapilotRecommender adapts one of Metapilot's algorithms to the recommender interface.
type metapilotRecommender struct {
	container  *model.Container
	algorithm  estimator.Algorithm
	lastTarget [model.Resources]float64
	settings   estimator.Settings
}

func newMetapilot(name string) *metapilotRecommender {
	o := newAuto(estimator.DefaultSettings())
	o.algorithm, _ = estimator.Named(name)
	return o
}

func newAuto(settings estimator.Settings) *metapilotRecommender {
	algorithm, _ := estimator.Named("auto")
	settings.SkipBacktest = true
	return &metapilotRecommender{container: model.NewContainer(), algorithm: algorithm, settings: settings}
}

func (o *metapilotRecommender) addSample(replica string, r model.Resource, p trace.Point) float64 {
	o.container.Add(p.At, r, model.Sample{Replica: replica, At: p.At, Amount: p.Amount})
	o.settings.Learn(o.container)
	return o.limit(r, p.At)
}

func (o *metapilotRecommender) addOOMKill(replica string, at time.Time, limit float64) float64 {
	o.container.OOM(at, model.Kill{Replica: replica, At: at, Limit: int64(limit)})
	return o.limit(model.Memory, at)
}

// limit returns the algorithm's recommendation as the recommender would publish it, given the previous one.
func (o *metapilotRecommender) limit(r model.Resource, now time.Time) float64 {
	got := o.algorithm.Recommend(o.container, r)
	l := estimator.Limit(o.container, r, now, estimator.Published{Target: o.lastTarget[r]}, estimator.Bounds{}, got)
	o.lastTarget[r] = l.Target
	return l.Target
}

// singleReplica is the pod name that is used for workloads with one replica.
const singleReplica = "pod-0"
