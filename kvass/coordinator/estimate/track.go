package estimate

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	// A tracked target is probed again when its hint has changed by the fraction hintChange, but not within
	// minIntervals scrape intervals of the last probe. It is always probed again after maxAge.
	hintChange   = 0.05
	minIntervals = 4
	maxAge       = 30 * time.Minute
	// queuedPerSlot bounds the waiting probes, so that those of new targets are not delayed for long.
	queuedPerSlot = 4
)

// measurement records the last probe of a tracked target.
type measurement struct {
	at   time.Time
	hint float64
}

// Kept returns the samples of a scrape after metric_relabel_configs, or a negative number if the shard does not know.
func Kept(t *discovery.Target, s *wire.Status) int64 {
	if s.Kept < 0 && len(t.Job.MetricRelabelConfigs) == 0 {
		return s.Samples
	}
	return s.Kept
}

// Track probes a target whose shard cannot report its size, if a probe is due. Call it in every pass. The hint is any
// figure that changes with the target's size, such as the series of its whole shard.
func (e *Estimator) Track(now time.Time, t *discovery.Target, hint int64) {
	e.lock.Lock()
	defer e.lock.Unlock()
	last := e.tracked[t.Series]
	age, changed := now.Sub(last.at), math.Abs(float64(hint)-last.hint) > hintChange*math.Abs(last.hint)
	due := age >= maxAge || changed && age >= minIntervals*t.Interval
	if !due || e.inFlight >= queuedPerSlot*e.options.AtOnce {
		return
	}
	e.tracked[t.Series] = measurement{now, float64(hint)}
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
