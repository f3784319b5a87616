package doctor

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// etcdMembers is the size of the smallest etcd cluster that survives the loss of a member.
const etcdMembers = 3

func (c *cluster) checkNodes(context.Context) (Result, error) {
	nodes, err := c.nodes()
	if len(nodes) == 0 {
		return fail("the cluster has no nodes", "add Linux nodes (amd64 or arm64)"), err
	}
	var unusable, outdated []string
	for i := range nodes {
		node := &nodes[i]
		if reason := unusableReason(node); reason != "" {
			unusable = append(unusable, node.Name+" "+reason)
		} else if hasOldKubelet(node) {
			outdated = append(outdated, node.Name+" "+node.Status.NodeInfo.KubeletVersion)
		}
	}
	usable := len(nodes) - len(unusable)
	message := fmt.Sprintf("%d of %d node(s) can run tenant pods", usable, len(nodes))
	if len(unusable) > 0 {
		message += " (" + summarize(unusable, "; ") + ")"
	}
	switch {
	case usable == 0:
		return fail(message, "add or repair Linux nodes (amd64 or arm64) that are Ready, uncordoned and untainted"), nil
	case len(outdated) > 0:
		return warn(message+"; kubelets older than 1.35 may not resize pods in place: "+summarize(outdated, ", "),
			"upgrade these nodes"), nil
	case usable < etcdMembers:
		return warn(message+"; a three-member etcd can lose quorum with one node", "use at least three nodes in production"), nil
	}
	return pass("%s", message), nil
}

// unusableReason returns why pods without tolerations cannot run on the node, or "" if they can.
func unusableReason(node *corev1.Node) string {
	info := node.Status.NodeInfo
	switch {
	case !nodefit.IsReady(node):
		return "is not Ready"
	case info.OperatingSystem != "linux" || !slices.Contains([]string{"amd64", "arm64"}, info.Architecture):
		return "is " + info.OperatingSystem + "/" + info.Architecture
	case node.Spec.Unschedulable:
		return "is cordoned"
	}
	for _, taint := range node.Spec.Taints {
		if taint.Effect != corev1.TaintEffectPreferNoSchedule {
			return "has the taint " + taint.ToString()
		}
	}
	return ""
}

// readyNodesExcept returns the Ready nodes that are not excluded. It ignores a list error, which checkNodes reports.
func (c *cluster) readyNodesExcept(excluded map[string]bool) []string {
	nodes, _ := c.nodes()
	var names []string
	for i := range nodes {
		if nodefit.IsReady(&nodes[i]) && !excluded[nodes[i].Name] {
			names = append(names, nodes[i].Name)
		}
	}
	return names
}

func hasOldKubelet(node *corev1.Node) bool {
	version, err := utilversion.ParseGeneric(node.Status.NodeInfo.KubeletVersion)
	return err == nil && version.LessThan(utilversion.MajorMinor(1, 35))
}
