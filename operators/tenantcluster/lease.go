package tenantcluster

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// minLeaseDuration gives a successor time: a leader that releases its Lease sets the duration to one second.
	minLeaseDuration = 15 * time.Second
	// maxLeaseDuration applies unless the spec asks for more. A tenant's admin can write any duration into a Lease.
	maxLeaseDuration = 5 * time.Minute
	maxClockSkew     = 15 * time.Second
	// renewalWait and probeLimit together exceed the time between two renewals.
	renewalWait = 2 * time.Second
)

// checkLeases records why the controller manager or the scheduler does not work, and returns their latest renewal.
func (r *Reconciler) checkLeases(ctx context.Context, tc *v1alpha1.TenantCluster, api *tenant, f *plan.Function) (renewed time.Time) {
	check := func(component string) string {
		lease, err := api.CoordinationV1().Leases(system).Get(ctx, component, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return "no leader has been elected yet"
		case err != nil:
			return err.Error()
		}
		problem := leaseProblem(tc, component, lease.Spec, r.Clock.Now())
		if problem == "" && lease.Spec.RenewTime.After(renewed) {
			renewed = lease.Spec.RenewTime.Time
		}
		return problem
	}
	f.Controller, f.Scheduler = check(plan.ControllerManager), check(plan.Scheduler)
	return renewed
}

// awaitRenewal reports whether a leader renews its Lease after the given time.
func (r *Reconciler) awaitRenewal(ctx context.Context, tc *v1alpha1.TenantCluster, api *tenant, after time.Time) bool {
	return wait.PollUntilContextTimeout(ctx, renewalWait/4, renewalWait, false, func(ctx context.Context) (bool, error) {
		return r.checkLeases(ctx, tc, api, &plan.Function{}).After(after), nil
	}) == nil
}

// leaseProblem is empty while a Lease has not expired.
func leaseProblem(tc *v1alpha1.TenantCluster, component string, lease coordinationv1.LeaseSpec, now time.Time) string {
	if lease.RenewTime == nil {
		return "its Lease has no leader"
	}
	configured, _ := time.ParseDuration(config.UserFlags(tc, component).Last("leader-elect-lease-duration")) // 0 if unset
	duration := time.Duration(ptr.Deref(lease.LeaseDurationSeconds, 0)) * time.Second
	duration = min(max(duration, minLeaseDuration), max(configured, maxLeaseDuration))
	switch age := now.Sub(lease.RenewTime.Time); {
	case age > duration:
		return fmt.Sprintf("its leader Lease was last renewed %s ago", age.Round(time.Second))
	case age < -maxClockSkew:
		return "its leader Lease has a renewal time in the future; check the nodes' clocks, or delete the Lease"
	}
	return ""
}
