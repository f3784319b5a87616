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

// Input is the input for rendering pod templates, and the conditions under which a deployed template is held unchanged.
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
	return in.Hibernation.Queued || in.Hibernation.Holds(component) || in.Hibernation.KeepsStopped(component) ||
		!in.IsTrusted(component) || rotation.AwaitsKeys(in.Keys, kind, in.HasAPIServer()) || in.awaitsCertificates(kind) ||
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
	follower := component == tenant.ControllerManager || component == tenant.Scheduler
	return follower && in.HasDeployment(component) && tenant.ComponentSpec(in.Tenant, component).Image != "" &&
		in.Version(component) != in.Tenant.Spec.Version
}

// Plan skips the components whose spec is invalid, and returns the first fault.
func (in Input) Plan() (steps Steps, invalid tenant.Fault) {
	invalid = in.planDeployments(&steps)
	in.planExtraWorkloads(&steps)
	switch {
	case in.IsWaking():
		in.Hibernation.Wake(&steps.Hibernation)
	case !in.ShouldSleep():
		in.planHeldReplicas(&steps)
		in.protectAPIServer(&steps)
	case !in.revertRollouts(&steps):
		in.Hibernation.Stop(&steps.Hibernation)
	}
	return steps, invalid
}

// planDeployments adds the Deployments and their PodDisruptionBudgets. A new Deployment waits for its dependencies, to
// avoid a crash loop backoff. A single pod gets no budget, or its node could never be drained.
func (in Input) planDeployments(steps *Steps) (first tenant.Fault) {
	for _, component := range tenant.Components[1:] {
		if in.HasDeployment(component) || in.CanStart(component) {
			pods, invalid := in.DesiredTemplate(component)
			if pods != nil {
				steps.Objects = append(steps.Objects, in.withRetry(component, render.Deployment(in.Tenant, *pods, component)))
			}
			first = cmp.Or(first, invalid)
		}
		if n := tenant.Replicas(in.Tenant, component); n == 1 {
			steps.Unwanted = append(steps.Unwanted, render.Budget(in.Tenant, component, 1))
		} else if n > 1 && in.CanRender {
			steps.Objects = append(steps.Objects, render.Budget(in.Tenant, component, n))
		}
	}
	return first
}

func (in Input) withRetry(component string, d *appsv1.Deployment) *appsv1.Deployment {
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
			steps.Objects = append(steps.Objects, in.withRetry(name, render.Deployment(in.Tenant, in.ExtraTemplate(spec), name)))
		}
	}
}

func (in Input) extraIsHeld(spec v1alpha1.ExtraComponent) bool {
	t, keys := in.Tenant, in.Keys
	invalid := cmp.Or(in.ExtraFault(spec), render.PlacementFault(t), metadata.Check(t), netpol.Check(t.Spec.NetworkPolicy))
	return invalid != tenant.Fault{} || in.AwaitsPolicies || !credential.Trusted(keys, []string{credential.CA}) ||
		rotation.AwaitsKeys(keys, auxiliary.Extra(spec).Name, true)
}

// revertRollouts rolls failing rollouts back to the template of the ready pods before a hibernation, and reports
// whether there are any. After waking there would be no old pod to fall back on.
func (in Input) revertRollouts(steps *Steps) (reverting bool) {
	for _, component := range tenant.Components[1:] {
		if d := in.Deployments[component]; d.LastReady != nil {
			reverted := render.Deployment(in.Tenant, *d.LastReady, component)
			reverted.Spec.Replicas = &d.Replicas
			steps.Objects, reverting = append(steps.Objects, reverted), true
		}
	}
	return reverting
}

// planHeldReplicas scales the Deployments whose pod template is held, and which the plan therefore does not apply. A
// mistake in the spec, a rotation or an upgrade must not block an emergency scale-up.
func (in Input) planHeldReplicas(steps *Steps) {
	for _, component := range tenant.Components[1:] {
		// Without its credentials, no new pod could start, and a running one could not be replaced.
		if steps.applied(component) == nil && in.IsTrusted(component) {
			steps.Scale = in.Scale(steps.Scale, component, tenant.Replicas(in.Tenant, component))
		}
	}
}

// applied returns nil if the steps do not apply a component's Deployment.
func (s *Steps) applied(component string) *appsv1.Deployment {
	for _, object := range s.Objects {
		if d, is := object.(*appsv1.Deployment); is && d.Name == component {
			return d
		}
	}
	return nil
}

// protectAPIServer keeps a single API server available while a node is drained. It changes no pod template.
func (in Input) protectAPIServer(steps *Steps) {
	const name = tenant.APIServer
	if !in.HasDeployment(name) || tenant.Replicas(in.Tenant, name) != 1 {
		return
	}
	pods := in.ActivePods(name)
	if in.Config.GuardSinglePods || slices.ContainsFunc(pods, func(p podstate.Pod) bool { return p.Guarded }) {
		steps.Unwanted = slices.DeleteFunc(steps.Unwanted, func(budget metav1.Object) bool { return budget.GetName() == name })
		steps.Objects = append(steps.Objects, render.Budget(in.Tenant, name, 2)) // An eviction needs a second pod.
	}
	if in.Restoring() || !slices.ContainsFunc(pods, func(p podstate.Pod) bool { return p.Surge }) {
		return
	}
	delete(steps.Scale, name)
	if d := steps.applied(name); d != nil {
		d.Spec.Replicas = new(int32(2))
	} else if in.IsTrusted(name) { // Its template is held.
		steps.Scale = in.Scale(steps.Scale, name, 2)
	}
}
