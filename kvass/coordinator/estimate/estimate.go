// Package estimate says what a target will cost a shard, before any has scraped it.
//
// It owns guesses, and the few scrapes that they rest on: what shards told of the target, else what others of its class cost, else a probe, else the job's
// 90th percentile, else a default. It never keeps a target from being scraped: one that does not answer a probe has to show up=0.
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

// Source of an estimate, from the best to the worst.
type Source string

// Sources.
const (
	Waiting Source = "waiting" // a probe is on its way, and worth a moment's patience
	Shard   Source = "shard"
	Class   Source = "class"
	Probe   Source = "probe"
	Job     Source = "job"
	Default Source = "default"
)

// Options of estimates.
type Options struct {
	AtOnce   int           // probes
	Patience time.Duration // for which a new target may wait for a probe
	Body     int64         // of a probe, in bytes; a larger one counts as far as it was read
	Default  assign.Load   // of a target of which nothing is known
	// Bytes says that they matter, because shards have a cap of them: no shard tells them, so that targets which shards know are probed, too.
	Bytes bool
}

// Load of a target, and how it is known.
type Load struct {
	assign.Load
	Source Source
}

// Estimator of loads.
type Estimator struct {
	options Options
	prober  *prober
	changed chan struct{}

	lock    sync.Mutex
	known   map[wire.Key]Load // by series: told by a shard, or found by a probe
	classes map[uint64]*class

	tracked  map[wire.Key]measurement // by series
	inFlight int                      // probes that Track has started
}

// class of targets that are alike.
type class struct {
	since     time.Time // when it was first asked about
	asked     int       // probes that were started
	answered  int       // and ended, well or not
	perSample float64   // bytes that came for each that was kept, by probes
}

// each class is probed so often: one target may be odd, and more tell little.
const probes = 3

// Own is how many series Prometheus adds to each target: up, scrape_duration_seconds, scrape_samples_scraped, scrape_samples_post_metric_relabeling and
// scrape_series_added.
const Own = 5

// New estimator. Its probes end with the context.
func New(ctx context.Context, log *slog.Logger, o Options) *Estimator {
	return &Estimator{
		options: o, prober: newProber(ctx, log, o), changed: make(chan struct{}, 1),
		known: map[wire.Key]Load{}, classes: map[uint64]*class{}, tracked: map[wire.Key]measurement{},
	}
}

// Changed is sent to when probes have told something.
func (e *Estimator) Changed() <-chan struct{} { return e.changed }

// Learn what a shard tells of a target. One that is down has the load that it had: it may be back at any time.
func (e *Estimator) Learn(t *discovery.Target, s *wire.Status) {
	kept := Kept(t, s)
	if s.Health != wire.Up || kept < 0 {
		return
	}
	e.lock.Lock()
	defer e.lock.Unlock()
	series := float64(kept + Own)
	load := Load{assign.Load{Series: series, Samples: series / t.Interval.Seconds()}, Shard}
	if c := e.classes[t.Class]; c != nil {
		load.Bytes = load.Samples * c.perSample
	}
	e.known[t.Series] = load
}

// Loads of all targets, by place.
func (e *Estimator) Loads(now time.Time, targets []discovery.Target) []Load {
	e.lock.Lock()
	defer e.lock.Unlock()
	loads := make([]Load, len(targets))
	var unknown []int
	for i := range targets {
		var ok bool
		if loads[i], ok = e.known[targets[i].Series]; !ok {
			unknown = append(unknown, i)
		} else if e.options.Bytes {
			e.sample(now, &targets[i])
		}
	}
	if len(unknown) > 0 {
		g := guess(targets, loads)
		for _, i := range unknown {
			loads[i] = e.estimate(now, &targets[i], g)
		}
	}
	e.forget(targets)
	return loads
}

// estimate a target of which neither shards nor probes have told.
func (e *Estimator) estimate(now time.Time, t *discovery.Target, g *guesses) Load {
	if load, ok := g.class(t); ok {
		return Load{load, Class}
	}
	c := e.sample(now, t)
	if c.answered < c.asked && now.Sub(c.since) < e.options.Patience {
		return Load{Source: Waiting}
	}
	if load, ok := g.job(t.Job); ok {
		return Load{load, Job}
	}
	return Load{e.options.Default, Default}
}

// sample a class by a target of it, unless it was probed often enough.
func (e *Estimator) sample(now time.Time, t *discovery.Target) *class {
	c := e.classes[t.Class]
	if c == nil {
		c = &class{since: now}
		e.classes[t.Class] = c
	}
	if c.asked < probes {
		c.asked++
		e.prober.ask(t, func(found Load, ok bool) { e.found(t, found, ok) })
	}
	return c
}

func (e *Estimator) found(t *discovery.Target, found Load, ok bool) {
	e.lock.Lock()
	defer e.lock.Unlock()
	c := e.classes[t.Class]
	c.answered++
	if _, told := e.known[t.Series]; ok && !told {
		e.known[t.Series] = found
	}
	if ok && found.Samples > 0 {
		c.perSample = found.Bytes / found.Samples
	}
	e.notify()
}

func (e *Estimator) notify() {
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// forget what is known of targets that are long gone, now and then.
func (e *Estimator) forget(targets []discovery.Target) {
	if max(len(e.known), len(e.tracked)) <= 2*len(targets)+1000 {
		return
	}
	kept := make(map[wire.Key]Load, len(targets))
	for i := range targets {
		if load, ok := e.known[targets[i].Series]; ok {
			kept[targets[i].Series] = load
		}
	}
	e.known = kept
	maps.DeleteFunc(e.tracked, func(series wire.Key, _ measurement) bool { return kept[series].Source == "" })
}

// guesses by what is known of others.
type guesses struct {
	classes map[uint64]*sum
	jobs    map[*config.ScrapeConfig][]assign.Load
}

type sum struct {
	assign.Load
	n float64
}

func guess(targets []discovery.Target, loads []Load) *guesses {
	g := &guesses{map[uint64]*sum{}, map[*config.ScrapeConfig][]assign.Load{}}
	for i := range targets {
		if loads[i].Source == "" {
			continue
		}
		s := g.classes[targets[i].Class]
		if s == nil {
			s = &sum{}
			g.classes[targets[i].Class] = s
		}
		s.n++
		s.Series += loads[i].Series
		s.Samples += loads[i].Samples
		s.Bytes += loads[i].Bytes
		g.jobs[targets[i].Job] = append(g.jobs[targets[i].Job], loads[i].Load)
	}
	for _, all := range g.jobs {
		slices.SortFunc(all, func(a, b assign.Load) int { return int(a.Series - b.Series) })
	}
	return g
}

// class gives the mean: over many new targets it is right, although not for each.
func (g *guesses) class(t *discovery.Target) (assign.Load, bool) {
	s := g.classes[t.Class]
	if s == nil {
		return assign.Load{}, false
	}
	return assign.Load{Series: s.Series / s.n, Samples: s.Samples / s.n, Bytes: s.Bytes / s.n}, true
}

// job gives the 90th percentile: the target is of another kind than those that are known, so caution costs little.
func (g *guesses) job(c *config.ScrapeConfig) (assign.Load, bool) {
	all := g.jobs[c]
	if len(all) == 0 {
		return assign.Load{}, false
	}
	return all[len(all)*9/10], true
}
