package tenantcluster

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// controllerStartWindow bounds how long the first probe waits for the controllers' Deployments.
const controllerStartWindow = 3 * time.Second

// controllersAreNext is true when the API server of a new or waking tenant has just become ready. The first probe creates
// roles and policies, and inspects the tenant. It runs while the controllers' pods start, and not before.
func controllersAreNext(obs plan.Observed) bool {
	tc := obs.Tenant
	waking := !tc.HibernationRequested() && tc.Status.Hibernation != nil
	if tc.Status.Initialization.ControlPlaneInitialized && !waking || obs.Deployments[plan.ControllerManager].Replicas > 0 {
		return false
	}
	return slices.ContainsFunc(obs.Pods, func(p plan.Pod) bool {
		return p.Component == plan.APIServer && p.Ready && obs.Now.Sub(p.Since).Abs() < controllerStartWindow
	})
}
