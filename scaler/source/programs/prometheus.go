package programs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/internal/feed"
)

// queriedSource is a Source that reads from Prometheus, and scrapes only the pods that Prometheus does not cover.
type queriedSource struct{ *Source }

var _ source.Alarm = queriedSource{}

// WithPrometheus returns the source to run in place of s. It reads the series that Prometheus scrapes with the
// configuration from kvass/tenants, and falls back to direct scrapes for each pod whose series are missing or stale.
func (s *Source) WithPrometheus(polling promclient.Polling) source.Source {
	s.queried = map[feed.Target]*podMetrics{}
	s.apiServerFeed = feed.New(s.apiServerSpec(), polling, s.clock)
	s.etcdFeed = feed.New(s.etcdSpec(), polling, s.clock)
	return queriedSource{s}
}

// Start queries and scrapes until the context ends. It wakes the controller for pods under pressure.
func (s queriedSource) Start(ctx context.Context, wake func()) error {
	var feeds sync.WaitGroup
	defer feeds.Wait()
	feeds.Go(func() { s.apiServerFeed.Run(ctx, wake) })
	feeds.Go(func() { s.etcdFeed.Run(ctx, wake) })
	return s.Source.Start(ctx, wake)
}

// Pressing lists the API servers that queue or reject requests, and the etcd members with a slow disk.
func (s queriedSource) Pressing() (pods, tenants []types.NamespacedName) {
	return append(s.apiServerFeed.Pressing(), s.etcdFeed.Pressing()...), nil
}

// feedOf returns the feed of a component; nil without Prometheus.
func (s *Source) feedOf(component string) *feed.Feed {
	if component == "kube-apiserver" {
		return s.apiServerFeed
	}
	return s.etcdFeed
}

func (s *Source) apiServerSpec() feed.Spec {
	spec := s.spec("kube-apiserver", apiServer, startTime, requests, seats, dispatched, work)
	spec.Matchers, spec.Timestamp = `job="kube-apiserver"`, "kubernetes_build_info"
	for i := range spec.Families {
		f := &spec.Families[i]
		f.UrgentOnly = strings.HasPrefix(f.Name, storage) // thousands of series in each API server
		if f.Name == requests {
			f.Matchers = `verb!="WATCH"`
		}
	}
	spec.Alarms = func(selector func(name, matchers string) string) []string {
		// These counters appear with their first rejection, which rate() would miss.
		changed := func(counter string) string { return fmt.Sprintf("%[1]s > 0 unless %[1]s == %[1]s offset 1m", counter) }
		return []string{
			changed(selector(requests, `code="429"`)), changed(selector(rejectedRequests, "")), selector(queued, "") + " > 0",
		}
	}
	return spec
}

func (s *Source) etcdSpec() feed.Spec {
	spec := s.spec("etcd", etcd, startTime, size, used, quota, leaderChanges, proposalsFailed,
		fsync+"_bucket", fsync+"_sum", fsync+"_count", commit+"_bucket", commit+"_sum", commit+"_count")
	spec.Matchers, spec.Timestamp = `job=~"etcd.*"`, size
	spec.Alarms = func(selector func(name, matchers string) string) []string {
		// etcd recommends a 99th percentile below 10ms. A mean above that is found without reading the buckets.
		return []string{fmt.Sprintf("irate(%s[2m]) / irate(%s[2m]) > 0.01",
			selector(fsync+"_sum", ""), selector(fsync+"_count", ""))}
	}
	return spec
}

// spec returns a feed.Spec for the same families that a direct scrape of the component reads.
func (s *Source) spec(component string, wanted exposition.Wanted, required ...string) feed.Spec {
	spec := feed.Spec{
		Name: component, Window: time.Minute, MaxAge: 90 * time.Second, CalmInterval: time.Minute,
		Count: func(err error) { exposition.Count("prometheus", err) },
		Keep:  func(t feed.Target, snapshots []feed.Snapshot) bool { return s.keepQueried(component, t, snapshots) },
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		spec.Families = append(spec.Families, feed.Family{
			Name: name, By: wanted[name].By,
			Required: slices.Contains(required, name), KeepZeros: strings.HasSuffix(name, "_bucket"),
		})
	}
	return spec
}

// keepQueried stores the rates between two snapshots from Prometheus. It returns false if they yield no rates.
func (s *Source) keepQueried(component string, t feed.Target, snapshots []feed.Snapshot) bool {
	wanted := s.programs[component].wanted
	var metrics podMetrics
	for _, snapshot := range snapshots {
		scrape, err := wanted.FromSnapshot(snapshot)
		if err != nil {
			return false
		}
		metrics.add(component, wanted, scrape)
	}
	if metrics.rates.Unknown != "" {
		return false
	}
	metrics.baseline, metrics.lastUsed = nil, s.clock.Now() // Each query returns both snapshots, so no baseline is needed.
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queried[t] = &metrics
	return true
}

// preferredMetrics picks the metrics that have current rates, or else the newer ones. Queried metrics from before the
// container started are ignored: they belong to an earlier container or pod of the same name.
func preferredMetrics(scraped, queried *podMetrics, started, now time.Time) *podMetrics {
	if queried == nil || !queried.at.After(started) {
		return scraped
	}
	preferScraped := scraped.at.After(queried.at)
	if scraped.isCurrent(now) != queried.isCurrent(now) {
		preferScraped = scraped.isCurrent(now)
	}
	if preferScraped {
		return scraped
	}
	return queried
}
