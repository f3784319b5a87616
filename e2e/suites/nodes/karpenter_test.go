package nodes

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/karpenter"
)

const placeholderGroup = `
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata: {name: e2e}
spec:
  selector: {matchLabels: {pool: e2e}}
  template: {cpu: 2, memory: 6Gi, labels: {role: rescue}, taints: [{key: e2e, effect: NoSchedule}]}
  maxNodes: 2
  rollout: {soak: 1s}
  headroom: {memory: 1Gi}
  packing: {window: 20s}
  provider: {placeholders: {image: %q}}`

func TestBesideKarpenter(t *testing.T) {
	s := scenario.NewWithNeighbor(t)
	hosted.SetOperatorValue(s, "followNodeDrains", true)
	images := s.Cluster.Images
	karpenter.Start(s, cluster.NodeOptions{Memory: 6 << 30, Images: []string{
		images[component.Workload], images[component.Etcd], images[component.Kubernetes], images["kube-apiserver@"+component.SelectedVersion()],
	}})
	s.ApplyIn(install.Namespace, fmt.Sprintf(placeholderGroup, images[component.Pause]))
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.TryKubectl(context.WithoutCancel(t.Context()), "get", "nodegroups,nodeoperations,nodeclaims", drainNamespace, "-o", "yaml"))
		}
		cleanUpDrain(s, []string{"delete", "nodegroup/e2e", drainNamespace})
	})
	s.Eventually("Karpenter adds a node for the headroom", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "pods", drainNamespace, "-l", "metapilot.io/placeholder=headroom")
		return strings.Contains(out, "Running"), fmt.Sprint(out, err)
	})
	patchGroup(s, `{"headroom": null, "packing": {"mode": "Auto"}}`)
	tc := hosted.New(s, "solo", onPackedGroup)
	tc.CreateMarker("probe")

	// All requests fit on the hot node, so only the group's placeholder makes Karpenter add another.
	relieve(s)
	patchGroup(s, `{"packing": null}`)

	// Karpenter's finalizer drains a deleted node, and its machine then goes with the only etcd member's volume.
	node, prober := tc.Pods(t.Context(), "etcd")[0].Spec.NodeName, hosted.Probe(tc)
	s.Kubectl("delete", "node", node, "--timeout="+drainTimeout.String())
	s.Eventually("the machine of "+node+" is off", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := s.Cluster.InNode(ctx, node, "true")
		return err != nil, "it still runs"
	})
	s.Eventually("the move has finished", drainTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "nodeoperation/follow-"+node, drainNamespace, "--ignore-not-found", "-o", "wide")
		return err == nil && out == "", fmt.Sprint(out, err)
	})
	tc.AwaitMarker("probe")
	tc.CreateMarker("after")
	prober.MustHaveSeenNoFailure(100)
	s.Kubectl("delete", "tenantclusters", "--all", "--timeout=3m") // While their nodes exist.
}
