package tenantcluster

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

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
		if got := shouldDelayFirstProbe(obs); got != test.deferred {
			t.Errorf("%s: the probe is deferred: %t", name, got)
		}
	}
}
