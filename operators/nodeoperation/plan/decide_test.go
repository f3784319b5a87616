package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
	"github.com/metapilot/metapilot/operators/nodeoperation/plan"
)

// world applies plans. It keeps nothing but objects between decisions, like an operator that restarts all the time.
type world struct {
	*nodetest.Cluster
	t          *testing.T
	now        time.Time
	operations []*v1alpha1.NodeOperation
	evicted    []string
	// terminate makes evicted pods stay until the test removes them.
	terminate bool
}

func newWorld(t *testing.T) *world {
	return &world{Cluster: nodetest.New("a1", "a2", "b1", "b2", "c1"), t: t, now: nodetest.Now}
}

func (w *world) drain(nodes ...string) *v1alpha1.NodeOperation {
	op := &v1alpha1.NodeOperation{ObjectMeta: w.Meta("system", fmt.Sprint("op-", len(w.operations)), nil)}
	op.Spec.Nodes.Names, op.Generation, w.operations = nodes, 1, append(w.operations, op)
	return op
}

func (w *world) addPods(node string, count int) {
	for i := range count {
		w.AddPod(fmt.Sprint(node, "-", i), node, "1Mi")
	}
}

func annotate(o metav1.Object, changes map[string]string) {
	maps.Copy(o.GetAnnotations(), changes)
	maps.DeleteFunc(o.GetAnnotations(), func(_, value string) bool { return value == "" })
}

func (w *world) run(seconds int) {
	for range seconds {
		w.now = w.now.Add(time.Second)
		p := plan.Decide(plan.Observed{Now: w.now, Namespace: "system", Operations: w.operations, Snapshot: w.Snapshot})
		for _, r := range p.Reports {
			r.Operation.Status = r.Status
			r.Operation.Status.ObservedGeneration = r.Operation.Generation
			conditions.Set(r.Operation, w.now, r.Conditions...)
		}
		for _, c := range p.Nodes {
			c.Node.Spec.Unschedulable = c.Unschedulable
			annotate(c.Node, map[string]string{drainapi.CordonAnnotation: c.Operation})
		}
		for _, c := range p.Pods {
			annotate(c.Object, c.Annotations)
		}
		for _, c := range p.EtcdClusters {
			annotate(c.Object, c.Annotations)
		}
		for _, pod := range p.Readmissions {
			pod.Spec.Tolerations = []corev1.Toleration{{Key: corev1.TaintNodeUnschedulable, Operator: corev1.TolerationOpExists}}
			annotate(pod, map[string]string{drainapi.ReadmittedAnnotation: "true"})
		}
		for _, pod := range p.Evictions {
			w.evicted, pod.DeletionTimestamp = append(w.evicted, pod.Name), &metav1.Time{Time: w.now}
			if !w.terminate {
				w.RemovePod(pod)
			}
		}
	}
}

// want checks the phase and reason of an operation, the cordoned nodes, and the number of evictions so far.
func (w *world) want(op *v1alpha1.NodeOperation, state, cordoned string, evictions int) {
	w.t.Helper()
	w.run(10)
	var nodes []string
	for _, node := range w.Nodes {
		if node.Spec.Unschedulable {
			nodes = append(nodes, node.Name)
		}
	}
	ready := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.ReadyCondition)
	if got := op.Status.Phase + "/" + ready.Reason; got != state || strings.Join(nodes, " ") != cordoned || len(w.evicted) != evictions {
		w.t.Fatalf("got %s (%s), cordoned %v, evicted %v; want %s, cordoned %q, %d evictions",
			got, ready.Message, nodes, w.evicted, state, cordoned, evictions)
	}
}

func TestDryRunChangesNothingAndItsNodesAreDrained(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 2)
	op := w.drain("a1", "a2")
	op.Spec.DryRun, op.Spec.Nodes.Count, op.Spec.Nodes.OrderBy = true, 1, v1alpha1.LeastUtilizedOrder
	w.AddPod("large", "a2", "1Gi")
	w.want(op, "Planned/DryRun", "", 0)
	w.AddPod("larger", "a1", "2Gi") // A new selection would now take a2.
	w.want(op, "Planned/DryRun", "", 0)
	op.Spec.DryRun, op.Generation = false, 2
	w.want(op, "Succeeded/Drained", "a1", 3)
	w.operations = nil
	w.want(op, "Succeeded/Drained", "a1", 3)
}

func TestABlockedPodStopsEverythingUntilItIsResolved(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 2)
	w.AddBudget("x", w.Pods[0], 2, 1)
	w.AddBudget("y", w.Pods[0], 2, 1)
	op, elsewhere := w.drain("a1"), w.drain("a2")
	elsewhere.Namespace = "fleet"
	w.want(op, "Planning/MultiplePodDisruptionBudgets", "", 0)
	w.want(elsewhere, "Failed/WrongNamespace", "", 0)
	w.Budgets = w.Budgets[:1]
	w.want(op, "Succeeded/Drained", "a1", 2)
}

func TestRateLimitsSpanOperations(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 4)
	w.addPods("a2", 4)
	w.addPods("b1", 4)
	first, second := w.drain("a1"), w.drain("a2", "b1")
	for _, op := range w.operations {
		op.Spec.Limits.Zone.PerMinute, op.Spec.Limits.Fleet.PerMinute = 5, 8
	}
	w.want(first, "Succeeded/Drained", "a1 a2 b1", 8)
	if inZone := slices.IndexFunc(w.evicted, func(name string) bool { return name[0] == 'b' }); inZone != 5 {
		t.Errorf("evicted %v, want five pods of zone a", w.evicted)
	}
	w.run(40)
	w.want(second, "Draining/Draining", "a1 a2 b1", 8)
	w.want(second, "Succeeded/Drained", "a1 a2 b1", 12)
}

func TestATenantsNextPodWaitsForTheReplacement(t *testing.T) {
	w := newWorld(t)
	w.AddAPIServers("t", "a1", "b1")
	w.AddTenantPod("t", "kube-scheduler", "scheduler", "a1")
	replacement := w.AddTenantPod("t", "kube-apiserver", "api-2", "b2")
	ready := replacement.Status
	replacement.Status = corev1.PodStatus{}
	op := w.drain("a1")
	op.Spec.MoveTimeout = &metav1.Duration{Duration: 12 * time.Second}
	w.want(op, "Draining/Draining", "a1", 1)
	w.want(op, "Draining/MoveTimedOut", "a1", 1)
	replacement.Status = ready
	w.want(op, "Succeeded/Drained", "a1", 2)
}

func TestOneWaveSpendsABudgetOnce(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 3)
	for _, pod := range w.Pods {
		pod.Labels = w.Pods[0].Labels
	}
	w.AddBudget("x", w.Pods[0], 3, 2)
	op := w.drain("a1")
	for len(w.evicted) == 0 {
		w.run(1)
	}
	w.Budgets[0].Status.DisruptionsAllowed, w.Budgets[0].Status.CurrentHealthy = 0, 2
	w.want(op, "Draining/Draining", "a1", 1)
}

func TestPauseRevalidationAndCancel(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 3)
	w.Node("a2").Spec.Unschedulable, w.terminate = true, true
	op := w.drain("a1", "a2")
	op.Spec.Limits.Fleet.Concurrent = 1
	w.want(op, "Draining/Draining", "a1 a2", 1)
	w.want(w.drain("a1"), "Planning/NodeInUse", "a1 a2", 1)
	w.operations, op.Spec.Paused = w.operations[:1], true
	w.RemovePod(w.Pods[0])
	w.want(op, "Draining/Paused", "a1 a2", 1)
	for _, node := range []string{"b1", "b2", "c1"} {
		w.AddPod("filler-"+node, node, "8Gi")
	}
	op.Spec.Paused = false
	w.want(op, "Draining/NoCapacity", "a1 a2", 1)
	op.Spec.Cancel = true
	w.want(op, "Cancelled/Cancelled", "a2", 1) // A user had cordoned a2.
}

func TestSurgeIsGuardedAndWaitsForTheSecondPod(t *testing.T) {
	w := newWorld(t)
	pod := w.AddAPIServers("t", "a1")[0]
	op := w.drain("a1")
	w.want(op, "Preparing/RepairingBudget", "", 0)
	w.run(120)
	w.want(op, "Preparing/BudgetNotRepaired", "", 0)
	w.AddBudget("kube-apiserver", pod, 1, 1)
	w.want(op, "Draining/Draining", "a1", 0)
	if pod.Annotations[drainapi.GuardAnnotation] == "" || pod.Annotations[drainapi.SurgeAnnotation] == "" {
		t.Fatalf("the pod has the annotations %v", pod.Annotations)
	}
	w.AddTenantPod("t", "kube-apiserver", "api-1", "b1")
	w.want(op, "Succeeded/Drained", "a1", 1)
}

func TestSingleMemberMovesAndShrinks(t *testing.T) {
	w := newWorld(t)
	ec, pods := w.AddEtcd("t", corev1.LabelHostname, "a1")
	w.AddBudget("etcd", pods[0], 1, 1)
	op := w.drain("a1")
	w.want(op, "Draining/Draining", "a1", 0)
	if m := drainapi.MoveOf(ec); m == nil || !m.Grow || !m.Replace || m.MemberID != "a0" || !drainapi.IsGuarded(ec) {
		t.Fatalf("the cluster has the annotations %v", ec.Annotations)
	}
	w.RemovePod(pods[0])
	w.Claims = nil
	grown, _ := w.AddEtcd("t", corev1.LabelHostname, "b1", "b2", "c1")
	w.EtcdClusters, ec.Status = w.EtcdClusters[:1], grown.Status
	w.want(op, "Draining/Draining", "a1", 0)
	if len(ec.Annotations) > 0 {
		t.Fatalf("the cluster still has the annotations %v", ec.Annotations)
	}
	ec.Status.Members, ec.Status.ReadyMembers = ec.Status.Members[:1], "1/1"
	w.want(op, "Succeeded/Drained", "a1", 0)
}

func TestMembersMoveOneAtATimeAndCancelWithdrawsTheRequest(t *testing.T) {
	w := newWorld(t)
	ec, _ := w.AddEtcd("t", corev1.LabelHostname, "a1", "a1", "b1")
	ec.Status.Members[1].Healthy = false
	op := w.drain("a1")
	op.Spec.Limits.Tenant.Concurrent = 5
	w.want(op, "Draining/Draining", "a1", 0)
	if m := drainapi.MoveOf(ec); len(op.Status.Moves) != 1 || m.MemberID != "a1" {
		t.Fatalf("want only the unhealthy member to move; got %+v", op.Status.Moves)
	}
	op.DeletionTimestamp = &metav1.Time{Time: w.now}
	if w.want(op, "Cancelled/Cancelled", "", 0); len(ec.Annotations) > 0 {
		t.Errorf("the cluster still has the annotations %v", ec.Annotations)
	}
}

func TestAMoveYieldsToAMemberThatAnotherToolHasEvicted(t *testing.T) {
	w := newWorld(t)
	ec, pods := w.AddEtcd("t", corev1.LabelHostname, "a1", "a1", "b1")
	op := w.drain("a1")
	w.want(op, "Draining/Draining", "a1", 0)
	if m := drainapi.MoveOf(ec); m.MemberID != "a0" {
		t.Fatalf("the request is %+v", m)
	}
	pods[1].Spec.NodeName, pods[1].Status, ec.Status.Members[1].Healthy = "", corev1.PodStatus{}, false
	w.want(op, "Draining/Draining", "a1", 0)
	if m := drainapi.MoveOf(ec); m.MemberID != "a1" || !m.Replace {
		t.Errorf("the request is %+v", m)
	}
}

func TestFollowMovesOnlyTenantsAndCordonsNothing(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 2)
	w.AddAPIServers("t", "a1", "b1")
	w.AddAPIServers("u", "a1", "b1")[0].Annotations["karpenter.sh/do-not-disrupt"] = "true"
	op := w.drain("a1")
	op.Spec.Mode = v1alpha1.NodeOperationFollow
	w.want(op, "Draining/DoNotDisrupt", "", 1)
}

func TestSelectedPodsMoveAndTheNodeIsUncordoned(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 2)
	op := w.drain("a1")
	op.Spec.Pods = []v1alpha1.PodReference{{Namespace: "default", Name: "a1-1"}}
	w.want(op, "Succeeded/Drained", "", 1)
}

func TestAPodThatToleratesTheCordonIsEvictedOnce(t *testing.T) {
	w := newWorld(t)
	w.addPods("a1", 1)
	w.Pods[0].Spec.Tolerations, w.terminate = []corev1.Toleration{{Operator: "Exists"}}, true
	op := w.drain("a1")
	w.want(op, "Draining/Draining", "a1", 1)
	back := w.AddPod("back", "a1", "1Mi")
	back.Spec.Tolerations, back.CreationTimestamp = w.Pods[0].Spec.Tolerations, metav1.NewTime(w.now)
	w.RemovePod(w.Pods[0])
	w.want(op, "Succeeded/Drained", "a1", 1)
}
