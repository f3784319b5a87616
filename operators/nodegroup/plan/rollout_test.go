package plan

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	soak    = 2 * time.Minute
	tainted = "template: {labels: {tier: new}, taints: [{key: dedicated, value: new, effect: NoSchedule}]}"
)

// canary starts a rollout on four nodes. The canary a-2 had its own values for the label and the taint.
func canary(t *testing.T) (w *world, g *Group, original *corev1.Node) {
	w = newWorld(t)
	g = w.group("a", 4, "rollout: {batchSize: 2}")
	w.node("a-2").Labels["tier"] = "own"
	w.node("a-2").Spec.Taints = []corev1.Taint{{Key: "dedicated", Value: "own", Effect: "NoSchedule"}, {Key: "other", Effect: "PreferNoSchedule"}}
	w.pod("x", "a-2", "1Gi").Labels = nil
	w.step(0)
	original = w.node("a-2").DeepCopy()
	w.edit(g, tainted)
	w.step(time.Minute, "update a-2")
	return w, g, original
}

func TestRolloutInBatches(t *testing.T) {
	w, g, original := canary(t)
	w.step(soak - time.Second)
	w.step(time.Second, "update a-1", "update a-3")
	w.step(soak, "update a-4")
	w.step(0)
	w.expect(g, ready, ReasonRollingOut, "a-4")
	w.step(soak)
	w.expect(g, ready, ReasonReady, "")
	if node := w.node("a-2"); node.Labels["tier"] != "new" || len(node.Spec.Taints) != 2 || g.Status.Rollout.Updated != 4 {
		t.Fatalf("%d nodes are updated, and the canary is %+v", g.Status.Rollout.Updated, node)
	}

	w.join(g)
	delete(w.node("a-1").Labels, "tier")
	w.step(0, "update a-1", "update a-5")

	g.Spec.Template.Labels, g.Spec.Template.Taints = nil, nil
	w.step(0, "update a-2")
	if !sameMetadata(w.node("a-2"), original) {
		t.Errorf("the canary did not get its own values back: %+v", w.node("a-2"))
	}
}

func TestRolloutReverts(t *testing.T) {
	for message, fail := range map[string]func(*world){
		"node a-2 is no longer Ready": func(w *world) { w.setReady("a-2", corev1.ConditionFalse) },
		"pod x/kcm on node a-2": func(w *world) {
			w.Cluster.Pods[0].Status.Conditions = []corev1.PodCondition{
				{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(w.Now.Add(time.Minute))},
			}
			w.step(soak) // The next batch waits for the verdict.
		},
		"pod y/kcm is unschedulable": func(w *world) {
			pod := w.pod("y", "", "1Gi")
			pod.Spec.NodeSelector = map[string]string{"tier": "own"}
			pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
		},
	} {
		t.Run(message, func(t *testing.T) {
			w, g, original := canary(t)
			fail(w)
			w.step(time.Minute)
			w.step(0, "update a-2")
			w.step(time.Hour)
			w.expect(g, stalled, ReasonRolloutReverted, message)
			if node := w.node("a-2"); !sameMetadata(node, original) || len(node.Annotations) > 0 {
				t.Errorf("the canary was reverted to %+v", node)
			}
			w.setReady("a-2", corev1.ConditionTrue)
			g.Retry = true
			w.step(0, "update a-2")
		})
	}
}

func TestRolloutThatStrandsAControlPlaneIsRefused(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 2, tainted)
	pod := w.pod("x", "a-2", "1Gi")
	w.step(0)
	w.expect(g, stalled, ReasonRolloutRefused, "pod x/kcm")
	pod.Spec.Tolerations = []corev1.Toleration{{Key: "dedicated", Operator: corev1.TolerationOpExists}}
	w.step(0, "update a-2")
}

func TestWiderSelectorRollsOutInBatches(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 1, tainted)
	w.group("b", 3, "")
	w.Groups = w.Groups[:1]
	w.step(0, "update a-1")
	w.step(soak)
	w.edit(g, "selector: {matchLabels: null, matchExpressions: [{key: pool, operator: Exists}]}")
	w.step(0, "update b-1")
}
