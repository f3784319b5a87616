package plan_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

func TestClusterThatHasNotStartedHasNotLostItsQuorum(t *testing.T) {
	for reason, given := range map[string]func(*plan.Observed){
		plan.NameConflictReason:      func(o *plan.Observed) { o.Unresolved = &plan.Problem{Reason: plan.NameConflictReason} },
		plan.BootstrappingReason:     func(o *plan.Observed) { o.Workload.Bootstrapping = true },
		plan.PendingReason:           func(o *plan.Observed) { o.Workload.Exists = false },
		plan.WaitingForRestoreReason: func(o *plan.Observed) { o.AwaitsRestore = true },
		plan.NoQuorumReason:          func(o *plan.Observed) { o.IdentityCopy = &v1alpha1.EtcdIdentity{} },
	} {
		o := newWorld(3).observe()
		given(&o)
		if got := apimeta.FindStatusCondition(plan.Decide(o).Conditions, v1alpha1.AvailableCondition); got.Reason != reason {
			t.Errorf("got %+v, want the reason %s", got, reason)
		}
	}
}

func TestSlowWakeBecomesNoQuorumAfterFiveMinutes(t *testing.T) {
	w := newWorld(1)
	w.run(5 * time.Second)
	w.hibernate = true
	w.run(time.Minute)
	w.hibernate, w.slots[0].partitioned = false, true
	for _, want := range []string{"Available=False Starting", "Available=False NoQuorum"} {
		w.run(4 * time.Minute)
		if got := w.describe(v1alpha1.AvailableCondition); !strings.Contains(got, want) {
			t.Errorf("got %swant %s", got, want)
		}
	}
}

func TestVolumesThatAreLostOneAfterTheOtherAreNeverQuorumLost(t *testing.T) {
	w := newWorld(3)
	w.run(5 * time.Second)
	w.change(t, strings.Fields("delete-claim 0 1 2"))
	w.change(t, strings.Fields("kill-pod 0 1"))
	got := w.run(30 * time.Second)
	killPod(&w.slots[2])
	got += w.run(5 * time.Minute)
	w.slots[2].pod.RunningSince, w.slots[2].partitioned = w.now, true // The kubelet tries the container again.
	w.reconcile(0)
	if strings.Contains(got, v1alpha1.QuorumLostReason) || w.stalledReason() != v1alpha1.DataLostReason {
		t.Errorf("got %s%s", got, w.describe(""))
	}
}

func TestStuckClaimStallsTheCluster(t *testing.T) {
	for message, claim := range map[string]plan.Claim{"gets no volume": {}, "is still there": {Bound: true, Terminating: true}} {
		for age, want := range map[time.Duration]bool{time.Minute: false, 6 * time.Minute: true} {
			w := newWorld(3)
			w.run(5 * time.Second)
			claim.Since = w.now.Add(-age)
			w.slots[2].claim, w.slots[2].pod.RunningSince = &claim, time.Time{}
			p, _ := w.reconcile(0)
			stalled := w.stalledReason() == plan.VolumeStuckReason && strings.Contains(w.describe(""), message)
			if stalled != want || len(p.Actions) == 0 {
				t.Errorf("after %s: got %sand the repair %v", age, w.describe(""), p.Actions)
			}
		}
	}
}

func TestStalledWorkloadDoesNotHideAnOutage(t *testing.T) {
	for _, outage := range []bool{false, true} {
		w := newWorld(3)
		w.run(5 * time.Second)
		w.slots[0].partitioned, w.slots[1].partitioned = outage, outage
		w.run(20 * time.Second)
		o := w.observe()
		o.Cluster.Spec.Managed = &v1alpha1.ManagedEtcd{Members: 3}
		apimeta.SetStatusCondition(&o.Cluster.Status.Conditions, metav1.Condition{
			Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, ObservedGeneration: o.Cluster.Generation,
			Reason: v1alpha1.EtcdRolledBackReason, Message: "correct the flag",
		})
		got := apimeta.FindStatusCondition(plan.Decide(o).Conditions, v1alpha1.StalledCondition)
		if got == nil || strings.Contains(got.Message, "no quorum") != outage || !strings.Contains(got.Message, "correct the flag") {
			t.Errorf("outage %t: got %+v", outage, got)
		}
	}
}

func TestStalledWorkloadStaysReportedWhileMembersJoin(t *testing.T) {
	w := newWorld(1)
	w.run(5 * time.Second)
	w.desired, w.cluster.Spec = 3, v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}}
	w.cluster.Status.Conditions = append(w.cluster.Status.Conditions, metav1.Condition{
		Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, Reason: "UnsupportedVersionChange", ObservedGeneration: 1,
	})
	for range 60 {
		w.tick()
		if _, actions := w.reconcile(10); w.stalledReason() != "UnsupportedVersionChange" {
			t.Fatalf("at %v, the conditions are %v", actions, w.cluster.Status.Conditions)
		}
	}
	if got := w.cluster.Status.ReadyMembers; got != "3/3" {
		t.Errorf("%s members are ready", got)
	}
}

func TestPendingScaleDownCountsTheMembersThatExist(t *testing.T) {
	w := newWorld(3)
	w.run(5 * time.Second)
	w.desired, w.slots[2].partitioned = 1, true
	got := apimeta.FindStatusCondition(plan.Decide(w.observe()).Conditions, v1alpha1.MembersHealthyCondition)
	if want := "2 of 3 members vote and are healthy, and the desired number is 1;"; !strings.HasPrefix(got.Message, want) {
		t.Errorf("got %q, want %q", got.Message, want)
	}
}

func TestLossAsksForNoSecondRestore(t *testing.T) {
	w := newWorld(1)
	w.run(5 * time.Second)
	o := w.observe()
	o.Cluster.Status.Identity.ClusterID = "other"
	for _, want := range []string{"create an EtcdRestore", "wait for the EtcdRestore"} {
		if got := apimeta.FindStatusCondition(plan.Decide(o).Conditions, v1alpha1.StalledCondition); got == nil || !strings.Contains(got.Message, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
		apimeta.SetStatusCondition(&o.Cluster.Status.Conditions, metav1.Condition{Type: v1alpha1.RestoreInProgressCondition, Status: metav1.ConditionTrue})
	}
}

func TestRecreatedClusterNamesWhyItsMembersDoNotServe(t *testing.T) {
	w := newWorld(3)
	waiting, pending := plan.Pod{RunningSince: w.now}, plan.Pod{State: "Unschedulable: no node matches"}
	damaged, empty := plan.Pod{Fault: plan.DamagedData, Restarts: 2}, plan.Pod{Fault: plan.EmptyVolume}
	for cause, tc := range map[string]struct {
		pods     []plan.Pod
		survivor bool
	}{
		"its WAL or database is damaged":        {[]plan.Pod{damaged, damaged, waiting}, true},
		"its volume is empty":                   {[]plan.Pod{empty, waiting, empty}, true},
		"its pod is not running: Unschedulable": {[]plan.Pod{pending, pending, pending}, false},
		"it does not respond: timed out":        {[]plan.Pod{waiting, pending, damaged}, false},
	} {
		for _, workload := range []string{plan.ProgressingReason, "StartFailed"} {
			o := w.observe()
			o.HadData, o.Cluster.Spec.Managed = true, &v1alpha1.ManagedEtcd{Members: 3}
			o.Cluster.Status.Conditions = []metav1.Condition{{
				Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, ObservedGeneration: o.Cluster.Generation, Reason: workload,
			}}
			for i, pod := range tc.pods {
				o.Workload.Slots[i].Pod = &pod
				if pod == waiting {
					o.Probes = append(o.Probes, plan.Probe{Endpoint: names.ClientURL(int32(i)), Error: "timed out"})
				}
			}
			all := plan.Decide(o).Conditions
			got := cmp.Or(apimeta.FindStatusCondition(all, v1alpha1.StalledCondition), apimeta.FindStatusCondition(all, v1alpha1.ReadyCondition))
			if !strings.Contains(got.Message, names.PodName(0)+": "+cause) || strings.Contains(got.Message, "spec.survivor") != tc.survivor {
				t.Errorf("%s, %s: got %+v", cause, workload, got)
			}
		}
	}
}

func TestDeletedVolumeOfAPausedTenantAsksToResumeIt(t *testing.T) {
	w := newWorld(1)
	w.run(5 * time.Second)
	w.slots[0].claim.Terminating = true
	o := w.observe()
	o.Tenant = &v1alpha1.TenantCluster{}
	o.Tenant.Status.Conditions = []metav1.Condition{{Type: v1alpha1.PausedCondition, Status: metav1.ConditionTrue}}
	got := apimeta.FindStatusCondition(plan.Decide(o).Conditions, v1alpha1.StalledCondition)
	if got == nil || !strings.Contains(got.Message, "resume the tenant") {
		t.Errorf("got %+v", got)
	}
}
