package hosted

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/e2e/scenario"
)

// LeaderNode returns the node of the leading controller manager, so that a test can stop it and observe a failover. The
// leader must not be on the first node, which has the tenant's address, and a standby must be ready on another node.
// Until then, LeaderNode deletes a misplaced pod and returns an error, so call it until it succeeds.
func (tc *Tenant) LeaderNode(ctx context.Context, api kubernetes.Interface) (string, error) {
	const name = "kube-controller-manager"
	pods := tc.Client.CoreV1().Pods(tc.Home)
	lease, leaseErr := api.CoordinationV1().Leases("kube-system").Get(ctx, name, metav1.GetOptions{})
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: "metapilot.io/component=" + name})
	if err := errors.Join(leaseErr, err); err != nil {
		return "", err
	}
	leader, _, _ := strings.Cut(ptr.Deref(lease.Spec.HolderIdentity, ""), "_")
	nodeOf, standby := map[string]string{}, ""
	for _, pod := range list.Items {
		if pod.DeletionTimestamp != nil || !scenario.Ready(&pod) {
			continue
		}
		nodeOf[pod.Name] = pod.Spec.NodeName
		if pod.Name != leader {
			standby = pod.Name
		}
	}
	switch node := nodeOf[leader]; {
	case node == "" || standby == "":
	case node == tc.Cluster.Nodes[0].Name:
		err = pods.Delete(ctx, leader, metav1.DeleteOptions{})
	case node == nodeOf[standby]:
		err = pods.Delete(ctx, standby, metav1.DeleteOptions{})
	default:
		return node, nil
	}
	return "", errors.Join(fmt.Errorf("the leader is %q, and the ready controller managers are %v", leader, nodeOf), err)
}
