package startqueue

import (
	"context"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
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

func TestNodeListDoesNotBlockRunningTenants(t *testing.T) {
	q, released := &Queue{}, make(chan struct{})
	list := func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
		go func() {
			q.release("running")
			close(released)
		}()
		select {
		case <-released:
		case <-time.After(10 * time.Second):
			t.Error("a running tenant waits for the list of nodes")
		}
		return nil
	}
	q.capacity(t.Context(), interceptor.NewClient(nil, interceptor.Funcs{List: list}), time.Now())
}
