package plan

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// planHeldReplicas scales the Deployments whose pod template is held, and which the plan therefore does not apply. A
// mistake in the spec, a rotation or an upgrade must not block an emergency scale-up.
func planHeldReplicas(o Observed, p *Plan) {
	for _, component := range Components[1:] {
		d, deployed := o.Deployments[component]
		wanted := tenant.Replicas(o.Tenant, component)
		// Without its credentials, no new pod could start, and a running one could not be replaced.
		if !deployed || d.Replicas == wanted || appliesDeployment(*p, component) || !isTrusted(o, component) {
			continue
		}
		if p.Configuration.Scale == nil {
			p.Configuration.Scale = map[string]int32{}
		}
		p.Configuration.Scale[component] = wanted
	}
}

func appliesDeployment(p Plan, name string) bool {
	for _, object := range p.Objects {
		if d, is := object.(*appsv1.Deployment); is && d.Name == name {
			return true
		}
	}
	return false
}
