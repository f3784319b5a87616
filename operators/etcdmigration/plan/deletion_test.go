package plan_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestDeletionEndsASwitchToALostCluster(t *testing.T) {
	for lost, wantHome := range map[string]string{"new": "old", "old": "new"} {
		w := newWorld(t)
		destination := w.o.Target.Object
		if lost == "old" {
			w.reach(v1alpha1.MigrationSoaking)
			w.o.Migration.Spec.Rollback, destination = true, w.o.Source.Object
		}
		w.lost = lost
		w.runUntil(func() bool { return w.fence.Switch })
		keepsFence := func(while string) {
			for range 10 {
				w.step(false)
				w.pass(time.Minute)
			}
			if !w.fence.Switch {
				t.Fatalf("the fence was removed while %s: %s", while, w.state())
			}
		}
		w.o.Migration.DeletionTimestamp = &metav1.Time{}
		keepsFence("the destination may come back")
		destination.Status.Conditions = []metav1.Condition{{Type: v1alpha1.StalledCondition, Reason: v1alpha1.QuorumLostReason}}
		keepsFence("a replica that had switched may have been replaced")
		w.o.Migration.Annotations = map[string]string{v1alpha1.AcceptDataLossAnnotation: "an earlier fence"}
		keepsFence("another loss was accepted")
		w.o.Migration.Annotations[v1alpha1.AcceptDataLossAnnotation] = w.fence.ID
		destination.Status.Conditions = nil // An imported cluster never reports that it is lost.
		w.replicas[0].down = true
		keepsFence("a replica may have switched")
		w.replicas[0].down = false

		paused := w.acknowledged
		w.finish()
		if w.home != wantHome || w.acknowledged == paused || w.backends[lost] {
			t.Errorf("after the loss of %s, the clients use %s, and the gateway has the backends %v", lost, w.home, w.backends)
		}
	}
}

func TestDeletionEndsASwitchToADeletedTarget(t *testing.T) {
	w := newWorld(t)
	w.lost = "new"
	w.runUntil(func() bool { return w.fence.Switch })
	w.o.Target.Object = nil
	w.pass(time.Hour)
	w.step(false)
	w.expect("Fencing Stalled/GatewayUnavailable", v1alpha1.AcceptDataLossAnnotation+"="+w.fence.ID)
	w.o.Migration.Annotations = map[string]string{v1alpha1.AcceptDataLossAnnotation: w.fence.ID}
	w.o.Migration.DeletionTimestamp = &metav1.Time{}
	paused := w.acknowledged
	w.finish()
	if w.home != "old" || w.acknowledged == paused {
		t.Errorf("the clients use %s, and have not resumed", w.home)
	}
}

func TestSoakReportsATargetWithoutData(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationSoaking)
	w.o.Target.Object.Status.Conditions = []metav1.Condition{{Type: v1alpha1.StalledCondition, Message: "no volumes"}}
	w.step(false)
	w.expect("Soaking Stalled/ClusterUnavailable", "no volumes. Before a restore, delete this EtcdMigration")
}

func TestSoakReportsADeletedTarget(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationSoaking)
	w.o.Target.Object = nil
	w.step(false)
	w.expect("Soaking Stalled/ClusterUnavailable", "create it again")
	w.pass(30 * 24 * time.Hour)
	w.step(false)
	w.expect("Soaking Stalled/ClusterUnavailable", "create it again")
}
