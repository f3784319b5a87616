package tenantcluster

import (
	"context"
	"net/http"
	"testing"
	"time"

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
	if err := bootstrap(t.Context(), &tenant{Clientset: root}); err != nil {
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
	await(t, "the admin's rights", func(ctx context.Context) bool { return checkAdminAccess(ctx, &tenant{Clientset: root}) == nil })
	if err := canary(t.Context(), &tenant{Clientset: clientOf(t, config)}, time.Now()); err != nil || writes != 1 {
		t.Errorf("after %d concurrent writes: %v", writes, err)
	}
}

func TestFirstProbeOverlapsTheControllersStart(t *testing.T) {
	for name, test := range map[string]struct {
		change   func(*plan.Observed)
		deferred bool
	}{
		"new":     {func(*plan.Observed) {}, true},
		"started": {func(o *plan.Observed) { o.Deployments[plan.ControllerManager] = plan.Deployment{Replicas: 1} }, false},
		"held":    {func(o *plan.Observed) { o.Now = o.Now.Add(time.Minute) }, false},
		"serving": {func(o *plan.Observed) { o.Tenant.Status.Initialization.ControlPlaneInitialized = true }, false},
		"waking": {func(o *plan.Observed) {
			o.Tenant.Status.Initialization.ControlPlaneInitialized = true
			o.Tenant.Status.Hibernation = &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseWaking}
		}, true},
	} {
		obs := plan.Observed{Now: time.Now(), Tenant: &v1alpha1.TenantCluster{}, Deployments: map[string]plan.Deployment{}}
		obs.Pods = []plan.Pod{{Component: plan.APIServer, Ready: true, Since: obs.Now}}
		test.change(&obs)
		if got := controllersAreNext(obs); got != test.deferred {
			t.Errorf("%s: the probe is deferred: %t", name, got)
		}
	}
}
