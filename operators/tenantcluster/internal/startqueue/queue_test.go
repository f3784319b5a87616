package startqueue

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

func TestStartQueue(t *testing.T) {
	q, now := &Queue{}, time.Unix(0, 0)
	expect := func(tenant types.UID, slots, position int) {
		t.Helper()
		now = now.Add(time.Millisecond)
		if got := q.acquire(tenant, slots, now).Position; got != position {
			t.Fatalf("tenant %s has position %d, want %d", tenant, got, position)
		}
	}
	expect("a", 2, 0)
	expect("b", 2, 0)
	expect("c", 2, 1)
	expect("d", 2, 2)
	expect("e", 2, 3)
	expect("a", 2, 0)
	expect("unlimited", 0, 0)
	q.release("a")
	expect("d", 2, 2) // It does not overtake c.
	expect("c", 2, 0)

	now = now.Add(waiterTimeout / 2)
	expect("e", 2, 2)
	now = now.Add(waiterTimeout / 2)
	expect("e", 2, 1) // d was deleted.
	now = now.Add(startTimeout - waiterTimeout)
	expect("e", 2, 0) // b and c cannot start.
}
