package discovery_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

func read(t *testing.T, text string) *config.File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := config.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func run(t *testing.T) *discovery.Discovery {
	t.Helper()
	d, err := discovery.New(t.Context(), slog.New(slog.DiscardHandler), prometheus.NewRegistry(), discovery.RemovalDelay{Share: 0.3, Few: 3, For: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	go d.Run(t.Context())
	return d
}

func wait(t *testing.T, d *discovery.Discovery, what string, is func(*discovery.Set) bool) *discovery.Set {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for {
		if s := d.Set(); is(s) {
			return s
		}
		select {
		case <-ctx.Done():
			t.Fatalf("never came: %s; there are %+v", what, d.Set().Jobs)
		case <-d.Changed():
		}
	}
}

// One provider of a job responds, and the other one fails at first. The manager does not report that.
func TestUnresponsiveProviderIsNotTreatedAsEmpty(t *testing.T) {
	var speaks atomic.Bool
	sd := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !speaks.Load() {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `[{"targets": ["10.0.0.2:80", "10.0.0.3:80"], "labels": {"zone": "a"}}]`)
	}))
	defer sd.Close()
	d := run(t)
	both := read(t, fmt.Sprintf(`
scrape_configs:
- job_name: a
  static_configs: [{targets: ["10.0.0.1:80"]}]
  http_sd_configs: [{url: %q, refresh_interval: 1s}]
  relabel_configs: [{source_labels: [__address__], regex: ".*3:80", action: drop}]
`, sd.URL))
	if err := d.Apply(both.Jobs); err != nil {
		t.Fatal(err)
	}
	if !d.Set().Pending() {
		t.Error("nobody was heard yet, and the set is taken to be whole")
	}
	s := wait(t, d, "the static target", func(s *discovery.Set) bool { return len(s.Targets) == 1 })
	if !s.Pending() || s.Jobs[0].Silent != 1 {
		t.Errorf("got %+v, want one silent provider", s.Jobs)
	}
	speaks.Store(true)
	s = wait(t, d, "the answer", func(s *discovery.Set) bool { return !s.Pending() })
	if len(s.Targets) != 2 || s.Jobs[0].Dropped != 1 {
		t.Errorf("got %d targets and %+v, want 2 and one dropped", len(s.Targets), s.Jobs)
	}
	if err := d.Apply(read(t, "scrape_configs: [{job_name: b, static_configs: [{targets: [\"10.0.0.9:80\"]}]}]").Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "the other job alone", func(s *discovery.Set) bool { return len(s.Targets) == 1 && s.Targets[0].Job.JobName == "b" })
}

// TestMissingFileMeansNoTargets: Prometheus's discovery is silent until a file is there that fits. A file that cannot be read is none.
func TestMissingFileMeansNoTargets(t *testing.T) {
	folder := t.TempDir()
	d := run(t)
	if err := d.Apply(read(t, fmt.Sprintf("scrape_configs: [{job_name: a, file_sd_configs: [{files: [%q]}]}]", filepath.Join(folder, "*.json"))).Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "that there is none", func(s *discovery.Set) bool { return !s.Pending() && len(s.Targets) == 0 })
	if err := os.WriteFile(filepath.Join(folder, "broken.json"), []byte("["), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := d.Apply(read(t, fmt.Sprintf("scrape_configs: [{job_name: b, file_sd_configs: [{files: [%q]}]}]", filepath.Join(folder, "b*.json"))).Jobs); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * time.Second)
	if !d.Set().Pending() {
		t.Errorf("a broken file is taken for an answer: %+v", d.Set().Jobs)
	}
}

func TestReusedAddressEndsTheRemovalDelay(t *testing.T) {
	dir := t.TempDir()
	write := func(job, targets string) {
		if err := os.WriteFile(filepath.Join(dir, job+".yml"), []byte("[{targets: ["+targets+"]}]"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("a", "p1, p2, p3, p4, p5")
	write("b", "")
	d := run(t)
	job := func(name string) string {
		return fmt.Sprintf("- {job_name: %s, file_sd_configs: [{files: [%s/%[1]s.yml]}]}\n", name, dir)
	}
	if err := d.Apply(read(t, "scrape_configs:\n"+job("a")+job("b")).Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "five targets", func(s *discovery.Set) bool { return !s.Pending() && len(s.Targets) == 5 })
	time.Sleep(3 * time.Second) // Removals right after Apply are never delayed.
	write("a", "")
	wait(t, d, "their removal", func(s *discovery.Set) bool { return s.Jobs[0].Targets == s.Jobs[0].Held })
	write("b", "p3")
	s := wait(t, d, "the new owner", func(s *discovery.Set) bool { return s.Jobs[1].Targets == 1 })
	if len(s.Targets) != 1 {
		t.Errorf("the old owner's targets remain: %+v", s.Jobs)
	}
}
