package feed

import (
	"fmt"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/scaler/source/internal/feed/feedtest"
)

type fixture struct {
	*Feed
	t          *testing.T
	clock      *clocktesting.FakeClock
	prometheus *feedtest.Server
	kept       map[string][]Snapshot // by namespace
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, prometheus: feedtest.Start(t), kept: map[string][]Snapshot{}}
	f.clock = clocktesting.NewFakeClock(time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC))
	f.Feed = New(Spec{
		Name: "test", Timestamp: "info", Window: time.Minute, MaxAge: 90 * time.Second, CalmInterval: time.Minute,
		Families: []Family{{Name: "requests", By: []string{"code"}, Required: true}},
		Alarms:   func(selector func(string, string) string) []string { return []string{selector("queued", "") + " > 0"} },
		Count:    func(error) {},
		Keep: func(target Target, snapshots []Snapshot) bool {
			f.kept[target.Namespace] = snapshots
			return true
		},
	}, f.prometheus.Polling, f.clock)
	return f
}

const healthy = "info 1\nrequests{code=\"200\"} 5\n"

func (f *fixture) want(namespace string) bool {
	return f.Want(Target{Namespace: namespace, Pod: "pod"}, time.Time{}, false)
}

func (f *fixture) add(namespace, text string, labels ...string) {
	f.prometheus.Add(f.t, f.clock.Now(), text, append(labels, "namespace", namespace, "pod", "pod")...)
}

func (f *fixture) round() error {
	f.clock.Step(10 * time.Second)
	return f.Round(f.t.Context(), func() {})
}

func (f *fixture) mustRound() {
	f.t.Helper()
	if err := f.round(); err != nil {
		f.t.Fatal(err)
	}
}

func TestEachTargetFallsBackOnItsOwn(t *testing.T) {
	f := newFixture(t)
	f.add("stale", healthy)
	f.clock.Step(2 * time.Minute)
	f.add("healthy", healthy)
	f.add("incomplete", "info 1\n")
	f.add("twice", healthy, "job", "a")
	f.add("twice", healthy, "job", "b")
	var large strings.Builder
	for code := range maxSeries {
		fmt.Fprintf(&large, "requests{code=\"%d\"} 1\n", code)
	}
	f.add("large", "info 1\n"+large.String())
	namespaces := []string{"healthy", "stale", "missing", "incomplete", "twice", "large"}
	for _, namespace := range namespaces {
		if !f.want(namespace) {
			t.Errorf("%s is scraped directly before it was queried", namespace)
		}
	}
	scrapedAt := f.clock.Now()
	f.mustRound()
	for _, namespace := range namespaces {
		if got := f.want(namespace); got != (namespace == "healthy") {
			t.Errorf("%s comes from Prometheus: %t", namespace, got)
		}
	}
	if len(f.kept) != 1 || !f.kept["healthy"][0].At.Equal(scrapedAt) {
		t.Errorf("kept %+v", f.kept)
	}
	for p, want := range map[path]float64{pathPrometheus: 1, pathDirect: 5, pathPending: 0} {
		var got dto.Metric
		if err := targetsByPath.WithLabelValues("test", string(p)).Write(&got); err != nil || got.GetGauge().GetValue() != want {
			t.Errorf("path %s has %v targets, want %g: %v", p, got.GetGauge(), want, err)
		}
	}
}

func TestRoundsAreBoundedAndPressureGoesFirst(t *testing.T) {
	f := newFixture(t)
	f.polling.BatchSize = 10
	for i := range 51 {
		namespace := fmt.Sprintf("tc-%02d", i)
		f.add(namespace, healthy)
		f.want(namespace)
	}
	f.add("tc-50", "queued 3\n")
	f.add("another-shard", healthy+"queued 3\n")
	for round := 1; round <= 5; round++ {
		f.mustRound()
		if f.prometheus.Queries != 3*round || len(f.kept) != 10*round+1 || f.kept["tc-50"] == nil {
			t.Fatalf("after round %d: %d queries have read %d targets", round, f.prometheus.Queries, len(f.kept))
		}
		if pods := f.Pressing(); (len(pods) == 1) != (round == 1) { // only a new snapshot needs a reconcile
			t.Errorf("after round %d: pressing %v", round, pods)
		}
	}
}

func TestFailedAndPartialResponses(t *testing.T) {
	f := newFixture(t)
	f.want("a")
	for i, step := range []struct{ down, partial, want bool }{
		{want: true}, {down: true}, {want: true}, {partial: true}, {partial: true, want: true},
	} {
		f.clock.Step(time.Minute)
		f.add("a", healthy)
		f.prometheus.Down, f.prometheus.Partial = step.down, step.partial
		if err := f.round(); (err == nil) != step.want || f.want("a") != step.want {
			t.Errorf("step %d %+v: error %v, from Prometheus: %t", i, step, err, f.want("a"))
		}
	}
}

func TestNamespacesStayText(t *testing.T) {
	f := newFixture(t)
	const odd = `.*|a"} or info{x="\`
	f.add("a", healthy)
	f.add(odd, healthy)
	f.clock.Step(10 * time.Second)
	result, err := f.query(t.Context(), f.spec.snapshotQuery("", []string{odd}, false), 0)
	if found := group(result); err != nil || len(found) != 1 || found[Target{Namespace: odd, Pod: "pod"}] == nil {
		t.Errorf("got %v, %v", found, err)
	}
}

func TestMatchersSelectOneCluster(t *testing.T) {
	f := newFixture(t)
	f.polling.Matchers = `cluster="one"`
	f.add("a", healthy, "cluster", "one")
	f.add("a", healthy+"queued 3\n", "cluster", "two")
	f.want("a")
	f.mustRound()
	if got := f.kept["a"]; len(got) != 1 || got[0].Samples[0].Value != 5 || len(f.Pressing()) != 0 {
		t.Errorf("kept %+v", got)
	}
}
