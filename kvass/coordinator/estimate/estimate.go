// Package estimate estimates the load of targets. In order of preference, it uses the size that a shard reported or a
// probe measured, the mean of similar targets, the job's 90th percentile, or a default. A probe is a single scrape by
// the coordinator. A failed probe never blocks a target.
package estimate

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/config"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/wire"
)

// Source is the origin of an estimate.
type Source string

// Sources.
const (
	Waiting Source = "waiting" // no estimate yet; a probe is running
	Shard   Source = "shard"   // reported by the shard that scrapes the target
	Class   Source = "class"   // the mean of similar targets
	Probe   Source = "probe"   // measured by a probe
	Job     Source = "job"     // the 90th percentile of the job's targets
	Default Source = "default" // Options.Default
)

// Options configure an Estimator.
type Options struct {
	AtOnce   int           // maximum concurrent probes
	Patience time.Duration // how long a new target may wait for a probe
	Body     int64         // maximum bytes that a probe reads
	Default  assign.Load   // for a target without any other estimate
	// Bytes enables estimates of scraped bytes. Shards do not report those, so targets of known size are probed too.
	Bytes bool
}

// Load is a target's estimated load and its origin.
type Load struct {
	assign.Load
	Source Source
}

// Estimator estimates loads. It is safe for concurrent use.
type Estimator struct {
	options Options
	prober  *prober
	changed chan struct{}

	lock    sync.Mutex
	known   map[wire.Key]Load // reported or probed, by Target.Series
	classes map[uint64]*class

	tracked  map[wire.Key]lastProbe // by series
	inFlight int                    // probes that Track has started
}

// class is the probe state of similar targets.
type class struct {
	since          time.Time // when it was first seen
	started        int       // probes
	finished       int       // probes, including failed ones
	bytesPerSample float64   // scraped bytes per sample after metric relabeling
}

const probesPerClass = 3

// ScrapeSeries is the number of series that Prometheus adds to each target, such as up and scrape_duration_seconds.
const ScrapeSeries = 5

// New returns an Estimator whose probes stop when ctx is canceled.
func New(ctx context.Context, log *slog.Logger, o Options) *Estimator {
	return &Estimator{
		options: o, prober: newProber(ctx, log, o), changed: make(chan struct{}, 1),
		known: map[wire.Key]Load{}, classes: map[uint64]*class{}, tracked: map[wire.Key]lastProbe{},
	}
}

// Changed signals that probes have finished.
func (e *Estimator) Changed() <-chan struct{} { return e.changed }

// Learn records the size that a shard reports. A target that is down keeps its last load, since it may recover.
func (e *Estimator) Learn(t *discovery.Target, s *wire.Status) {
	kept := Kept(t, s)
	if s.Health != wire.Up || kept < 0 {
		return
	}
	e.lock.Lock()
	defer e.lock.Unlock()
	series := float64(kept + ScrapeSeries)
	load := Load{assign.Load{Series: series, Samples: series / t.Interval.Seconds()}, Shard}
	if c := e.classes[t.Class]; c != nil {
		load.Bytes = load.Samples * c.bytesPerSample
	}
	e.known[t.Series] = load
}

// Loads returns an estimate for each target, and starts probes as needed.
func (e *Estimator) Loads(now time.Time, targets []discovery.Target) []Load {
	e.lock.Lock()
	defer e.lock.Unlock()
	loads := make([]Load, len(targets))
	var unknown []int
	for i := range targets {
		var ok bool
		loads[i], ok = e.known[targets[i].Series]
		if !ok {
			unknown = append(unknown, i)
		} else if e.options.Bytes {
			e.probeClass(now, &targets[i])
		}
	}
	if len(unknown) > 0 {
		stats := newLoadStats(targets, loads)
		for _, i := range unknown {
			loads[i] = e.estimate(now, &targets[i], stats)
		}
	}
	e.prune(targets)
	return loads
}

// estimate handles a target whose own size is unknown.
func (e *Estimator) estimate(now time.Time, t *discovery.Target, stats *loadStats) Load {
	if load, ok := stats.classMean(t); ok {
		return Load{load, Class}
	}
	c := e.probeClass(now, t)
	if c.finished < c.started && now.Sub(c.since) < e.options.Patience {
		return Load{Source: Waiting}
	}
	if load, ok := stats.jobP90(t.Job); ok {
		return Load{load, Job}
	}
	return Load{e.options.Default, Default}
}

// probeClass probes the target, unless its class has had enough probes.
func (e *Estimator) probeClass(now time.Time, t *discovery.Target) *class {
	c := e.classes[t.Class]
	if c == nil {
		c = &class{since: now}
		e.classes[t.Class] = c
	}
	if c.started < probesPerClass {
		c.started++
		e.prober.start(t, func(load Load, ok bool) { e.recordProbe(t, c, load, ok) })
	}
	return c
}

func (e *Estimator) recordProbe(t *discovery.Target, c *class, load Load, ok bool) {
	e.lock.Lock()
	defer e.lock.Unlock()
	c.finished++
	if _, known := e.known[t.Series]; ok && !known {
		e.known[t.Series] = load
	}
	if ok && load.Samples > 0 {
		c.bytesPerSample = load.Bytes / load.Samples
	}
	e.notify()
}

func (e *Estimator) notify() {
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// prune drops the data of removed targets once they outnumber the current ones.
func (e *Estimator) prune(targets []discovery.Target) {
	if max(len(e.known), len(e.tracked), len(e.classes)) <= 2*len(targets)+1000 {
		return
	}
	kept := make(map[wire.Key]Load, len(targets))
	classInUse := map[uint64]bool{}
	for i := range targets {
		classInUse[targets[i].Class] = true
		if load, ok := e.known[targets[i].Series]; ok {
			kept[targets[i].Series] = load
		}
	}
	e.known = kept
	maps.DeleteFunc(e.classes, func(id uint64, _ *class) bool { return !classInUse[id] })
	maps.DeleteFunc(e.tracked, func(series wire.Key, _ lastProbe) bool { return kept[series].Source == "" })
}

// loadStats aggregates the known loads by class and by job.
type loadStats struct {
	classes map[uint64]*loadSum
	jobs    map[*config.ScrapeConfig][]assign.Load
}

type loadSum struct {
	assign.Load
	n float64
}

func newLoadStats(targets []discovery.Target, loads []Load) *loadStats {
	stats := &loadStats{map[uint64]*loadSum{}, map[*config.ScrapeConfig][]assign.Load{}}
	for i := range targets {
		if loads[i].Source == "" {
			continue
		}
		s := stats.classes[targets[i].Class]
		if s == nil {
			s = &loadSum{}
			stats.classes[targets[i].Class] = s
		}
		s.n++
		s.Series += loads[i].Series
		s.Samples += loads[i].Samples
		s.Bytes += loads[i].Bytes
		stats.jobs[targets[i].Job] = append(stats.jobs[targets[i].Job], loads[i].Load)
	}
	for _, all := range stats.jobs {
		slices.SortFunc(all, func(a, b assign.Load) int { return int(a.Series - b.Series) })
	}
	return stats
}

func (stats *loadStats) classMean(t *discovery.Target) (assign.Load, bool) {
	s := stats.classes[t.Class]
	if s == nil {
		return assign.Load{}, false
	}
	return assign.Load{Series: s.Series / s.n, Samples: s.Samples / s.n, Bytes: s.Bytes / s.n}, true
}

// jobP90 is a cautious estimate for a target that is unlike the job's known ones.
func (stats *loadStats) jobP90(c *config.ScrapeConfig) (assign.Load, bool) {
	all := stats.jobs[c]
	if len(all) == 0 {
		return assign.Load{}, false
	}
	return all[len(all)*9/10], true
}
