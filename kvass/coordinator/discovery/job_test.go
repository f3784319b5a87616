package discovery

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/targetgroup"
)

// world of one job with one provider.
type world struct {
	job    *job
	reader *relabeler
	now    time.Time
}

func newWorld(limit uint) *world {
	w := &world{job: &job{}, reader: newRelabeler(), now: time.Unix(1e9, 0)}
	w.edit(limit, "10s")
	return w
}

func (w *world) edit(limit uint, interval string) {
	d, _ := model.ParseDuration(interval)
	w.job.setConfig(w.now, &config.ScrapeConfig{
		JobName: "a", MetricsPath: "/metrics", Scheme: "http", ScrapeInterval: d, ScrapeTimeout: d, TargetLimit: limit,
		ServiceDiscoveryConfigs: discovery.Configs{discovery.StaticConfig{}},
	})
}

// hear delivers n targets after a delay. Providers that have not reported everything are silent.
func (w *world) update(after time.Duration, n int, all bool) string {
	w.now = w.now.Add(after)
	g := &targetgroup.Group{Source: "a"}
	for i := range n {
		g.Targets = append(g.Targets, model.LabelSet{"__address__": model.LabelValue(fmt.Sprintf("10.0.0.%d:80", i))})
	}
	groups := []*targetgroup.Group{g}
	if all {
		groups = append(groups, syncMarker()...)
	}
	w.job.resumeRemovalDelay(w.now)
	w.job.update(w.reader, groups)
	w.job.applyRemovals(w.now, RemovalDelay{Share: 0.3, Few: 3, For: time.Minute})
	return fmt.Sprintf("%d targets, %d held, %d silent", len(w.job.targets), w.job.retained, w.job.pendingProviders)
}

func TestTargetsAreRemovedOnlyWhenConfirmed(t *testing.T) {
	type step struct {
		after time.Duration
		n     int
		all   bool
		want  string
	}
	for name, steps := range map[string][]step{
		"a silent provider takes nothing away": {
			{0, 100, true, "100 targets, 0 held, 0 silent"}, {time.Minute, 0, false, "100 targets, 100 held, 1 silent"},
			{time.Hour, 90, true, "90 targets, 0 held, 0 silent"},
		},
		"a large loss is held for a time": {
			{0, 100, true, "100 targets, 0 held, 0 silent"}, {time.Minute, 50, true, "100 targets, 50 held, 0 silent"},
			{59 * time.Second, 50, true, "100 targets, 50 held, 0 silent"}, {time.Second, 50, true, "50 targets, 0 held, 0 silent"},
		},
		"what comes back starts the time anew": {
			{0, 100, true, "100 targets, 0 held, 0 silent"}, {time.Minute, 0, true, "100 targets, 100 held, 0 silent"},
			{50 * time.Second, 100, true, "100 targets, 0 held, 0 silent"}, {20 * time.Second, 0, true, "100 targets, 100 held, 0 silent"},
		},
		"a small loss is everyday life": {
			{0, 100, true, "100 targets, 0 held, 0 silent"}, {time.Minute, 70, true, "70 targets, 0 held, 0 silent"},
		},
		"a small service may be rolled out": {
			{0, 3, true, "3 targets, 0 held, 0 silent"}, {time.Minute, 0, true, "0 targets, 0 held, 0 silent"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(0)
			for i, s := range steps {
				if got := w.update(s.after, s.n, s.all); got != s.want {
					t.Fatalf("step %d: got %s, want %s", i, got, s.want)
				}
			}
		})
	}
}

// TestEditsAreMeant: all targets of the job are other ones with another interval, and nothing is held. Later losses are doubted again.
func TestEditsAreMeant(t *testing.T) {
	w := newWorld(0)
	w.update(0, 100, true)
	w.now = w.now.Add(time.Minute)
	w.edit(0, "30s")
	if got, want := w.update(0, 100, true), "100 targets, 0 held, 0 silent"; got != want {
		t.Errorf("after the edit: got %s, want %s", got, want)
	}
	if got, want := w.update(time.Minute, 10, true), "100 targets, 90 held, 0 silent"; got != want {
		t.Errorf("a minute later: got %s, want %s", got, want)
	}
}

func TestTargetLimitIsOfAllShards(t *testing.T) {
	w := newWorld(10)
	w.update(0, 100, true)
	first := w.job.targets
	w.update(time.Minute, 99, true)
	if len(w.job.targets) != 10 || w.job.overLimit != 89 || w.job.targets[0].Key != first[0].Key {
		t.Errorf("got %d targets and %d beyond, want the same 10 and 89", len(w.job.targets), w.job.overLimit)
	}
}

func TestVanishedTargetsDoNotDisplaceLiveOnes(t *testing.T) {
	w := newWorld(10)
	w.update(0, 100, true)
	w.update(time.Hour, 100, true)
	w.update(time.Second, 3, true)
	if lost := missing(w.job.discovered, w.job.targets); len(lost) > 0 || w.job.retained != 7 || w.job.overLimit != 0 {
		t.Errorf("%d live targets are not scraped, %d are retained and %d over the limit", len(lost), w.job.retained, w.job.overLimit)
	}
}
