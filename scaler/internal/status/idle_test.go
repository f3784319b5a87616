package status

import (
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/uptime"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// The uptime vouches for every period in a status, so the status must say when a component stops being observed.
func TestIdlePeriodOfAnUnobservedComponent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, start := fake.NewClientBuilder().Build(), metav1.Now()
		tracker := uptime.NewTracker(c, c, "system")
		if err := tracker.Start(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		cs := &v1alpha1.ClusterScaler{}
		// build returns the idle period in the status of an hour later.
		build := func(of *target.Target) *v1alpha1.IdleResource {
			for range 60 {
				tracker.Observe(time.Now())
				time.Sleep(time.Minute)
			}
			of.Layers = policy.For(plan.Defaults(), cs, nil)
			cs.Status = Build(&Input{Scaler: cs, Target: of, Uptime: tracker.Observe(time.Now()), Now: time.Now()})
			return cs.Status.Components[0].Idle.CPU
		}
		idle := []v1alpha1.ScaledComponent{{Name: "etcd", Idle: &v1alpha1.Idle{CPU: &v1alpha1.IdleResource{Since: start, Seen: start}}}}

		cs.Status.Components = idle
		for range 2 {
			if got := build(&target.Target{Hibernated: true}); got.Seen.Sub(start.Time) != time.Hour {
				t.Errorf("hibernation began after an hour, but the period was last seen after %s", got.Seen.Sub(start.Time))
			}
		}

		cs.Status.Components = idle
		faulty := &target.Target{}
		faulty.Fault.Reason = "InvalidSpec"
		for range 2 {
			if got := build(faulty); got.Unknown == nil || got.Unknown.Sub(start.Time) != 3*time.Hour {
				t.Errorf("a fault hid the component after three hours, but its usage is unknown since %v", got.Unknown)
			}
		}
	})
}
