package soak

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

// failoverLimit is well below Kubernetes' default toleration of five minutes.
const failoverLimit = 3 * time.Minute

// loseNode keeps the last node down until the tenant works without it.
func (tc *tenant) loseNode(ctx context.Context, o soak.Operation) (err error) {
	nodes := tc.Scenario.Cluster.Nodes
	node := nodes[len(nodes)-1].Name
	members, err := tc.mostMembersOn(ctx, node)
	if err != nil {
		return err
	}
	if members > 1 {
		tc.fleet.logf("%s: %s holds a quorum of etcd, so it comes back as in kill-node; NODES=3 avoids that", o, node)
		return tc.killNode(ctx, o)
	}
	defer func() {
		_, uncordonErr := tc.TryKubectl(context.WithoutCancel(ctx), "uncordon", node)
		err = errors.Join(err, uncordonErr)
	}()
	if err := retry(ctx, "DNS and the controllers to move", func() error { return tc.MoveSystemPods(ctx, node) }); err != nil {
		return err
	}
	return tc.withoutLastNode(ctx, func() error {
		limited, cancel := context.WithTimeout(ctx, timeout.Scale(failoverLimit))
		defer cancel()
		lost, name := time.Now(), fmt.Sprint("failover-", tc.fleet.next())
		if err := retry(limited, "the controller manager", func() error { return tc.client.ProbeDeployment(limited, name) }); err != nil {
			return check.Violated(check.ControllersAct, "without %s: %v", node, err)
		}
		tc.fleet.logf("the controller manager acted %s after the loss of %s", time.Since(lost).Round(time.Second), node)
		return pause(ctx, timeout.Scale(statusGrace+nodeOutage)-time.Since(lost)) // The checker goes on comparing the status.
	})
}

// mostMembersOn returns the largest number of members that one of the tenant's etcds has on a node.
func (tc *tenant) mostMembersOn(ctx context.Context, node string) (most int, _ error) {
	pods, err := tc.Client.CoreV1().Pods("").List(ctx, metav1.ListOptions{
		LabelSelector: "apps.kubernetes.io/pod-index", FieldSelector: "spec.nodeName=" + node,
	})
	if err != nil {
		return 0, err
	}
	members := map[string]int{}
	for _, pod := range pods.Items {
		if pod.Namespace == tc.Home || pod.Namespace == tc.Namespace {
			members[pod.GenerateName]++
			most = max(most, members[pod.GenerateName])
		}
	}
	return most, nil
}

// blockEndpoint cuts the worker and the checker off until the status reports it, and evictions are paused.
func (tc *tenant) blockEndpoint(ctx context.Context, _ soak.Operation) error {
	var address string
	if err := tc.await(ctx, "a reachable endpoint", func(t *v1alpha1.TenantCluster) bool {
		address = t.Spec.ControlPlaneEndpoint.HostPort()
		return condition(t.Status.Conditions, v1alpha1.EndpointReachableCondition).Status == metav1.ConditionTrue
	}); err != nil {
		return err
	}
	if err := tc.BlockNodePort(address, true); err != nil {
		return err
	}
	reported := tc.await(ctx, "the report of the outage", func(t *v1alpha1.TenantCluster) bool {
		return stateOf(t.Status.Conditions) == check.Explained &&
			condition(t.Status.Conditions, v1alpha1.EvictionsPausedCondition).Status == metav1.ConditionTrue
	})
	if err := errors.Join(reported, tc.BlockNodePort(address, false)); err != nil {
		return err
	}
	return tc.await(ctx, "evictions to resume", func(t *v1alpha1.TenantCluster) bool {
		return condition(t.Status.Conditions, v1alpha1.EvictionsPausedCondition).Status == ""
	})
}
