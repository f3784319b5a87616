package plan

import (
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

// activeMove returns the move of a pod that is in progress, or nil.
func (r *run) activeMove(m nodeplan.Move) *v1alpha1.ActiveMove {
	for i, active := range r.Status.Moves {
		if active.Name == m.Name && active.Namespace == m.Namespace {
			return &r.Status.Moves[i]
		}
	}
	return nil
}

func (r *run) isMoving(m nodeplan.Move) bool { return r.activeMove(m) != nil }

// admit starts the pod moves that are safe and within the limits. For the others, it sets Message to the obstacle.
func (r *run) admit(moves []nodeplan.Move) {
	for _, m := range moves {
		if r.isMoving(m) && !m.Leaving {
			r.spendBudget(m)
		}
	}
	for i := range moves {
		m := &moves[i]
		if m.BlockedBy != "" || m.Leaving || r.isMoving(*m) {
			continue
		}
		start := v1alpha1.MoveStart{Time: metav1.NewTime(r.Now.Truncate(time.Second)), Zone: m.Zone, Tenant: m.Tenant}
		m.Message = r.whyWait(*m, start)
		if m.Message == "" {
			r.start(*m, start)
			m.Message = "it is being moved"
		}
	}
}

func (r *run) whyWait(m nodeplan.Move, start v1alpha1.MoveStart) string {
	if limit := r.usage.exceeded(r.spec.Limits, start); limit != "" {
		return limit
	}
	switch budget := m.DisruptionBudget; {
	case m.BudgetRepair != "":
		return "waiting for PodDisruptionBudget " + m.Budget + " to be created or repaired"
	case m.Etcd != nil:
		return r.whyEtcdIsBusy(m)
	case m.Strategy == v1alpha1.EvictStrategy && budget != nil && nodeplan.IsReady(m.Pod) &&
		budget.Status.DisruptionsAllowed <= r.usage.disruptions[budget.UID]:
		return fmt.Sprintf("waiting for PodDisruptionBudget %s, which has %d healthy pods and needs %d",
			budget.Name, budget.Status.CurrentHealthy, budget.Status.DesiredHealthy)
	}
	return ""
}

// whyEtcdIsBusy returns why an etcd member cannot move yet, or "". It only keeps a blocked move from counting against
// the limits: the EtcdCluster controller makes the safety check, by probing the members before it evicts one.
func (r *run) whyEtcdIsBusy(m nodeplan.Move) string {
	s, name, op := m.Etcd.Status, keyOf(m.Etcd), disruption.Drain
	if m.Strategy == v1alpha1.GrowAndMoveStrategy {
		op = disruption.DrainSingle
	}
	switch wait := disruption.Of(r.planner.Tenant(m.Tenant), m.Etcd).WaitMessage(op); {
	case r.usage.etcds[name]:
		return "waiting for another member of EtcdCluster " + name + " to move"
	case wait != "":
		return wait
	case len(s.Members) != nodeplan.DesiredMembers(m.Etcd) || memberNamed(m.Etcd, m.Name) == nil:
		return "waiting for EtcdCluster " + name + " to have its members"
	case !disruption.OthersHealthy(m.Etcd, m.Name):
		return "waiting for the other members of EtcdCluster " + name + " to be healthy"
	}
	return ""
}

// needsReadmission reports whether a member that has restarted must run on the cordoned node again, where its volume
// is. Its move needs a quorum, and may wait for the very rollout, upgrade or wake-up that waits for the member.
func (r *run) needsReadmission(m nodeplan.Move) bool {
	if m.Etcd == nil || m.Pod.UID == "" || m.Pod.Spec.NodeName != "" || nodefit.ToleratesCordon(m.Pod) {
		return false
	}
	return !apimeta.IsStatusConditionTrue(m.Etcd.Status.Conditions, v1alpha1.AvailableCondition) ||
		!r.isMoving(m) && r.whyEtcdIsBusy(m) != ""
}

func keyOf(o metav1.Object) string { return o.GetNamespace() + "/" + o.GetName() }

func memberNamed(ec *v1alpha1.EtcdCluster, name string) *v1alpha1.EtcdMember {
	if i := slices.IndexFunc(ec.Status.Members, func(m v1alpha1.EtcdMember) bool { return m.Name == name }); i >= 0 {
		return &ec.Status.Members[i]
	}
	return nil
}

func (r *run) spendBudget(m nodeplan.Move) {
	if m.DisruptionBudget != nil && nodeplan.IsReady(m.Pod) {
		r.usage.disruptions[m.DisruptionBudget.UID]++
	}
}

func (r *run) start(m nodeplan.Move, start v1alpha1.MoveStart) {
	active := v1alpha1.ActiveMove{
		MoveStart: start, Namespace: m.Namespace, Name: m.Name, UID: m.Pod.UID, Node: m.Node, Strategy: m.Strategy,
	}
	if m.Etcd != nil {
		active.EtcdCluster, active.MemberID = keyOf(m.Etcd), memberNamed(m.Etcd, m.Name).ID
	} else if m.Tenant != "" {
		active.Component = m.Pod.Labels[v1alpha1.ComponentLabel]
		active.ReadyPods = countReady(r.planner.ComponentPods(m.Namespace, active.Component))
	}
	r.spendBudget(m)
	r.usage.countActive(active)
	r.usage.countRecent([]v1alpha1.MoveStart{start}, r.Now)
	r.Status.Moves, r.Started = append(r.Status.Moves, active), append(r.Started, active)
	r.Status.RecentMoves = append(r.Status.RecentMoves, start)
}
