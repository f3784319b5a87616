package etcdset

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestEvictionsLeaveAQuorumEvenIfEveryPodIsReady(t *testing.T) {
	for pods := int32(1); pods <= 5; pods++ {
		for voters := int32(1); voters <= pods; voters++ {
			ec := &v1alpha1.EtcdCluster{}
			ec.Status.Replicas, ec.Status.Members = &pods, slices.Repeat([]v1alpha1.EtcdMember{{ID: "1"}}, int(voters))
			evictions := pods - Workload{Cluster: ec, Spec: Spec{Members: pods, GuardSingle: pods == 1}}.minAvailable()
			if spare := (voters - 1) / 2; evictions != spare {
				t.Errorf("%d pods, of which %d vote: %d may be evicted, want %d", pods, voters, evictions, spare)
			}
		}
	}
}

// The StatefulSet backs off for up to 16 minutes while a replaced member's claim is still being deleted.
func TestPodOfAReplacementIsRetried(t *testing.T) {
	pods := template("current")
	w := Workload{
		Now: time.Now(), Spec: Spec{Meta: metav1.ObjectMeta{Name: "etcd"}, Members: 3, Template: &pods}, Cluster: &v1alpha1.EtcdCluster{},
		Deployed: Deployed{Spec: &appsv1.StatefulSetSpec{Template: pods, Replicas: new(int32(3))}, Hash: "current", History: History{Good: &pods}},
		Pods:     []Pod{{Name: "etcd-0", Hash: "current", Ready: true, Running: true}, {Name: "etcd-1", Hash: "current", Ready: true, Running: true}},
	}
	w.Cluster.Status.Identity, w.Cluster.Status.Disruption = &v1alpha1.EtcdIdentity{ID: "a"}, v1alpha1.ReplacingMemberReason
	first := Decide(w)
	w.Now = w.Now.Add(retryPeriod)
	if next := Decide(w); first.StatefulSet.Annotations[retryAnnotation] == next.StatefulSet.Annotations[retryAnnotation] {
		t.Errorf("the StatefulSet is not touched: %v", next.StatefulSet.Annotations)
	}
	if want := "waiting for the StatefulSet to create etcd-2"; first.Problem.Message != want || first.Problem.Recheck() == 0 {
		t.Errorf("got %+v, want %q and a recheck", first.Problem, want)
	}
}
