package tenantapi

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/inspect"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// ProbeTimeout bounds the requests of one probe.
	ProbeTimeout = 5 * time.Second

	system     = metav1.NamespaceSystem
	canaryName = "metapilot-canary"
	canaryKey  = "nonce"
)

var (
	errNoDefaultRoles = errors.New("ClusterRole cluster-admin is missing in the tenant; API servers create it at startup")
	errCanaryWrite    = errors.New("writing canary ConfigMap " + system + "/" + canaryName + " in the tenant")
	errCanaryChanged  = errors.New("admission has changed its data")
)

// Probe checks the API through its Service, and the leader Leases. Failures are part of the result.
func (c Client) Probe(parent context.Context) plan.Function {
	ctx, cancel := context.WithTimeout(parent, ProbeTimeout)
	defer cancel()
	result := plan.Function{Asked: true} // Asked records that the probe ran.
	api, done, err := prober.Connect(parent, "api", func() (*connection, func(), error) {
		api, err := c.dial(probeIdentity)
		return api, func() { api.Close() }, err
	})
	if err != nil {
		result.Fault = err.Error()
		return result
	}
	defer done()
	start := c.Clock.Now()
	err = c.runCanary(ctx, api)
	result.Took = c.Clock.Since(start)
	if errors.Is(err, errCanaryWrite) { // A webhook may have used up the time.
		ctx, cancel = context.WithTimeout(parent, ProbeTimeout)
		defer cancel()
	}
	renewed := c.checkLeases(ctx, api, &result)
	// The API works if admission rejected the write, or if a leader renewed its Lease while the write was waiting.
	leaseWritesWork := errors.Is(err, errCanaryWrite) &&
		(renewed.After(start) || errors.Is(err, context.DeadlineExceeded) && c.awaitRenewal(ctx, api, start))
	switch {
	case inspect.IsRefusal(err), errors.Is(err, errCanaryChanged), leaseWritesWork:
		result.Findings.CanaryRefused = agentpod.Truncate(err.Error())
	case err != nil:
		result.Fault, result.NoDefaultRoles = agentpod.Truncate(err.Error()), errors.Is(err, errNoDefaultRoles)
	}
	if result.Fault == "" {
		result.Prober = c.ensureProberAccess(parent, api)
	}
	return result
}

// runCanary runs the end-to-end test of the API (the canary), and creates its RBAC and Secret if they are missing.
func (c Client) runCanary(ctx context.Context, api *connection) error {
	// Only a read from etcd shows whether the API servers have the keys for the stored Secrets.
	_, err := api.CoreV1().Secrets(system).Get(ctx, canaryName, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
		return fmt.Errorf("reading canary Secret %s/%s in the tenant: %w", system, canaryName, err)
	}
	if apierrors.IsNotFound(err) {
		defer c.createCanarySecret(ctx)
	}
	if !apierrors.IsForbidden(err) {
		err = canary(ctx, api, c.Clock.Now())
		if !apierrors.IsForbidden(err) || inspect.IsRefusal(err) {
			return err
		}
	}
	root, err := c.dial(bootstrapIdentity)
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err := root.RbacV1().ClusterRoles().Get(ctx, "cluster-admin", metav1.GetOptions{}); apierrors.IsNotFound(err) {
		return errNoDefaultRoles
	}
	if err := bootstrap(ctx, root); err != nil {
		return fmt.Errorf("creating RBAC bindings for the admin user and the operator: %w", err)
	}
	defer c.createCanarySecret(ctx)
	return canary(ctx, api, c.Clock.Now())
}

// createCanarySecret ignores a failure: the tenant's admin may refuse the Secret, and the next probe tries again.
func (c Client) createCanarySecret(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if root, err := c.dial(bootstrapIdentity); err == nil {
		defer root.Close()
		secret := &corev1.Secret{Name: canaryName}
		_, _ = root.CoreV1().Secrets(system).Create(ctx, secret, metav1.CreateOptions{FieldManager: metacluster.Owner})
	}
}

// canary writes a ConfigMap, waits for the write to arrive on a watch, and checks the admin user's permissions.
func canary(ctx context.Context, api *connection, now time.Time) error {
	configMaps := api.CoreV1().ConfigMaps(system)
	have, err := configMaps.Get(ctx, canaryName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		have, err = configMaps.Create(ctx, &corev1.ConfigMap{Name: canaryName}, metav1.CreateOptions{})
		if err != nil {
			return fmt.Errorf("%w: %w", errCanaryWrite, err)
		}
	}
	if err != nil {
		return canaryError("reading", err)
	}
	watcher, err := configMaps.Watch(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("metadata.name", canaryName).String(), ResourceVersion: have.ResourceVersion,
	})
	if err != nil {
		return canaryError("watching", err)
	}
	defer watcher.Stop()
	have.ResourceVersion = "" // A concurrent write, such as the late one of an earlier probe, is no failure.
	have.Data = map[string]string{canaryKey: strconv.FormatInt(now.UnixNano(), 36)}
	stored, err := configMaps.Update(ctx, have, metav1.UpdateOptions{FieldManager: metacluster.Owner})
	if err == nil && stored.Data[canaryKey] != have.Data[canaryKey] {
		err = errCanaryChanged
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errCanaryWrite, err)
	}
	if err := awaitNonce(ctx, watcher, have.Data[canaryKey]); err != nil {
		return err
	}
	return checkAdminAccess(ctx, api)
}

func canaryError(verb string, err error) error {
	return fmt.Errorf("%s canary ConfigMap %s/%s in the tenant: %w", verb, system, canaryName, err)
}

func awaitNonce(ctx context.Context, watcher watch.Interface, nonce string) error {
	for {
		select {
		case <-ctx.Done():
			return fmt.Errorf("the watch on ConfigMap %s/%s delivered no update within %s", system, canaryName, ProbeTimeout)
		case event, open := <-watcher.ResultChan():
			if !open {
				return fmt.Errorf("the watch on ConfigMap %s/%s closed unexpectedly", system, canaryName)
			}
			if m, ok := event.Object.(*corev1.ConfigMap); ok && m.Data[canaryKey] == nonce {
				return nil
			}
		}
	}
}

func checkAdminAccess(ctx context.Context, api *connection) error {
	review, err := api.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User: plan.AdminUser, Groups: []string{plan.AdminGroup},
			ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "*", Group: "*", Resource: "*"},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("checking the admin user's permissions: %w", err)
	}
	if !review.Status.Allowed {
		return apierrors.NewForbidden(corev1.Resource("clusterrolebindings"), adminBinding,
			fmt.Errorf("the admin user lacks cluster-admin permissions: %s", review.Status.Reason))
	}
	return nil
}

// Serves reports whether a probe has found the API, the controller manager and the scheduler working.
func Serves(result plan.Function) bool {
	return result.Asked && result.Fault == "" && result.Controller == "" && result.Scheduler == ""
}

const (
	// minLeaseDuration gives a successor time: a leader that releases its Lease sets the duration to one second.
	minLeaseDuration = 15 * time.Second
	// maxLeaseDuration applies unless the spec asks for more. A tenant's admin can write any duration into a Lease.
	maxLeaseDuration = 5 * time.Minute
	maxClockSkew     = 15 * time.Second
	// renewalWait is how long awaitRenewal polls. Together with ProbeTimeout it exceeds the time between two renewals.
	renewalWait = 2 * time.Second
)

// checkLeases records why the controller manager or the scheduler does not work, and returns their latest renewal.
func (c Client) checkLeases(ctx context.Context, api *connection, result *plan.Function) (renewed time.Time) {
	check := func(component string) string {
		lease, err := api.CoordinationV1().Leases(system).Get(ctx, component, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return "no leader has been elected yet"
		case err != nil:
			return err.Error()
		}
		problem := leaseProblem(c.Tenant, component, lease.Spec, c.Clock.Now())
		if problem == "" && lease.Spec.RenewTime.After(renewed) {
			renewed = lease.Spec.RenewTime.Time
		}
		return problem
	}
	result.Controller, result.Scheduler = check(plan.ControllerManager), check(plan.Scheduler)
	return renewed
}

// awaitRenewal reports whether a leader renews its Lease after the given time.
func (c Client) awaitRenewal(ctx context.Context, api *connection, after time.Time) bool {
	return wait.PollUntilContextTimeout(ctx, renewalWait/4, renewalWait, false, func(ctx context.Context) (bool, error) {
		return c.checkLeases(ctx, api, &plan.Function{}).After(after), nil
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

// ReleaseLeases deletes the leader Leases of components that have no pods left.
func (c Client) ReleaseLeases(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	api, err := c.dial(bootstrapIdentity)
	if err != nil {
		return err
	}
	defer api.Close()
	for _, name := range []string{plan.ControllerManager, plan.Scheduler} {
		err = errors.Join(err, client.IgnoreNotFound(api.CoordinationV1().Leases(system).Delete(ctx, name, metav1.DeleteOptions{})))
	}
	return err
}
