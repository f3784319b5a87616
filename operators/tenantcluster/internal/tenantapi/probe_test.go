package tenantapi

import (
	"context"
	"net/http"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// beforeUpdate calls do before it passes on an update.
type beforeUpdate struct {
	next http.RoundTripper
	do   func()
}

func (b beforeUpdate) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPut {
		b.do()
	}
	return b.next.RoundTrip(r)
}

// The other write may be that of an earlier probe which timed out, or of a controller that labels all ConfigMaps.
func TestCanaryPassesDespiteAConcurrentWrite(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	root := clientOf(t, env.Config)
	if err := bootstrap(t.Context(), &connection{Clientset: root}); err != nil {
		t.Fatal(err)
	}
	writes, config := 0, rest.CopyConfig(env.Config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return beforeUpdate{next, func() {
			writes++
			_, err := root.CoreV1().ConfigMaps(system).Patch(t.Context(), canaryName, types.MergePatchType,
				[]byte(`{"data": {"nonce": "late"}}`), metav1.PatchOptions{})
			if err != nil {
				t.Error(err)
			}
		}}
	})
	await(t, "the admin's rights", func(ctx context.Context) bool { return checkAdminAccess(ctx, &connection{Clientset: root}) == nil })
	if err := canary(t.Context(), &connection{Clientset: clientOf(t, config)}, time.Now()); err != nil || writes != 1 {
		t.Errorf("after %d concurrent writes: %v", writes, err)
	}
}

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
