package tenantcluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/metadata"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/inspect"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// A healthy tenant is inspected with every second probe, any other more often.
	healthyInspectionPeriod, failingInspectionPeriod = 45 * time.Second, 10 * time.Second
	// fullReviewPeriod is how often permissions are reviewed although no default role or binding has changed.
	fullReviewPeriod = 10 * time.Minute
	// inspectionWait is how long a reconcile waits for an inspection that it has started. A later one gets the result.
	inspectionWait = time.Second
	maxIssuers     = 8
)

// ownPermissions are those that the bindings of identity.go grant.
var ownPermissions = []inspect.Permission{
	{Component: "the admin user", User: plan.AdminUser, Group: plan.AdminGroup, Action: "* *.*"},
	{Component: "the API server's kubelet client", User: plan.KubeletUser, Action: "get nodes/proxy"},
}

// inspection is a tenant's newest inspection, which runs outside the reconciles: a webhook can delay it for long.
type inspection struct {
	// inputs changes when the tenant has to be inspected again at once.
	inputs  string
	started time.Time
	done    chan struct{}
	// result is set when done is closed. Until then, previous counts.
	result, previous finding.Inspection
	// reviews belongs to the running inspection until done is closed.
	reviews       inspect.ReviewHistory
	reviewsExpire time.Time
}

// next returns the successor of a finished inspection.
func (i *inspection) next(inputs string, now time.Time) *inspection {
	next := &inspection{
		inputs: inputs, started: now, done: make(chan struct{}), previous: i.result,
		reviews: i.reviews, reviewsExpire: i.reviewsExpire,
	}
	if inputs != i.inputs || !now.Before(i.reviewsExpire) {
		next.reviews.Expire()
		next.reviewsExpire = now.Add(fullReviewPeriod)
	}
	return next
}

func (i *inspection) latest() (_ finding.Inspection, pending bool) {
	select {
	case <-i.done:
		return i.result, false
	default:
		return i.previous, true
	}
}

func (r *Reconciler) observeFindings(ctx context.Context, obs *plan.Observed, v *vault) error {
	return r.inspectWithin(ctx, obs, v, inspectionWait)
}

func (r *Reconciler) inspectWithin(ctx context.Context, obs *plan.Observed, v *vault, wait time.Duration) error {
	f, key := &obs.Function, client.ObjectKeyFromObject(obs.Tenant)
	if !f.Asked || f.Fault != "" && !obs.Tenant.Status.Initialization.ControlPlaneInitialized {
		r.inspections.Delete(key)
		return nil
	}
	current := &inspection{}
	if stored, found := r.inspections.Load(key); found {
		current = stored.(*inspection)
		f.Findings.Inspection, f.Findings.Pending = current.latest()
	}
	if inputs := inspectionInputs(obs); !f.Findings.Pending && (inputs != current.inputs || inspectionDue(obs, current.started)) {
		current = current.next(inputs, obs.Now)
		if r.startInspection(ctx, obs, v, current) {
			r.inspections.Store(key, current)
			select {
			case <-current.done:
			case <-time.After(wait):
			}
			f.Findings.Inspection, f.Findings.Pending = current.latest()
		}
	}
	var d appsv1.Deployment
	err := r.get(ctx, obs, plan.APIServer, &d)
	f.Findings.LastRestart = finding.ParseRestart(d.Spec.Template.Annotations[finding.RestartAnnotation])
	return err
}

func inspectionInputs(obs *plan.Observed) string {
	tc := obs.Tenant
	inputs := []string{string(tc.UID), tc.Annotations[fluxmeta.ReconcileRequestAnnotation], fmt.Sprint(obs.Function.Fault == "")}
	for _, pod := range obs.Pods {
		if pod.Component == plan.APIServer && pod.Ready && !pod.Terminating {
			inputs = append(inputs, pod.UID+pod.Since.String())
		}
	}
	slices.Sort(inputs)
	return fmt.Sprint(inputs)
}

func inspectionDue(obs *plan.Observed, last time.Time) bool {
	found, period := obs.Function.Findings, failingInspectionPeriod
	retiring := slices.ContainsFunc(obs.Tenant.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
		return r.Phase == v1alpha1.RotationRetiring
	})
	if serves(obs.Function) && len(found.Denied) == 0 && found.PodsBlocked == "" && !retiring {
		period = healthyInspectionPeriod
	}
	return obs.Now.Sub(last) >= period
}

// startInspection returns false if the tenant's CA is unusable, which its probe reports.
func (r *Reconciler) startInspection(ctx context.Context, obs *plan.Observed, v *vault, i *inspection) bool {
	root, err := r.dial(obs.Tenant, v, bootstrapIdentity)
	if err != nil {
		return false
	}
	target := inspect.Tenant{
		API: root, Own: ownPermissions, RepairOwn: func(ctx context.Context) error { return bootstrap(ctx, root) },
		Issuers: oidcIssuers(obs), ClientCAs: v.trustedCAs(plan.CA), FrontProxyCAs: v.trustedCAs(plan.FrontProxyCA),
	}
	if target.Metadata, err = metadata.NewForConfigAndClient(root.Config, root.HTTPClient); err == nil {
		target.Reviews = &i.reviews
	}
	for name, why := range map[string]string{plan.ControllerManager: obs.Function.Controller, plan.Scheduler: obs.Function.Scheduler} {
		if why != "" {
			target.StaleLeases = append(target.StaleLeases, name)
		}
	}
	slices.Sort(target.StaleLeases)
	go func() {
		defer close(i.done)
		defer root.Close()
		i.result = inspect.Run(ctx, target)
		i.result.Started = i.started
	}()
	return true
}

// trustedCAs returns the bundle that pods get with the certificates of a CA.
func (v *vault) trustedCAs(signer string) []byte {
	leaf := map[string]string{plan.CA: plan.APIServer, plan.FrontProxyCA: "front-proxy-client"}[signer]
	return v.data(leaf)[caKey]
}

// oidcIssuers returns the issuers of spec.authentication. The plan reports an invalid file.
func oidcIssuers(obs *plan.Observed) (issuers []string) {
	auth := obs.Tenant.Spec.Authentication
	switch {
	case auth == nil:
		return nil
	case auth.OIDC != nil:
		return []string{string(auth.OIDC.IssuerURL)}
	case auth.Config == nil:
		return nil
	}
	ref := auth.Config.ConfigMap
	if auth.Config.Secret != nil {
		ref = auth.Config.Secret
	}
	source := obs.Configuration.Sources[plan.FileObject{Secret: auth.Config.Secret != nil, Name: ref.Name}.String()]
	var config struct {
		JWT []struct{ Issuer struct{ URL string } }
	}
	if yaml.Unmarshal(source.Data[ref.Key], &config) != nil {
		return nil
	}
	for _, jwt := range config.JWT[:min(len(config.JWT), maxIssuers)] {
		issuers = append(issuers, jwt.Issuer.URL)
	}
	return issuers
}

// restartAPIServers does what kubectl rollout restart does, so it also works while the pod template is held.
func (r *Reconciler) restartAPIServers(ctx context.Context, tc *v1alpha1.TenantCluster, _ *vault, p plan.Plan) (bool, error) {
	if p.RestoreRoles == (finding.Restart{}) {
		return false, nil
	}
	before := &appsv1.Deployment{}
	if err := r.Client.Get(ctx, client.ObjectKey{Namespace: p.Namespace, Name: plan.APIServer}, before); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	last := finding.ParseRestart(before.Spec.Template.Annotations[finding.RestartAnnotation])
	if p.RestoreRoles.At.Sub(last.At) < probeLimit { // The cache has only just seen the last restart.
		return false, nil
	}
	after := before.DeepCopy()
	metav1.SetMetaDataAnnotation(&after.Spec.Template.ObjectMeta, finding.RestartAnnotation, p.RestoreRoles.String())
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Patch(ctx, after, patch, client.FieldOwner(Owner)); err != nil {
		return true, status.IgnoreConflict(fmt.Errorf("restarting the API servers: %w", err))
	}
	r.Recorder.Eventf(tc, nil, corev1.EventTypeWarning, v1alpha1.PermissionsLostReason, "Restart",
		"replacing the API servers one at a time, because they restore the default roles and bindings when they start")
	return true, nil
}
