package budget

import (
	"fmt"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// belowItsPeak returns a component that requests 256Mi, and has used 300Mi this week.
func belowItsPeak(scaler string, now time.Time) *component {
	c := oversized(scaler, now)
	c.observed.Profile.Memory.Peak, c.policy.Down = 300<<20, model.Off
	return c
}

func TestMemoryRequestsRiseWithinTheFleetBudget(t *testing.T) {
	tracker := trackerWith("", perHour(1))
	tracker.policy.Fleet.Requests = fleet.Budget{Count: 3, Within: 10 * time.Minute}
	if belowItsPeak("t0", noon).decide(tracker).plan.Acts() {
		t.Error("a request rises before the budget is loaded")
	}
	tracker.reschedule(noon)
	raised := map[string]bool{}
	for round, want := range []int{3, 3, 6} {
		now := noon.Add(time.Duration(round) * 6 * time.Minute)
		var records []*v1alpha1.ScalingRecord
		for i := range 10 {
			name := fmt.Sprint("t", i)
			if raised[name] {
				continue
			}
			switch c := belowItsPeak(name, now).decide(tracker); {
			case c.plan.Acts():
				raised[name], records = true, append(records, c.record(v1alpha1.PhaseApplied))
			case c.plan.Record():
				t.Errorf("%s writes a record while it waits: %s", name, c.plan.Reason)
			}
		}
		for _, r := range records { // until now, only their reservations counted
			tracker.setRecord(r, now)
		}
		if len(raised) != want {
			t.Errorf("at %s, %d requests have risen, want %d", now, len(raised), want)
		}
	}
}

func TestEachGroupHasItsOwnRequestBudget(t *testing.T) {
	tracker := groupedTracker()
	tracker.policy.PerGroup.Requests = fleet.Budget{Count: 1, Within: 10 * time.Minute}
	tracker.reschedule(noon)
	decide := func(name string) *component { return belowItsPeak(name, noon).decide(tracker) }
	a, d, b := decide("a"), decide("d"), decide("b")
	if !a.plan.Acts() || d.plan.Acts() || !b.plan.Acts() {
		t.Errorf("the request of a rises: %t, of d: %t, of b: %t", a.plan.Acts(), d.plan.Acts(), b.plan.Acts())
	}
	want := "group prod has used its budget of 1 larger requests per 10m (requests in spec.fleet)"
	if d.plan.Reason != want {
		t.Errorf("the reason of d is %q, want %q", d.plan.Reason, want)
	}
	tracker.setRecord(a.record(v1alpha1.PhaseFailed), noon)
	if d = decide("d"); !d.plan.Acts() {
		t.Errorf("a failed increase counts: %s", d.plan.Reason)
	}
}

func TestRequestBudgetIgnoresEmergenciesAndDryRuns(t *testing.T) {
	tracker := trackerWith("", perHour(1))
	tracker.policy.Fleet.Requests = perHour(1)
	tracker.reschedule(noon)
	killed := func(name string) *component {
		c := belowItsPeak(name, noon)
		c.observed.Kills = []model.Kill{{Pod: "kube-scheduler-0", Container: "x", At: noon, Limit: 512 << 20}}
		return c.decide(tracker)
	}
	dryRun := belowItsPeak("dry-run", noon)
	dryRun.policy.Up = model.DryRun
	tracker.setRecord(dryRun.decide(tracker).record(v1alpha1.PhaseDryRun), noon)
	tracker.setRecord(killed("a").record(v1alpha1.PhaseApplied), noon)
	if c := belowItsPeak("b", noon).decide(tracker); !c.plan.Acts() {
		t.Errorf("an emergency or a dry run has used the budget: %s", c.plan.Reason)
	}
	if p := killed("c").plan; !p.Acts() || p.To.Requests.Memory <= p.From.Requests.Memory {
		t.Errorf("with the budget used up, an OOM kill leads to %s of %+v", p.Decision, p.To)
	}
}

func TestRaisedRequestsAreKeptForTheLongestWindow(t *testing.T) {
	tracker := groupedTracker()
	tracker.policy.PerGroup.Requests = perHour(5)
	tracker.reschedule(noon)
	tracker.setRecord(belowItsPeak("a", noon).decide(tracker).record(v1alpha1.PhaseApplied), noon)
	for i, age := range []time.Duration{59 * time.Minute, 61 * time.Minute} {
		if tracker.expireRequests(noon.Add(age)); len(tracker.raisedRequests) != 1-i {
			t.Errorf("after %s, %d are kept", age, len(tracker.raisedRequests))
		}
	}
}

func TestOnlyPackedCPUUsesTheRequestBudget(t *testing.T) {
	for _, packed := range []bool{true, false} {
		tracker := trackerWith("", perHour(1))
		tracker.policy.Fleet.Requests = perHour(1)
		tracker.reschedule(noon)
		grows := func(name string) bool {
			c := oversized(name, noon)
			c.observed.Packed, c.observed.Profile.CPU.Target, c.observed.Profile.CPU.Mean = packed, 400, 300
			return c.decide(tracker).plan.Decision == model.Up
		}
		if first, second := grows("a"), grows("b"); !first || second == packed {
			t.Errorf("packed %t: the first grows: %t, the second: %t", packed, first, second)
		}
	}
}
