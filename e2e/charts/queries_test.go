package charts

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/kubelets"
	"github.com/metapilot/metapilot/scaler/source/programs"
)

var prometheusVersion = flag.String("prometheus-version", "v3.16.0", `Prometheus for the scaler's queries; "debian" is version 2`)

const queriedNamespace = "tc-demo"

// TestScalerReadsWhatPrometheusScrapes runs the cluster-scaler's queries on a real Prometheus, which scrapes a real API
// server, a real etcd and a stand-in for cAdvisor, with the region chart's intervals and filters and the Minimal set.
// The tenant alerts and dashboard are checked against the same series.
func TestScalerReadsWhatPrometheusScrapes(t *testing.T) {
	t.Parallel() // It waits for more than a minute of samples.
	queryLog := filepath.Join(t.TempDir(), "queries.json")
	polling := promclient.Polling{
		Client:   startPrometheus(t, scrapeConfig(t, serveTargets(t), queryLog)),
		Matchers: `cluster="one"`, Period: 2 * time.Second, BatchSize: 500,
	}
	// Direct scrapes cannot succeed: there is no Secret, no Node, and no pod address.
	nothing := fake.NewFakeClient()
	components := startSource(t, programs.New(nothing, clock.RealClock{}, exposition.NewBudget(1<<20)).WithPrometheus(polling))
	containers := startSource(t, kubelets.New(nothing, nil, nil, clock.RealClock{}, exposition.NewBudget(1<<20)).WithPrometheus(polling))

	expectations := []struct {
		source         *runningSource
		component, pod string
		pressing       bool
		want           string
	}{
		{components, "kube-apiserver", "calm", false, "429s=0 levels=true objects=true"},
		{components, "kube-apiserver", "rejecting", true, "429s=5 levels=true objects=true storage=true"},
		{components, "etcd", "etcd-0", false, "size=true commits=true"},
		{containers, "kube-apiserver", "calm", false, "throttled=0 cpuWait=0 majorFaults=0"},
		{containers, "kube-apiserver", "struggling", true, "throttled=40 cpuWait=30 majorFaults=200"},
	}
	var problems []string
	var twice string
	err := wait.PollUntilContextTimeout(t.Context(), time.Second, 4*time.Minute, true, func(context.Context) (bool, error) {
		problems, twice = nil, components.describe("kube-apiserver", "scraped-twice")
		for _, e := range expectations {
			if got := e.source.describe(e.component, e.pod); !strings.Contains(got, e.want) || e.pressing && !e.source.pressed(e.pod) {
				problems = append(problems, fmt.Sprintf("%s: got %q, want %q; under pressure: %t", e.pod, got, e.want, e.source.pressed(e.pod)))
			}
		}
		return len(problems) == 0, nil
	})
	if err != nil {
		t.Fatal(strings.Join(problems, "\n"))
	}
	if components.pressed("calm") || containers.pressed("calm") {
		t.Error("a calm pod is reported as under pressure")
	}
	if strings.Contains(twice, "429s") {
		t.Errorf("a target that is scraped twice has the reading %q", twice)
	}
	mustBeInMinimalSet(t, tenantQueries(t, queryLog))
	mustFindScrapedSeries(t, polling.Client)
}

// runningSource is a source of the cluster-scaler, with the pods that it has reported as under pressure.
type runningSource struct {
	source.Source
	pressing []types.NamespacedName
}

func startSource(t *testing.T, s source.Source) *runningSource {
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.Start(t.Context(), func() {}); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	return &runningSource{Source: s}
}

func (s *runningSource) pressed(pod string) bool {
	pods, _ := s.Source.(source.Alarm).Pressing()
	s.pressing = append(s.pressing, pods...)
	return slices.Contains(s.pressing, types.NamespacedName{Namespace: queriedNamespace, Name: pod})
}

// describe summarizes what the source knows about a pod.
func (s *runningSource) describe(name, podName string) string {
	pod := &corev1.Pod{Namespace: queriedNamespace, Name: podName, UID: types.UID(podName)}
	pod.Status.PodIP = "no address"
	c := source.Component{Name: name, Container: name, Home: queriedNamespace, Pods: []*corev1.Pod{pod}, NearLimitPercent: 90}
	c.Tenant.Name = "demo"
	o := model.Observed{Now: time.Now(), Pods: []model.Pod{{Running: true, Ready: true, Node: "node", Throttled: -1}}}
	o.Pods[0].Actual.Limits = model.Amounts{CPU: 400, Memory: 512 << 20}
	s.Look(c, &o)
	switch p, a, e := &o.Pods[0], o.Pods[0].Reading.APIServer, o.Pods[0].Reading.Etcd; {
	case p.Reading.Unknown != "":
		return p.Reading.Unknown
	case a != nil:
		return fmt.Sprintf("429s=%.0f levels=%t objects=%t storage=%t", a.Rejected, len(a.Levels) > 0, len(a.Objects) > 0, a.Storage.Count > 0)
	case e != nil:
		return fmt.Sprintf("size=%t commits=%t", e.Size > 0, e.Commit.Count > 0)
	default:
		return fmt.Sprintf("throttled=%d cpuWait=%d majorFaults=%.0f", p.Throttled, p.CPUWait, float64(p.Reclaim.MajorFaults))
	}
}

// serveTargets returns an address with the metrics of each target under a path of its own.
func serveTargets(t *testing.T) string {
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"etcd-count-metric-poll-period": "2s"}})
	admin, err := rest.HTTPClientFor(env.Config)
	if err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		elapsed, url := time.Since(started), strings.TrimSuffix(env.Config.Host, "/")
		switch r.URL.Path {
		case "/metrics/cadvisor":
			writeCAdvisor(w, started)
			return
		case "/etcd-0":
			url = env.ControlPlane.Etcd.URL.String()
		case "/rejecting":
			fmt.Fprintf(w, "apiserver_request_total{code=\"429\",resource=\"pods\",verb=\"LIST\"} %f\n", 5*elapsed.Seconds())
		}
		response, err := admin.Get(url + "/metrics")
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer response.Body.Close()
		_, _ = io.Copy(w, response.Body) // Prometheus rejects a scrape that is cut off.
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// writeCAdvisor writes what a kubelet does: series of containers and of their pods' cgroups, each with the time of
// cAdvisor's last housekeeping, except for the start time.
func writeCAdvisor(w io.Writer, started time.Time) {
	elapsed := time.Since(started).Truncate(10 * time.Second)
	for pod, load := range map[string]float64{"calm": 0, "struggling": elapsed.Seconds()} {
		for _, container := range []string{"kube-apiserver", ""} {
			labels := fmt.Sprintf(`container=%q,id="/kubepods/%s/%[1]s",image="i",name="n",namespace=%[3]q,pod=%[2]q}`, container, pod, queriedNamespace)
			fmt.Fprintf(w, "container_start_time_seconds{%s %d\n", labels, started.Unix())
			for series, value := range map[string]float64{
				`container_memory_working_set_bytes{`:                                          500 << 20,
				`container_cpu_cfs_periods_total{`:                                             10 * elapsed.Seconds(),
				`container_cpu_cfs_throttled_periods_total{`:                                   4 * load,
				`container_memory_failcnt{`:                                                    0,
				`container_pressure_memory_waiting_seconds_total{`:                             0.2 * load,
				`container_pressure_cpu_waiting_seconds_total{`:                                0.305 * load,
				`container_memory_failures_total{failure_type="pgmajfault",scope="container",`: 200 * load,
				`container_memory_failures_total{failure_type="pgmajfault",scope="hierarchy",`: 200 * load,
				`container_memory_failures_total{failure_type="pgfault",scope="container",`:    3000 * elapsed.Seconds(),
			} {
				fmt.Fprintf(w, "%s%s %f %d\n", series, labels, value, started.Add(elapsed).UnixMilli())
			}
		}
	}
}

// scrapeConfig is the region chart's prometheus.yml with static targets, labeled as kvass labels those of tenants.
func scrapeConfig(t *testing.T, address, queryLog string) []byte {
	var config struct {
		Global map[string]any   `json:"global"`
		Jobs   []map[string]any `json:"scrape_configs"`
	}
	for _, m := range manifestsOf(t, Region, "{stage: kvass, kvass: {image: a, jobs: {cadvisor: {enabled: true}}}}") {
		if err := yaml.Unmarshal([]byte(m.Data["prometheus.yml"]), &config); err != nil {
			t.Fatal(err)
		}
	}
	if len(config.Jobs) != 1 {
		t.Fatalf("the chart has the jobs %v", config.Jobs)
	}
	config.Global["query_log_file"] = queryLog
	_, filters := minimalJobs(t)
	static := func(labels map[string]string) []any {
		labels["cluster"] = "one"
		return []any{map[string]any{"targets": []string{address}, "labels": labels}}
	}
	for _, key := range []string{"scheme", "authorization", "tls_config", "kubernetes_sd_configs"} {
		delete(config.Jobs[0], key)
	}
	config.Jobs[0]["static_configs"] = static(map[string]string{})
	for i, pod := range []string{"calm", "rejecting", "etcd-0", "scraped-twice", "scraped-twice"} {
		labels := map[string]string{"job": "kube-apiserver", "namespace": queriedNamespace, "pod": pod, "instance": fmt.Sprint(i)}
		labels["fleet"], labels["tenant"] = "prod", "demo"
		filter := filters[0]
		if pod == "etcd-0" {
			labels["job"], filter = "etcd", filters[1]
		}
		config.Jobs = append(config.Jobs, map[string]any{
			"job_name": fmt.Sprint(i), "metrics_path": "/" + pod, "static_configs": static(labels), "metric_relabel_configs": filter,
		})
	}
	text, err := yaml.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func startPrometheus(t *testing.T, config []byte) *promclient.Client {
	f, folder := installation{T: t}, t.TempDir()
	store, err := component.NewStore()
	f.must(err)
	c, err := component.Find(component.Prometheus, *prometheusVersion)
	f.must(err)
	built, err := store.Build(t.Context(), c, filepath.Join(folder, "build.log"))
	f.must(err)
	f.must(os.WriteFile(filepath.Join(folder, "prometheus.yml"), config, 0o600))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	address := listener.Addr().String()
	f.must(listener.Close())

	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), built.Path(component.Prometheus),
		"--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+address)
	cmd.Dir, cmd.Stderr = folder, &log
	f.must(cmd.Start())
	t.Cleanup(func() {
		if err := cmd.Wait(); t.Failed() {
			t.Logf("Prometheus: %v\n%s", err, &log)
		}
	})
	client, err := promclient.New(promclient.Options{URL: "http://" + address})
	f.must(err)
	return client
}
