package plan

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// protectAPIServer keeps a single API server available while a node is drained. It edits the rendered plan, and changes
// no pod template.
func protectAPIServer(o Observed, c Config, p *Plan) {
	if _, deployed := o.Deployments[APIServer]; !deployed || tenant.Replicas(o.Tenant, APIServer) != 1 {
		return
	}
	guard, surge := c.GuardSinglePods, false
	for _, pod := range activePods(o, APIServer) {
		guard, surge = guard || pod.Guarded, surge || pod.Surge
	}
	if guard {
		setBudget(o, p, APIServer, 1)
	}
	if surge && restoreLock(o) == nil {
		scaleAPIServers(o, p, 2)
	}
}

func scaleAPIServers(o Observed, p *Plan, count int32) {
	delete(p.Configuration.Scale, APIServer)
	for _, object := range p.Objects {
		if d, is := object.(*appsv1.Deployment); is && d.Name == APIServer {
			d.Spec.Replicas = &count
			return
		}
	}
	if o.Deployments[APIServer].Replicas != count && isTrusted(o, APIServer) { // Its template is held.
		if p.Configuration.Scale == nil {
			p.Configuration.Scale = map[string]int32{}
		}
		p.Configuration.Scale[APIServer] = count
	}
}

// setBudget replaces whatever the plan has for a component's PodDisruptionBudget.
func setBudget(o Observed, p *Plan, component string, minAvailable int32) {
	isIt := func(object metav1.Object) bool {
		_, isBudget := object.(*policyv1.PodDisruptionBudget)
		return isBudget && object.GetName() == component
	}
	wanted := budget(o.Tenant, component, 1)
	wanted.Spec.MinAvailable = new(intstr.FromInt32(minAvailable))
	p.Objects, p.Unwanted = append(slices.DeleteFunc(p.Objects, isIt), wanted), slices.DeleteFunc(p.Unwanted, isIt)
}
