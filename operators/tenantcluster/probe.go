package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/inspect"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	probeLimit = 5 * time.Second
	// controllerStartWindow bounds how long the first probe waits for the controllers' Deployments.
	controllerStartWindow = 3 * time.Second

	system     = metav1.NamespaceSystem
	canaryName = "metapilot-canary"
	canaryKey  = "nonce"
)

var (
	errNoDefaultRoles = errors.New("ClusterRole cluster-admin is missing in the tenant; API servers create it at startup")
	errCanaryWrite    = errors.New("writing canary ConfigMap " + system + "/" + canaryName + " in the tenant")
	errCanaryChanged  = errors.New("admission has changed its data")
)

// probeTenant probes the API through its Service. Failures are part of the result.
func (r *Reconciler) probeTenant(ctx context.Context, obs plan.Observed, v *vault) plan.Function {
	if obs.Deployments[plan.APIServer].Ready == 0 || obs.Tenant.Spec.ControlPlaneEndpoint == nil || controllersAreNext(obs) {
		return plan.Function{}
	}
	return r.probeAPI(ctx, obs.Tenant, v)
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

func (r *Reconciler) probeAPI(parent context.Context, tc *v1alpha1.TenantCluster, v *vault) plan.Function {
	ctx, cancel := context.WithTimeout(parent, probeLimit)
	defer cancel()
	f := plan.Function{Asked: true}
	api, done, err := prober.Connect(parent, "api", func() (*tenant, func(), error) {
		api, err := r.dial(tc, v, probeIdentity)
		return api, func() { api.Close() }, err
	})
	if err != nil {
		f.Fault = err.Error()
		return f
	}
	defer done()
	start := r.Clock.Now()
	err = r.runCanary(ctx, tc, v, api)
	f.Took = r.Clock.Since(start)
	if errors.Is(err, errCanaryWrite) { // A webhook may have used up the time.
		ctx, cancel = context.WithTimeout(parent, probeLimit)
		defer cancel()
	}
	renewed := r.checkLeases(ctx, tc, api, &f)
	// A refusal shows that the API works. So does a Lease that was written while the canary waited.
	othersWrite := errors.Is(err, errCanaryWrite) &&
		(renewed.After(start) || errors.Is(err, context.DeadlineExceeded) && r.awaitRenewal(ctx, tc, api, start))
	switch {
	case inspect.IsRefusal(err), errors.Is(err, errCanaryChanged), othersWrite:
		f.Findings.CanaryRefused = agentpod.Truncate(err.Error())
	case err != nil:
		f.Fault, f.NoDefaultRoles = agentpod.Truncate(err.Error()), errors.Is(err, errNoDefaultRoles)
	}
	if f.Fault == "" {
		f.Prober = r.ensureProberAccess(parent, tc, v, api)
	}
	return f
}

// runCanary creates the operator's roles and the canary Secret if they are missing.
func (r *Reconciler) runCanary(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, api *tenant) error {
	// Only a read from etcd shows whether the API servers have the keys for the stored Secrets.
	_, err := api.CoreV1().Secrets(system).Get(ctx, canaryName, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
		return fmt.Errorf("reading canary Secret %s/%s in the tenant: %w", system, canaryName, err)
	}
	if apierrors.IsNotFound(err) {
		defer r.createCanarySecret(ctx, tc, v)
	}
	if !apierrors.IsForbidden(err) {
		if err = canary(ctx, api, r.Clock.Now()); !apierrors.IsForbidden(err) || inspect.IsRefusal(err) {
			return err
		}
	}
	root, err := r.dial(tc, v, bootstrapIdentity)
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
	defer r.createCanarySecret(ctx, tc, v)
	return canary(ctx, api, r.Clock.Now())
}

// createCanarySecret ignores a failure: the tenant's admin may refuse the Secret, and the next probe tries again.
func (r *Reconciler) createCanarySecret(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if root, err := r.dial(tc, v, bootstrapIdentity); err == nil {
		defer root.Close()
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: canaryName}}
		_, _ = root.CoreV1().Secrets(system).Create(ctx, secret, metav1.CreateOptions{FieldManager: Owner})
	}
}

// canary writes a ConfigMap, waits for the write to arrive on a watch, and checks the admin user's permissions.
func canary(ctx context.Context, api *tenant, now time.Time) error {
	maps := api.CoreV1().ConfigMaps(system)
	have, err := maps.Get(ctx, canaryName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		if have, err = maps.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: canaryName}}, metav1.CreateOptions{}); err != nil {
			return fmt.Errorf("%w: %w", errCanaryWrite, err)
		}
	}
	if err != nil {
		return canaryError("reading", err)
	}
	watcher, err := maps.Watch(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("metadata.name", canaryName).String(), ResourceVersion: have.ResourceVersion,
	})
	if err != nil {
		return canaryError("watching", err)
	}
	defer watcher.Stop()
	have.ResourceVersion = "" // A concurrent write, such as the late one of an earlier probe, is no failure.
	have.Data = map[string]string{canaryKey: strconv.FormatInt(now.UnixNano(), 36)}
	stored, err := maps.Update(ctx, have, metav1.UpdateOptions{FieldManager: Owner})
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
			return fmt.Errorf("the watch on ConfigMap %s/%s delivered no update within %s", system, canaryName, probeLimit)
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

// checkAdminAccess verifies that the admin kubeconfig's user has cluster-admin permissions.
func checkAdminAccess(ctx context.Context, api *tenant) error {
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
