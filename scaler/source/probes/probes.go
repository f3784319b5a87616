package probes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/internal/duequeue"
)

const (
	probeTimeout     = 10 * time.Second // for all requests of one probe
	evaluateInterval = 5 * time.Second
	// Tenants are listed again after listInterval, plus listIntervalPerTenant for each.
	listInterval          = 5 * time.Second
	listIntervalPerTenant = 5 * time.Millisecond
	// scaleDownWatch is how long after a scale-down a tenant is probed first, and twice as often.
	scaleDownWatch = 10 * time.Minute
	// Probing a large fleet takes long, so its failures are extrapolated from the results within sampleWindow.
	sampleWindow  = 2 * time.Minute
	minSampleSize = 50
)

// Config sets the frequency of probes.
type Config struct {
	Period time.Duration // between two probes of a tenant
	Rate   int           // requests per second to the whole fleet; this can lengthen the period
}

// Check validates the configuration.
func (c Config) Check() error {
	switch {
	case c.Period != 0 && c.Period < time.Second:
		return fmt.Errorf("--probe-period %s: must be at least 1s, or 0 to disable probes", c.Period)
	case c.Rate < 1 || c.Rate > maxRate:
		return fmt.Errorf("--probe-rate %d: must be between 1 and %d", c.Rate, maxRate)
	}
	return nil
}

// maxRate keeps the spacing above the timer resolution, and the open connections within the local port range.
const maxRate = 1000

// spacing is the time between the starts of two probes.
func (c Config) spacing() time.Duration {
	return time.Second * time.Duration(len(allRequests)) / time.Duration(c.Rate)
}

// maxResultAge is three rounds of the fleet. An older result counts as unknown.
func (c Config) maxResultAge(tenants int) time.Duration {
	return 3*max(c.Period, time.Duration(tenants)*c.spacing()) + probeTimeout
}

// Source probes all initialized tenants.
type Source struct {
	tenants  Tenants
	secrets  client.Reader
	clock    clock.WithTicker
	config   Config
	onOutage func(model.Fleet)
	queue    *duequeue.Queue[*tenant]

	mu        sync.Mutex
	known     map[types.NamespacedName]*tenant
	fleet     model.Fleet
	announced model.Fleet // like fleet, but starts in an outage, so that the end of a previous leader's outage is reported
}

var (
	_ source.Source = (*Source)(nil)
	_ source.Alarm  = (*Source)(nil)
)

// Tenants calls visit for each TenantCluster.
type Tenants func(ctx context.Context, visit func(*v1alpha1.TenantCluster)) error

// New returns the source. secrets must not be a cache. onOutage is called when a fleet-wide outage begins or ends.
func New(tenants Tenants, secrets client.Reader, clock clock.WithTicker, config Config, onOutage func(model.Fleet)) *Source {
	return &Source{
		tenants: tenants, secrets: secrets, clock: clock, config: config, onOutage: onOutage,
		queue: duequeue.New[*tenant](clock), known: map[types.NamespacedName]*tenant{},
		fleet:     model.Fleet{Asked: true, New: true, Tenants: 1, Unknown: 1}, // unknown until the first evaluateFleet
		announced: model.Fleet{Outage: true},
	}
}

// Start probes until ctx is canceled. It never calls wake, because the controller polls Pressing. Call it only once.
func (s *Source) Start(ctx context.Context, _ func()) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.dispatch(ctx, s.probe) })
	var nextList time.Time
	for {
		if !s.clock.Now().Before(nextList) {
			s.discover(ctx)
			nextList = s.clock.Now().Add(listInterval + time.Duration(len(s.known))*listIntervalPerTenant)
		}
		s.evaluateFleet()
		select {
		case <-ctx.Done():
			return nil
		case <-s.clock.After(min(evaluateInterval, nextList.Sub(s.clock.Now()))):
		}
	}
}

// dispatch starts at most one probe per tick. Together with probeTimeout, that also bounds the concurrent probes.
func (s *Source) dispatch(ctx context.Context, probe func(context.Context, *tenant)) {
	context.AfterFunc(ctx, s.queue.ShutDown)
	var wg sync.WaitGroup
	defer wg.Wait()
	ticker := s.clock.NewTicker(s.config.spacing())
	defer ticker.Stop()
	for t, ok := s.queue.Get(); ok && ctx.Err() == nil; t, ok = s.queue.Get() {
		if t.removed.Load() {
			continue
		}
		wg.Go(func() { probe(ctx, t) })
		select {
		case <-ctx.Done():
		case <-ticker.C():
		}
	}
}

// probe probes a tenant and records the result.
func (s *Source) probe(ctx context.Context, t *tenant) {
	start := s.clock.Now()
	s.mu.Lock()
	requests := t.nextRequests(start)
	s.mu.Unlock()
	r := s.probeResult(ctx, t, requests)
	if ctx.Err() != nil {
		return // A shutdown is not the tenant's failure.
	}
	countResult(r)
	s.finish(t, start, r)
}

// finish records a result, and schedules the next probe with 20% of jitter either way.
func (s *Source) finish(t *tenant, start time.Time, r result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.record(start, r)
	period, priority := s.config.Period, duequeue.Low
	if t.watchUntil.After(start) {
		period, priority = period/2, duequeue.High
	}
	s.queue.Add(t, start.Add(period*4/5+rand.N(period*2/5+1)), priority)
}

func (s *Source) probeResult(ctx context.Context, t *tenant, requests []probeRequest) result {
	bounded, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	tlsConfig, err := t.tlsConfig(bounded, s.secrets, s.clock.Now())
	if err != nil {
		return result{unknown: err.Error()}
	}
	r := runProbe(bounded, s.clock, t.address, tlsConfig, requests)
	if r.failed+r.unknown != "" {
		t.credentials = credentials{} // They may have been rotated.
	}
	return r
}

var notProbed = model.Probe{Asked: true, Unknown: "not probed yet", New: true} // Asked means that probes are enabled.

// Look adds the probe results of the component's tenant and of the fleet.
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o.Fleet = s.fleet
	if c.Tenant.Name == "" {
		return // Plain workloads are not probed.
	}
	t := s.known[c.Tenant]
	if t == nil {
		o.Probe = notProbed
		return
	}
	lastScaleDown := &o.Lowered // It can take effect long after the decision.
	watchUntil := timeutil.Later(lastScaleDown.At, lastScaleDown.EffectiveAt()).Add(scaleDownWatch)
	if o.Now.Before(watchUntil) && watchUntil.After(t.watchUntil) {
		t.watchUntil = watchUntil
		s.queue.Update(t, o.Now.Add(s.config.Period/2), duequeue.High)
	}
	o.Probe, t.changed = t.currentResult(o.Now, s.config.maxResultAge(len(s.known))), false
}

// Pressing returns the tenants that have started failing or have recovered since they were last reconciled.
func (s *Source) Pressing() (pods, tenants []types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, t := range s.known {
		if t.changed {
			tenants = append(tenants, name)
		}
	}
	return nil, tenants
}

// evaluateFleet updates the fleet's health, and reports the start or end of an outage.
func (s *Source) evaluateFleet() {
	s.mu.Lock()
	now := s.clock.Now()
	failing, unknown, unprobed := s.count(now)
	before, announced := s.fleet, s.announced
	s.fleet = before.Next(now, len(s.known), failing, unknown)
	s.announced = announced.Next(now, len(s.known), failing, unknown)
	s.fleet.New = unprobed*2 > len(s.known)
	after, ended := s.fleet, announced.Outage && !s.announced.Outage && len(s.known) > 0
	s.mu.Unlock()
	setFleetGauges(&after)
	if ended || after.Outage && !before.Outage {
		s.onOutage(after)
	}
}

// count returns the numbers of failing and unknown tenants, and how many of the latter were never probed.
func (s *Source) count(now time.Time) (failing, unknown, unprobed int) {
	var sample struct{ total, failing int }
	maxAge := s.config.maxResultAge(len(s.known))
	for _, t := range s.known {
		p := t.currentResult(now, maxAge)
		switch {
		case p.Unknown != "":
			unknown++
			if p.New {
				unprobed++
			}
			continue
		case p.Failing:
			failing++
		}
		if now.Sub(p.At) <= sampleWindow {
			sample.total++
			if p.Failing {
				sample.failing++
			}
		}
	}
	if sample.total >= minSampleSize {
		failing = max(failing, len(s.known)*sample.failing/sample.total)
	}
	return failing, unknown, unprobed
}
