// Package rollout decides which pod templates a tenant's workloads get now, and how many pods its Deployments have.
package rollout

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Input is what pod templates are rendered from, plus the reasons to hold a deployed template (leave it unchanged).
type Input struct {
	render.Input
	Hibernation hibernation.Input
	// CanRender is false until the API Service has its cluster IP and the sizes for new pods are stored.
	CanRender bool
	// AwaitsPolicies is true while no pod may be created, because the tenant lacks its NetworkPolicies.
	AwaitsPolicies bool
	// AwaitsUpgrade reports whether an upgrade is about to replace a component's pods.
	AwaitsUpgrade func(component string) bool
}

// Steps are the changes of the Deployments and of their disruption budgets.
type Steps struct {
	Objects, Unwanted []metav1.Object
	Scale             map[string]int32 // the new replicas of Deployments that keep their pod template
	Hibernation       hibernation.Steps
}

// DesiredTemplate is nil if a component's pod template has to stay as it is, or its workload is not created yet.
func (in Input) DesiredTemplate(component string) (*corev1.PodTemplateSpec, tenant.Fault) {
	if !in.CanRender {
		return nil, tenant.Fault{}
	}
	if invalid := in.TemplateFault(tenant.KindOf(component)); invalid != (tenant.Fault{}) || in.isHeld(component) {
		return nil, invalid
	}
	pods, err := in.Template(component)
	if err != nil {
		return nil, tenant.Stall("ImageUnknown", err.Error())
	}
	return &pods, tenant.Fault{}
}

func (in Input) isHeld(component string) bool {
	kind := tenant.KindOf(component)
	return in.Hibernation.Queued || in.Hibernation.KeepsTemplate(component) || in.Hibernation.KeepsStopped(component) ||
		!in.SignersKnown(component) || rotation.AwaitsKeys(in.Keys, kind, in.HasAPIServer()) || in.awaitsCertificates(kind) ||
		in.AwaitsPolicies && in.DeployedHash(kind) == "" || in.AwaitsUpgrade(kind) || in.awaitsAPIServers(component)
}

// awaitsCertificates lets API servers start only with certificates that are final. A mounted Secret takes a minute or
// more to update, and the konnectivity server reads its certificate only once.
func (in Input) awaitsCertificates(component string) bool {
	t, issued := in.Tenant, in.Keys.Credentials[expose.TunnelServer].Request
	lacksEndpoint := !in.HasDeployment(tenant.APIServer) && t.Spec.Expose.Type == v1alpha1.ExposeLoadBalancer && in.Keys.Endpoint == nil
	return component == tenant.APIServer &&
		(lacksEndpoint || expose.HasTunnel(t) && issued != render.TunnelCertificate(in.Exposure).Key())
}

// awaitsAPIServers reports whether a component with a fixed image must not be updated yet: its image may already be
// of the new version, and it must never be newer than an API server.
func (in Input) awaitsAPIServers(component string) bool {
	isController := component == tenant.ControllerManager || component == tenant.Scheduler
	return isController && in.HasDeployment(component) && tenant.ComponentSpec(in.Tenant, component).Image != "" &&
		in.Version(component) != in.Tenant.Spec.Version
}

// Plan skips the components whose spec is invalid, and returns the first fault.
func (in Input) Plan() (steps Steps, invalid tenant.Fault) {
	for _, component := range tenant.Stateless {
		invalid = cmp.Or(invalid, in.planDeployment(&steps, component))
		in.planBudget(&steps, component)
	}
	in.planExtraWorkloads(&steps)
	if in.IsWaking() {
		in.Hibernation.Wake(&steps.Hibernation)
	} else if in.ShouldSleep() && !in.revertRollouts(&steps) {
		in.Hibernation.Stop(&steps.Hibernation)
	}
	return steps, invalid
}

// planDeployment applies a Deployment. A new one waits for its dependencies, to avoid a crash loop backoff. One whose
// template is held is still scaled: a mistake in the spec, a rotation or an upgrade must not block an emergency scale-up.
func (in Input) planDeployment(steps *Steps, component string) tenant.Fault {
	if !in.HasDeployment(component) && !in.CanStart(component) {
		return tenant.Fault{}
	}
	replicas := tenant.Replicas(in.Tenant, component)
	surge := slices.ContainsFunc(in.ActivePods(component), func(p podstate.Pod) bool { return p.Surge })
	if surge && in.isSingleAPIServer(component) && !in.Restoring() {
		replicas = 2
	}
	pods, invalid := in.DesiredTemplate(component)
	switch {
	case pods != nil:
		steps.Objects = append(steps.Objects, in.deployment(component, *pods, replicas))
	case in.isAwake() && in.SignersKnown(component): // Without its credentials, no new pod could start.
		steps.Scale = in.Scale(steps.Scale, component, replicas)
	}
	return invalid
}

// planBudget plans the PodDisruptionBudget. A single pod gets one only on request (guarded), as it blocks node drains.
func (in Input) planBudget(steps *Steps, component string) {
	guarded := slices.ContainsFunc(in.ActivePods(component), func(p podstate.Pod) bool { return p.Guarded })
	switch n := tenant.Replicas(in.Tenant, component); {
	case in.isSingleAPIServer(component) && (guarded || in.Config.GuardSinglePods):
		steps.Objects = append(steps.Objects, render.Budget(in.Tenant, component, 2)) // An eviction needs a second pod.
	case n == 1:
		steps.Unwanted = append(steps.Unwanted, render.Budget(in.Tenant, component, 1))
	case n > 1 && in.CanRender:
		steps.Objects = append(steps.Objects, render.Budget(in.Tenant, component, n))
	}
}

// isSingleAPIServer reports whether a drain needs a budget and a surge pod to keep the component available.
func (in Input) isSingleAPIServer(component string) bool {
	return component == tenant.APIServer && in.isAwake() && in.HasDeployment(component) && in.Tenant.APIServers() == 1
}

func (in Input) isAwake() bool { return !in.ShouldSleep() && !in.IsWaking() }

// deployment renders a Deployment. If its pods cannot be created, it is marked so that its controller retries at once.
func (in Input) deployment(component string, pods corev1.PodTemplateSpec, replicas int32) *appsv1.Deployment {
	d := render.Deployment(in.Tenant, pods, component, replicas)
	if in.CreateFailure(component).Message != "" {
		etcdset.RetryCreation(&d.ObjectMeta, in.Now)
	}
	return d
}

// planExtraWorkloads starts the Deployments once an API server is ready. One whose template is held is only scaled.
func (in Input) planExtraWorkloads(steps *Steps) {
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		name := auxiliary.Extra(spec).Name
		switch {
		case spec.Sidecar, in.ShouldSleep(), in.Deployments[name].Replicas == 0 && !in.CanStart(name):
		case in.extraIsHeld(spec):
			steps.Hibernation.Scale = in.Scale(steps.Hibernation.Scale, name, tenant.Replicas(in.Tenant, name))
		default:
			steps.Objects = append(steps.Objects, in.deployment(name, in.ExtraTemplate(spec), tenant.Replicas(in.Tenant, name)))
		}
	}
}

func (in Input) extraIsHeld(spec v1alpha1.ExtraComponent) bool {
	t, keys := in.Tenant, in.Keys
	invalid := cmp.Or(in.ExtraFault(spec), render.PlacementFault(t), metadata.Check(t), netpol.Check(t.Spec.NetworkPolicy))
	return invalid != tenant.Fault{} || in.AwaitsPolicies || !credential.SignersKnown(keys, []string{credential.CA}) ||
		rotation.AwaitsKeys(keys, auxiliary.Extra(spec).Name, true)
}

// revertRollouts rolls failing rollouts back to the template of the ready pods before a hibernation, and reports
// whether there are any. After waking there would be no old pod to fall back on.
func (in Input) revertRollouts(steps *Steps) (reverting bool) {
	for _, component := range tenant.Stateless {
		if d := in.Deployments[component]; d.LastReady != nil {
			reverted := render.Deployment(in.Tenant, *d.LastReady, component, d.Replicas)
			steps.Objects, reverting = append(steps.Objects, reverted), true
		}
	}
	return reverting
}
