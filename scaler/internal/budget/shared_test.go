package budget

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Two shards disagree about the head of the queue, and each admits its own component.
func TestAScaleDownOfAnotherShardCountsOnce(t *testing.T) {
	a := oversized("a", noon).decide(queueOfTwo())
	ledger := []reservation{reservationOf(a.request(), UsageOf(&a.observed, &a.plan))}
	for name, test := range map[string]struct {
		budget   int
		recorded bool
		want     model.Decision
	}{
		"before its record arrives": {1, false, model.Hold},
		"after its record arrives":  {2, true, model.Down},
	} {
		tracker, b := trackerWith("", perHour(test.budget)), oversized("b", noon)
		b.joinQueue(tracker)
		if got := admittedAt(tracker, noon); got != "b" {
			t.Fatalf("%s: the queue admits %q, want b", name, got)
		}
		if test.recorded {
			tracker.setRecord(a.record(v1alpha1.PhaseApplied), noon)
		}
		if b.decideWith(tracker.sharedState(b.request(), ledger)); b.plan.Decision != test.want {
			t.Errorf("%s: the decision is %s, want %s", name, b.plan.Decision, test.want)
		}
	}
}
