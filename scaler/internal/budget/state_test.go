package budget

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// workloadScaler returns a ClusterScaler of a plain workload, whose group comes from its own label.
func workloadScaler(name, stage string) *v1alpha1.ClusterScaler {
	return &v1alpha1.ClusterScaler{
		ObjectMeta: named(name, map[string]string{"stage": stage}),
		Spec:       v1alpha1.ClusterScalerSpec{Workloads: []v1alpha1.WorkloadRef{{Kind: "Deployment", Name: "x"}}},
	}
}

// groupedTracker has tenants a (prod), b (dev) and c (no group), and the plain workload d (prod).
func groupedTracker() *Tracker {
	tracker := trackerWith("stage", perHour(10))
	tracker.policy.PerGroup.Moves = perHour(3)
	for name, labels := range map[string]map[string]string{"a": {"stage": "prod"}, "b": {"stage": "dev"}, "c": nil} {
		tracker.setTenant(&v1alpha1.TenantCluster{ObjectMeta: named(name, labels)})
		tracker.setScaler(&v1alpha1.ClusterScaler{ObjectMeta: named(name, nil)})
	}
	tracker.setScaler(workloadScaler("d", "prod"))
	return tracker
}

func TestGroupsComeFromLabels(t *testing.T) {
	tracker := groupedTracker()
	for name, want := range map[string]string{"a": "prod", "b": "dev", "c": "", "d": "prod"} {
		if got := tracker.groupOf(key(name)); got != want {
			t.Errorf("%s is in group %q, want %q", name, got, want)
		}
	}
	tracker.policy.GroupBy = ""
	if c := oversized("a", noon).decide(tracker); c.policy.GroupWithin != 0 || c.observed.Group != "" {
		t.Errorf("without groupBy: group %q with a window of %s", c.observed.Group, c.policy.GroupWithin)
	}
}

func TestDisruptionsAreCountedPerGroup(t *testing.T) {
	tracker := groupedTracker()
	for i, name := range []string{"d", "b", "a"} {
		restart := oversized(name, noon.Add(-time.Duration(i)*time.Minute)).record(v1alpha1.PhaseApplied)
		restart.Spec.Decision, restart.Spec.Disruptive = v1alpha1.DecisionRestart, true
		tracker.setRecord(restart, noon)
	}
	c := oversized("a", noon)
	tracker.FullState(c.request()).ApplyTo(&c.observed, &c.policy)
	d, b, a := noon, noon.Add(-time.Minute), noon.Add(-2*time.Minute)
	if o := &c.observed; !slices.Equal(o.Moves, []time.Time{a, b, d}) || !slices.Equal(o.GroupMoves, []time.Time{a, d}) {
		t.Errorf("the fleet has %v, and group %q has %v", o.Moves, o.Group, o.GroupMoves)
	}
	if p := &c.policy; p.GroupMoves != 3 || p.GroupWithin != time.Hour || p.FleetMoves != 5 {
		t.Errorf("the policy is %+v", p)
	}
}

func TestEmergencyScaleUpUsesNoDisruptionBudget(t *testing.T) {
	tracker, c := trackerWith("", perHour(10)), oversized("a", noon)
	c.observed.Replaced = true
	c.observed.Kills = []model.Kill{{Pod: "kube-scheduler-0", Container: "x", At: noon, Limit: 512 << 20}}
	if c.decide(tracker); c.plan.Decision != model.Up || c.plan.Source != model.OOMSource {
		t.Fatalf("after an OOM kill: %s for %q", c.plan.Decision, c.plan.Source)
	}
	if len(tracker.reserved) != 0 {
		t.Errorf("reserved %+v", tracker.reserved)
	}
	r := c.record(v1alpha1.PhaseApplied)
	r.Spec.Source, r.Spec.Disruptive = c.plan.Source, true
	if tracker.setRecord(r, noon); len(tracker.disruptions) != 0 {
		t.Errorf("its record counts: %v", tracker.disruptions)
	}
}

// belowMinReplicas returns a component with one replica whose policy requires two.
func belowMinReplicas(scaler string, now time.Time) *component {
	c := oversized(scaler, now)
	c.observed.Size.Replicas, c.policy.Replicas, c.policy.Down = 1, model.ReplicaRange{Min: 2, Max: 3}, model.Off
	return c
}

// One policy raises replicas.min for all tenants, which are then reconciled concurrently.
func TestReplicasAreAddedWithinTheBudget(t *testing.T) {
	const tenants = 60
	tracker := trackerWith("", perHour(1))
	tracker.policy.Fleet.Servers = fleet.Budget{Count: 7, Within: 10 * time.Minute}
	if belowMinReplicas("t0", noon).decide(tracker).plan.Acts() {
		t.Error("a replica is added before the first schedule")
	}
	tracker.reschedule(noon)
	var records [tenants]*v1alpha1.ScalingRecord
	for round, want := range []int{7, 7, 14} {
		now := noon.Add(time.Duration(round) * 6 * time.Minute)
		var workers sync.WaitGroup
		for i := range tenants {
			if records[i] == nil {
				workers.Go(func() { records[i] = addReplica(t, tracker, belowMinReplicas(fmt.Sprint("t", i), now)) })
			}
		}
		workers.Wait()
		added := 0
		for _, r := range records {
			if r != nil {
				added++
				tracker.setRecord(r, now)
			}
		}
		if added != want {
			t.Errorf("at %s, %d tenants have another replica, want %d", now, added, want)
		}
	}
}

// addReplica returns the record of the scale-up, or nil if it has to wait. Waiting must be cheap.
func addReplica(t *testing.T, tracker *Tracker, c *component) *v1alpha1.ScalingRecord {
	if c.decide(tracker).plan.Acts() {
		return c.record(v1alpha1.PhaseApplied)
	}
	if c.plan.Record() || plan.NeedsFleetState(&c.observed, &c.plan) {
		t.Errorf("a waiting tenant writes a record (%t) or loads the nodes", c.plan.Record())
	}
	return nil
}

func TestEachGroupHasItsOwnReplicaBudget(t *testing.T) {
	tracker := trackerWith("stage", perHour(1))
	tracker.policy.PerGroup.Servers = fleet.Budget{Count: 1, Within: 10 * time.Minute}
	tracker.reschedule(noon)
	for name, stage := range map[string]string{"a": "prod", "b": "prod", "c": "dev"} {
		tracker.setScaler(workloadScaler(name, stage))
	}
	decide := func(name string) *component { return belowMinReplicas(name, noon).decide(tracker) }
	a, b, c := decide("a"), decide("b"), decide("c")
	if !a.plan.Acts() || b.plan.Acts() || !c.plan.Acts() {
		t.Errorf("a gets a replica: %t, b: %t, c: %t", a.plan.Acts(), b.plan.Acts(), c.plan.Acts())
	}
	if want := "replicas.min requires another API server, but group prod has used its budget of 1 added API servers " +
		"per 10m (servers in spec.fleet)"; b.plan.Reason != want {
		t.Errorf("the reason of b is %q, want %q", b.plan.Reason, want)
	}
	tracker.setRecord(a.record(v1alpha1.PhaseFailed), noon)
	if b = decide("b"); !b.plan.Acts() {
		t.Errorf("a failed scale-up counts: %s", b.plan.Reason)
	}
}
