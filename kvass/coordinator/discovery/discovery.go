// Package discovery knows which targets the user's configuration has now.
//
// It owns the service discovery of all shards: Prometheus's own, run once, with the jobs' relabel_configs applied, and the doubts about what it says. It never
// scrapes, and does not know who does.
package discovery

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/targetgroup"

	"github.com/metapilot/metapilot/kvass/wire"
)

// Set is what is to be scraped. It is never changed.
type Set struct {
	Targets []Target // by key; no two have the same
	Jobs    []Job    // by name

	series, timed places
}

// Successor is the place of the target that a shard has by a key that is not there: its job was edited. -1 if there is none, or if the shard does not tell what stays.
func (s *Set) Successor(told *wire.Status) int {
	if told.Lasting != 0 {
		return s.series.find(told.Lasting, s.Targets, func(t *Target) wire.Key { return t.Series })
	}
	return s.timed.find(told.Series, s.Targets, func(t *Target) wire.Key { return t.timed })
}

// places of targets by another key than theirs; made when somebody asks.
type places struct {
	once sync.Once
	at   map[wire.Key]int32
}

func (p *places) find(key wire.Key, targets []Target, of func(*Target) wire.Key) int {
	if key == 0 {
		return -1
	}
	p.once.Do(func() {
		p.at = make(map[wire.Key]int32, len(targets))
		for i := range targets {
			p.at[of(&targets[i])] = int32(i)
		}
	})
	if at, ok := p.at[key]; ok {
		return int(at)
	}
	return -1
}

// Silent tells whether there may be targets that are not known yet.
func (s *Set) Silent() bool {
	return slices.ContainsFunc(s.Jobs, func(j Job) bool { return j.Silent > 0 })
}

// SilentOn tells whether a job may have targets that are not known yet. Without a name it may be any.
func (s *Set) SilentOn(job string) bool {
	if job == "" {
		return s.Silent()
	}
	i, ok := slices.BinarySearchFunc(s.Jobs, job, func(j Job, name string) int { return strings.Compare(j.Name, name) })
	return ok && s.Jobs[i].Silent > 0
}

// same tells whether two sets ask for the same: a key holds all that shards are told of a target. Providers often send again what they have said, and a plan that is made for that
// lets the next change wait.
func (s *Set) same(before *Set) bool {
	return slices.Equal(s.Jobs, before.Jobs) && slices.EqualFunc(s.Targets, before.Targets, func(a, b Target) bool { return a.Key == b.Key && a.Job == b.Job })
}

// Discovery finds targets.
type Discovery struct {
	manager *discovery.Manager
	hold    Hold
	changed chan struct{}
	set     atomic.Pointer[Set]

	lock   sync.Mutex
	jobs   map[string]*job
	reader *reader
}

// pace is how long changes may be collected before they are told. That of Prometheus is 5 s; a target should be on its way to a shard after 2 s.
const pace = 500 * time.Millisecond

// New finds nothing before Apply and Run.
func New(ctx context.Context, log *slog.Logger, registry prometheus.Registerer, hold Hold) (*Discovery, error) {
	metrics, err := discovery.CreateAndRegisterSDMetrics(registry)
	if err != nil {
		return nil, err
	}
	manager := discovery.NewManager(ctx, log, registry, metrics, discovery.Updatert(pace))
	if manager == nil {
		return nil, errors.New("failed to start service discovery; see the log for the cause")
	}
	d := &Discovery{manager: manager, hold: hold, changed: make(chan struct{}, 1), jobs: map[string]*job{}, reader: newReader()}
	d.set.Store(&Set{})
	return d, nil
}

// Apply a configuration. Providers that stay go on, and so do the targets of jobs that stay.
func (d *Discovery) Apply(jobs []*config.ScrapeConfig) error {
	wanted := make(map[string]discovery.Configs, len(jobs))
	for _, c := range jobs {
		wanted[c.JobName] = make(discovery.Configs, len(c.ServiceDiscoveryConfigs))
		for i, sd := range c.ServiceDiscoveryConfigs {
			wanted[c.JobName][i] = provider{sd}
		}
	}
	d.edit(jobs)
	return d.manager.ApplyConfig(wanted)
}

func (d *Discovery) edit(jobs []*config.ScrapeConfig) {
	d.lock.Lock()
	defer d.lock.Unlock()
	had := d.jobs
	d.jobs = make(map[string]*job, len(jobs))
	for _, c := range jobs {
		j := had[c.JobName]
		if j == nil {
			j = &job{}
		}
		j.edit(time.Now(), c)
		d.jobs[c.JobName] = j
	}
	d.publish()
}

// Run until the context ends.
func (d *Discovery) Run(ctx context.Context) {
	go func() { _ = d.manager.Run() }() // its error is that of the context
	tick := time.NewTicker(time.Second) // what is held is let go by time
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case groups, more := <-d.manager.SyncCh():
			if !more {
				return
			}
			d.hear(groups)
		case <-tick.C:
			d.lapse()
		}
	}
}

func (d *Discovery) hear(groups map[string][]*targetgroup.Group) {
	d.lock.Lock()
	defer d.lock.Unlock()
	for name, j := range d.jobs {
		if said, ok := groups[name]; ok {
			j.hear(d.reader, said)
			j.settle(time.Now(), d.hold)
		}
	}
	d.publish()
}

func (d *Discovery) lapse() {
	d.lock.Lock()
	defer d.lock.Unlock()
	lapsed := false
	for _, j := range d.jobs {
		j.heard(time.Now())
		if !j.shrunk.IsZero() && time.Since(j.shrunk) >= d.hold.For {
			j.settle(time.Now(), d.hold)
			lapsed = true
		}
	}
	if lapsed {
		d.publish()
	}
}

// Release gives up the targets of a job that are held; false if there is no such job.
func (d *Discovery) Release(name string) bool {
	d.lock.Lock()
	defer d.lock.Unlock()
	j := d.jobs[name]
	if j == nil {
		return false
	}
	j.edited, j.released, j.silent = time.Now(), true, 0
	j.settle(time.Now(), d.hold)
	d.publish()
	return true
}

func (d *Discovery) publish() {
	s := &Set{}
	for _, name := range slices.Sorted(maps.Keys(d.jobs)) {
		j := d.jobs[name]
		s.Jobs = append(s.Jobs, j.tell(d.hold))
		s.Targets = append(s.Targets, j.has...)
	}
	s.Targets = sorted(s.Targets)
	if s.same(d.set.Swap(s)) {
		return
	}
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

// Set of targets now.
func (d *Discovery) Set() *Set { return d.set.Load() }

// Changed is sent to when there is another Set.
func (d *Discovery) Changed() <-chan struct{} { return d.changed }
