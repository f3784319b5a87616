package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

const upgradingFleet = `
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: demo, namespace: default}
spec: {version: v1.36.3}
status:
  version: v1.35.4
  upgrade:
    phase: Preflight
    message: blocked by NodeSkew
    attempt: 1
    from: {kubernetes: v1.35.4, etcd: v3.6.14}
    to: {kubernetes: v1.36.3, etcd: v3.6.14}
    phaseStartedAt: "2026-01-01T00:00:00Z"
    blockedBy: [{name: NodeSkew, message: node a runs v1.32.0}]
---
apiVersion: metapilot.io/v1alpha1
kind: UpgradePolicy
metadata: {name: production, namespace: default}
spec: {maxConcurrent: 5}`

func testUpgradeCommands(t *testing.T, c client.Client, kubeconfig string) {
	create(t, c, upgradingFleet)
	run := func(args string) (string, error) {
		stdout, _, err := metapilot(t, append(strings.Fields("upgrade "+args), "--kubeconfig", kubeconfig)...)
		return stdout, err
	}
	for _, step := range []struct{ args, want string }{
		{"status", "v1.35.4 -> v1.36.3"}, {"status -A", "0/5"}, {"status -l stage", "No upgrades are pending"},
		{"status demo", "node a runs v1.32.0"}, {"status missing", "tenant missing not found"},
		{"pause demo", "Paused upgrades of tenant demo"}, {"status demo", "Preflight (paused) since"},
		{"resume demo", "Resumed"}, {"status demo", "Preflight since"},
		{"pause production --policy -o json", `"paused": true`}, {"pause production", "not found"},
		{"check demo --timeout 1s", "no result within 1s"},
	} {
		got, err := run(step.args)
		if checkWidth(t, step.args, got); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, step.want) {
			t.Errorf("metapilot upgrade %s: want %q in\n%s", step.args, step.want, got)
		}
	}
	answered := make(chan error, 1)
	go func() { answered <- answerUpgradeCheck(t.Context(), c, "v1.36.9 ") }()
	got, err := run("check demo --to v1.36.9")
	var exit cli.ExitError
	if !errors.As(err, &exit) || exit.Code != 2 || !strings.Contains(got, "not configured") {
		t.Errorf("a failed check printed %q and returned %v", got, err)
	}
	must(t, <-answered)
	checkBlockedUpgradeCanBeWithdrawn(t, c)
}

func answerUpgradeCheck(ctx context.Context, c client.Client, prefix string) error {
	return wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		tc, err := cli.GetTenant(ctx, c, client.ObjectKey{Namespace: "default", Name: "demo"})
		if err != nil || !strings.HasPrefix(tc.Annotations[v1alpha1.UpgradeCheckAnnotation], prefix) {
			return false, err
		}
		tc.Status.UpgradeCheck = &v1alpha1.UpgradeCheckStatus{
			Request: tc.Annotations[v1alpha1.UpgradeCheckAnnotation], CheckedAt: metav1.Now(),
			BlockedBy: []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckImages, Message: "not configured"}},
		}
		return true, c.Status().Update(ctx, tc)
	})
}

func checkBlockedUpgradeCanBeWithdrawn(t *testing.T, c client.Client) {
	tc, err := cli.GetTenant(t.Context(), c, client.ObjectKey{Namespace: "default", Name: "demo"})
	must(t, err)
	revert := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"version":"v1.35.4"}}`))
	must(t, c.Patch(t.Context(), tc.DeepCopy(), revert, client.DryRunAll))
	tc.Status.Upgrade.Phase = v1alpha1.UpgradeAPIServers
	must(t, c.Status().Update(t.Context(), tc))
	if err := c.Patch(t.Context(), tc, revert); err == nil {
		t.Error("the minor version was lowered after the upgrade had started")
	}
}
