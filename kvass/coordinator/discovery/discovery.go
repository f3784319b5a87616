// Package discovery runs Prometheus's service discovery and relabel_configs once for all shards. It delays mass
// removals, so that a failing provider does not stop the monitoring of its targets.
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

// Set is an immutable snapshot of the discovered targets.
type Set struct {
	Targets []Target // sorted by unique key
	Jobs    []Job    // sorted by name

	bySeries, byLegacyKey lazyIndex
}

// Successor returns the index of the target that replaced a shard's target after an edit of its job, or -1.
func (s *Set) Successor(status *wire.Status) int {
	if status.Lasting != 0 { // the key that survives edits; older sidecars do not report it
		return s.bySeries.find(status.Lasting, s.Targets, func(t *Target) wire.Key { return t.Series })
	}
	return s.byLegacyKey.find(status.Series, s.Targets, func(t *Target) wire.Key { return t.legacyKey })
}

// lazyIndex maps a secondary key to a target's index. It is built on first use.
type lazyIndex struct {
	once  sync.Once
	byKey map[wire.Key]int32
}

func (p *lazyIndex) find(key wire.Key, targets []Target, keyOf func(*Target) wire.Key) int {
	if key == 0 {
		return -1
	}
	p.once.Do(func() {
		p.byKey = make(map[wire.Key]int32, len(targets))
		for i := range targets {
			p.byKey[keyOf(&targets[i])] = int32(i)
		}
	})
	if at, ok := p.byKey[key]; ok {
		return int(at)
	}
	return -1
}

// Pending reports whether any provider has yet to respond. Job.Silent counts such providers.
func (s *Set) Pending() bool {
	return slices.ContainsFunc(s.Jobs, func(j Job) bool { return j.Silent > 0 })
}

// JobPending is Pending for one job. An empty name stands for any job.
func (s *Set) JobPending(job string) bool {
	if job == "" {
		return s.Pending()
	}
	i, ok := slices.BinarySearchFunc(s.Jobs, job, func(j Job, name string) int { return strings.Compare(j.Name, name) })
	return ok && s.Jobs[i].Silent > 0
}

// equal compares two sets by target key, which covers all labels that shards get. Providers often resend unchanged
// results, which should not trigger a new plan.
func (s *Set) equal(before *Set) bool {
	return slices.Equal(s.Jobs, before.Jobs) &&
		slices.EqualFunc(s.Targets, before.Targets, func(a, b Target) bool { return a.Key == b.Key && a.Job == b.Job })
}

// Discovery finds targets.
type Discovery struct {
	// Kubeconfig is for discovering the pods of tenants. If it is empty, the in-cluster configuration is used. Set it
	// before the first call of Apply.
	Kubeconfig string

	ctx           context.Context // ends the watches
	watchFailures prometheus.Counter
	manager       *discovery.Manager
	removalDelay  RemovalDelay
	changed       chan struct{}
	set           atomic.Pointer[Set]

	lock      sync.Mutex
	jobs      map[string]*job
	relabeler *relabeler
	watches   []*podWatch
	managed   map[string]*config.ScrapeConfig // the jobs that the manager discovers
}

// updateInterval batches the providers' updates. Prometheus's default of 5s would delay new targets.
const updateInterval = 500 * time.Millisecond

// New returns a Discovery without jobs. Call Apply and Run to start it.
func New(ctx context.Context, log *slog.Logger, registry prometheus.Registerer, delay RemovalDelay) (*Discovery, error) {
	metrics, err := discovery.CreateAndRegisterSDMetrics(registry)
	if err != nil {
		return nil, err
	}
	manager := discovery.NewManager(ctx, log, registry, metrics, discovery.Updatert(updateInterval))
	if manager == nil {
		return nil, errors.New("failed to start service discovery; see the log for the cause")
	}
	d := &Discovery{
		ctx: ctx, manager: manager, removalDelay: delay, changed: make(chan struct{}, 1), relabeler: newRelabeler(),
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
		changed := j.setConfig(time.Now(), c)
		if changed {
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
		groups = slices.Concat(groups, static, syncMarker())
	}
	j.update(d.relabeler, groups)
	j.applyRemovals(time.Now(), d.removalDelay)
}

// readPods updates the tenants' jobs that are new or whose pods have changed, and reports whether there were any.
func (d *Discovery) readPods() (updated bool) {
	for _, w := range d.watches {
		if !w.informer.HasSynced() {
			continue
		}
		changed := w.takeChanged()
		for _, j := range d.jobs {
			if j.pods == w && (j.pendingProviders > 0 || changed[j.namespace]) {
				j.update(d.relabeler, w.groups(j.namespace))
				j.applyRemovals(time.Now(), d.removalDelay)
				updated = true
			}
		}
	}
	return updated
}

// releaseReused ends a job's removal delay if a discovered target has the URL of a target that is pending removal. The
// address has then been reused, and the new target's series must not be stored under the old target's labels.
func (d *Discovery) releaseReused() {
	pending, addresses := map[string][]*job{}, map[string]bool{}
	for _, j := range d.jobs {
		if j.delayedSince.IsZero() {
			continue
		}
		for _, t := range missing(j.targets, j.discovered) {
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
				owner.applyRemovals(time.Now(), RemovalDelay{})
			}
		}
	}
}

// Run processes the providers' updates until ctx is canceled.
func (d *Discovery) Run(ctx context.Context) {
	go func() { _ = d.manager.Run() }() // It only returns the context's error.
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
			j.update(d.relabeler, discovered)
			j.applyRemovals(time.Now(), d.removalDelay)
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
		j.resumeRemovalDelay(now)
		if !j.delayedSince.IsZero() && now.Sub(j.delayedSince) >= d.removalDelay.For {
			j.applyRemovals(now, d.removalDelay)
			changed = true
		}
	}
	if changed {
		d.publish()
	}
}

// Release ends a job's removal delay. It returns false if the job does not exist.
func (d *Discovery) Release(name string) bool {
	d.lock.Lock()
	defer d.lock.Unlock()
	j := d.jobs[name]
	if j == nil {
		return false
	}
	j.configChangedAt, j.released, j.pendingProviders = time.Now(), true, 0
	j.applyRemovals(time.Now(), d.removalDelay)
	d.publish()
	return true
}

func (d *Discovery) publish() {
	d.releaseReused()
	s := &Set{Targets: make([]Target, 0, len(d.Set().Targets)+100), Jobs: make([]Job, 0, len(d.jobs))}
	for _, name := range slices.Sorted(maps.Keys(d.jobs)) {
		j := d.jobs[name]
		s.Jobs = append(s.Jobs, j.status(d.removalDelay))
		s.Targets = append(s.Targets, j.targets...)
	}
	s.Targets = sortUnique(s.Targets)
	previous := d.set.Swap(s)
	if s.equal(previous) {
		return
	}
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

// Set returns the current targets.
func (d *Discovery) Set() *Set { return d.set.Load() }

// Changed signals that Set has changed.
func (d *Discovery) Changed() <-chan struct{} { return d.changed }
