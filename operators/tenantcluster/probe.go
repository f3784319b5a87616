package tenantcluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// controllerStartWindow bounds how long the first probe waits for the controllers' Deployments.
const controllerStartWindow = 3 * time.Second

// probeTenant probes the API through its Service, and etcd's members in parallel, so that an unresponsive member does not
// use up the canary's timeout. Failures are part of the result.
func (r *Reconciler) probeTenant(ctx context.Context, obs plan.Observed, v *secrets.Vault) plan.Function {
	var members []plan.Member
	var work sync.WaitGroup
	access, err := r.etcdAccess(v)
	if !etcdIsForming(obs) {
		work.Go(func() { members = probeMembers(ctx, obs, access, err) })
	}
	var f plan.Function
	if obs.Deployments[plan.APIServer].Ready > 0 && obs.Tenant.Spec.ControlPlaneEndpoint != nil && !controllersAreNext(obs) {
		f = r.api(obs.Tenant, v).Probe(ctx)
	}
	work.Wait()
	f.Members = members
	return f
}

// etcdIsForming is true until a new tenant has a ready member, or all its members have started. An earlier probe would
// hold up the next reconcile until it times out, and could make DNS cache that a member's name does not exist. From then
// on, a probe returns as soon as a leader is elected.
func etcdIsForming(obs plan.Observed) bool {
	var started int32
	for _, pod := range obs.Pods {
		if pod.Component == plan.Etcd && pod.Ready {
			return false
		}
		if pod.Component == plan.Etcd && pod.Started {
			started++
		}
	}
	return !plan.HasHadData(obs.Tenant) && started < obs.Tenant.Spec.Etcd.Members
}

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
