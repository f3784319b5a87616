package access

import (
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/target"
)

func TestReviewsAtRestDoNotGrowWithTheFleet(t *testing.T) {
	r, now := NewReviewer(nil, target.Index{}), time.Now()
	all := []binding{{"a", podsRole}, {"b", podsRole}, {"c", podsRole}}
	for _, b := range all {
		r.isMissing(b, false, now)
	}
	if due := r.due(false, now); len(due) != len(all) {
		t.Fatalf("new bindings that are due: %v", due)
	}
	for i, b := range all {
		if r.record(b, false, now.Add(time.Duration(i))) {
			t.Errorf("granted binding %v causes a reconcile", b)
		}
	}
	if due := r.due(true, now); !slices.Equal(due, all[:1]) {
		t.Errorf("due at rest: %v, want only the oldest", due)
	}
	if due := r.due(true, now.Add(2*unusedExpiry)); len(due) > 0 {
		t.Errorf("unused bindings that are due: %v", due)
	}
}

func TestReportedResultHoldsUntilTheFirstReview(t *testing.T) {
	r, b, now := NewReviewer(nil, target.Index{}), binding{"a", podsRole}, time.Now()
	if !r.isMissing(b, true, now) {
		t.Error("a restart cleared the fault")
	}
	if !r.record(b, false, now) || r.isMissing(b, true, now) {
		t.Error("a review that allows the request did not clear the fault")
	}
}
