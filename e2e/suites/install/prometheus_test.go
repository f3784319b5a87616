package install

import (
	"context"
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
	"regexp"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// prometheus evaluates the installed alerts on the controllers' metrics. Only the alerts' waiting times are shortened.
type prometheus struct {
	*scenario.Scenario
	url string
}

const prometheusConfig = `
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [rules.json]
scrape_configs:
- job_name: metapilot
  honor_labels: true
  static_configs: [{targets: [master-operator, cluster-scaler, workload-recommender]}]
  relabel_configs:
  - {source_labels: [__address__], target_label: job}
  - {source_labels: [__address__], target_label: __metrics_path__, replacement: "/$1"}
  - {target_label: __address__, replacement: %q}`

func must(s *scenario.Scenario, errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Fatal(err)
	}
}

// serveMetrics serves each controller's metrics under its name, through the pod proxy as metapilot doctor reads them.
func serveMetrics(s *scenario.Scenario) (address string) {
	token := strings.TrimSpace(s.Kubectl("--namespace", install.Namespace, "create", "token", "metrics-reader", "--duration=3h"))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		selector := metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + r.URL.Path[1:]}
		pods, err := s.Client.CoreV1().Pods(install.Namespace).List(r.Context(), selector)
		if err != nil || len(pods.Items) == 0 {
			http.Error(w, fmt.Sprint("no pod: ", err), http.StatusBadGateway)
			return
		}
		text, err := s.Client.CoreV1().RESTClient().Get().Namespace(install.Namespace).Resource("pods").
			Name("https:"+pods.Items[0].Name+":8080").SubResource("proxy").Suffix("metrics").
			SetHeader("Accept", "text/plain").SetHeader("X-Metapilot-Authorization", "Bearer "+token).DoRaw(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		_, _ = w.Write(text)
	}))
	s.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func startPrometheus(s *scenario.Scenario) prometheus {
	rules := s.Kubectl("--namespace", install.Namespace, "get", "prometheusrules", "-o=jsonpath={.items[0].spec}")
	rules = regexp.MustCompile(`"for":"[1-5]m"`).ReplaceAllString(rules, `"for":"10s"`)
	dir := s.TempDir()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(s, err, os.WriteFile(filepath.Join(dir, "rules.json"), []byte(rules), 0o600),
		os.WriteFile(filepath.Join(dir, "prometheus.yml"), fmt.Appendf(nil, prometheusConfig, serveMetrics(s)), 0o600))
	cmd := exec.CommandContext(s.Context(), s.Build(component.Prometheus, "debian").Path(component.Prometheus),
		"--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=warn", "--web.listen-address="+free.Addr().String())
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = dir, os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(s, free.Close(), cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() })
	return prometheus{s, "http://" + free.Addr().String()}
}

// await waits until a query has a result, or until it has none.
func (p prometheus) await(query string, present bool) {
	p.Helper()
	p.Eventually(fmt.Sprintf("%s has a result: %t", query, present), 6*time.Minute, func(context.Context) (bool, string) {
		response, err := (&http.Client{Timeout: time.Minute}).PostForm(p.url+"/api/v1/query", url.Values{"query": {query}})
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		var answer struct {
			Status string
			Data   struct {
				Result []struct{ Metric map[string]string }
			}
		}
		err = json.NewDecoder(response.Body).Decode(&answer)
		return answer.Status == "success" && (len(answer.Data.Result) > 0) == present, fmt.Sprint(answer, err)
	})
}

func (p prometheus) awaitFiring(alert, labels string) {
	p.Helper()
	p.await(fmt.Sprintf(`ALERTS{alertstate="firing", alertname=%q, namespace="prod", name="shop", %s}`, alert, labels), true)
}

// awaitRest waits until all controllers are scraped, no alert fires, and none is pending for the guide's namespace.
func (p prometheus) awaitRest() {
	p.Helper()
	p.await(`up == 0 or absent(metapilot_tenant_ready{namespace="prod"}) or ALERTS{alertstate="firing"} or ALERTS{namespace="prod"}`, false)
}
