package nodes

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// The drain waits for a rotation and a rollout, and both restart members whose volumes are local to the cordoned node.
func TestRestartsOnACordonedNode(t *testing.T) {
	f, node, _ := startOnOneNode(t)
	run := func(args ...string) {
		if out, err := hosted.Metapilot(f.Context(), f.Scenario, args...); err != nil {
			t.Fatalf("metapilot %v: %v: %s", args, err, out)
		}
	}
	awaitWorkload := func(cluster, message string) {
		f.Eventually(cluster+" reports "+message, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := f.TryKubectl(ctx, "get", "etcdcluster", cluster, `-o=jsonpath={.status.conditions[?(@.type=="WorkloadReady")].message}`)
			return strings.Contains(out, message), fmt.Sprint(out, " ", err)
		})
	}
	awaitMetric := func(cluster string, want bool) {
		series := fmt.Sprintf("metapilot_etcd_cluster_rolling_out{name=%q,namespace=%q} 1", cluster, f.Namespace)
		f.Eventually(fmt.Sprint(series, " exists: ", want), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := f.Client.CoreV1().Services("metapilot-system").ProxyGet("", "master-operator", "metrics", "metrics", nil).DoRaw(ctx)
			return err == nil && strings.Contains(string(out), series) == want, fmt.Sprint(err)
		})
	}
	f.Kubectl("cordon", node)
	run("rotate", "start", "solo", "etcd-peer-ca")
	f.Kubectl("patch", "etcdcluster/store", "--type=merge", "-p", `{"spec": {"managed": {"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}}}`)
	awaitWorkload("store", "Unschedulable")
	awaitWorkload("solo", "keeping etcd-0")
	awaitMetric("store", true)
	awaitMetric("solo", true)
	f.tenant.CreateMarker("cordoned")

	run("nodes", "drain", node, "--delete-emptydir-data", "--name=e2e", "--wait=false")
	run("rotate", "status", "solo", "--wait", "--timeout="+drainTimeout.String())
	f.awaitOperation("e2e")
	f.tenant.AwaitMarker("cordoned")
	awaitMetric("store", false)
	awaitMetric("solo", false)
	if got := f.Kubectl("get", "etcdclusters", "-o", "jsonpath={.items[*].status.members[*].node}"); len(strings.Fields(got)) != 4 || strings.Contains(got, node) {
		t.Errorf("after the drain of %s, the members are on %q", node, got)
	}
}
