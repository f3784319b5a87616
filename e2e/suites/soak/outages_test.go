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

// reactionLimit is well below Kubernetes' default toleration of five minutes.
const reactionLimit = 3 * time.Minute

// loseNode keeps the node of the leading controller manager down until the tenant has recovered without it.
func (tc *tenant) loseNode(ctx context.Context, o soak.Operation) (err error) {
	// The pods that move need the capacity, or they would preempt the neighbour.
	if err := tc.fleet.removeBallast(ctx); err != nil {
		return err
	}
	node, err := tc.leaderNode(ctx)
	if err != nil {
		return err
	}
	members, err := tc.mostMembersOn(ctx, node)
	if err != nil {
		return err
	}
	if members > 1 {
		tc.fleet.logf("%s: %s holds a quorum of etcd, so kill-node runs instead", o, node)
		return tc.killNode(ctx, o)
	}
	defer func() {
		_, uncordonErr := tc.TryKubectl(context.WithoutCancel(ctx), "uncordon", node)
		err = errors.Join(err, uncordonErr)
	}()
	if err := retry(ctx, "DNS and the controllers to move", func() error { return tc.MoveSystemPods(ctx, node) }); err != nil {
		return err
	}
	return tc.withoutNode(ctx, node, func() error { return tc.awaitFailover(ctx, node) })
}

func (tc *tenant) leaderNode(ctx context.Context) (node string, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout.Scale(2*reactionLimit))
	defer cancel()
	err = retry(ctx, "a leader whose node can be stopped", func() (err error) {
		node, err = tc.LeaderNode(ctx, tc.API) // No rotation shares the round.
		return err
	})
	return node, err
}

func (tc *tenant) awaitFailover(ctx context.Context, node string) error {
	lost, name := time.Now(), fmt.Sprint("failover-", tc.fleet.next())
	limited, cancel := context.WithTimeout(ctx, timeout.Scale(reactionLimit))
	defer cancel()
	if err := retry(limited, "the controller manager", func() error { return tc.client.ProbeDeployment(limited, name) }); err != nil {
		return check.Violated(check.ControllersAct, "without %s: %v", node, err)
	}
	tc.fleet.logf("failover: the controller manager acted %s after the loss of %s", time.Since(lost).Round(time.Second), node)
	if err := pause(ctx, timeout.Scale(nodeOutage)-time.Since(lost)); err != nil { // Until then, its pods may count as ready.
		return err
	}
	return tc.awaitReaction(ctx, "a Ready tenant with two API servers", func(t *v1alpha1.TenantCluster) bool {
		return stateOf(t.Status.Conditions) == check.Ready && t.Status.ReadyReplicas >= 2
	})
}

func (tc *tenant) awaitReaction(ctx context.Context, what string, wanted func(*v1alpha1.TenantCluster) bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout.Scale(reactionLimit))
	defer cancel()
	var last []metav1.Condition
	if err := tc.await(ctx, what, func(t *v1alpha1.TenantCluster) bool {
		last = t.Status.Conditions
		return wanted(t)
	}); err != nil {
		return fmt.Errorf("%w; all conditions: %v", err, last)
	}
	return nil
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
	if err := tc.awaitReaction(ctx, "a reachable endpoint", func(t *v1alpha1.TenantCluster) bool {
		address = t.Spec.ControlPlaneEndpoint.HostPort()
		return condition(t.Status.Conditions, v1alpha1.EndpointReachableCondition).Status == metav1.ConditionTrue
	}); err != nil {
		return err
	}
	if err := tc.BlockNodePort(address, true); err != nil {
		return err
	}
	blocked := time.Now()
	reported := tc.awaitReaction(ctx, "the report of the outage", func(t *v1alpha1.TenantCluster) bool {
		return stateOf(t.Status.Conditions) == check.Explained &&
			condition(t.Status.Conditions, v1alpha1.EvictionsPausedCondition).Status == metav1.ConditionTrue
	})
	if err := errors.Join(reported, tc.BlockNodePort(address, false)); err != nil {
		return err
	}
	tc.fleet.logf("the outage was reported, and evictions were paused, after %s", time.Since(blocked).Round(time.Second))
	return tc.awaitReaction(ctx, "evictions to resume", func(t *v1alpha1.TenantCluster) bool {
		return condition(t.Status.Conditions, v1alpha1.EvictionsPausedCondition).Status == ""
	})
}
