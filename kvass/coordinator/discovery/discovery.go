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
	"github.com/prometheus/common/model"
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
func (s *Set) Successor(status *wire.Status) int {
	if status.Lasting != 0 {
		return s.series.find(status.Lasting, s.Targets, func(t *Target) wire.Key { return t.Series })
	}
	return s.timed.find(status.Series, s.Targets, func(t *Target) wire.Key { return t.timed })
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
	// Kubeconfig is for discovering the pods of tenants. If it is empty, the in-cluster configuration is used. Set it
	// before the first call of Apply.
	Kubeconfig string

	ctx           context.Context // ends the watches
	watchFailures prometheus.Counter
	manager       *discovery.Manager
	hold          Hold
	changed       chan struct{}
	set           atomic.Pointer[Set]

	lock    sync.Mutex
	jobs    map[string]*job
	reader  *reader
	watches []*podWatch
	managed map[string]*config.ScrapeConfig // the jobs that the manager discovers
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
	d := &Discovery{
		ctx: ctx, manager: manager, hold: hold, changed: make(chan struct{}, 1), reader: newReader(),
		watchFailures: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "metapilot_kvass", Name: "pod_watch_failures_total",
			Help: "Number of failed attempts to list or watch the pods of tenants.",
		}),
	}
	d.set.Store(&Set{})
	return d, registry.Register(d.watchFailures)
}

// Apply replaces the jobs. Unchanged jobs keep their providers and their targets.
func (d *Discovery) Apply(jobs []*config.ScrapeConfig) error {
	managed, changed := d.setJobs(jobs)
	if !changed {
		return nil
	}
	wanted := make(map[string]discovery.Configs, len(managed))
	for name, c := range managed {
		for _, sd := range c.ServiceDiscoveryConfigs {
			wanted[name] = append(wanted[name], provider{sd})
		}
	}
	return d.manager.ApplyConfig(wanted)
}

// setJobs returns the jobs that need Prometheus's manager, and whether they have changed.
func (d *Discovery) setJobs(jobs []*config.ScrapeConfig) (managed map[string]*config.ScrapeConfig, changed bool) {
	d.lock.Lock()
	defer d.lock.Unlock()
	previous, watched := d.jobs, map[*podWatch]bool{}
	d.jobs, managed = make(map[string]*job, len(jobs)), map[string]*config.ScrapeConfig{}
	for _, c := range jobs {
		j := previous[c.JobName]
		if j == nil {
			j = &job{}
		}
		if j.edit(time.Now(), c) {
			d.connect(j)
		}
		if j.managed {
			managed[c.JobName] = j.config
		}
		d.jobs[c.JobName], watched[j.pods] = j, true
	}
	d.watches = slices.DeleteFunc(d.watches, func(w *podWatch) bool {
		if !watched[w] {
			w.stop()
		}
		return !watched[w]
	})
	changed = !maps.Equal(managed, d.managed)
	d.managed = managed
	d.readPods()
	d.publish()
	return managed, changed
}

// connect chooses the source of a new or changed job's targets. Tenants' pods and static targets bypass the manager,
// which compares all providers pairwise on every change.
func (d *Discovery) connect(j *job) {
	j.pods, j.err, j.managed = nil, nil, false
	if sd := tenantDiscovery(j.config); sd != nil {
		j.namespace = sd.NamespaceDiscovery.Names[0]
		j.pods, j.err = d.podWatchFor(*sd)
		return
	}
	var groups []*targetgroup.Group
	for _, sd := range j.config.ServiceDiscoveryConfigs {
		static, ok := sd.(discovery.StaticConfig)
		if !ok {
			j.managed = true
			return
		}
		groups = slices.Concat(groups, static, whole())
	}
	j.update(d.reader, groups)
	j.settle(time.Now(), d.hold)
}

// readPods updates the tenants' jobs that are new or whose pods have changed, and reports whether there were any.
func (d *Discovery) readPods() (updated bool) {
	for _, w := range d.watches {
		if !w.informer.HasSynced() {
			continue
		}
		changed := w.takeChanged()
		for _, j := range d.jobs {
			if j.pods == w && (j.silent > 0 || changed[j.namespace]) {
				j.update(d.reader, w.groups(j.namespace))
				j.settle(time.Now(), d.hold)
				updated = true
			}
		}
	}
	return updated
}

// releaseReused ends a job's removal delay if a discovered target has the URL of one that is pending removal. The
// address has a new owner then, whose series must not be stored under the old owner's labels.
func (d *Discovery) releaseReused() {
	pending, addresses := map[string][]*job{}, map[string]bool{}
	for _, j := range d.jobs {
		if j.shrunk.IsZero() {
			continue
		}
		for _, t := range missing(j.has, j.discovered) {
			url := t.URL()
			pending[url], addresses[t.Labels.Get(model.AddressLabel)] = append(pending[url], j), true
		}
	}
	if len(pending) == 0 {
		return
	}
	for _, j := range d.jobs {
		for _, t := range j.discovered {
			if !addresses[t.Labels.Get(model.AddressLabel)] {
				continue
			}
			for _, owner := range pending[t.URL()] {
				owner.settle(time.Now(), Hold{})
			}
		}
	}
}

// Run until the context ends.
func (d *Discovery) Run(ctx context.Context) {
	go func() { _ = d.manager.Run() }() // its error is that of the context
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case groups, more := <-d.manager.SyncCh():
			if !more {
				return
			}
			d.update(groups)
		case <-tick.C:
			d.tick()
		}
	}
}

func (d *Discovery) update(groups map[string][]*targetgroup.Group) {
	d.lock.Lock()
	defer d.lock.Unlock()
	for name, j := range d.jobs {
		if discovered, ok := groups[name]; ok && d.managed[name] != nil {
			j.update(d.reader, discovered)
			j.settle(time.Now(), d.hold)
		}
	}
	d.publish()
}

// tick applies changes of pods, and ends the removal delays that have expired.
func (d *Discovery) tick() {
	d.lock.Lock()
	defer d.lock.Unlock()
	now, changed := time.Now(), d.readPods()
	for _, j := range d.jobs {
		j.expireEdit(now)
		if !j.shrunk.IsZero() && now.Sub(j.shrunk) >= d.hold.For {
			j.settle(now, d.hold)
			changed = true
		}
	}
	if changed {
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
	d.releaseReused()
	s := &Set{Targets: make([]Target, 0, len(d.Set().Targets)+100), Jobs: make([]Job, 0, len(d.jobs))}
	for _, name := range slices.Sorted(maps.Keys(d.jobs)) {
		j := d.jobs[name]
		s.Jobs = append(s.Jobs, j.status(d.hold))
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
