package plan

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// protectFromDrains keeps components with a single pod available while a node is drained. It edits the rendered plan,
// and changes no pod template.
func protectFromDrains(o Observed, c Config, p *Plan) {
	if _, deployed := o.Deployments[APIServer]; !deployed {
		return
	}
	protectAPIServer(o, c, p)
	for _, view := range allEtcds(o) {
		protectEtcd(view, c, p)
	}
}

func protectAPIServer(o Observed, c Config, p *Plan) {
	if tenant.Replicas(o.Tenant, APIServer) != 1 {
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

// protectEtcd forbids all evictions from a grown cluster until the API servers can do without its first member.
func protectEtcd(view Observed, c Config, p *Plan) {
	if view.Tenant.Spec.Etcd.Members != 1 {
		return
	}
	name, members := EtcdNames(view).Name, drainapi.Members(view.EtcdCluster, 1)
	switch {
	case members > 1 && isRouted(view) && !apiServersUse(view, members):
		setBudget(view, p, name, members)
	case members > 1:
		setBudget(view, p, name, members/2+1)
	case voters(view) == 1 && (c.GuardSinglePods || drainapi.IsGuarded(view.EtcdCluster)):
		setBudget(view, p, name, 1)
	}
}

// apiServersUse reports whether every API server connects to that many members, and none of the former ones is left.
func apiServersUse(view Observed, members int32) bool {
	d := view.Deployments[APIServer]
	return d.EtcdServers == members && d.rolled() && !slices.ContainsFunc(view.Pods, func(pod Pod) bool {
		return pod.Component == APIServer && !pod.Finished && pod.Hash != d.Hash
	})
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
