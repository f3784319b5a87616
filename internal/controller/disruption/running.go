package disruption

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
)

// Of returns the operations in progress on a tenant and on its etcd clusters. Any argument may be nil.
func Of(t *v1alpha1.TenantCluster, clusters ...*v1alpha1.EtcdCluster) Running {
	return OfOthers("", t, clusters...)
}

// OfOthers is like Of, but ignores the EtcdMigration or EtcdMirror with this UID, so that it does not block itself.
func OfOthers(uid string, t *v1alpha1.TenantCluster, clusters ...*v1alpha1.EtcdCluster) Running {
	r := descriptions{}
	for _, ec := range clusters {
		if ec != nil {
			r.addClaims(t, ec, uid)
			r.addMemberChanges(t, ec)
		}
	}
	if t == nil {
		return Running{r}
	}
	if t.Status.Hibernation != nil {
		r[Hibernation] = "the tenant's hibernation"
	}
	if t.Status.Upgrade.InProgress() {
		r[Upgrade] = "the tenant's upgrade"
	}
	for _, s := range t.Status.Rotations {
		if s.Phase != v1alpha1.RotationPending && s.Phase != v1alpha1.RotationCompleted {
			r[Rotation] = "the rotation of " + string(s.Name)
		}
	}
	return Running{r}
}

// OfMigration returns the operations that matter to a migration that has started: those of its source, and TargetRollout.
func OfMigration(t *v1alpha1.TenantCluster, source, target *v1alpha1.EtcdCluster) Running {
	return Of(t, source).With(TargetRollout, Of(t, target).Describe(Rollout))
}

// OfClaim returns the operation of an entry in an EtcdCluster's status.operations. It reports a split as Migration.
func OfClaim(claim v1alpha1.EtcdOperationClaim) Operation {
	switch {
	case claim.Kind == "EtcdMigration":
		return Migration
	case claim.ReadOnly:
		return MirrorSource
	}
	return Mirror
}

func (r descriptions) addClaims(t *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster, ignoredUID string) {
	if lock := ec.Status.Lock; lock != nil {
		r[Restore] = lock.Kind + " " + lock.Name
	}
	for _, claim := range ec.Status.Operations {
		if ignoredUID != "" && claim.UID == ignoredUID {
			continue
		}
		op := OfClaim(claim)
		isTarget := func(s v1alpha1.DedicatedEtcdStatus) bool { return s.Resource.ClusterName(t.Name) == claim.Name }
		if op == Migration && t != nil && slices.ContainsFunc(t.Status.DedicatedEtcds, isTarget) {
			op = Split
		}
		r[op] = claim.Kind + " " + claim.Name
	}
}

func (r descriptions) addMemberChanges(t *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster) {
	ofCluster := " of EtcdCluster " + ec.Name
	members, rollingOut := ownerState(t, ec)
	if rollingOut || ec.Status.RollingOut {
		r[Rollout] = "the rollout" + ofCluster
	}
	if ec.Status.Hibernated {
		r[Hibernation], r[Stopped] = "the tenant's hibernation", "the tenant's hibernation"
	}
	if ec.Status.Disruption == v1alpha1.DefragmentingReason {
		r[Defragmentation] = "the defragmentation" + ofCluster
	} else if ec.Status.Disruption != "" || isScaling(ec, members) {
		r[Membership] = "the membership change" + ofCluster
	}
	if move := drainapi.MoveOf(ec); move != nil && move.Grow {
		r[DrainSingle] = "the move of the member" + ofCluster
	} else if move != nil {
		r[Drain] = "the move of a member" + ofCluster
	}
}

// ownerState returns the desired number of members, or 0 if unknown, and whether the tenant's status reports a rollout.
func ownerState(t *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster) (members int32, rollingOut bool) {
	switch {
	case ec.Spec.Managed != nil:
		return ec.Spec.Managed.Members, false
	case ec.Spec.Tenant == nil || t == nil:
		return 0, false
	case ec.Spec.Tenant.Resource != "":
		return t.Spec.Etcd.Members, t.DedicatedEtcdStatus(ec.Spec.Tenant.Resource).RollingOut
	}
	return t.Spec.Etcd.Members, t.Status.Etcd.RollingOut
}

// isScaling reports a membership change that status.disruption does not show, before or between its steps.
func isScaling(ec *v1alpha1.EtcdCluster, members int32) bool {
	s := ec.Status
	if ec.Spec.Maintenance.Paused || members == 0 || s.Lock != nil {
		return false
	}
	return s.Replicas != nil && *s.Replicas != members ||
		slices.ContainsFunc(s.Members, func(m v1alpha1.EtcdMember) bool { return m.Role == "Learner" })
}
