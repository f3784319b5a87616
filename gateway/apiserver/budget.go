package apiserver

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/internal/listcost"
)

const (
	// A measured size is replaced by a smaller one after sizeHeld, and forgotten after sizeValid.
	sizeHeld  = 5 * time.Second
	sizeValid = 15 * time.Second
	// budgetTimeout is half of the API server's request timeout.
	budgetTimeout = 30 * time.Second
	maxWaiting    = 512 // for each key
)

// budgets bound the response bytes that one client has in flight. A burst of large lists exhausts the memory of etcd or
// the API server in about a second, which is too fast for any rule. So a client's first list runs alone, and its size
// decides how many may follow at once.
type budgets struct {
	mu    sync.Mutex
	cache *lru.Cache
}

// budgetKey groups lists that probably have a similar size.
type budgetKey struct {
	principal, product, group, resource string
	namespaced, selective, paginated    bool
}

func (l *list) budgetKey() budgetKey {
	return budgetKey{
		principal: l.principal, product: listcost.Product(l.usage.UserAgent),
		group: listcost.Printable(l.group, validation.DNS1123SubdomainMaxLength), resource: l.usage.Resource,
		namespaced: l.namespace != "", selective: l.hasSelector(),
		paginated: l.limit() > 0 && l.query.Get("resourceVersion") != "0",
	}
}

type listQueue struct {
	inFlight int64
	size     int64 // of the largest recent response
	measured time.Time
	waiting  []chan struct{}
}

func (q *listQueue) hasCapacity(budget int64) bool {
	return q.inFlight == 0 || time.Since(q.measured) < sizeValid && (q.inFlight+1)*q.size <= budget
}

// acquire waits for the list's turn. The caller passes the size of the response to done, or 0 if it is unknown.
func (b *budgets) acquire(ctx context.Context, key budgetKey, budget int64) (done func(size int64), _ *rejection) {
	q, turn := b.enqueue(key, budget)
	if turn == nil || !b.wait(ctx, q, turn) {
		return nil, &rejection{"budget", "this client has too many large lists waiting in the API gateway", time.Second}
	}
	return func(size int64) { b.finish(q, size, budget) }, nil
}

// enqueue returns a channel that is closed when the list may start, or nil if the queue is full.
func (b *budgets) enqueue(key budgetKey, budget int64) (*listQueue, chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	cached, found := b.cache.Get(key)
	if !found {
		cached = &listQueue{}
		b.cache.Add(key, cached)
	}
	q := cached.(*listQueue)
	if len(q.waiting) >= maxWaiting {
		return q, nil
	}
	turn := make(chan struct{})
	q.waiting = append(q.waiting, turn)
	q.dispatch(budget)
	return q, turn
}

func (b *budgets) wait(ctx context.Context, q *listQueue, turn chan struct{}) (admitted bool) {
	select {
	case <-turn:
		return true
	case <-ctx.Done():
	case <-time.After(budgetTimeout):
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	at := slices.Index(q.waiting, turn)
	if at >= 0 {
		q.waiting = slices.Delete(q.waiting, at, at+1)
	}
	return at < 0 // its turn may have come at the same moment
}

func (b *budgets) finish(q *listQueue, size, budget int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if size > 0 && (size >= q.size || time.Since(q.measured) > sizeHeld) {
		q.size, q.measured = size, time.Now()
	}
	q.inFlight--
	q.dispatch(budget)
}

func (q *listQueue) dispatch(budget int64) {
	for len(q.waiting) > 0 && q.hasCapacity(budget) {
		close(q.waiting[0])
		q.waiting = q.waiting[1:]
		q.inFlight++
	}
}
