package admin

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A tenant with a policy against the canary and a rollout that cannot succeed wakes, and is operated as any other.
func TestWakeFallsBackOnTheLastReadyTemplate(t *testing.T) {
	tc := tenant{hosted.New(scenario.New(t), "sleepy", "")}
	tc.ApplyInside(policy("", "configmaps", hasOwner+" || object.metadata.name != 'metapilot-canary'"))
	tc.patch(`{"apiServer": {"image": "metapilot.local/NO-SUCH:image"}}`)
	tc.awaitCondition("Stalled=True ImagePullFailed")
	tc.awaitCondition("CanaryAdmitted=False")
	tc.metapilot("hibernate", tc.Name)
	tc.patch(`{"scheduler": {"extraArgs": [{"name": "v", "value": "1"}]}}`)
	tc.metapilot("wake", tc.Name)
	tc.CreateMarker("awake")
	tc.awaitCondition("Stalled=True ImagePullFailed")
	tc.awaitCondition("Available=True")
	tc.metapilot("join-command", tc.Name)
	tc.Eventually("the scheduler has its flag", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := tc.Pods(ctx, "kube-scheduler")
		return len(pods) == 1 && slices.Contains(pods[0].Spec.Containers[0].Args, "--v=1"), fmt.Sprint(len(pods), " pods")
	})
	tc.patch(`{"apiServer": {"image": null}}`)
	tc.AwaitReady()
}
