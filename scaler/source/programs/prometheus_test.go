package programs

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/internal/feed/feedtest"
)

// twoPaths is one pod whose metrics reach one Source directly and another through Prometheus.
type twoPaths struct {
	component       string
	clock           *clocktesting.FakeClock
	prometheus      *feedtest.Server
	direct, queried *Source
	alarm           source.Alarm
	started         time.Time
	text            string
	scrapes         int
}

func newTwoPaths(t *testing.T, component string) *twoPaths {
	p := &twoPaths{component: component, prometheus: feedtest.Start(t)}
	p.started = time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
	p.clock = clocktesting.NewFakeClock(p.started.Add(time.Hour))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.scrapes++
		fmt.Fprint(w, p.text)
	}))
	t.Cleanup(server.Close)
	port := server.Listener.Addr().(*net.TCPAddr).Port
	build := func() *Source {
		s := New(nil, p.clock, exposition.NewBudget(1<<30))
		s.programs = map[string]program{"kube-apiserver": {apiServer, port, false}, "etcd": {etcd, port, false}}
		return s
	}
	p.direct, p.queried = build(), build()
	p.alarm = p.queried.WithPrometheus(p.prometheus.Polling).(source.Alarm)
	p.look(p.direct)
	p.look(p.queried)
	return p
}

// look returns the reading of a healthy pod.
func (p *twoPaths) look(s *Source) model.Reading {
	pod := &corev1.Pod{Status: corev1.PodStatus{PodIP: "127.0.0.1"}}
	pod.Name, pod.UID, pod.CreationTimestamp = "pod-0", "uid", metav1.NewTime(p.started)
	o := model.Observed{Now: p.clock.Now(), Pods: []model.Pod{{Running: true, Ready: true}}}
	c := source.Component{Name: p.component, Home: "tc-demo", Pods: []*corev1.Pod{pod}}
	c.Tenant.Name = "demo"
	s.Look(c, &o)
	return o.Pods[0].Reading
}

// turn gives the pod its turn for a direct scrape.
func (p *twoPaths) turn(t *testing.T, s *Source) {
	t.Helper()
	if _, err := s.scrapeTarget(t.Context(), target{"uid", p.component, "tc-demo", "127.0.0.1"}); err != nil {
		t.Fatal(err)
	}
}

// serve has both paths scrape the text, and then takes a minute, with a round of queries after ten seconds.
func (p *twoPaths) serve(t *testing.T, text string) {
	t.Helper()
	p.text = text
	p.turn(t, p.direct)
	p.prometheus.Add(t, p.clock.Now(), text, "job", p.component, "namespace", "tc-demo", "pod", "pod-0")
	p.clock.Step(10 * time.Second)
	if err := p.queried.feedOf(p.component).Round(t.Context(), func() {}); err != nil {
		t.Fatal(err)
	}
	p.clock.Step(50 * time.Second)
}

func (p *twoPaths) mustAgree(t *testing.T, options ...cmp.Option) model.Reading {
	t.Helper()
	want, got := p.look(p.direct), p.look(p.queried)
	// The two paths add floats in different orders.
	options = append(options, cmpopts.EquateApprox(1e-9, 1e-9),
		cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() <= time.Microsecond }))
	if diff := cmp.Diff(want, got, options...); diff != "" || got.Unknown != "" {
		t.Fatalf("unknown: %q; readings differ (-direct +prometheus):\n%s", got.Unknown, diff)
	}
	return got
}

// overload are series that an API server has only after its first rejection and its first webhook call.
const overload = `apiserver_request_total{code="429",verb="LIST",resource="pods"} 120
apiserver_flowcontrol_rejected_requests_total{flow_schema="storm",priority_level="workload-low",reason="queue-full"} 120
apiserver_admission_webhook_admission_duration_seconds_bucket{name="slow.example.org",le="0.5"} 0
apiserver_admission_webhook_admission_duration_seconds_bucket{name="slow.example.org",le="2.5"} 60
apiserver_admission_webhook_admission_duration_seconds_bucket{name="slow.example.org",le="+Inf"} 60
apiserver_admission_webhook_admission_duration_seconds_sum{name="slow.example.org"} 120
apiserver_admission_webhook_admission_duration_seconds_count{name="slow.example.org"} 60
`

// realMetrics returns two scrapes each of a real API server and a real etcd, with writes in between.
func realMetrics(t *testing.T, env *testenv.Env) (server, member []string) {
	clients := kubernetes.NewForConfigOrDie(env.Config)
	counted := regexp.MustCompile(`(?m)^apiserver_\w+_objects\{.*resource="namespaces"\} [1-9]`)
	commits := regexp.MustCompile(commit + `_count \d+`)
	for range 2 {
		require.Eventually(t, 2*time.Minute, func() error {
			configMap := &corev1.ConfigMap{GenerateName: "a"}
			_, createErr := clients.CoreV1().ConfigMaps("default").Create(t.Context(), configMap, metav1.CreateOptions{})
			text, err := clients.RESTClient().Get().AbsPath("/metrics").DoRaw(t.Context())
			if err := errors.Join(createErr, err); err != nil {
				return err
			}
			etcdText := get(t, env.ControlPlane.Etcd.URL.String()+"/metrics")
			if !counted.Match(text) || len(member) > 0 && commits.FindString(etcdText) == commits.FindString(member[0]) {
				return errors.New("the API server has not counted its objects, or etcd has not committed")
			}
			server, member = append(server, string(text)), append(member, etcdText)
			return nil
		})
	}
	return server, member
}

func get(t *testing.T, url string) string {
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestPrometheusAndDirectScrapes(t *testing.T) {
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"etcd-count-metric-poll-period": "2s"}})
	server, member := realMetrics(t, env)
	t.Run("scrape the real components", func(t *testing.T) { testRealComponents(t, env) })
	t.Run("agree on an overloaded API server", func(t *testing.T) { testOverloaded(t, server) })
	t.Run("agree on a healthy API server except for storage latency", func(t *testing.T) {
		p := newTwoPaths(t, "kube-apiserver")
		p.serve(t, server[0])
		p.serve(t, server[1])
		if a := p.mustAgree(t, cmpopts.IgnoreFields(model.APIServer{}, "Storage")).APIServer; len(a.Levels) == 0 || len(a.Objects) == 0 {
			t.Errorf("got %+v", a)
		}
	})
	t.Run("agree on etcd", func(t *testing.T) {
		p := newTwoPaths(t, "etcd")
		p.serve(t, member[0])
		p.serve(t, member[1])
		if e := p.mustAgree(t).Etcd; e.Size == 0 || e.Commit.Count == 0 {
			t.Errorf("got %+v", e)
		}
	})
	t.Run("fall back while the endpoint is down", func(t *testing.T) { testFallback(t, member) })
	t.Run("a dropped family is not zero", func(t *testing.T) {
		p := newTwoPaths(t, "etcd")
		for _, text := range member {
			p.serve(t, strings.ReplaceAll(text, fsync, "dropped"))
		}
		if r := p.look(p.queried); r.Unknown == "" || r.Etcd != nil {
			t.Errorf("got %+v", r)
		}
	})
	t.Run("a new pod does not get the reading of the last one with its name", func(t *testing.T) {
		p := newTwoPaths(t, "etcd")
		p.serve(t, member[0])
		p.serve(t, member[1])
		p.started = p.clock.Now()
		if r := p.look(p.queried); r.Unknown == "" || r.Etcd != nil {
			t.Errorf("got %+v", r)
		}
	})
}

func testOverloaded(t *testing.T, server []string) {
	p := newTwoPaths(t, "kube-apiserver")
	p.serve(t, server[0])
	p.serve(t, server[1]+overload)
	if a := p.mustAgree(t).APIServer; a.Rejected < 2 || len(a.Webhooks) != 1 || len(a.Flows) == 0 || a.Storage.Count == 0 {
		t.Errorf("got %+v", a)
	}
	if pods, _ := p.alarm.Pressing(); len(pods) != 1 {
		t.Errorf("pods to reconcile: %v", pods)
	}
}

func testFallback(t *testing.T, member []string) {
	p := newTwoPaths(t, "etcd")
	p.serve(t, member[0])
	p.serve(t, member[1])
	p.scrapes = 0
	if p.turn(t, p.queried); p.scrapes != 0 {
		t.Fatal("a pod that Prometheus covers was scraped")
	}
	p.prometheus.Down = true
	if err := p.queried.etcdFeed.Round(t.Context(), func() {}); err == nil {
		t.Fatal("the round succeeded")
	}
	p.clock.Step(maxRateAge)
	if r := p.look(p.queried); r.Unknown == "" {
		t.Errorf("an old reading is current: %+v", r)
	}
	for range 2 {
		p.clock.Step(30 * time.Second)
		p.turn(t, p.queried)
	}
	if r := p.look(p.queried); r.Unknown != "" || !r.At.Equal(p.clock.Now()) {
		t.Errorf("after two direct scrapes: %+v", r)
	}
}
