package estimate

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	// A tracked target is probed again when its sizeHint has changed by the fraction minHintChange, but not within
	// minIntervals scrape intervals of the last probe. It is always probed again after maxAge.
	minHintChange = 0.05
	minIntervals  = 4
	maxAge        = 30 * time.Minute
	// queuedPerSlot bounds the waiting probes, so that those of new targets are not delayed for long.
	queuedPerSlot = 4
)

type lastProbe struct {
	at       time.Time
	sizeHint float64
}

// Kept returns the samples of a scrape after metric_relabel_configs, or a negative number if the shard does not know.
func Kept(t *discovery.Target, s *wire.Status) int64 {
	if s.Kept < 0 && len(t.Job.MetricRelabelConfigs) == 0 {
		return s.Samples
	}
	return s.Kept
}

// Track probes a target whose shard cannot report its size, if a probe is due. Call it in every pass. sizeHint is any
// figure that changes with the target's size, such as the series of its whole shard.
func (e *Estimator) Track(now time.Time, t *discovery.Target, sizeHint int64) {
	e.lock.Lock()
	defer e.lock.Unlock()
	last := e.tracked[t.Series]
	age, changed := now.Sub(last.at), math.Abs(float64(sizeHint)-last.sizeHint) > minHintChange*math.Abs(last.sizeHint)
	due := age >= maxAge || changed && age >= minIntervals*t.Interval
	if !due || e.inFlight >= queuedPerSlot*e.options.AtOnce { // AtOnce is the limit of concurrent probes.
		return
	}
	e.tracked[t.Series] = lastProbe{now, float64(sizeHint)}
	e.inFlight++
	e.prober.start(t, func(load Load, ok bool) {
		e.lock.Lock()
		defer e.lock.Unlock()
		if ok {
			e.known[t.Series] = load
		}
		e.inFlight--
		if e.inFlight == 0 {
			e.notify()
		}
	})
}
