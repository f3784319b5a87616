package tenantapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/inspect"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// A healthy tenant is inspected with every second probe, and an unhealthy one more often.
	healthyInspectionPeriod, failingInspectionPeriod = 45 * time.Second, 10 * time.Second
	// fullReviewPeriod is how often permissions are reviewed although no default role or binding has changed.
	fullReviewPeriod = 10 * time.Minute
	maxIssuers       = 8
)

// ownPermissions are those that the bindings of rbac.go grant.
var ownPermissions = []inspect.Permission{
	{Component: "the admin user", User: plan.AdminUser, Group: plan.AdminGroup, Action: "* *.*"},
	{Component: "the API server's kubelet client", User: plan.KubeletUser, Action: "get nodes/proxy"},
}

// inspection is a tenant's latest inspect.Run. It runs in the background, because a webhook can delay it for long.
type inspection struct {
	// inputs changes when the tenant has to be inspected again at once.
	inputs string
	done   chan struct{}
	// result is set when done is closed. Until then, callers get previous.
	result, previous finding.Inspection
	// reviews belongs to the running inspection until done is closed.
	reviews       inspect.ReviewHistory
	reviewsExpire time.Time
}

// next returns the successor of a finished inspection.
func (i *inspection) next(inputs string, now time.Time) *inspection {
	next := &inspection{
		inputs: inputs, done: make(chan struct{}), previous: i.result, reviews: i.reviews, reviewsExpire: i.reviewsExpire,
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

// InspectionInput is what decides when and how a tenant is inspected.
type InspectionInput struct {
	Now     time.Time
	Probe   plan.Function
	Pods    []plan.Pod
	Sources map[string]plan.FileData // of the files in the spec
	// LastRestart is the value of finding.RestartAnnotation in the API servers' template.
	LastRestart string
}

// Inspect adds the latest inspection to the probe's findings. If another is due, it starts that and waits for it at
// most for the given time.
func (c Client) Inspect(ctx context.Context, in InspectionInput, wait time.Duration) finding.Set {
	probe, key := &in.Probe, client.ObjectKeyFromObject(c.Tenant)
	if !probe.Asked || probe.Fault != "" && !c.Tenant.Status.Initialization.ControlPlaneInitialized { // not probed, or still starting
		c.History.inspections.Delete(key)
		return probe.Findings
	}
	current := &inspection{}
	if stored, found := c.History.inspections.Load(key); found {
		current = stored.(*inspection)
		probe.Findings.Inspection, probe.Findings.Pending = current.latest()
	}
	if inputs := inspectionInputs(c.Tenant, in); !probe.Findings.Pending && (inputs != current.inputs || inspectionDue(c.Tenant, in)) {
		current = current.next(inputs, in.Now)
		if c.startInspection(ctx, in, current) {
			c.History.inspections.Store(key, current)
			select {
			case <-current.done:
			case <-time.After(wait):
			}
			probe.Findings.Inspection, probe.Findings.Pending = current.latest()
		}
	}
	probe.Findings.LastRestart = finding.ParseRestart(in.LastRestart)
	return probe.Findings
}

func inspectionInputs(tc *v1alpha1.TenantCluster, in InspectionInput) string {
	inputs := []string{string(tc.UID), tc.Annotations[fluxmeta.ReconcileRequestAnnotation], fmt.Sprint(in.Probe.Fault == "")}
	for _, pod := range in.Pods {
		if pod.Component == plan.APIServer && pod.Ready && !pod.Terminating {
			inputs = append(inputs, pod.UID+pod.Since.String())
		}
	}
	slices.Sort(inputs)
	return fmt.Sprint(inputs)
}

func inspectionDue(tc *v1alpha1.TenantCluster, in InspectionInput) bool {
	found, period := in.Probe.Findings, failingInspectionPeriod
	retiring := slices.ContainsFunc(tc.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
		return r.Phase == v1alpha1.RotationRetiring
	})
	if Serves(in.Probe) && len(found.Denied) == 0 && found.PodsBlocked == "" && !retiring {
		period = healthyInspectionPeriod
	}
	return in.Now.Sub(found.Started) >= period
}

// startInspection returns false if the tenant's CA is unusable, which its probe reports.
func (c Client) startInspection(ctx context.Context, in InspectionInput, i *inspection) bool {
	root, err := c.dial(bootstrapIdentity)
	if err != nil {
		return false
	}
	target := inspect.Tenant{
		API: root, Own: ownPermissions, RepairOwn: func(ctx context.Context) error { return bootstrap(ctx, root) },
		Metadata: root.Metadata, Reviews: &i.reviews, Previous: i.previous, Issuers: oidcIssuers(c.Tenant, in.Sources),
		// These are the bundles that pods get with their certificates.
		ClientCAs:     c.Vault.Data(plan.APIServer)[corev1.ServiceAccountRootCAKey],
		FrontProxyCAs: c.Vault.Data("front-proxy-client")[corev1.ServiceAccountRootCAKey],
	}
	if in.Probe.Controller != "" {
		target.StaleLease = plan.ControllerManager
	} else if in.Probe.Scheduler != "" {
		target.StaleLease = plan.Scheduler
	}
	go func() {
		defer close(i.done)
		defer root.Close()
		i.result = inspect.Run(ctx, target)
		i.result.Started = in.Now
	}()
	return true
}

// oidcIssuers returns the issuers of spec.authentication. The plan reports an invalid file.
func oidcIssuers(tc *v1alpha1.TenantCluster, sources map[string]plan.FileData) (issuers []string) {
	auth := tc.Spec.Authentication
	switch {
	case auth == nil:
		return nil
	case auth.OIDC != nil:
		return []string{string(auth.OIDC.IssuerURL)}
	case auth.Config == nil:
		return nil
	}
	ref := cmp.Or(auth.Config.Secret, auth.Config.ConfigMap)
	source := sources[plan.FileObject{Secret: auth.Config.Secret != nil, Name: ref.Name}.String()]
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
