package tenantcluster

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// controllerStartWindow bounds how long the first probe waits for the controllers' Deployments.
const controllerStartWindow = 3 * time.Second

// shouldDelayFirstProbe reports whether the first probe of a new or waking tenant must wait until its controllers are
// deployed. That probe is slow (it creates RBAC and inspects the tenant), so it should overlap with their startup.
func shouldDelayFirstProbe(obs plan.Observed) bool {
	tc := obs.Tenant
	waking := !tc.HibernationRequested() && tc.Status.Hibernation != nil
	if tc.Status.Initialization.ControlPlaneInitialized && !waking || obs.Deployments[plan.ControllerManager].Replicas > 0 {
		return false
	}
	return slices.ContainsFunc(obs.Pods, func(p plan.Pod) bool {
		return p.Component == plan.APIServer && p.Ready && obs.Now.Sub(p.Since).Abs() < controllerStartWindow
	})
}
