package kubelets

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// container holds the throttling and memory reclaim data of one container.
type container struct {
	lastCFS    cfsCounters
	throttling []model.Throttle
	lastUsed   time.Time
	memory     reclaimTracker

	hasCPULimit bool
	queriedAt   time.Time // time of the last sample from Prometheus; zero while the kubelet is scraped directly
}

// addScrape records the container's CPU counters and memory sample from one scrape. Either may be missing.
func (c *container) addScrape(counters cfsCounters, sample *memorySample, at time.Time) {
	if counters.periods > 0 {
		c.addCFSCounters(counters)
	}
	if sample != nil {
		c.memory.add(*sample, at)
	}
}

// cfsCounters are a container's total and throttled CFS periods.
type cfsCounters struct {
	at                 time.Time
	periods, throttled float64
}

// Unchanged counters can mean that cAdvisor has not refreshed them. They count as idle only after minIdleWindow.
const (
	minIdleWindow = time.Minute
	maxRateWindow = 15 * time.Minute
)

// addCFSCounters appends the throttling since the previous counters.
func (c *container) addCFSCounters(counters cfsCounters) {
	over := counters.at.Sub(c.lastCFS.at)
	newPeriods, newThrottled := counters.periods-c.lastCFS.periods, counters.throttled-c.lastCFS.throttled
	switch {
	case c.lastCFS.at.IsZero() || over > maxRateWindow || newPeriods < 0 || newThrottled < 0 || newThrottled > newPeriods:
		c.lastCFS = counters // There is no recent baseline, or the container restarted.
		return
	case newPeriods == 0 && over < minIdleWindow:
		return
	}
	sample := model.Throttle{At: counters.at, Over: over}
	if newPeriods > 0 {
		sample.Percent = int64(newThrottled * 100 / newPeriods)
	}
	c.lastCFS = counters
	if len(c.throttling) == maxSamples {
		c.throttling = append(c.throttling[:0:0], c.throttling[1:]...)
	}
	c.throttling = append(c.throttling, sample)
}

// throttled reports whether the latest sample shows throttling.
func (c *container) throttled() bool {
	n := len(c.throttling)
	return n > 0 && c.throttling[n-1].Percent > 0
}
