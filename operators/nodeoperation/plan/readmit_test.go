package plan_test

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

func TestARestartedMemberReturnsOnlyIfItsMoveHasToWait(t *testing.T) {
	for name, c := range map[string]struct {
		nodes               []string
		restarted           int
		rollingOut, returns bool
	}{
		"the only member":       {[]string{"a1"}, 1, false, true},
		"during a rollout":      {[]string{"a1", "b1", "c1"}, 1, true, true},
		"two of five":           {[]string{"a1", "a1", "b1", "b2", "c1"}, 2, false, true},
		"one that can be moved": {[]string{"a1", "b1", "c1"}, 1, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			ec, pods := w.AddEtcd("t", corev1.LabelHostname, c.nodes...)
			if len(pods) == 1 {
				w.AddBudget("etcd", pods[0], 1, 1)
			}
			ready, healthy := pods[0].Status, *ec.Status.DeepCopy()
			ec.Status.Disruption = v1alpha1.DefragmentingReason
			op := w.drain("a1")
			w.want(op, "Draining/Draining", "a1", 0)

			ec.Status.Disruption, ec.Status.RollingOut = "", c.rollingOut
			if len(pods) == 1 {
				ec.Status.Conditions[0].Status = metav1.ConditionFalse
			}
			for i, pod := range pods[:c.restarted] {
				pod.Spec.NodeName, pod.Status, ec.Status.Members[i].Healthy = "", corev1.PodStatus{}, false
			}
			w.run(10)
			for _, pod := range pods[:c.restarted] {
				if nodefit.ToleratesCordon(pod) != c.returns {
					t.Fatalf("%s has the tolerations %v", pod.Name, pod.Spec.Tolerations)
				}
				if c.returns {
					pod.Spec.NodeName, pod.Status, ec.Status = "a1", ready, healthy
				}
			}
			w.want(op, "Draining/Draining", "a1", 0)
			if m := drainapi.MoveOf(ec); m == nil || !m.Replace {
				t.Errorf("the request is %+v", m)
			}
		})
	}
}

func TestADrainThatWaitsForAStuckLearnerStalls(t *testing.T) {
	w := newWorld(t)
	ec, _ := w.AddEtcd("t", corev1.LabelHostname, "a1", "b1", "c1")
	ec.Status.Disruption = v1alpha1.ScalingUpReason
	ec.Status.Conditions = append(ec.Status.Conditions, metav1.Condition{
		Type: v1alpha1.MembersHealthyCondition, Status: metav1.ConditionFalse, LastTransitionTime: metav1.NewTime(w.now),
	})
	op := w.drain("a1")
	w.want(op, "Draining/Draining", "a1", 0)
	w.now = w.now.Add(15 * time.Minute)
	w.want(op, "Draining/EtcdUnavailable", "a1", 0)
	ec.Status.Disruption = ""
	w.want(op, "Draining/Draining", "a1", 0)
}

func TestAMoveWhoseClusterIsStalledStallsTheDrain(t *testing.T) {
	w := newWorld(t)
	ec, pods := w.AddEtcd("t", corev1.LabelHostname, "a1", "b1", "c1")
	w.AddBudget("etcd", pods[0], 3, 2)
	serving := ec.Status.Conditions
	ec.Status.Conditions = append(serving, metav1.Condition{
		Type: v1alpha1.StalledCondition, Status: metav1.ConditionTrue, Message: "the next step is blocked",
	})
	op := w.drain("a1")
	want := func(state string, blocked int32) {
		t.Helper()
		w.want(op, state, "a1", 0)
		if op.Status.BlockedPods != blocked || drainapi.MoveOf(ec) == nil {
			t.Fatalf("got %d blocked pods and the request %v, want %d and a request", op.Status.BlockedPods, drainapi.MoveOf(ec), blocked)
		}
	}
	want("Draining/Draining", 0) // The cause may be one that does not affect the move.
	w.now = w.now.Add(2 * time.Minute)
	want("Draining/EtcdUnavailable", 1)
	if m := op.Status.Plan.Pods[0]; !strings.Contains(m.Message, "the next step is blocked") {
		t.Errorf("the plan has %+v", m)
	}
	pods[0].Spec.NodeName, pods[0].Status = "b2", corev1.PodStatus{} // Its replacement does not start.
	want("Draining/EtcdUnavailable", 0)
	for reason, state := range map[string]string{v1alpha1.FailedCreateReason: "EtcdUnavailable", "RollingOut": "Draining"} {
		// The pods of a tenant's etcd stall only the tenant.
		ec.Status.Conditions = append(serving, conditions.IsNot(v1alpha1.WorkloadReadyCondition, reason, ""))
		want("Draining/"+state, 0)
	}
}

func TestAnOnlyMemberMayNotRestartWhileAnotherToolDrainsItsNode(t *testing.T) {
	for _, follow := range []bool{false, true} {
		w := newWorld(t)
		ec, pods := w.AddEtcd("t", corev1.LabelHostname, "a1")
		w.AddBudget("etcd", pods[0], 1, 1)
		if op := w.drain("a1"); follow {
			op.Spec.Mode = v1alpha1.NodeOperationFollow
		}
		w.run(10)
		if allowed := pods[0].Annotations[drainapi.RestartAnnotation] != ""; allowed == follow || !drainapi.IsGuarded(ec) {
			t.Errorf("following: %t; got the annotations %v", follow, ec.Annotations)
		}
	}
}

func TestMembersMayRestartOnANodeThatWasCordonedBeforeTheOperation(t *testing.T) {
	w := newWorld(t)
	ec, pods := w.AddEtcd("t", corev1.LabelHostname, "a1", "b1", "c1")
	w.AddBudget("etcd", pods[0], 3, 2)
	w.Node("a1").Spec.Unschedulable, ec.Status.Disruption = true, "Defragment" // The move waits.
	op := w.drain("a1")
	w.run(10)
	for i, pod := range pods {
		if allowed := pod.Annotations[drainapi.RestartAnnotation] == op.Name; allowed != (i == 0) {
			t.Errorf("%s on %s has the annotations %v", pod.Name, pod.Spec.NodeName, pod.Annotations)
		}
	}
}
