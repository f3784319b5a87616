package etcdset

import (
	"cmp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestConditionFollowsThePodsWhileNoSpecIsApplied(t *testing.T) {
	crash := func(w *Workload) {
		w.Pods[0] = Pod{Name: "etcd-0", NeedsResize: true, Node: "n1", Problem: "OOMKilled"}
	}
	loseData := func(w *Workload) { w.Pods, w.Claims = nil, &Claims{} }
	for name, c := range map[string]struct {
		stored                string
		change                func(*Workload)
		outdated              bool
		restart, reason, text string
	}{
		"healthy":   {change: func(*Workload) {}},
		"lost data": {change: loseData, reason: v1alpha1.DataLostReason},
		"lost data with a restore": {reason: v1alpha1.DataLostReason, text: "; wait for the EtcdRestore", change: func(w *Workload) {
			loseData(w)
			w.Cluster.Status.Conditions = append(w.Cluster.Status.Conditions, metav1.Condition{Type: v1alpha1.RestoreInProgressCondition})
		}},
		"rescue": {change: crash, restart: "etcd-0", reason: ProgressingReason, text: "while it is paused; etcd-0: OOMKilled"},
		"rescue on a cordoned node": {
			change: func(w *Workload) { crash(w); w.Pods[0].Pinned = true }, reason: ProgressingReason, text: "local to node n1",
		},
		"rescue that admission rejects": {
			change: func(w *Workload) { crash(w); w.Refusal = "exceeded quota" }, reason: ReplacementRefusedReason, text: "quota",
		},
		"rejected pod":        {change: func(w *Workload) { w.Pods, w.Refusal = nil, "exceeded quota" }, reason: v1alpha1.FailedCreateReason},
		"data that came back": {stored: v1alpha1.DataLostReason, change: func(*Workload) {}, reason: UpToDateReason},
		"settings that wait":  {stored: v1alpha1.DataLostReason, outdated: true, change: func(*Workload) {}, reason: ProgressingReason},
		"new settings":        {outdated: true, change: func(*Workload) {}, reason: ProgressingReason, text: "no settings are applied"},
		"already reported": {outdated: true, change: func(w *Workload) {
			w.Cluster.Status.Conditions[0] = Problem{ProgressingReason, "no settings are applied while it is paused"}.Condition()
		}},
		"rolled back, then a rejected pod": {
			stored: v1alpha1.EtcdRolledBackReason, change: func(w *Workload) { w.Pods, w.Refusal = nil, "exceeded quota" },
			reason: v1alpha1.FailedCreateReason,
		},
		"no StatefulSet":         {change: func(w *Workload) { w.Pods, w.Deployed = nil, Deployed{} }, reason: ProgressingReason},
		"rolled back":            {stored: v1alpha1.EtcdRolledBackReason, change: crash, restart: "etcd-0"},
		"rolled back, then lost": {stored: v1alpha1.EtcdRolledBackReason, change: loseData, reason: v1alpha1.DataLostReason},
		"being deleted":          {stored: ProgressingReason, change: func(w *Workload) { loseData(w); w.Spec.Delete = true }},
		"deleted":                {stored: DeletedReason, change: loseData},
		"hibernated":             {change: func(w *Workload) { w.Pods, w.Spec.Stop, w.Cluster.Status.Hibernated = nil, true, true }},
	} {
		t.Run(name, func(t *testing.T) {
			ec := &v1alpha1.EtcdCluster{}
			ec.Status.Bootstrapped, ec.Status.Conditions = true, []metav1.Condition{Problem{Reason: c.stored}.Condition()}
			w := Workload{
				Cluster: ec, Spec: Spec{Meta: metav1.ObjectMeta{Name: "etcd"}}, Pods: []Pod{{Name: "etcd-0", Ready: true, Running: true}},
				Deployed: Deployed{Spec: &appsv1.StatefulSetSpec{Replicas: new(int32(1))}},
			}
			c.change(&w)
			step, got := w.NextRescue(), cmp.Or(w.FrozenCondition("it is paused", !c.outdated), &metav1.Condition{})
			if step.Restart != c.restart || got.Reason != c.reason || !strings.Contains(got.Message, c.text) {
				t.Errorf("got %+v and %+v, want %q restarted, and %q with %q", step, got, c.restart, c.reason, c.text)
			}
		})
	}
}
