package estimate_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/wire"
)

// find the targets of a configuration, as a coordinator does.
func find(t *testing.T, text string, n int) []discovery.Target {
	t.Helper()
	path := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := config.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	d, err := discovery.New(t.Context(), slog.New(slog.DiscardHandler), prometheus.NewRegistry(), discovery.RemovalDelay{})
	if err != nil {
		t.Fatal(err)
	}
	go d.Run(t.Context())
	if err := d.Apply(f.Jobs); err != nil {
		t.Fatal(err)
	}
	for len(d.Set().Targets) < n {
		<-d.Changed()
	}
	return d.Set().Targets
}

// TestEstimatesFromTheBestToTheWorst: a target is probed as its job would scrape it, others of its class follow, and one that does not answer is no obstacle.
func TestEstimatesFromTheBestToTheWorst(t *testing.T) {
	targets, alive, dead := aliveAndDead(t)
	e := estimate.New(t.Context(), slog.New(slog.DiscardHandler), estimate.Options{AtOnce: 2, Patience: time.Hour, Body: 1 << 20, Default: assign.Load{Series: 7}})
	loads := e.Loads(time.Now(), targets)
	if loads[0].Source != estimate.Waiting || loads[1].Source != estimate.Waiting {
		t.Fatalf("got %+v, want both to wait for their probes", loads)
	}
	for loads[alive].Source == estimate.Waiting || loads[dead].Source == estimate.Waiting {
		<-e.Changed()
		loads = e.Loads(time.Now(), targets)
	}
	if got := loads[alive]; got.Samples != 10.5 || got.Bytes < 100 {
		t.Errorf("alive: got %+v, want 10.5 samples/s", got)
	}
	is(t, "alive", loads[alive], estimate.Probe, 105)
	is(t, "dead", loads[dead], estimate.Default, 7)
	e.Learn(&targets[alive], &wire.Status{Health: wire.Up, Samples: 500, Kept: 300})
	e.Learn(&targets[alive], &wire.Status{Health: wire.Down})
	is(t, "what a shard told before it went down, and the target's own 5", e.Loads(time.Now(), targets)[alive], estimate.Shard, 305)
	twin := targets[alive]
	twin.Key, twin.Series = twin.Key+1, twin.Series+1
	is(t, "another of the class", e.Loads(time.Now(), []discovery.Target{targets[alive], twin})[1], estimate.Class, 305)
}

// Shards report the series of all targets at once, but never the bytes.
func TestBytesAreKnownAfterARestart(t *testing.T) {
	targets, alive, _ := aliveAndDead(t)
	e := estimate.New(t.Context(), slog.New(slog.DiscardHandler), estimate.Options{AtOnce: 2, Patience: time.Hour, Body: 1 << 20, Bytes: true})
	told := func() estimate.Load {
		e.Learn(&targets[alive], &wire.Status{Health: wire.Up, Samples: 200, Kept: 100})
		return e.Loads(time.Now(), targets[alive:alive+1])[0]
	}
	is(t, "before a probe", told(), estimate.Shard, 105)
	<-e.Changed()
	if got, want := told(), float64(len(exposed()))/10; got.Source != estimate.Shard || math.Abs(got.Bytes-want) > 1 {
		t.Errorf("got %+v, want %v bytes/s", got, want)
	}
}

// URL parameters may be secrets, and net/http puts the URL into its errors.
func TestProbesLogNoParameters(t *testing.T) {
	var out bytes.Buffer
	targets := find(t, `scrape_configs: [{job_name: dead, params: {token: [hunter2]}, static_configs: [{targets: ["127.0.0.1:1"]}]}]`, 1)
	e := estimate.New(t.Context(), slog.New(slog.NewTextHandler(&out, nil)), estimate.Options{AtOnce: 1, Patience: time.Hour})
	e.Loads(time.Now(), targets)
	<-e.Changed()
	if said := out.String(); strings.Contains(said, "hunter2") || !strings.Contains(said, "address=127.0.0.1:1") || !strings.Contains(said, "refused") {
		t.Errorf("the log says %s", said)
	}
}

func is(t *testing.T, what string, got estimate.Load, source estimate.Source, series float64) {
	t.Helper()
	if got.Source != source || got.Series != series {
		t.Errorf("%s: got %+v, want %v series by %v", what, got, series, source)
	}
}

// exposed are 100 series that the job keeps, and as many that it drops.
func exposed() string {
	var out strings.Builder
	for i := range 100 {
		fmt.Fprintf(&out, "kept{n=\"%d\"} 1\ndropped{n=\"%d\"} 1\n", i, i)
	}
	return out.String()
}

// aliveAndDead are two targets, of which one responds if it is scraped with its job's settings.
func aliveAndDead(t *testing.T) (targets []discovery.Target, alive, dead int) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, _, _ := r.BasicAuth(); user != "me" || !strings.Contains(r.Header.Get("Accept"), "openmetrics") {
			http.Error(w, "not as the job says", http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprint(w, exposed())
	}))
	t.Cleanup(server.Close)
	u, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	targets = find(t, fmt.Sprintf(`
scrape_configs:
- job_name: alive
  scrape_interval: 10s
  basic_auth: {username: me, password: secret}
  metric_relabel_configs: [{source_labels: [__name__], regex: dropped, action: drop}]
  static_configs: [{targets: [%q]}]
- job_name: dead
  static_configs: [{targets: ["127.0.0.1:1"]}]
`, u.Host), 2)
	if targets[0].Job.JobName == "dead" {
		return targets, 1, 0
	}
	return targets, 0, 1
}

func TestTrackedTargetIsProbedWhenItsHintChanges(t *testing.T) {
	targets, alive, _ := aliveAndDead(t)
	e := estimate.New(t.Context(), slog.New(slog.DiscardHandler), estimate.Options{AtOnce: 1, Body: 1 << 20})
	for minute, hint := range []int64{1000, 2000} {
		e.Learn(&targets[alive], &wire.Status{Health: wire.Up, Kept: 1})
		e.Track(time.Now().Add(time.Duration(minute)*time.Minute), &targets[alive], hint)
		select {
		case <-e.Changed():
		case <-time.After(time.Minute):
		}
		is(t, "after a probe", e.Loads(time.Now(), targets[alive:alive+1])[0], estimate.Probe, 105)
	}
}
