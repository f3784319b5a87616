package plan

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestEachGroupReportsItsOwnUsage(t *testing.T) {
	w := newWorld(t)
	w.group("busy", 2, "")
	w.group("empty", 1, "")
	w.pod("a", "busy-1", "4Gi")
	plans := Decide(w.Observed)
	if u := plans[0].Status.NodeUsage; u == nil || u.MemoryPercent != 25 || u.LimitedBy != v1alpha1.NodeLimitMemory {
		t.Errorf("the busy group has %+v", u)
	}
	if u := plans[1].Status.NodeUsage; u == nil || u.MemoryPercent != 0 {
		t.Errorf("the empty group has %+v", u)
	}
}
