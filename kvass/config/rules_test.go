package config_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"github.com/metapilot/metapilot/kvass/config"
)

func TestOperatorShardRuleKeepsAllTargets(t *testing.T) {
	for _, keep := range []string{
		`{action: keep, source_labels: [__tmp_hash], regex: $(SHARD)}`,
		`{action: keep, source_labels: [__tmp_hash, __tmp_disable_sharding], regex: "$(SHARD);|.+;.+"}`,
		`{action: keep, source_labels: [__tmp_hash], regex: "${SHARD}"}`,
	} {
		f, err := readText(t, t.TempDir(), []byte(`scrape_configs:
- job_name: podMonitor/billing/api/0
  relabel_configs:
  - {action: hashmod, modulus: 4, source_labels: [__address__], target_label: __tmp_hash}
  - `+keep+`
  - {action: drop, source_labels: [__address__], regex: "canary:.*"}
`))
		if err != nil {
			t.Fatal(err)
		}
		for address, want := range map[string]bool{"a:1": true, "b:1": true, "c:1": true, "d:1": true, "canary:1": false} {
			target := labels.NewBuilder(labels.FromStrings("__address__", address))
			if got := relabel.ProcessBuilder(target, f.Jobs[0].RelabelConfigs...); got != want {
				t.Errorf("%s: target %s is kept: %t", keep, address, got)
			}
		}
		if _, err := f.Rewrite("/shard"); err != nil || len(f.Warnings) != 1 || !strings.Contains(f.Warnings[0], "relabel_configs[1]") {
			t.Errorf("%s: got %v and the warnings %q", keep, err, f.Warnings)
		}
	}
}

func TestNullPathsStayNull(t *testing.T) {
	folder := t.TempDir()
	text := `rule_files: ~
scrape_configs:
- job_name: api
  authorization: {credentials: x, credentials_file: &none Null}
  tls_config:
    ca_file: *none
    cert_file:
    key_file: null
- job_name: quoted
  tls_config: {ca_file: "null"}
`
	if !keeps(t, []byte(text), folder) {
		t.Fatal("Prometheus does not read the original")
	}
}

func TestScrapeConfigFilesAreCheckedToo(t *testing.T) {
	part := config.Part{Path: "part.yml", Raw: []byte("scrape_configs:\n- job_name: a\n  relabel_configs:\n  - {action: drop, regexp: a}\n")}
	_, err := config.Parse(filepath.Join(t.TempDir(), "prometheus.yml"), []byte("scrape_config_files: [part.yml]\n"), []config.Part{part})
	if err == nil || !strings.Contains(err.Error(), "part.yml:4: unsupported field regexp in relabel_configs") {
		t.Errorf("got %v", err)
	}
}
