package install

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/internal/testing/require"
)

const prometheusConfig = `
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [rules.yml]
scrape_configs:
- job_name: metapilot
  honor_labels: true
  static_configs: [{targets: [master-operator, cluster-scaler, workload-recommender]}]
  relabel_configs:
  - {source_labels: [__address__], target_label: job}
  - {source_labels: [__address__], target_label: __metrics_path__, replacement: "/$1"}
  - {target_label: __address__, replacement: %q}`

var must = require.NoError

// serveMetrics serves each controller's metrics under its name, through the pod proxy as metapilot doctor reads them.
func serveMetrics(s *scenario.Scenario) (address string) {
	token := strings.TrimSpace(s.Kubectl("--namespace", install.Namespace, "create", "token", "metrics-reader", "--duration=3h"))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		selector := metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + r.URL.Path[1:], FieldSelector: "status.phase=Running"}
		pods, err := s.Client.CoreV1().Pods(install.Namespace).List(r.Context(), selector)
		if err != nil || len(pods.Items) == 0 {
			http.Error(w, fmt.Sprint("no pod: ", err), http.StatusBadGateway)
			return
		}
		text, err := s.Client.CoreV1().RESTClient().Get().Namespace(install.Namespace).Resource("pods").
			Name("https:"+pods.Items[0].Name+":8080").SubResource("proxy").Suffix("metrics").
			SetHeader("Accept", "text/plain").SetHeader("X-Metapilot-Authorization", "Bearer "+token).DoRaw(r.Context())
		if err != nil {
			s.Logf("scraping %s: %v", pods.Items[0].Name, err)
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		_, _ = w.Write(text)
	}))
	s.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// installedRules returns the chart's rules. The named alerts fire without waiting, and nothing else is changed.
func installedRules(s *scenario.Scenario, immediate []string) []byte {
	var spec struct {
		Groups []struct {
			Name  string           `json:"name"`
			Rules []map[string]any `json:"rules"`
		} `json:"groups"`
	}
	text := s.Kubectl("--namespace", install.Namespace, "get", "prometheusrule/metapilot", "-o=jsonpath={.spec}")
	must(s, json.Unmarshal([]byte(text), &spec))
	for _, group := range spec.Groups {
		for _, rule := range group.Rules {
			if slices.Contains(immediate, fmt.Sprint(rule["alert"])) {
				delete(rule, "for")
			}
		}
	}
	rules, err := yaml.Marshal(spec)
	must(s, err)
	return rules
}

// prometheus is the URL of a server that evaluates the installed alerts on the controllers' metrics.
type prometheus string

func startPrometheus(s *scenario.Scenario, immediate ...string) prometheus {
	dir := s.TempDir()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(s, err, os.WriteFile(filepath.Join(dir, "rules.yml"), installedRules(s, immediate), 0o600),
		os.WriteFile(filepath.Join(dir, "prometheus.yml"), fmt.Appendf(nil, prometheusConfig, serveMetrics(s)), 0o600))
	cmd := exec.CommandContext(s.Context(), s.Build(component.Prometheus, "debian").Path(component.Prometheus),
		"--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=warn", "--web.listen-address="+free.Addr().String())
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = dir, s.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(s, free.Close(), cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() })
	return prometheus("http://" + free.Addr().String())
}

// query returns the labels of each series in the result.
func (p prometheus) query(query string) (series []string, _ error) {
	response, err := (&http.Client{Timeout: time.Minute}).PostForm(string(p)+"/api/v1/query", url.Values{"query": {query}})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var answer struct {
		Error string
		Data  struct {
			Result []struct{ Metric json.RawMessage }
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || answer.Error != "" {
		return nil, errors.Join(fmt.Errorf("%s %s", response.Status, answer.Error), err)
	}
	for _, result := range answer.Data.Result {
		series = append(series, string(result.Metric))
	}
	return series, nil
}
