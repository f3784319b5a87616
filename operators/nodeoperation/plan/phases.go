package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// budgetTimeout is how long a pod's controller gets to repair its PodDisruptionBudget.
const budgetTimeout = 2 * time.Minute

// isFollowMode reports whether another tool cordons and drains the nodes, and this operation only assists it.
func (r *run) isFollowMode() bool { return r.spec.Mode == v1alpha1.NodeOperationFollow }

func (r *run) paused() phase.Outcome {
	return phase.Wait(PausedReason, fmt.Sprintf("spec.paused is set; %d moves are still in progress", len(r.Status.Moves)))
}

// plan selects the nodes. After a dry run it takes only those of the reviewed plan that still meet the criteria.
func (r *run) plan() phase.Outcome {
	spec := r.spec
	if r.isReviewed() {
		spec.Nodes.Names, spec.Nodes.Count = nil, 0
		for _, node := range r.Status.Nodes {
			spec.Nodes.Names = append(spec.Nodes.Names, node.Name)
		}
	}
	result := r.planner.Plan(spec)
	if !r.isReviewed() || len(result.Nodes) > 0 {
		r.Status.Nodes = result.NodeStatuses()
	}
	r.record(result)
	switch problem := result.Problem; {
	case problem.Reason == v1alpha1.NodeInUseReason:
		return phase.Wait(problem.Reason, problem.Message)
	case problem.Reason != "" && (!r.isFollowMode() || len(result.Nodes) == 0):
		return phase.Stall(problem.Reason, problem.Message+"; nothing was cordoned or evicted")
	case r.spec.DryRun:
		return phase.Succeed(DryRunReason, fmt.Sprintf("draining %d nodes would move %d pods; see status.plan, and unset "+
			"spec.dryRun to start", len(result.Nodes), len(result.Moves)))
	case r.spec.Paused:
		return r.paused()
	}
	r.planner.Hold(r.name(), result.Nodes)
	r.planner.Reserve(r.spec, result.Nodes)
	r.Status.StartTime = &metav1.Time{Time: r.Now}
	return phase.Proceed()
}

// record updates the plan and the counts in the status.
func (r *run) record(result nodeplan.Result) {
	s := &r.Status
	s.Plan, s.RemainingPods, s.BlockedPods = result.Summary(listedPods), int32(len(result.Moves)), 0
	remaining := map[string]int32{}
	for _, m := range result.Moves {
		remaining[m.Node]++
		if m.BlockedBy != "" {
			s.BlockedPods++
		}
	}
	for i := range s.Nodes {
		s.Nodes[i].RemainingPods = remaining[s.Nodes[i].Name]
	}
	s.DrainedNodes = fmt.Sprintf("%d/%d", len(s.Nodes)-len(remaining), len(s.Nodes))
}

// revalidate plans the remaining pods again on the current state, and requests the PodDisruptionBudgets they need.
func (r *run) revalidate() nodeplan.Result {
	result := r.planner.Reserve(r.spec, r.nodes)
	result.Moves = slices.DeleteFunc(result.Moves, r.bypassedCordon)
	for i := range result.Moves {
		m := &result.Moves[i]
		if active := r.activeMove(*m); active != nil { // A pod's own move can make it look unhealthy or without capacity.
			m.BlockedBy, m.Message = "", "it is being moved"
			if why := r.whyStalled(*active); why != "" {
				m.BlockedBy, m.Message = v1alpha1.EtcdUnavailableReason, why
			}
		}
		if m.Guard {
			r.requests.guard(r.name(), *m)
		}
		if m.Etcd != nil && !r.isFollowMode() {
			r.requests.annotate(m.Pod, drainapi.RestartAnnotation, r.name())
		}
		if r.needsReadmission(*m) {
			r.requests.readmitted = append(r.requests.readmitted, m.Pod)
		}
	}
	result.Problem = nodeplan.FirstBlocked(result.Moves)
	return result
}

// bypassedCordon reports whether a pod tolerates the cordon and came after the start. Evicting those might never end.
func (r *run) bypassedCordon(m nodeplan.Move) bool {
	return m.Tenant == "" && nodefit.ToleratesCordon(m.Pod) && r.Status.StartTime != nil &&
		!m.Pod.CreationTimestamp.Before(r.Status.StartTime)
}

// prepare waits until every pod has the right budget, which the pod's own controller creates or repairs.
func (r *run) prepare() phase.Outcome {
	result := r.revalidate()
	r.record(result)
	if problem := result.Problem; problem.Reason != "" && !r.isFollowMode() {
		return phase.Stall(problem.Reason, problem.Message+"; nothing was cordoned or evicted")
	}
	i := slices.IndexFunc(result.Moves, func(m nodeplan.Move) bool { return m.BudgetRepair != "" })
	switch {
	case i >= 0 && !r.isFollowMode(): // In mode Follow, the other tool evicts without waiting for the budget.
		return r.awaitBudget(result.Moves[i])
	case r.spec.Paused:
		return r.paused()
	}
	return phase.Proceed()
}

func (r *run) awaitBudget(m nodeplan.Move) phase.Outcome {
	budget := fmt.Sprintf("PodDisruptionBudget %s/%s", m.Namespace, m.Budget)
	since := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.ReconcilingCondition)
	ready := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.ReadyCondition)
	if (since != nil && r.Now.Sub(since.LastTransitionTime.Time) > budgetTimeout && since.Reason == RepairingBudgetReason) ||
		(ready != nil && ready.Reason == BudgetMissingReason) {
		return phase.Stall(BudgetMissingReason, fmt.Sprintf("%s is still missing or wrong; check the conditions of %s, and "+
			"that it is not paused", budget, m.Tenant))
	}
	return phase.Wait(RepairingBudgetReason, "waiting for "+budget+" to be created or repaired")
}

func (r *run) drain() phase.Outcome {
	result := r.revalidate()
	done := len(result.Moves)+len(r.Status.Moves) == 0
	schedulable := r.cordon(done)
	if schedulable == nil && !r.spec.Paused {
		r.admit(result.Moves)
	}
	r.advanceMoves()
	r.record(result)
	switch {
	case schedulable != nil:
		return phase.Wait(CordoningReason, r.withError("cordoning node "+schedulable.Name, schedulable))
	case done:
		return r.finish()
	case r.spec.Paused:
		return r.paused()
	}
	return r.progress(result)
}

// withError appends why the last change of an object has failed, if it has. The object may be nil.
func (r *run) withError(message string, o metav1.Object) string {
	if o == nil || r.Errors[o.GetUID()] == "" {
		return message
	}
	return message + ": " + r.Errors[o.GetUID()]
}

// cordon requests the nodes' cordons, and returns a node that is still schedulable, or nil. A drain is complete only
// once all nodes are cordoned, because a pod may have arrived since the plan was made.
func (r *run) cordon(done bool) (schedulable *corev1.Node) {
	if r.isFollowMode() || (done && len(r.spec.Pods) > 0) {
		return nil
	}
	for _, node := range r.nodes {
		r.requests.cordons[node.Name] = r.name()
		if !node.Spec.Unschedulable {
			schedulable = cmp.Or(schedulable, node)
		}
	}
	return schedulable
}

// finish removes the operation's annotation from its cordoned nodes first, so that deleting it cannot uncordon them.
func (r *run) finish() phase.Outcome {
	for _, node := range r.nodes {
		if node.Annotations[drainapi.CordonAnnotation] == r.name() && len(r.spec.Pods) == 0 {
			r.requests.released[node.Name] = true
		}
	}
	if left := stillAnnotatedBy(r.name(), r.Snapshot); left != nil {
		return phase.Wait(v1alpha1.NodeOperationDraining, r.withError("all pods have moved; cleaning up", left))
	}
	switch {
	case r.isFollowMode():
		return phase.Succeed(DrainedReason, "no pod of a tenant or an EtcdCluster is left on the nodes")
	case len(r.spec.Pods) > 0:
		return phase.Succeed(DrainedReason, "none of the pods is left on the nodes")
	}
	return phase.Succeed(DrainedReason, "the nodes are empty, and stay cordoned until they are removed or uncordoned")
}

func (r *run) progress(result nodeplan.Result) phase.Outcome {
	limit := cmp.Or(r.spec.MoveTimeout, &metav1.Duration{Duration: 15 * time.Minute}).Duration
	for _, m := range r.Status.Moves {
		if why := r.whyStalled(m); why != "" {
			return phase.Stall(v1alpha1.EtcdUnavailableReason, fmt.Sprintf("the move of pod %s/%s has not completed, and %s", m.Namespace, m.Name, why))
		}
		if r.Now.Sub(m.Time.Time) > limit {
			return phase.Stall(v1alpha1.MoveTimedOutReason, fmt.Sprintf("moving pod %s/%s has taken more than %s: %s; remove "+
				"the cause, or cancel the operation", m.Namespace, m.Name, limit, m.Message))
		}
	}
	if len(r.Status.Moves) > 0 {
		m := r.Status.Moves[0]
		return phase.Wait(v1alpha1.NodeOperationDraining, fmt.Sprintf("%s left; moving %s/%s: %s",
			render.Count(len(result.Moves), "pod"), m.Namespace, m.Name, m.Message))
	}
	if result.Problem.Reason != "" {
		return phase.Stall(result.Problem.Reason, result.Problem.Message)
	}
	for _, m := range result.Moves {
		if m.Etcd == nil || r.whyEtcdIsBusy(m) == "" {
			continue
		}
		c := apimeta.FindStatusCondition(m.Etcd.Status.Conditions, v1alpha1.MembersHealthyCondition)
		if c != nil && c.Status == metav1.ConditionFalse && r.Now.Sub(c.LastTransitionTime.Time) > limit {
			return phase.Stall(v1alpha1.EtcdUnavailableReason, fmt.Sprintf("pod %s/%s cannot move, because EtcdCluster %s has "+
				"lacked a member for more than %s: %s", m.Namespace, m.Name, keyOf(m.Etcd), limit, c.Message))
		}
	}
	m := result.Moves[0]
	return phase.Wait(v1alpha1.NodeOperationDraining, fmt.Sprintf("%s left; %s/%s: %s",
		render.Count(len(result.Moves), "pod"), m.Namespace, m.Name, m.Message))
}
