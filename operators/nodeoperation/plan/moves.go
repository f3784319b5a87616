package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// originalPod returns the pod that is being moved, not its replacement. It returns nil once that pod is gone.
func (r *run) originalPod(m v1alpha1.ActiveMove) *corev1.Pod {
	if pod := r.planner.Pod(m.Namespace, m.Name); pod != nil && pod.UID == m.UID && !r.planner.IsGone(pod) {
		return pod
	}
	return nil
}

func countReady(pods []*corev1.Pod) (ready int32) {
	for _, pod := range pods {
		if nodeplan.IsReady(pod) {
			ready++
		}
	}
	return ready
}

// dropFinishedMoves removes completed moves from the status. A tenant's pod counts until its replacement is ready, so
// that the limits bound the actual disruption.
func (r *run) dropFinishedMoves() {
	var remaining []v1alpha1.ActiveMove
	for _, m := range r.Status.Moves {
		if finished := r.updateMove(&m); !finished {
			remaining = append(remaining, m)
		}
	}
	r.Status.Moves = remaining
}

func (r *run) updateMove(m *v1alpha1.ActiveMove) (finished bool) {
	if m.EtcdCluster != "" {
		return r.updateMemberMove(m)
	}
	pods := r.planner.ComponentPods(m.Namespace, m.Component)
	return r.originalPod(*m) == nil && countReady(pods) >= min(m.ReadyPods, int32(len(pods)))
}

// updateMemberMove sets m.Shrinking once a temporary scale-up of etcd can be undone, and reports whether m is over.
func (r *run) updateMemberMove(m *v1alpha1.ActiveMove) bool {
	ec := r.planner.EtcdCluster(m.EtcdCluster)
	if ec == nil || r.shouldAbandon(*m, ec) {
		return true
	}
	complete := len(ec.Status.Members) == nodeplan.DesiredMembers(ec) && disruption.OthersHealthy(ec, "")
	if m.Shrinking { // The scale-down ends when the temporary members' pods are gone too.
		return complete && drainapi.MoveOf(ec) == nil && r.hasShrunk(*m, ec)
	}
	if !complete || !r.runsElsewhere(*m, ec) {
		return false
	}
	m.Shrinking = m.Strategy == v1alpha1.GrowAndMoveStrategy
	return !m.Shrinking
}

// shouldAbandon reports whether to give up a member's move, so that the node's remaining pods are planned again.
// Another tool may have evicted a different member first, which then has to be replaced before this one can go.
func (r *run) shouldAbandon(m v1alpha1.ActiveMove, ec *v1alpha1.EtcdCluster) bool {
	if ec.Status.Hibernated || ec.Status.Lock != nil {
		return true
	}
	pod := r.originalPod(m)
	return m.Strategy != v1alpha1.GrowAndMoveStrategy && pod != nil && nodeplan.IsReady(pod) && !disruption.OthersHealthy(ec, m.Name)
}

// hasShrunk reports whether etcd is back at the size in its spec. The desired size in the status may be outdated.
func (r *run) hasShrunk(m v1alpha1.ActiveMove, ec *v1alpha1.EtcdCluster) bool {
	specified := int32(1)
	if tenant := r.planner.Tenant(m.Tenant); tenant != nil && ec.Spec.Tenant != nil {
		specified = tenant.Spec.Etcd.Members
	} else if ec.Spec.Managed != nil {
		specified = ec.Spec.Managed.Members
	}
	return len(ec.Status.Members) == int(specified) && ec.Status.Disruption == ""
}

// runsElsewhere reports whether the member is ready in a new pod, or was removed by a scale-down.
func (r *run) runsElsewhere(m v1alpha1.ActiveMove, ec *v1alpha1.EtcdCluster) bool {
	member, pod := memberNamed(ec, m.Name), r.planner.Pod(m.Namespace, m.Name)
	if member == nil {
		return pod == nil
	}
	return pod != nil && pod.UID != m.UID && nodeplan.IsReady(pod) && member.Node == pod.Spec.NodeName
}

// advanceMoves requests the next annotation or eviction for each active move, and records what the move waits for.
func (r *run) advanceMoves() {
	for i := range r.Status.Moves {
		m := &r.Status.Moves[i]
		if m.EtcdCluster != "" {
			m.Message = r.advanceMember(*m)
		} else {
			m.Message = r.advancePod(*m)
		}
	}
}

func (r *run) advanceMember(m v1alpha1.ActiveMove) string {
	ec := r.planner.EtcdCluster(m.EtcdCluster)
	if !m.Shrinking {
		r.requests.annotate(ec, drainapi.MoveAnnotation, drainapi.Move{
			Operation: r.name(), MemberID: m.MemberID, PodUID: string(m.UID),
			Replace: m.Strategy != v1alpha1.MoveMemberStrategy, Grow: m.Strategy == v1alpha1.GrowAndMoveStrategy,
		}.String())
	}
	c := cmp.Or(stalledCondition(ec), apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.ReconcilingCondition))
	if c == nil {
		return r.withError("waiting for EtcdCluster "+m.EtcdCluster, ec)
	}
	return "EtcdCluster " + m.EtcdCluster + ": " + c.Message
}

// whyStalled returns why a member's move needs a user, or "". A stalled cluster gets stalledGrace to complete the move anyway.
func (r *run) whyStalled(m v1alpha1.ActiveMove) string {
	const stalledGrace = 2 * time.Minute
	if ec := r.planner.EtcdCluster(m.EtcdCluster); ec != nil && r.Now.Sub(m.Time.Time) >= stalledGrace {
		if c := stalledCondition(ec); c != nil {
			return "EtcdCluster " + m.EtcdCluster + " reports " + c.Reason + ": " + c.Message
		}
	}
	return ""
}

// stalledCondition returns why a cluster needs a user, or nil. A fault of a tenant's etcd pods stalls only the tenant.
func stalledCondition(ec *v1alpha1.EtcdCluster) *metav1.Condition {
	progressing := []string{etcdset.UpToDateReason, etcdset.ProgressingReason, etcdset.RollingOutReason, etcdset.ActFailedReason}
	workload := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	if workload != nil && slices.Contains(progressing, workload.Reason) {
		workload = nil
	}
	return cmp.Or(apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.StalledCondition), workload)
}

func (r *run) advancePod(m v1alpha1.ActiveMove) string {
	pod := r.originalPod(m)
	switch {
	case pod == nil:
		return "waiting for its replacement to be ready"
	case pod.DeletionTimestamp != nil:
		return "waiting for it to terminate"
	case m.Strategy == v1alpha1.SurgeStrategy && nodeplan.IsReady(pod):
		r.requests.annotate(pod, drainapi.SurgeAnnotation, r.name())
		if !slices.ContainsFunc(r.planner.ComponentPods(m.Namespace, m.Component), func(other *corev1.Pod) bool {
			return other.UID != pod.UID && nodeplan.IsReady(other)
		}) {
			return r.withError("waiting for a second API server to be ready", pod)
		}
	}
	r.requests.evictions = append(r.requests.evictions, pod)
	return r.withError("evicting it", pod)
}
