package programs

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/internal/feed"
)

const (
	maxRateAge  = 5 * time.Minute
	maxGaugeAge = 2 * time.Hour // for slowly changing values, such as object counts

	retention = 10 * time.Minute
)

// Name is the source's label in metrics.
const Name = "programs"

// program describes how to scrape one kind of component.
type program struct {
	wanted exposition.Wanted // the metric families to read
	port   int
	secure bool // uses HTTPS with the tenant's metrics certificate
}

// programs lists the scraped components. etcd has a plain HTTP metrics port, because its client certificates grant access
// to all data.
var programs = map[string]program{
	"kube-apiserver": {apiServer, 6443, true},
	"etcd":           {etcd, 2381, false},
}

// kindOf returns a component's key in programs. A dedicated etcd is scraped like the main one.
func kindOf(component string) string {
	if _, isEtcd := v1alpha1.EtcdComponent(component); isEtcd {
		return "etcd"
	}
	return component
}

// Source implements source.Source.
type Source struct {
	clock       clock.WithTicker
	credentials *credentials
	scheduler   *exposition.Scheduler[target]
	programs    map[string]program

	apiServerFeed, etcdFeed *feed.Feed // nil without Prometheus

	mu      sync.Mutex
	scraped map[types.UID]*podMetrics
	queried map[feed.Target]*podMetrics // read from Prometheus, which identifies pods by name
}

// target is a component's pod to scrape.
type target struct {
	pod                  types.UID
	component, namespace string
	ip                   string
}

// podMetrics holds the latest metrics of one pod.
type podMetrics struct {
	podName   string
	lastError string             // empty if the last scrape succeeded
	at        time.Time          // time of the last successful scrape, if any
	baseline  *exposition.Scrape // the last successful scrape; nil once it is too old for rates
	rates     model.Reading      // from the last two scrapes
	gauges    model.Reading      // from the last scrape alone
	lastUsed  time.Time
}

var _ source.Source = (*Source)(nil)

// New returns the source. reader gets Secrets, and must not be a cache, which would hold all of them.
func New(reader client.Reader, clock clock.WithTicker, budget *exposition.Budget) *Source {
	return &Source{
		clock: clock, credentials: newCredentials(reader), scheduler: exposition.NewScheduler[target](clock, budget), programs: programs,
		scraped: map[types.UID]*podMetrics{},
	}
}

// Start scrapes until ctx is canceled. It never wakes the controller; the next reconcile sees the results.
func (s *Source) Start(ctx context.Context, _ func()) error {
	go s.pruneLoop(ctx)
	s.scheduler.Serve(ctx, s.scrapeTarget)
	return nil
}

// pruneLoop drops the pods that are no longer observed.
func (s *Source) pruneLoop(ctx context.Context) {
	ticker := s.clock.NewTicker(retention)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C():
		}
		s.mu.Lock()
		maps.DeleteFunc(s.scraped, func(_ types.UID, r *podMetrics) bool { return s.clock.Since(r.lastUsed) > retention })
		maps.DeleteFunc(s.queried, func(_ feed.Target, r *podMetrics) bool { return s.clock.Since(r.lastUsed) > retention })
		for _, r := range s.scraped {
			if r.baseline != nil && r.baseline.Expired(s.clock.Now()) {
				r.baseline = nil // In a large fleet, expired baselines would take most of the memory.
			}
		}
		s.mu.Unlock()
	}
}

func (s *Source) scrapeTarget(ctx context.Context, t target) (int64, error) {
	if s.feedOf(t.component).Covers(s.nameOf(t)) {
		return 0, nil // Prometheus has taken over since this scrape was queued.
	}
	p := s.programs[kindOf(t.component)]
	request := exposition.Request{URL: "http://" + net.JoinHostPort(t.ip, strconv.Itoa(p.port)) + "/metrics"}
	var scrape *exposition.Scrape
	var size int64
	var err error
	if p.secure {
		request.URL = strings.Replace(request.URL, "http", "https", 1)
		request.Trust, err = s.credentials.tlsConfig(ctx, t)
	}
	if err == nil {
		scrape, size, err = p.wanted.Fetch(ctx, request, s.clock.Now)
	}
	if result := exposition.ResultOf(err); result == exposition.Untrusted || result == exposition.Refused {
		s.credentials.invalidate(t) // They may have been rotated.
	}
	exposition.Count(Name, err)
	s.record(t, scrape, err)
	return size, err
}

// nameOf returns the name by which Prometheus knows a target.
func (s *Source) nameOf(t target) feed.Target {
	s.mu.Lock()
	defer s.mu.Unlock()
	if metrics := s.scraped[t.pod]; metrics != nil {
		return feed.Target{Namespace: t.namespace, Pod: metrics.podName}
	}
	return feed.Target{}
}

func (s *Source) record(t target, scrape *exposition.Scrape, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	metrics := s.scraped[t.pod]
	if metrics == nil {
		return // The pod was pruned.
	}
	if err != nil {
		metrics.lastError = err.Error()
		return
	}
	metrics.add(t.component, s.programs[kindOf(t.component)].wanted, scrape)
}

// add updates the readings with a newer scrape.
func (m *podMetrics) add(component string, wanted exposition.Wanted, scrape *exposition.Scrape) {
	baseline, last := m.baseline, m.at
	m.baseline, m.at, m.lastError, m.rates = scrape, scrape.At, "", model.Reading{At: scrape.At}
	m.gauges = toReading(component, scrape, nil)
	switch {
	case last.IsZero():
		m.rates.Unknown = "scraped only once so far; rates need two scrapes"
		return
	case baseline == nil:
		m.rates.Unknown = exposition.RateWindowError(scrape.At.Sub(last)).Error()
		return
	}
	rates, err := wanted.Compare(baseline, scrape)
	if err != nil {
		m.rates.Unknown = err.Error()
		return
	}
	m.rates = toReading(component, scrape, rates)
	if m.rates.APIServer != nil {
		m.rates.APIServer.Objects = m.gauges.APIServer.Objects // Share the map to save memory.
	}
}

func toReading(component string, scrape *exposition.Scrape, r *exposition.Rates) model.Reading {
	reading := model.Reading{At: scrape.At}
	if r != nil {
		reading.Over = r.Over
	}
	if _, isEtcd := v1alpha1.EtcdComponent(component); isEtcd {
		reading.Etcd = etcdOf(scrape, r)
	} else {
		reading.APIServer = apiServerOf(scrape, r)
	}
	return reading
}

// Look adds the pods' metrics and schedules their scrapes. It must run after the sources that IsUrgent depends on.
func (s *Source) Look(c source.Component, o *model.Observed) {
	_, known := s.programs[kindOf(c.Name)]
	for i, pod := range c.Pods {
		switch {
		case c.Tenant.Name == "":
			o.Pods[i].Reading.Unknown = "metrics are only scraped for TenantCluster components"
		case !known:
			o.Pods[i].Reading.Unknown = "metrics are only scraped from kube-apiserver and etcd"
		case !o.Pods[i].Running || pod.Status.PodIP == "":
			o.Pods[i].Reading.Unknown = "the container is not running"
		default: // Home is the namespace of the pods.
			o.Pods[i].Reading = s.observePod(target{pod.UID, c.Name, c.Home, pod.Status.PodIP}, pod, &c, o)
		}
	}
}

func (s *Source) observePod(t target, pod *corev1.Pod, c *source.Component, o *model.Observed) model.Reading {
	s.mu.Lock()
	defer s.mu.Unlock()
	metrics := s.scraped[t.pod]
	if metrics == nil {
		metrics = &podMetrics{podName: pod.Name}
		s.scraped[t.pod] = metrics
	}
	metrics.lastUsed = o.Now
	name, startedAt := feed.Target{Namespace: t.namespace, Pod: pod.Name}, source.Started(pod, c.Container)
	reading := preferredMetrics(metrics, s.queried[name], startedAt, o.Now).readingAt(o.Now)
	// Removing an API server that the scaler has added (Extra) requires continuous metrics of its concurrency.
	urgent := exposition.IsUrgent(c, o) || o.Extra || isSaturated(reading.APIServer)
	if !s.feedOf(t.component).Want(name, startedAt, urgent) {
		s.scheduler.Want(string(t.pod), t, urgent)
	}
	return reading
}

// isSaturated reports whether requests are being queued or rejected.
func isSaturated(a *model.APIServer) bool {
	return a != nil && (a.Rejected > 0 || slices.ContainsFunc(a.Levels, func(l model.PriorityLevel) bool { return l.Queued+l.Rejected > 0 }))
}

// readingAt returns the rates if they are current, and otherwise the gauges that are still valid.
func (m *podMetrics) readingAt(now time.Time) model.Reading {
	if m.at.IsZero() {
		return model.Reading{Unknown: cmp.Or(m.lastError, "not scraped yet")}
	}
	if m.isCurrent(now) {
		return m.rates
	}
	age := now.Sub(m.at)
	reading := model.Reading{At: m.at}
	if age <= maxGaugeAge {
		reading = m.gauges
	}
	reading.Unknown = cmp.Or(m.lastError, m.rates.Unknown, "last scraped "+model.ShortDuration(age.Round(time.Second))+" ago")
	return reading
}

// isCurrent reports whether the reading has rates that may be acted on.
func (m *podMetrics) isCurrent(now time.Time) bool {
	return now.Sub(m.at) <= maxRateAge && m.rates.Unknown == ""
}
