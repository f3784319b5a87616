package plan

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// underused has a busy node a-1 and an underused node a-2, whose scale-in is due.
func underused(t *testing.T) (*world, *Group) {
	w := newWorld(t)
	g := w.machines("a", 2, "")
	w.pod("busy", "a-1", "5Gi")
	w.pod("x", "a-2", "1Gi")
	w.step(0)
	w.step(time.Hour)
	w.expect(g, ready, ReasonReady, "dry run: would remove a-2")
	w.edit(g, "scaleIn: {mode: Auto}")
	return w, g
}

func TestScaleInRemovesTheDrainedMachineOnce(t *testing.T) {
	w, g := underused(t)
	w.step(0, "a.scale-in a-2")
	w.step(time.Minute)
	w.drain("a-1")
	w.step(0, "mark a-2")
	w.step(0, "scale a to 1")
	w.step(0)
	g.Deployment.Machines[1].Deleting = true
	w.setReady("a-2", corev1.ConditionUnknown)
	w.step(15 * time.Minute)
	w.expect(g, stalled, ReasonNodeNotRemoved, "a-2")
	w.leave(g, "a-2")
	w.step(0, "drop a.scale-in")
	w.step(time.Hour)
	w.expect(g, ready, ReasonReady, "1 node")
}

func TestScaleInKeepsNodes(t *testing.T) {
	for name, prepare := range map[string]func(*world, *Group){
		"minNodes":    func(w *world, g *Group) { w.edit(g, "minNodes: 2") },
		"headroom":    func(w *world, g *Group) { w.edit(g, "headroom: {pods: 1, memory: 3Gi}") },
		"utilization": func(w *world, g *Group) { w.edit(g, "scaleIn: {belowPercent: 10}") },
		"after":       func(w *world, g *Group) { w.edit(g, "scaleIn: {after: 2h}") },
		"paused":      func(w *world, g *Group) { w.edit(g, "paused: true") },
		"no capacity": func(w *world, _ *Group) { w.pod("more", "a-1", "2500Mi") },
		"annotation": func(w *world, _ *Group) {
			w.node("a-2").Annotations = map[string]string{scaleDownDisabledAnnotation: "true"}
		},
		"no Machine": func(w *world, _ *Group) { w.node("a-2").Spec.ProviderID = "" },
		"other mark": func(_ *world, g *Group) { g.Deployment.Machines[0].Marked = true },
		"two MachineSets": func(_ *world, g *Group) {
			g.Deployment.OnDelete, g.Deployment.Machines[0].Outdated = false, true
		},
		"two budgets": func(w *world, _ *Group) {
			for _, name := range []string{"one", "two"} {
				w.Cluster.Budgets = append(w.Cluster.Budgets, &policyv1.PodDisruptionBudget{
					Namespace: "x", Name: name,
					Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}},
				})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, g := underused(t)
			prepare(w, g)
			w.step(0)
			w.step(time.Minute)
		})
	}
}

func TestRemovableNodesFitTogether(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 6, "")
	for _, node := range w.Cluster.Nodes {
		w.pod(node.Name, node.Name, "3Gi")
	}
	w.step(0)
	if g.Status.Removable != 3 {
		t.Errorf("removable: %v, but six pods of 3Gi need three nodes", g.Status.RemovableNodes)
	}
}

func TestScaleInIsCancelledByDemand(t *testing.T) {
	w, _ := underused(t)
	w.step(0, "a.scale-in a-2")
	w.node("a-2").Spec.Unschedulable = true
	w.pod("new", "", "6Gi")
	w.step(0)
	w.step(0, "drop a.scale-in")
}

func TestAbortedScaleInRemovesItsMarkUnlessTheReplicasAreLowered(t *testing.T) {
	for lowered, want := range map[bool][]string{false: {"unmark a-2"}, true: nil} {
		w, _ := underused(t)
		w.step(0, "a.scale-in a-2")
		w.drain("a-1")
		if w.step(0, "mark a-2"); lowered {
			w.step(0, "scale a to 1")
		}
		w.pod("late", "a-2", "1Gi")
		w.step(cacheGrace)
		w.step(0, "drop a.scale-in")
		w.step(0, want...)
		w.step(0)
	}
}

func TestNodeThatIsUsedAgainIsNotRemoved(t *testing.T) {
	w, g := underused(t)
	w.step(0, "a.scale-in a-2")
	w.drain("a-1")
	w.pod("late", "a-2", "1Gi")
	w.step(0)
	w.step(cacheGrace)
	w.step(0, "drop a.scale-in")
	w.expect(g, stalled, ReasonDrainBlocked, "has received pods")
}

func TestBlockedDrainBacksOff(t *testing.T) {
	w, g := underused(t)
	w.step(0, "a.scale-in a-2")
	w.Operations[0].Status = v1alpha1.NodeOperationStatus{Phase: v1alpha1.NodeOperationPlanning, Conditions: []metav1.Condition{
		{Type: stalled, Status: metav1.ConditionTrue, Message: "two budgets", LastTransitionTime: metav1.NewTime(w.Now)},
	}}
	w.step(blockedTimeout)
	w.step(0, "drop a.scale-in")
	w.step(20 * time.Minute)
	w.expect(g, stalled, ReasonDrainBlocked, "node a-2: two budgets")
	g.Retry = true
	w.step(0)
	w.step(10*time.Minute, "a.scale-in a-2")
}

func TestUpgradeAddsCapacityFirstAndTakesOneNodeAtATime(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 2, "upgrade: {mode: DryRun}")
	w.pod("x", "a-1", "6Gi")
	w.pod("y", "a-2", "6Gi")
	g.Deployment.Machines[0].Outdated, g.Deployment.Machines[1].Outdated = true, true
	w.step(0)
	w.expect(g, ready, ReasonReady, "dry run: would upgrade a-1, a-2")
	w.edit(g, "{upgrade: {mode: Auto}, maxNodes: 2}")
	w.step(0)
	w.expect(g, stalled, ReasonMaxNodesReached, "pod x/kcm of node a-1")
	w.edit(g, "maxNodes: 3")
	w.step(0, "scale a to 3")
	w.step(time.Minute)
	w.join(g)
	w.step(time.Minute, "a.upgrade a-1")
	w.drain("a-3")
	w.step(time.Minute, "delete a-1")
	w.step(time.Minute)
	w.leave(g, "a-1")
	w.step(time.Minute, "drop a.upgrade")
	w.step(time.Minute)
	w.join(g)
	w.step(time.Minute, "a.upgrade a-2")
}

func TestRepair(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 5, "")
	w.pod("x", "a-1", "1Gi")
	w.setReady("a-1", corev1.ConditionUnknown)
	w.step(9 * time.Minute)
	w.step(time.Minute, "a.repair a-1")
	w.setReady("a-1", corev1.ConditionTrue)
	w.step(0, "drop a.repair")
	w.setReady("a-1", corev1.ConditionFalse)
	w.step(10*time.Minute, "a.repair a-1")
	w.drain("a-2")
	w.step(0, "delete a-1")
	w.leave(g, "a-1")
	w.join(g) // with the same name
	w.step(time.Minute, "drop a.repair")
}

func TestBreakerCancelsRepairsAndCoolsDown(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 5, "")
	w.setReady("a-1", corev1.ConditionUnknown)
	w.step(10*time.Minute, "a.repair a-1")
	w.setReady("a-2", corev1.ConditionUnknown)
	w.step(0, "drop a.repair")
	w.step(time.Hour)
	w.expect(g, stalled, ReasonBreakerOpen, "2 of the group's 5 nodes")
	w.setReady("a-2", corev1.ConditionTrue)
	w.step(0)
	w.step(breakerCooldown - time.Second)
	w.step(time.Second, "a.repair a-1")
}

func TestBreakerCountsOtherGroups(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 2, "")
	w.machines("b", 2, "")
	w.setReady("a-1", corev1.ConditionUnknown)
	w.setReady("b-1", corev1.ConditionUnknown)
	w.step(time.Hour)
	w.expect(g, stalled, ReasonBreakerOpen, "2 of the cluster's 4 nodes")
}

func TestInvalidGroupsChangeNothing(t *testing.T) {
	type testCase struct {
		reason, message string
		prepare         func(*world, *Group)
	}
	spec := func(text string) func(*world, *Group) { return func(w *world, g *Group) { w.edit(g, text) } }
	for _, c := range []testCase{
		{ReasonSelectsEverything, "empty", func(_ *world, g *Group) { g.Spec.Selector = metav1.LabelSelector{} }},
		{ReasonSelectsNothing, "pool=typo", spec("{selector: {matchLabels: {pool: typo}}, provider: null}")},
		{ReasonProviderUnusable, "none of its Machines", spec("selector: {matchLabels: {pool: typo}}")},
		{ReasonProviderUnusable, "paused", func(_ *world, g *Group) { g.Deployment.Conflict = "paused" }},
		{ReasonInvalidSpec, "spec.selector", spec("selector: {matchExpressions: [{key: a, operator: Near}]}")},
		{ReasonInvalidSpec, "spec.template.labels", spec("template: {labels: {'a b': c}}")},
		{ReasonInvalidSpec, "spec.selector uses", spec("template: {labels: {pool: other}}")},
		{ReasonInvalidSpec, "taints[0]", spec("template: {taints: [{key: node.kubernetes.io/unschedulable, effect: NoSchedule}]}")},
		{ReasonInvalidSpec, "spec.headroom", spec("headroom: {pods: 1, memory: 9Gi}")},
		{ReasonInvalidSpec, "spec.template.gpu", spec("headroom: {pods: 1, gpus: 1}")},
		{ReasonWrongNamespace, "system", func(_ *world, g *Group) { g.Namespace = "fleet" }},
		{ReasonOverlappingGroups, "node a-1 is also in NodeGroup b", func(w *world, _ *Group) {
			w.group("b", 0, "{selector: {matchLabels: {pool: a}}, template: {labels: {x: z}}}")
		}},
		{ReasonOverlappingGroups, "MachineDeployment system/a", func(w *world, _ *Group) {
			w.group("b", 0, "provider: {machineDeployment: {name: a}}")
		}},
		{ReasonOverlappingGroups, "labels of its template", func(w *world, g *Group) {
			w.edit(g, "template: {labels: {role: b}}")
			w.group("b", 0, placeholders).Spec.Selector.MatchLabels = map[string]string{"role": "b"}
		}},
	} {
		t.Run(c.message, func(t *testing.T) {
			w, g := underused(t)
			c.prepare(w, g)
			w.step(0)
			w.step(time.Hour)
			w.expect(g, stalled, c.reason, c.message)
		})
	}
}
