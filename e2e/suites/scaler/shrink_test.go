package scaler

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// shrinking has a day's caution in a minute.
const shrinking = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec:
  mode: {down: Auto}
  defaults:
    scaleDown: {window: 40s, history: 30s, watch: 30s}
    cooldown: {down: 20s}
    outcome: {early: 10s, late: 10m}
    restarts: {quietFor: 30m}
`

// An idle tenant's requests fall step by step, in place. Its limits stay, it serves all the time, and it still survives a storm.
func TestIdleTenantIsLoweredAndSurvivesAStorm(t *testing.T) {
	tc := newSettled(t, "idle", "")
	pods := tc.Identities()
	tc.CreateMarker("probe")
	prober := hosted.Probe(tc.Tenant)
	tc.Apply(fmt.Sprintf(shrinking, "idle"))
	var down []v1alpha1.ScalingRecord
	tc.Eventually("the scheduler was made smaller twice", 6*time.Minute, func(ctx context.Context) (bool, string) {
		down = slices.DeleteFunc(tc.records(ctx, "kube-scheduler"), func(r v1alpha1.ScalingRecord) bool {
			return r.Spec.Decision != v1alpha1.DecisionDown || r.Status.EffectiveAt == nil
		})
		said, _ := tc.TryKubectl(ctx, "get", "clusterscaler", "idle", "-o", `jsonpath={range .status.components[*]}{.name}: {.whyNotSmaller}{"\n"}{end}`)
		return len(down) >= 2, said
	})
	prober.MustHaveSeenNoFailure(100)
	if after := tc.Identities(); after != pods {
		t.Errorf("pods were replaced:\n%s\nbefore\n%s", after, pods)
	}
	for _, r := range down {
		t.Logf("%s: %s", r.Spec.DecidedAt.Format(time.TimeOnly), r.Spec.Reason)
		from, to := r.Spec.From, r.Spec.To
		if memory(to).Cmp(*memory(from)) != 0 || to.Requests.Memory.Value()*4 < from.Requests.Memory.Value()*3 {
			t.Errorf("the step lowers the limit, or takes more than a quarter of the request: %s", r.Spec.Reason)
		}
	}

	tc.fill()
	stop, _ := tc.storm()
	defer stop()
	tc.awaitGrowth()
}

// memory is the limit of a size.
func memory(s v1alpha1.Size) *resource.Quantity {
	if s.Limits.Memory == nil {
		return &resource.Quantity{}
	}
	return s.Limits.Memory
}

// following has an hour's caution in half a minute.
const following = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec:
  mode: {down: Auto}
  defaults:
    follow: {enabled: true, window: 30s}
    scaleDown: {history: 30s}
`

// Requests of an idle tenant follow what it needs, in place: no pod is replaced, no limit lowered, and nobody notices.
func TestRequestsFollowWhatIsNeeded(t *testing.T) {
	tc := newScaled(t, "calm", "")
	pods := tc.Identities()
	tc.CreateMarker("probe")
	prober := hosted.Probe(tc.Tenant)
	tc.Apply(fmt.Sprintf(following, "calm"))
	var done v1alpha1.ScalingRecord
	tc.Eventually("a request has followed, and its pods have it", 6*time.Minute, func(ctx context.Context) (bool, string) {
		for _, component := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"} {
			for _, r := range tc.records(ctx, component) {
				if r.Spec.Decision == v1alpha1.DecisionFollow && r.Status.EffectiveAt != nil {
					done = r
					return true, ""
				}
			}
		}
		said, _ := tc.TryKubectl(ctx, "get", "clusterscaler", "calm", "-o", `jsonpath={range .status.components[*]}{.name}: {.says}; {.whyNotSmaller}{"\n"}{end}`)
		return false, said
	})
	t.Logf("%s: %s", done.Spec.Component, done.Spec.Reason)
	if from, to := done.Spec.From.Limits, done.Spec.To.Limits; from.Memory.Cmp(*to.Memory) != 0 {
		t.Errorf("the memory limit goes from %s to %s with the requests", from.Memory, to.Memory)
	}
	if after := tc.Identities(); after != pods {
		t.Errorf("pods were replaced:\n%s\nbefore\n%s", after, pods)
	}
	prober.MustHaveSeenNoFailure(10)
}
