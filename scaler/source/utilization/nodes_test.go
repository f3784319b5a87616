package utilization

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const nodeMetrics = `{"kind":"NodeMetricsList","items":[
{"metadata":{"name":"busy"},"timestamp":"2026-11-23T12:00:00Z","usage":{"cpu":"3500000000n","memory":"1Gi"}},
{"metadata":{"name":"idle"},"timestamp":"2026-11-23T12:00:00Z","usage":{"cpu":"0"}}]}`

var sampled = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// nodeSource returns a source whose requests for nodes get the responses in turn.
func nodeSource(t *testing.T, responses ...http.HandlerFunc) *Source {
	t.Helper()
	next := make(chan http.HandlerFunc, len(responses))
	for _, respond := range responses {
		next <- respond
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /apis/metrics.k8s.io/v1beta1/pods", respondWith(told))
	mux.HandleFunc("GET /apis/metrics.k8s.io/v1beta1/nodes", func(w http.ResponseWriter, r *http.Request) { (<-next)(w, r) })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	stream, err := NewStream(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return New(stream, clocktesting.NewFakeClock(sampled), time.Minute)
}

func respondWith(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
}

func failWith(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
}

func observeOn(s *Source, node string, now time.Time) *model.Observed {
	etcd := pod("etcd-0", sampled.Add(-time.Hour))
	etcd.Namespace, etcd.Spec.NodeName = "tc-one", node
	o := &model.Observed{Now: now, Pods: make([]model.Pod, 1)}
	s.Look(source.Component{Container: "etcd", Pods: []*corev1.Pod{etcd}}, o)
	return o
}

func TestPodsGetTheCPUUsageOfTheirNode(t *testing.T) {
	s := nodeSource(t, respondWith(nodeMetrics))
	s.refreshNodes(t.Context())
	// Zero means unknown, so an idle node uses 1m.
	for node, want := range map[string]int64{"busy": 3500, "idle": 1, "new": 0, "": 0} {
		if got := observeOn(s, node, sampled).Pods[0].NodeCPU.Used; got != want {
			t.Errorf("node %q uses %dm, want %dm", node, got, want)
		}
	}
}

func TestNodeUsageOutlastsAFailedRequestUntilItIsStale(t *testing.T) {
	for name, failure := range map[string]http.HandlerFunc{
		"unavailable": failWith(http.StatusServiceUnavailable),
		"truncated":   respondWith(nodeMetrics[:len(nodeMetrics)/2]),
	} {
		s := nodeSource(t, respondWith(nodeMetrics), failure)
		s.refreshNodes(t.Context())
		s.refreshNodes(t.Context())
		for age, want := range map[time.Duration]int64{maxSampleAge: 3500, maxSampleAge + time.Second: 0} {
			if got := observeOn(s, "busy", sampled.Add(age)).Pods[0].NodeCPU.Used; got != want {
				t.Errorf("%s: after %s the node uses %dm, want %dm", name, age, got, want)
			}
		}
	}
}

func TestPodUsageIsKnownWithoutPermissionForNodes(t *testing.T) {
	s := nodeSource(t, failWith(http.StatusForbidden))
	s.refreshPods(t.Context())
	s.refreshNodes(t.Context())
	o := observeOn(s, "busy", sampled)
	if got := o.Pods[0]; o.Metrics != "" || len(got.Usage) != 1 || got.NodeCPU.Used != 0 {
		t.Errorf("the pod uses %v and its node %dm; the error is %q", got.Usage, got.NodeCPU.Used, o.Metrics)
	}
}
