package tenantcluster

import (
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestLeaseIsFreshForItsOwnDuration(t *testing.T) {
	for name, test := range map[string]struct {
		flag    string
		seconds int32
		age     time.Duration
		fresh   bool
	}{
		"default":                  {"", 20, 19 * time.Second, true},
		"expired":                  {"", 20, 21 * time.Second, false},
		"OpenShift's timing":       {"137s", 137, 26 * time.Second, true},
		"set in a file":            {"", 137, 130 * time.Second, true},
		"flag not rolled out yet":  {"137s", 20, 26 * time.Second, false},
		"released":                 {"", 1, 11 * time.Second, true},
		"very long, by the spec":   {"10m", 600, 9 * time.Minute, true},
		"very long, by the tenant": {"", 1 << 30, 6 * time.Minute, false},
		"renewed in the future":    {"137s", 137, -time.Minute, false},
	} {
		tc, now := &v1alpha1.TenantCluster{}, time.Now()
		if test.flag != "" {
			tc.Spec.Scheduler.ExtraArgs = []v1alpha1.Arg{{Name: "leader-elect-lease-duration", Value: test.flag}}
		}
		lease := coordinationv1.LeaseSpec{LeaseDurationSeconds: &test.seconds, RenewTime: new(metav1.NewMicroTime(now.Add(-test.age)))}
		if problem := leaseProblem(tc, plan.Scheduler, lease, now); (problem == "") != test.fresh {
			t.Errorf("%s: got %q", name, problem)
		}
	}
}
