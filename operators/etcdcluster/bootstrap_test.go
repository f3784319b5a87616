package etcdcluster_test

import (
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// formWithoutLastMember returns a new cluster that has a quorum, and the ID of the member that has not started.
func (f *fixture) formWithoutLastMember() (*workload, string) {
	w := f.createManaged(3)
	w.held = w.names.PodName(2)
	ec := f.await("a quorum", func(ec *v1alpha1.EtcdCluster) bool {
		return apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.AvailableCondition)
	})
	if ec.Status.Identity != nil {
		f.t.Fatalf("the bootstrap has ended before %s has started", w.held)
	}
	return w, ec.Status.Members[2].ID
}

func testLateMember(f *fixture) {
	w, id := f.formWithoutLastMember()
	w.held = ""
	if got := f.awaitRest("the late member", hasMembers("3/3")).Status.Members[2].ID; got != id {
		f.t.Errorf("the late member %s was replaced by %s", id, got)
	}
}

func testAbsentMember(f *fixture) {
	w, id := f.formWithoutLastMember()
	f.await("the end of the wait", func(ec *v1alpha1.EtcdCluster) bool {
		aged := ec.DeepCopy()
		available := apimeta.FindStatusCondition(aged.Status.Conditions, v1alpha1.AvailableCondition)
		available.LastTransitionTime = metav1.NewTime(time.Now().Add(-time.Minute))
		_ = f.client.Status().Update(f.t.Context(), aged) // The next check retries after a conflict.
		return apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.ReadyCondition)
	})
	w.held = ""
	f.awaitRest("a replacement", func(s v1alpha1.EtcdClusterStatus) bool { return s.ReadyMembers == "3/3" && s.Members[2].ID != id })
}
