package install

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

func TestChartTakesTheValues(t *testing.T) {
	made, err := charts.Render(charts.Metapilot, Namespace, component.DefaultVersion, Values(map[string]string{
		component.MasterOperator: "local/operator:1", component.WorkloadRecommender: "local/recommender:1", component.ClusterScaler: "local/scaler:1",
		component.CoreDNS: "local/coredns:1", "kubernetes@v1.36.3": "local/kubernetes:1", "etcd@v3.6.14": "local/etcd:1",
		component.EtcdAgent: "local/agent:1",
	}))
	if err != nil {
		t.Fatal(err)
	}
	for text, times := range map[string]int{
		"image: local/operator:1\n": 1, "image: local/recommender:1\n": 1, "image: local/scaler:1\n": 1, "coredns": 0,
		"- --image=kubernetes@v1.36.3=local/kubernetes:1\n": 1, "- --image=etcd@v3.6.14=local/etcd:1\n": 1,
		"replicas: 1\n": len(controllers), "- --period=15s\n": 1, "- --etcd-agent-image=local/agent:1\n": 1,
	} {
		if got := strings.Count(made, text); got != times {
			t.Errorf("%q is there %d times, not %d", text, got, times)
		}
	}
}
