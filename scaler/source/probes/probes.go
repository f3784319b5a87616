package probes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const (
	probeTimeout     = 10 * time.Second // for all requests of one probe
	evaluateInterval = 5 * time.Second
	// Tenants are listed again after listInterval, plus listIntervalPerTenant for each.
	listInterval          = 5 * time.Second
	listIntervalPerTenant = 5 * time.Millisecond
	// ahead is for how long tenants are lined up at once: going through 10,000 for each probe was 6 % of all CPU.
	ahead = time.Second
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

// parallel is how many tenants may be asked at the same time: as many as it takes to keep the rate if none of them answers.
func (c Config) parallel() int { return int(probeTimeout/c.spacing()) + 1 }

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

	mu        sync.Mutex
	known     map[types.NamespacedName]*tenant
	order     []*tenant
	line      []*tenant // that are asked next
	fleet     model.Fleet
	announced model.Fleet // like fleet, but starts in an outage, which a previous leader may have announced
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
		tenants: tenants, secrets: secrets, clock: clock, config: config, onOutage: onOutage, known: map[types.NamespacedName]*tenant{},
		fleet:     model.Fleet{Asked: true, New: true, Tenants: 1, Unknown: 1}, // until they are counted
		announced: model.Fleet{Outage: true},
	}
}

// Start asks until the context ends, one tenant after the other at an even pace, so that ten thousand of them are never asked at once. Nobody is woken:
// what is new is looked at with the next reading of usage (Pressing).
func (s *Source) Start(ctx context.Context, _ func()) error {
	var work sync.WaitGroup
	defer work.Wait()
	slots := make(chan struct{}, s.config.parallel())
	ticker := s.clock.NewTicker(s.config.spacing())
	defer ticker.Stop()
	for counted, listed := (time.Time{}), (time.Time{}); ; {
		now := s.clock.Now()
		if now.Sub(listed) >= listInterval+time.Duration(len(s.order))*listIntervalPerTenant {
			s.discover(ctx)
			counted, listed = time.Time{}, now
		}
		if now.Sub(counted) >= evaluateInterval {
			s.evaluateFleet()
			counted = now
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C():
		}
		select {
		case slots <- struct{}{}:
		default:
			continue // none of them answers
		}
		if t := s.next(); t == nil {
			<-slots
		} else {
			work.Go(func() {
				defer func() { <-slots }()
				s.probe(ctx, t)
			})
		}
	}
}

// next takes the tenant that has waited longest of those whose time has come, first of all of those that were made smaller lately.
func (s *Source) next() *tenant {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.line) == 0 {
		s.line = s.first(int(ahead/s.config.spacing())+1, s.clock.Now())
	}
	if len(s.line) == 0 {
		return nil
	}
	t := s.line[0]
	t.asking, s.line = true, s.line[1:]
	return t
}

// first are up to n of those whose time has come, in their order.
func (s *Source) first(n int, now time.Time) (line []*tenant) {
	for _, t := range s.order {
		if t.asking || t.due.After(now) {
			continue
		}
		at := len(line)
		for at > 0 && t.before(line[at-1], now) {
			at--
		}
		if at < n {
			line = slices.Insert(line[:min(len(line), n-1)], at, t)
		}
	}
	return line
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

// finish notes an answer, and when the next one is due.
func (s *Source) finish(t *tenant, start time.Time, r result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.record(start, r)
	period := s.config.Period
	if t.watchUntil.After(start) {
		period /= 2
	}
	t.asking, t.due = false, start.Add(period*4/5+rand.N(period*2/5+1)) // tenants that came together do not stay together
}

func (s *Source) probeResult(ctx context.Context, t *tenant, requests []probeRequest) result {
	bounded, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	tlsConfig, reason := t.tlsConfig(bounded, s.secrets, s.clock.Now())
	if reason != "" {
		return result{unknown: reason}
	}
	r := runProbe(bounded, t.address, tlsConfig, requests)
	if r.failed+r.unknown != "" {
		t.credentials = credentials{} // They may have been rotated.
	}
	return r
}

var notProbed = model.Probe{Asked: true, Unknown: "not probed yet", New: true}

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
	loweredAt := o.Lowered.At
	if o.Lowered.Had.After(loweredAt) { // A scale-down can take effect long after the decision.
		loweredAt = o.Lowered.Had
	}
	if o.Now.Sub(loweredAt) < scaleDownWatch && loweredAt.Add(scaleDownWatch).After(t.watchUntil) {
		t.watchUntil = loweredAt.Add(scaleDownWatch)
		t.due = timeutil.Earlier(t.due, o.Now.Add(s.config.Period/2))
	}
	o.Probe, t.changed = t.currentResult(o.Now, s.config.maxResultAge(len(s.order))), false
}

// Pressing returns the tenants that have started failing or have recovered since their last Look.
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

// discover updates the set of tenants.
func (s *Source) discover(ctx context.Context) {
	all, err := s.list(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Reading TenantClusters from the cache failed")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replace(all)
}

// evaluateFleet updates the fleet's health, and reports the start or end of an outage.
func (s *Source) evaluateFleet() {
	s.mu.Lock()
	now := s.clock.Now()
	failing, unknown, unprobed := s.count(now)
	before, announced := s.fleet, s.announced
	s.fleet, s.announced = before.Next(now, len(s.order), failing, unknown), announced.Next(now, len(s.order), failing, unknown)
	s.fleet.New = unprobed*2 > len(s.order)
	after, ended := s.fleet, announced.Outage && !s.announced.Outage && len(s.order) > 0
	s.mu.Unlock()
	setFleetGauges(&after)
	if ended || after.Outage && !before.Outage {
		s.onOutage(after)
	}
}

// count returns the numbers of failing and unknown tenants, and how many of the latter were never probed.
func (s *Source) count(now time.Time) (failing, unknown, unprobed int) {
	var sample struct{ total, failing int }
	maxAge := s.config.maxResultAge(len(s.order))
	for _, t := range s.order {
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
		failing = max(failing, len(s.order)*sample.failing/sample.total)
	}
	return failing, unknown, unprobed
}
