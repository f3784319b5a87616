package plan

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// atRest reports whether a serving tenant needs no decision until one of its inputs changes, a certificate is due, or
// its schedule says so. Every other rule that depends on the time belongs to a state that is excluded here.
func atRest(o Observed, p Plan) bool {
	is := func(condition string) bool { return tenant.IsTrue(p.Status.Conditions, condition) }
	healthy := is(v1alpha1.ReadyCondition) && is(v1alpha1.SizeAppliedCondition) &&
		!slices.ContainsFunc([]string{v1alpha1.ReconcilingCondition, v1alpha1.StalledCondition, v1alpha1.RollingOutCondition}, is)
	// A check leaves the members to the EtcdCluster's controller.
	membersWatched := tenant.IsTrue(mainEtcd(o).Status().Conditions, v1alpha1.ReadyCondition)
	return healthy && membersWatched && podsSettled(o) && !hasOperation(o, p) && o.Workers.RoutesUnavailable == ""
}

func podsSettled(o Observed) bool {
	return len(o.Preflights)+len(o.Upgrade.CheckPods) == 0 &&
		!slices.ContainsFunc(o.Pods, func(pod Pod) bool { return !pod.Finished && (!pod.Ready || pod.Terminating) }) &&
		!slices.ContainsFunc(Components, func(component string) bool { return component != Etcd && !o.Deployments[component].rolled() })
}

func hasOperation(o Observed, p Plan) bool {
	rotating := slices.ContainsFunc(p.Status.Rotations, func(r v1alpha1.RotationStatus) bool { return r.Phase != v1alpha1.RotationCompleted })
	return rotating || p.Status.Upgrade.Pending() || len(o.Split.Migrations) > 0 ||
		p.Status.Hibernation != nil || o.hibernationWait != ""
}
