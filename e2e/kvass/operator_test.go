package kvass

import (
	"bytes"
	"compress/gzip"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// operatorJobs has the form of the Prometheus Operator's output for two shards. It takes the CA file and the targets.
const operatorJobs = `global:
  scrape_interval: 2s
  external_labels:
    prometheus: monitoring/main
    prometheus_replica: $(POD_NAME)
rule_files:
- /etc/prometheus/rules/prometheus-main-rulefiles-0/*.yaml
scrape_configs:
- job_name: scrapeConfig/shop/api
  scheme: https
  tls_config:
    ca_file: %s
  basic_auth:
    username: shop
    password: secret
  static_configs:
%s  relabel_configs:
  - {target_label: __tmp_current_shard, replacement: $(SHARD), action: replace}
  - {source_labels: [__tmp_current_shard], regex: 0|1, action: keep}
  - {source_labels: [instance], target_label: __tmp_hash, modulus: 2, action: hashmod}
  - {source_labels: [__tmp_hash, __tmp_disable_sharding], regex: "$(SHARD);|.+;.+", action: keep}
`

func TestOperatorConfigIsScrapedAndReloaded(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		if _, password, _ := r.BasicAuth(); password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintln(w, "orders 1")
	}))
	t.Cleanup(server.Close)
	f := &fleet{
		t: t, folder: t.TempDir(), address: localAddress(t), flags: []string{"--cap.series=100"},
		binary: binary(t, component.Prometheus, "v3.16.0"),
	}
	ca := write(t, f.folder, "ca.crt", "%s", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	generate := func(targets int) {
		var groups, compressed bytes.Buffer
		for i := range targets {
			fmt.Fprintf(&groups, "  - {targets: [%q], labels: {instance: api-%d}}\n", server.Listener.Addr(), i)
		}
		w := gzip.NewWriter(&compressed)
		fmt.Fprintf(w, operatorJobs, ca, &groups)
		w.Close()
		f.configure(compressed.String())
	}
	generate(8)
	for i := range 2 {
		t.Setenv("POD_NAME", fmt.Sprintf("prometheus-%d", i))
		f.join()
	}
	f.coordinate()
	for _, targets := range []int{8, 12} {
		generate(targets)
		f.settled(targets)
		eventually(t, time.Minute, func() error { return allUp(f, targets) })
	}
	for i, s := range f.shards {
		loaded, err := text(t, "http://"+s.server+"/api/v1/status/config")
		if want := fmt.Sprintf("prometheus_replica: prometheus-%d", i); err != nil || !strings.Contains(loaded, want) {
			t.Errorf("%s has no %q: %v\n%s", s.name, want, err, loaded)
		}
	}
}

func allUp(f *fleet, want int) error {
	up := 0
	for _, s := range f.shards {
		series, err := endpoint(s.server).query(f.t, "up == 1")
		if err != nil {
			return err
		}
		up += len(series)
	}
	if up != want {
		return fmt.Errorf("%d targets are up, want %d", up, want)
	}
	return nil
}
