package safeguard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// checkNodes names the lost nodes that hold pods of the tenant. A stateless pod that is being deleted has a replacement.
func (c *check) checkNodes() {
	podsByNode := map[string][]string{}
	for i := range c.pods {
		pod := &c.pods[i]
		if podstate.OnLostNode(pod) && (pod.DeletionTimestamp.IsZero() || tenant.IsEtcd(pod.Labels[v1alpha1.ComponentLabel])) {
			podsByNode[pod.Spec.NodeName] = append(podsByNode[pod.Spec.NodeName], pod.Name)
		}
	}
	if len(podsByNode) == 0 {
		c.removeCondition(v1alpha1.HostNodesReadyCondition)
		return
	}
	var lost []string
	for _, node := range tenant.SortedKeys(podsByNode) {
		slices.Sort(podsByNode[node])
		lost = append(lost, fmt.Sprintf("node %s is not Ready, and has %s", node, strings.Join(podsByNode[node], ", ")))
	}
	c.setCondition(tenant.ConditionFalse(v1alpha1.HostNodesReadyCondition, "NodeNotReady", strings.Join(lost, "; ")+
		"; bring the node back if you can; stateless pods move by themselves, and the EtcdCluster reports on its members"))
}
