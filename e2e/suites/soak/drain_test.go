package soak

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/soak"
)

// drain empties a node, and uncordons it again. If the cordon keeps etcd from starting, as it does when the tenant wakes
// meanwhile, it follows the remedy: it cancels the drain, and repeats it once etcd is healthy.
func (tc *tenant) drain(ctx context.Context, _ soak.Operation) error {
	node, err := tc.nodeToDrain(ctx)
	if err != nil {
		return err
	}
	if err := tc.fleet.removeBallast(ctx); err != nil {
		return err
	}
	for {
		if cancelled, err := tc.tryDrain(ctx, node); err != nil || !cancelled {
			return err
		}
		if _, err := tc.awaitHealthyEtcd(ctx); err != nil {
			return fmt.Errorf("after the drain was cancelled: %w", err)
		}
	}
}

// nodeToDrain spares the node with the meta cluster's only DNS pod.
func (tc *tenant) nodeToDrain(ctx context.Context) (string, error) {
	dns, err := tc.TryKubectl(ctx, "get", "pods", "--namespace=kube-system", "-l", "k8s-app=kube-dns", "-o=jsonpath={.items[*].spec.nodeName}")
	if err != nil {
		return "", err
	}
	for _, n := range slices.Backward(tc.Scenario.Cluster.Nodes) {
		if !slices.Contains(strings.Fields(dns), n.Name) {
			return n.Name, nil
		}
	}
	return "", errors.New("a drain needs a second node; start the meta cluster with NODES=2")
}

func (tc *tenant) tryDrain(ctx context.Context, node string) (cancelled bool, err error) {
	defer func() { // Also after a failure, for the next attempt.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), hosted.ReadyTimeout)
		defer cancel()
		err = errors.Join(err, tc.kubectl(ctx, "delete", "nodeoperation/soak", "--namespace", install.Namespace, "--ignore-not-found"),
			tc.kubectl(ctx, "uncordon", node))
	}()
	if err := tc.create(ctx, install.Namespace, fmt.Sprintf(`{apiVersion: metapilot.io/v1alpha1, kind: NodeOperation,
metadata: {name: soak}, spec: {nodes: {names: [%s]}, deleteEmptyDirData: true}}`, node)); err != nil {
		return false, err
	}
	err = retry(ctx, "the drain of "+node, func() error {
		op, err := getIn[v1alpha1.NodeOperation](ctx, tc, install.Namespace, "nodeoperations/soak")
		if err != nil {
			return err
		}
		switch cause := stalled(op.Status.Conditions); {
		case cause.Reason == v1alpha1.NoCapacityReason:
			tc.fleet.logf("the drain is withdrawn, because the other nodes are too small: %s", cause.Message)
			return nil
		case cause.Reason == v1alpha1.EtcdUnavailableReason && strings.Contains(cause.Message, "cancel the drain"):
			tc.fleet.logf("the drain is cancelled: %s", cause.Message)
			cancelled = true
			return nil
		}
		return expect(op.Status.Phase == v1alpha1.NodeOperationSucceeded, "%s: %s", op.Status.Phase, describe(op.Status.Conditions))
	})
	return cancelled, err
}
