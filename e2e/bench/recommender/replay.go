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

// ours adapts one of Metapilot's algorithms to the recommender interface.
type ours struct {
	c        *model.Container
	a        estimator.Algorithm
	before   [model.Resources]float64
	settings estimator.Settings
}

func newOurs(name string) *ours {
	o := newAuto(estimator.DefaultSettings())
	o.a, _ = estimator.Named(name)
	return o
}

func newAuto(settings estimator.Settings) *ours {
	a, _ := estimator.Named("auto")
	settings.SkipBacktest = true
	return &ours{c: model.NewContainer(), a: a, settings: settings}
}

func (o *ours) addSample(replica string, r model.Resource, p trace.Point) float64 {
	o.c.Add(p.At, r, model.Sample{Replica: replica, At: p.At, Amount: p.Amount})
	o.settings.Learn(o.c)
	return o.limit(r, p.At)
}

func (o *ours) addOOMKill(replica string, at time.Time, limit float64) float64 {
	o.c.OOM(at, model.Kill{Replica: replica, At: at, Limit: int64(limit)})
	return o.limit(model.Memory, at)
}

func (o *ours) limit(r model.Resource, now time.Time) float64 {
	got := o.a.Recommend(o.c, r)
	l := estimator.Limit(o.c, r, now, estimator.Published{Target: o.before[r]}, estimator.Bounds{}, got)
	o.before[r] = l.Target
	return l.Target
}

// singleReplica is the replica of a workload that has one.
const singleReplica = "pod-0"
