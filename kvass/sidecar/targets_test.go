package sidecar

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery/targetgroup"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/scrape"

	"github.com/metapilot/metapilot/internal/testing/testseed"
	shard "github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// TestPrometheusScrapesWhatWasOrdered: the labels that Prometheus makes of the files are those of the order, whichever they are.
func TestPrometheusScrapesWhatWasOrdered(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for range 200 {
		h := &assignment{Targets: map[wire.Key]*target{}}
		for range random.IntN(50) {
			job, labels := anyTarget(random)
			h.Targets[wire.KeyOf(job, labels)] = &target{Job: job, Labels: labels}
		}
		files, places, err := renderTargetFiles(h, "", false, nil)
		if err != nil {
			t.Fatal(err)
		}
		if len(places) != len(h.Targets) {
			t.Errorf("%d targets are in %d places", len(h.Targets), len(places))
		}
		got := map[wire.Key]bool{}
		for _, job := range jobs {
			for _, labels := range scraped(t, job, files) {
				key := wire.KeyOf(job, labels)
				if h.Targets[key] == nil {
					t.Errorf("nobody ordered %s %v", job, labels)
				}
				got[key] = true
			}
		}
		if len(got) != len(h.Targets) {
			t.Errorf("%d of %d targets are scraped", len(got), len(h.Targets))
		}
	}
}

// jobs of targets. The last two share a file.
var jobs = []string{"a", "b/c.d", "b/7", "b/14"}

func TestJobsShareAFile(t *testing.T) {
	if a, b := shard.TargetsFile("", jobs[2]), shard.TargetsFile("", jobs[3]); a != b {
		t.Errorf("%s and %s are two: take other names, or these tests say little", a, b)
	}
}

// anyTarget of a job, often with labels that others have, too.
func anyTarget(random *rand.Rand) (job string, all map[string]string) {
	job = jobs[random.IntN(len(jobs))]
	address := fmt.Sprintf("10.0.0.%d%s", random.IntN(4), []string{":80", ""}[random.IntN(2)])
	all = map[string]string{
		"__address__": address, "__scheme__": []string{"http", "https"}[random.IntN(2)], "__metrics_path__": "/metrics",
		"__scrape_interval__": "30s", "__scrape_timeout__": "10s", "__convert_classic_histograms_to_nhcb__": "false",
		"__always_scrape_classic_histograms__": "false", "__scrape_native_histograms__": "false",
		"instance": []string{address, "other", "ä\n\""}[random.IntN(3)],
	}
	if value := []string{job, "other", ""}[random.IntN(3)]; value != "" { // relabel_configs may take it away
		all["job"] = value
	}
	for name, value := range map[string]string{"zone": "a", "service.name": "b", "__param_match[]": "{}", "__tmp": "c"} {
		if random.IntN(3) == 0 {
			all[name] = value
		}
	}
	return job, all
}

// scraped returns the labels that Prometheus scrapes with, given the job's file and the rewritten configuration.
func scraped(t *testing.T, job string, files map[string][]byte) (all []map[string]string) {
	t.Helper()
	raw := files[shard.TargetsFile("", job)]
	if raw == nil {
		return nil
	}
	var groups []*targetgroup.Group
	if err := json.Unmarshal(raw, &groups); err != nil {
		t.Fatalf("%v\n%s", err, raw)
	}
	c := rewritten(t, job)
	builder := labels.NewBuilder(labels.EmptyLabels())
	for _, group := range groups {
		for _, one := range group.Targets {
			final, err := scrape.PopulateLabels(builder, c, one, group.Labels)
			if err != nil {
				t.Fatal(err)
			}
			if !final.IsEmpty() { // it is another job's
				all = append(all, maps.Clone(final.Map()))
			}
		}
	}
	return all
}

// rewritten job as a shard gets it.
func rewritten(t *testing.T, job string) *config.ScrapeConfig {
	t.Helper()
	folder := t.TempDir()
	path := filepath.Join(folder, "prometheus.yml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "scrape_configs: [{job_name: %q, relabel_configs: [{action: labeldrop, regex: job}]}]", job), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := shard.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	parts, err := f.Rewrite(folder)
	if err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(string(parts[0].Raw), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return c.ScrapeConfigs[0]
}

// TestAddressesWithoutAPort: Prometheus 2 and vmagent make another instance of them than 3 does, and shall do so as they do without kvass. A name that the user gave stays.
func TestAddressesWithoutAPort(t *testing.T) {
	for address, tc := range map[string]struct {
		instance string
		named    bool
		written  bool
	}{
		"a.example.org":     {"a.example.org", false, false},
		"b.example.org":     {"b.example.org", true, true},
		"[::1]":             {"[::1]", false, false},
		"c.example.org:443": {"c.example.org:443", true, false}, // they all report the same
		"d.example.org":     {"d", false, true},
	} {
		labels := groupLabels(map[string]string{"__address__": address, "instance": tc.instance}, true, tc.named)
		if _, written := labels["instance"]; written != tc.written {
			t.Errorf("%s: the file has the labels %v", address, labels)
		}
	}
}

// TestOldPrometheusReadsTheFile: before 3.0 it refuses a file for one name that has a dot.
func TestOldPrometheusReadsTheFile(t *testing.T) {
	h := &assignment{Targets: map[wire.Key]*target{1: {Job: "a", Labels: map[string]string{
		"__address__": "10.0.0.1:80", "service.name": "x", "__param_match[]": "{}", "__param_module": "m", "zone": "z",
	}}}}
	files, _, err := renderTargetFiles(h, "", true, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, labels := range scraped(t, "a", files) {
		for name := range labels {
			if !model.LegacyValidation.IsValidLabelName(name) {
				t.Errorf("%s is in the file", name)
			}
		}
		if labels["service_name"] != "x" || labels["__param_module"] != "m" || labels["zone"] != "z" {
			t.Errorf("got %v", labels)
		}
	}
}
