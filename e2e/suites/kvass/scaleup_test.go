package kvass

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/shards"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const system = "metapilot-system"

// A tenant outgrows its row of the size table. The cluster-scaler learns the number of nodes from the API server's
// metrics, which reach it through a shard and Thanos.
func TestScaleUpThroughShardsAndThanos(t *testing.T) {
	s := withShards(t)
	thanos := s.Build(component.Thanos, "")
	if err := shards.AddThanos(s.Context(), s.Cluster, progress.New(os.Stderr), s.Namespace, thanos); err != nil {
		t.Fatal(err)
	}
	tc := hosted.New(s, "grown", "")
	awaitResult(s, fmt.Sprintf(`count(up{namespace=%q} == 1) >= 4`, tc.Home))
	t.Log("series:", awaitResult(s, fmt.Sprintf(`count({namespace=%q}) < 2000`, tc.Home)))
	awaitResult(s, `count(prometheus_tsdb_wal_writes_failed_total{job="metapilot-shards"}) == 2`)
	awaitResult(s, `sum(metapilot_kvass_config_errors) == 0`)

	useThanos(s)
	s.Apply("{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: grown}, spec: {}}")
	s.Eventually("the cluster-scaler queries the API server's metrics", 3*scraped, func(ctx context.Context) (bool, string) {
		return isQueried(ctx, s)
	})
	// The first row ends at 10 nodes. A count may be taken during this loop, and only a much larger one replaces it.
	aboveFirstRow := regexp.MustCompile(`with (1[1-9]|20) nodes`)
	for i := range 20 {
		node := &corev1.Node{Name: fmt.Sprint("node-", i)}
		if _, err := tc.API.CoreV1().Nodes().Create(s.Context(), node, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	s.Eventually("the API server is scaled up for its nodes", 4*scraped, func(ctx context.Context) (bool, string) {
		records, err := s.TryKubectl(ctx, "get", "scalingrecords", "-l", "metapilot.io/component=kube-apiserver", "-o",
			`jsonpath={.items[?(@.spec.decision=="Up")].spec}`)
		return aboveFirstRow.MatchString(records), fmt.Sprint(records, err)
	})
	if ok, metrics := isQueried(s.Context(), s); !ok {
		t.Errorf("the cluster-scaler has fallen back to direct scrapes:\n%s", metrics)
	}
	s.Eventually("its pod has the CPU of the next row", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		return slices.ContainsFunc(tc.Pods(ctx, "kube-apiserver"), func(p corev1.Pod) bool {
			return p.Spec.Containers[0].Resources.Requests.Cpu().MilliValue() >= 250
		}), "no pod requests 250m"
	})
}

// awaitResult waits until Thanos has a result for the query.
func awaitResult(s *scenario.Scenario, query string) model.Vector {
	s.Helper()
	var response struct{ Data struct{ Result model.Vector } }
	path := "/api/v1/namespaces/" + s.Namespace + "/services/thanos-query:http/proxy/api/v1/query?query="
	s.Eventually(query, 3*scraped, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "--raw", path+url.QueryEscape(query))
		return json.Unmarshal([]byte(out), &response) == nil && len(response.Data.Result) > 0, fmt.Sprint(out, err)
	})
	return response.Data.Result
}

// useThanos points the cluster-scaler at Thanos until the test ends.
func useThanos(s *scenario.Scenario) {
	const scaler = "deployment/cluster-scaler"
	s.Kubectl("--namespace", system, "patch", scaler, "--type=json", "-p", fmt.Sprintf(
		`[{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--prometheus-url=http://thanos-query.%s.svc:9090"}]`,
		s.Namespace))
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), time.Minute)
		defer cancel()
		if _, err := s.TryKubectl(ctx, "--namespace", system, "rollout", "undo", scaler); err != nil {
			s.Error(err)
		}
	})
	s.Kubectl("--namespace", system, "rollout", "status", scaler)
}

// isQueried reports whether the cluster-scaler reads an API server through Prometheus, and scrapes none itself.
func isQueried(ctx context.Context, s *scenario.Scenario) (bool, string) {
	const series = `metapilot_scaler_metrics_targets{kind="kube-apiserver",path=`
	out, err := s.TryKubectl(ctx, "get", "--raw", "/api/v1/namespaces/"+system+"/services/cluster-scaler:metrics/proxy/metrics")
	paths := ""
	for line := range strings.Lines(out) {
		if path, found := strings.CutPrefix(line, series); found && !strings.HasSuffix(path, " 0\n") {
			paths += path
		}
	}
	return strings.Contains(paths, "prometheus") && !strings.Contains(paths, "direct"), fmt.Sprint(paths, err)
}
