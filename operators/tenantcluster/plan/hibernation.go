package plan

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// HibernationSteps are the actions of the hibernation feature.
type HibernationSteps struct {
	// ReleaseLeases deletes the leader Leases of the stopped controller manager and scheduler, before Scale. Their
	// successors would otherwise wait for the Leases to expire.
	ReleaseLeases bool
	// Scale has the new replicas by Deployment. The pod templates stay as they are.
	Scale map[string]int32

	planned bool // false if the tenant's workloads were not observed
}

// shouldSleep lets a new tenant serve once first, so that it has its data and its kubeconfig.
func shouldSleep(o Observed) bool {
	t := o.Tenant
	api, deployed := o.Deployments[APIServer]
	adoptedAsleep := deployed && api.Replicas == 0
	return t.Spec.Hibernate && (t.Status.Initialization.ControlPlaneInitialized || t.Status.Hibernation != nil || adoptedAsleep)
}

func isWaking(o Observed) bool { return !shouldSleep(o) && o.Tenant.Status.Hibernation != nil }

// heldForHibernation keeps a deployed template until the tenant serves again, so that changes roll out as they always
// do: with a preflight, and with the old pods to fall back on. A pod that cannot start may need the change, though.
func heldForHibernation(o Observed, component string) bool {
	_, deployed := o.Deployments[component]
	if e, isEtcd := etcdComponent(o, component); isEtcd {
		deployed = e.Deployed.Spec != nil
	}
	// An API server without the keys of restored data, or with a failing KMS plugin, would run, but never become ready.
	needsKeys := component == APIServer && (rotation.EncryptionOf(credentialsOf(o)).Restored || o.Extra.KMSFailure != nil)
	return deployed && (shouldSleep(o) || isWaking(o) && !needsKeys && len(problems(o, component)) == 0)
}

// staysStopped reports whether a Deployment must not be applied, which would start it.
func staysStopped(o Observed, component string) bool {
	return !IsEtcd(component) && (shouldSleep(o) || isWaking(o) && o.Deployments[component].Replicas == 0 && !canStart(o, component))
}

// planSleep stops the controller manager first, so that it never sees nodes that cannot reach their API server.
func planSleep(o Observed, p *Plan) {
	if revertRollouts(o, p) {
		return
	}
	stopped := true
	for _, component := range apiClients(o) {
		p.Hibernation.scale(o, component, 0)
		stopped = stopped && isStopped(o, component)
	}
	if stopped {
		p.Hibernation.scale(o, APIServer, 0)
		p.Hibernation.ReleaseLeases = o.Deployments[APIServer].Replicas > 0 && o.Deployments[APIServer].Ready > 0
	}
}

// apiClients are the Deployments that start after the API servers, and stop before them.
func apiClients(o Observed) []string {
	return append([]string{ControllerManager, Scheduler}, extraWorkloads(o.Tenant)...)
}

// revertRollouts gives Deployments the template of their ready pods back, and reports whether any needs that. After the
// wake there would be no old pod to fall back on.
func revertRollouts(o Observed, p *Plan) (reverting bool) {
	for _, component := range Components[1:] {
		if d := o.Deployments[component]; d.LastReady != nil {
			reverted := deployment(o.Tenant, *d.LastReady, component)
			reverted.Spec.Replicas = &d.Replicas
			p.Objects, reverting = append(p.Objects, reverted), true
		}
	}
	return reverting
}

// planWake starts each Deployment when a new tenant would get it. Nothing holds etcd back.
func planWake(o Observed, p *Plan) {
	for _, component := range Components[1:] {
		if !staysStopped(o, component) {
			p.Hibernation.scale(o, component, tenant.Replicas(o.Tenant, component))
		}
	}
}

func (s *HibernationSteps) scale(o Observed, component string, replicas int32) {
	if d, deployed := o.Deployments[component]; !deployed || d.Replicas == replicas {
		return
	}
	if s.Scale == nil {
		s.Scale = map[string]int32{}
	}
	s.Scale[component] = replicas
}

// isStopped reports whether a Deployment has no pods left, not even terminating ones, and will get none.
func isStopped(o Observed, component string) bool {
	d, deployed := o.Deployments[component]
	return (!deployed || d.Replicas == 0 && d.Current) && len(remainingPods(o, component)) == 0
}

func remainingPods(o Observed, component string) (names []string) {
	for _, pod := range o.Pods {
		if pod.Component == component && !pod.Finished {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return names
}

// shouldStopEtcd keeps etcd, or starts it again, for an export and for the final backup of a deleted tenant.
func shouldStopEtcd(o Observed) bool {
	running := slices.ContainsFunc(Components[1:], func(component string) bool { return !isStopped(o, component) })
	return shouldSleep(o) && !running && !AwaitsFinalBackup(o.Tenant) && !awaitsExport(o.Tenant)
}

func awaitsExport(t *v1alpha1.TenantCluster) bool {
	return t.Annotations[v1alpha1.ExportAnnotation] != ""
}
