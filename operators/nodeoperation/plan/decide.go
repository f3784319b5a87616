// Package plan decides the next step of all NodeOperations together, because they share limits and capacity. It does
// no I/O.
package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// Reasons of conditions, besides those in the API package and the names of phases.
const (
	DryRunReason          = "DryRun"
	PausedReason          = "Paused"
	WrongNamespaceReason  = "WrongNamespace"
	RepairingBudgetReason = "RepairingBudget"
	BudgetMissingReason   = "BudgetNotRepaired"
	CordoningReason       = "Cordoning"
	DrainedReason         = "Drained"
)

const (
	// listedPods is the maximum number of pods in status.plan.
	listedPods = 200
	// recheckMoving is the time between reconciles while pods are being moved.
	recheckMoving = 500 * time.Millisecond
)

// Observed is the input of Decide.
type Observed struct {
	Now time.Time
	// Namespace is the only one whose operations run.
	Namespace string
	// Operations must not come from a cache, or a limit could be exceeded.
	Operations []*v1alpha1.NodeOperation
	// Replan names the operations for which a user has requested a reconcile.
	Replan   map[types.UID]bool
	Snapshot nodeplan.Snapshot
	// Errors holds the failures of the last reconcile's actions, by the UID of the object.
	Errors map[types.UID]string
}

// Plan is the result of Decide. The caller stores all Reports with optimistic locks first, and acts only if that works.
type Plan struct {
	// Reports has an entry for each operation whose status may have changed.
	Reports []Report
	// Nodes, Pods and EtcdClusters are the changes to make, and Evictions the pods to evict.
	Nodes        []NodeChange
	Pods         []AnnotationChange[*corev1.Pod]
	EtcdClusters []AnnotationChange[*v1alpha1.EtcdCluster]
	Evictions    []*corev1.Pod
	// Readmissions are the pending pods of etcd members that get a toleration of their node's cordon.
	Readmissions []*corev1.Pod
	// Recheck is 0 if no operation has anything left to do.
	Recheck time.Duration
}

// Report is the new state of an operation.
type Report struct {
	Operation  *v1alpha1.NodeOperation
	Status     v1alpha1.NodeOperationStatus
	Conditions []metav1.Condition
	// Started are the moves that this decision has admitted.
	Started []v1alpha1.ActiveMove
}

// fleet holds the state that all operations share during one call of Decide.
type fleet struct {
	Observed
	planner  *nodeplan.Planner
	usage    *usage
	requests *requests
}

// run holds the state of one NodeOperation during one call of Decide.
type run struct {
	*fleet
	Report
	spec v1alpha1.NodeOperationSpec
	// nodes are the selected nodes that still exist.
	nodes []*corev1.Node
}

// Decide returns the next step. Running operations go first and older ones before newer ones, so that a new operation
// takes neither capacity nor a slot from them.
func Decide(o Observed) Plan {
	f := &fleet{Observed: o, planner: nodeplan.New(o.Snapshot, o.Now), usage: newUsage(), requests: newRequests()}
	var runs []*run
	for _, op := range o.Operations {
		if op.Namespace == o.Namespace {
			f.usage.countRecent(op.Status.RecentMoves, o.Now)
		}
		if NeedsDecision(op, o.Replan[op.UID]) {
			runs = append(runs, f.newRun(op))
		}
	}
	slices.SortFunc(runs, func(a, b *run) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), phase.CompareAge(a.Operation, b.Operation))
	})
	var p Plan
	for _, r := range runs {
		result := r.step()
		r.Status.Phase, r.Conditions = result.Phase, result.Conditions
		if phase.Finished(result.Phase) || result.Phase == v1alpha1.NodeOperationCancelled {
			r.Status.CompletionTime = &metav1.Time{Time: o.Now}
		}
		if len(r.Status.Moves) > 0 {
			result.Recheck = recheckMoving
		}
		p.Reports, p.Recheck = append(p.Reports, r.Report), min(cmp.Or(p.Recheck, result.Recheck), result.Recheck)
	}
	f.requests.addChanges(&p, o.Snapshot)
	return p
}

// NeedsDecision reports whether an operation has to be evaluated. It is false for a finished operation, and for a dry
// run with an up-to-date plan, because a plan that a user is reviewing must not change by itself.
func NeedsDecision(op *v1alpha1.NodeOperation, replan bool) bool {
	planIsCurrent := op.Spec.DryRun && op.Status.Phase == v1alpha1.NodeOperationPlanned &&
		op.Status.ObservedGeneration == op.Generation && op.DeletionTimestamp == nil && !replan
	return !op.Finished() && !planIsCurrent
}

func (f *fleet) newRun(op *v1alpha1.NodeOperation) *run {
	r := &run{fleet: f, Operation: op, Status: *op.Status.DeepCopy(), spec: op.Spec}
	r.Status.RecentMoves = slices.DeleteFunc(r.Status.RecentMoves, func(m v1alpha1.MoveStart) bool { return !isRecent(m, f.Now) })
	if !r.isRunning() {
		return r
	}
	r.nodes = f.planner.NodesOf(op)
	f.planner.Hold(op.Name, r.nodes)
	r.dropFinishedMoves()
	for _, m := range r.Status.Moves {
		f.usage.countActive(m)
	}
	return r
}

func (r *run) name() string { return r.Operation.Name }

func (r *run) isRunning() bool {
	return r.Operation.Namespace == r.Namespace && nodeplan.IsRunning(r.Operation)
}

func (r *run) rank() int {
	if r.isRunning() {
		return 0
	}
	return 1
}

func (r *run) step() phase.Result {
	stored := r.Operation.Status.Phase
	switch {
	case r.Operation.Namespace != r.Namespace:
		return phase.Fail(WrongNamespaceReason, fmt.Sprintf("nodes belong to the whole meta cluster, so NodeOperations run only "+
			"in namespace %s; create it there", r.Namespace)).Result(stored)
	case r.spec.Cancel || r.Operation.DeletionTimestamp != nil:
		return r.cancel()
	case stored == v1alpha1.NodeOperationPlanned:
		stored = v1alpha1.NodeOperationPlanning
	}
	result := phase.Machine{
		{Phase: v1alpha1.NodeOperationPlanning, Message: "selecting nodes", Run: r.plan},
		{Phase: v1alpha1.NodeOperationPreparing, Message: "checking PodDisruptionBudgets", Run: r.prepare},
		{Phase: v1alpha1.NodeOperationDraining, Message: "moving pods", Run: r.drain},
	}.Run(stored)
	if (r.spec.DryRun && result.Phase == phase.Succeeded) || (r.isReviewed() && result.Phase == stored) {
		result.Phase = v1alpha1.NodeOperationPlanned
	}
	return result
}

// isReviewed reports whether a user has unset spec.dryRun on a planned operation that has not started yet.
func (r *run) isReviewed() bool {
	return !r.spec.DryRun && r.Operation.Status.Phase == v1alpha1.NodeOperationPlanned
}

// cancel waits until the operation's cordons and annotations are gone. addChanges removes them, as none is requested.
func (r *run) cancel() phase.Result {
	r.Status.Moves, r.Status.BlockedPods = nil, 0
	if left := stillAnnotatedBy(r.name(), r.Snapshot); left != nil || r.Operation.Status.Phase == v1alpha1.NodeOperationDraining {
		message := r.withError("uncordoning the nodes, and withdrawing requests to move pods", left)
		return phase.Wait(v1alpha1.NodeOperationCancelling, message).Result(v1alpha1.NodeOperationCancelling)
	}
	result := phase.Fail(v1alpha1.NodeOperationCancelled,
		"the operation was cancelled, and the nodes that it had cordoned are uncordoned").Result("")
	result.Phase = v1alpha1.NodeOperationCancelled
	return result
}
