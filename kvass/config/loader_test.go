package config_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"github.com/metapilot/metapilot/kvass/config"
)

// operatorConfig has every kind of sharding rule that the Prometheus Operator generates: for retained shards, for
// zones, and by hash.
const operatorConfig = `global:
  external_labels:
    prometheus_replica: $(POD_NAME)
    unset: $(NOT_SET_ANYWHERE)
rule_files:
- /etc/prometheus/rules/prometheus-main-rulefiles-0/*.yaml
scrape_configs:
- job_name: serviceMonitor/shop/api/0
  static_configs:
  - targets: [pod-0:80]
  tls_config:
    ca_file: /etc/prometheus/certs/0_shop_api_ca.crt
  relabel_configs:
  - {source_labels: [__address__], regex: "canary:.*", action: drop}
  - {target_label: cluster, replacement: $(CLUSTER)}
  - {target_label: __tmp_current_shard, replacement: $(SHARD), action: replace}
  - {source_labels: [__tmp_current_shard], regex: 0|1|2|3, action: keep}
  - {source_labels: [__tmp_topology, __tmp_disable_sharding], regex: "$(TOPOLOGY_ZONE);|.+;.+", action: keep}
  - {source_labels: [__address__, __tmp_hash], target_label: __tmp_hash, regex: (.+);, replacement: $1}
  - {source_labels: [__tmp_hash], target_label: __tmp_hash, modulus: 4, action: hashmod}
  - {source_labels: [__tmp_hash, __tmp_disable_sharding], regex: "$(INZONE_SHARD);|.+;.+", action: keep}
  - {source_labels: [__tmp_hash, __tmp_disable_sharding], regex: "$(SHARD);|.+;.+", action: keep}
`

func compress(t *testing.T, text string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func shardConfig(t *testing.T, f *config.File) string {
	t.Helper()
	parts, err := f.Rewrite("/shard")
	if err != nil {
		t.Fatal(err)
	}
	return string(parts[len(parts)-1].Raw)
}

func TestOperatorConfigKeepsAllTargets(t *testing.T) {
	t.Setenv("CLUSTER", "eu-1")
	t.Setenv("SHARD", "0")
	f, err := readText(t, t.TempDir(), compress(t, operatorConfig))
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Warnings) > 0 {
		t.Errorf("got the warnings %q", f.Warnings)
	}
	for i := range 20 {
		target := labels.NewBuilder(labels.FromStrings("__address__", fmt.Sprintf("pod-%d:80", i)))
		if kept := relabel.ProcessBuilder(target, f.Jobs[0].RelabelConfigs...); !kept || target.Get("cluster") != "eu-1" {
			t.Errorf("target %s is kept: %t", target.Labels(), kept)
		}
	}
	if relabel.ProcessBuilder(labels.NewBuilder(labels.FromStrings("__address__", "canary:80")), f.Jobs[0].RelabelConfigs...) {
		t.Error("the user's drop rule was removed")
	}
}

func TestEachShardExpandsItsOwnEnvironment(t *testing.T) {
	var hashes []string
	for _, pod := range []string{"prometheus-0", "prometheus-1"} {
		t.Setenv("POD_NAME", pod)
		f, err := readText(t, t.TempDir(), compress(t, operatorConfig))
		if err != nil {
			t.Fatal(err)
		}
		saved, err := config.Parse(f.Path, f.Raw, f.Parts)
		if err != nil {
			t.Fatal(err)
		}
		text := shardConfig(t, saved)
		for _, want := range []string{"prometheus_replica: " + pod, "$(NOT_SET_ANYWHERE)", "/etc/prometheus/certs/0_shop_api_ca.crt"} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in:\n%s", want, text)
			}
		}
		hashes = append(hashes, f.Hash)
	}
	if hashes[0] != hashes[1] {
		t.Error("the hash depends on the environment, so shards would disagree with the coordinator")
	}
}

func TestPlainFilesAreExpandedOnlyOnRequest(t *testing.T) {
	t.Setenv("POD_NAME", "prometheus-0")
	for _, expand := range []bool{false, true} {
		f, err := config.Loader{ExpandEnv: expand}.FromText("prometheus.yml", []byte(operatorConfig))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(shardConfig(t, f), "prometheus-0"); got != expand {
			t.Errorf("ExpandEnv is %t, and the variable was expanded: %t", expand, got)
		}
	}
}

func TestScrapeConfigFilesAreAdded(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "a.yml"), []byte("scrape_configs: [{job_name: a/etcd}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	loader := config.Loader{ScrapeConfigFiles: []string{filepath.Join(folder, "*.yml")}}
	f, err := loader.FromText("prometheus.yaml.gz", compress(t, strings.TrimSpace(operatorConfig)))
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Jobs) != 2 || !strings.Contains(shardConfig(t, f), `scrape_config_files: ["/shard/scrape-`) {
		t.Errorf("got %d jobs and:\n%s", len(f.Jobs), shardConfig(t, f))
	}
}

func TestLoaderErrors(t *testing.T) {
	whole := compress(t, operatorConfig)
	for text, want := range map[string]string{
		string(whole[:len(whole)/2]):                              "p.yml: invalid gzip data: unexpected EOF",
		string(compress(t, "global:\n  sample_limit: many\n")):    "p.yml:2: sample_limit must be a number",
		string(compress(t, "global: {}\nscrape_configs: [a: 'b")): "p.yml:2:",
		"scrape_config_files: [a.yml]\n":                          "has that field already",
		"{global: {}}":                                            "block style",
	} {
		_, err := config.Loader{ScrapeConfigFiles: []string{"none/*.yml"}}.FromText("p.yml", []byte(text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestUnsupportedJobsAreNamed(t *testing.T) {
	f, err := readText(t, t.TempDir(), []byte(`scrape_configs:
- {job_name: known, static_configs: [{targets: [a:1]}], future_field: 1}
- &base
  job_name: first
  own_sd_configs: [{}]
- <<: *base
  job_name: second
`))
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"first", "second"}; !slices.Equal(f.Unsupported, want) {
		t.Errorf("got %q, want %q", f.Unsupported, want)
	}
}
