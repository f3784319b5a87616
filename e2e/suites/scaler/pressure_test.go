package scaler

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// The workload has no probes and every other source is off, so only the kubelet's reclaim counters can rescue it.
func TestThrashingWorkloadIsRescuedWithoutAKill(t *testing.T) {
	t.Parallel()
	tc := scaled{&hosted.Tenant{Scenario: scenario.New(t), Name: "cache"}}
	t.Cleanup(tc.tellOfFailure)
	w := load.Thrasher{Name: "cache", Kind: "Deployment", LimitMiB: 320}
	tc.Apply(mayScale + w.Manifests() + `---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: cache}
spec:
  workloads: [{kind: Deployment, name: cache}]
  defaults:
    sources: {oom: {enabled: false}, cpu: {enabled: false}, memory: {enabled: false}}
    outcome: {early: 20s}
`)
	address := net.JoinHostPort(hosted.NodeAddress(tc.Scenario), tc.Kubectl("get", "service", "cache", "-o", "jsonpath={.spec.ports[0].nodePort}"))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go wait.UntilWithContext(ctx, func(ctx context.Context) { _, _ = w.Squeeze(ctx, address), w.Read(ctx, address) }, 100*time.Millisecond)

	tc.Eventually("a rescue is verified", 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		all := tc.carriedOut(ctx, "cache")
		return len(all) > 0 && all[0].Status.Phase == v1alpha1.PhaseVerified, words(all)
	})
	first := tc.carriedOut(t.Context(), "cache")[0].Spec
	if first.Source != "pressure" || len(first.Kills) > 0 || first.To.Limits.Memory.Value() != 640<<20 {
		t.Errorf("source %s, kills %v, limit %s; want pressure, none and 640Mi", first.Source, first.Kills, first.To.Limits.Memory)
	}
	tc.Eventually("the file is served from memory", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		err := w.Read(ctx, address)
		return err == nil, fmt.Sprint(err)
	})
}
