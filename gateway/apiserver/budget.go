package apiserver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"

	"k8s.io/utils/lru"
)

const (
	// budgetTimeout is the longest that a list waits in its queue: half of the API server's request timeout.
	budgetTimeout = 30 * time.Second
	// shortestWait is the minimum queueing time, even for a client that is expected to time out.
	shortestWait = 50 * time.Millisecond
	// An observed client timeout is remembered for clientTimeoutTTL, and is assumed to be at least minClientTimeout.
	clientTimeoutTTL, minClientTimeout = time.Minute, time.Second
	// A user may queue maxWaiting lists per resource, or only one once maxWaitingTotal lists are queued in total.
	maxWaiting, maxWaitingTotal = 512, 2048
)

// budgets bound the memory that lists in flight take from etcd and the API server. A burst of large lists exhausts it
// in about a second, which is too fast for any rule.
//
// A list starts when its expected cost (cost.go) fits both its user's budget for the resource and its lane, a budget
// that all users share. An unused budget admits a list of any size. Users take turns.
type budgets struct {
	mu      sync.Mutex
	queues  *lru.Cache // *listQueue by queueKey
	waiting map[*listQueue]struct{}
	waiters int            // lists in all queues
	lanes   map[lane]int64 // bytes in flight
	// measuring has the running list of unknown size for each family (lists of the same objects). Others wait for it.
	measuring map[family]*reservation
	// stalled holds the lists of slow readers that wait to move into a slow lane (slow.go).
	stalled []*reservation
	costs   costs
}

func newBudgets() *budgets {
	return &budgets{
		queues: lru.New(maxClients), waiting: map[*listQueue]struct{}{}, lanes: map[lane]int64{},
		measuring: map[family]*reservation{}, costs: costs{lru.New(2 * maxClients)},
	}
}

// lane is a class of lists that share a budget. Lanes keep small lists from waiting for large ones, cached lists from
// waiting for etcd, and all lists from waiting for clients that read slowly.
type lane struct{ large, cached, slow bool }

type queueKey struct{ principal, group, resource string }

// listQueue is one user's lists of one resource.
type listQueue struct {
	inFlight   int64 // bytes
	waiting    []*reservation
	lastServed time.Time
	// clientTimeout is how long the client waited before it disconnected. timeoutSeenAt is when that last applied.
	clientTimeout time.Duration
	timeoutSeenAt time.Time
	// lastSlowRead is when the last list that the client read slowly ended.
	lastSlowRead time.Time
}

func (q *listQueue) recordClientTimeout(after time.Duration) {
	q.clientTimeout, q.timeoutSeenAt = max(after, minClientTimeout), time.Now()
}

// reservation is one list's request for a share of the budgets, from queueing until the response ends.
type reservation struct {
	listShape
	principal string
	budget    int64
	// timeout is the request's timeout parameter, or zero.
	timeout time.Duration
	// abort aborts the response.
	abort func()

	queue               *listQueue
	arrived, started    time.Time
	slowSince           time.Time
	result              chan *rejection // gets nil if the list may start
	cost                int64
	lane                lane
	unmeasured, running bool
	// scanCost is the cost that a slow reader's list also holds in scanLane, until its response begins.
	scanCost int64
}

// scanLane returns the regular lane that a slow reader's list also occupies while etcd is scanned for it, if it does.
func (res *reservation) scanLane() (_ lane, needed bool) {
	return lane{large: res.lane.large}, res.lane.slow && !res.cached
}

var errOverBudget = &rejection{"budget", "too many expensive lists are waiting in the API gateway", time.Second}

// acquire blocks until the list may start or is rejected. If it returns nil, the caller must call release.
func (b *budgets) acquire(ctx context.Context, res *reservation) *rejection {
	timer := time.NewTimer(b.enqueue(res))
	defer timer.Stop()
	select {
	case result := <-res.result:
		return result
	case <-ctx.Done():
	case <-timer.C:
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(res.queue.waiting, res) { // Otherwise dispatch has just dequeued it.
		b.shed(res, ctx.Err() != nil)
		b.dispatch()
	}
	return <-res.result
}

// enqueue queues a list, or rejects it if the queue is full. It returns how long the list may wait.
func (b *budgets) enqueue(res *reservation) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := queueKey{res.principal, res.group, res.resource}
	cached, found := b.queues.Get(key)
	if !found {
		cached = &listQueue{}
		b.queues.Add(key, cached)
	}
	q := cached.(*listQueue)
	res.queue, res.arrived, res.result = q, time.Now(), make(chan *rejection, 1)
	at := len(q.waiting)
	if res.continues { // Later pages of a paginated list go before new lists.
		at = sort.Search(len(q.waiting), func(i int) bool { return !q.waiting[i].continues })
	}
	if at >= maxWaiting || at > 0 && b.waiters >= maxWaitingTotal {
		res.result <- errOverBudget
		return budgetTimeout
	}
	q.waiting, b.waiting[q] = slices.Insert(q.waiting, at, res), struct{}{}
	b.waiters++
	b.dispatch()
	return b.longestWait(res)
}

// longestWait returns half of the time that remains of the client's timeout after the list's expected duration. A list
// that starts too late to finish costs just as much, and only causes a retry.
func (b *budgets) longestWait(res *reservation) time.Duration {
	clientTimeout := res.timeout
	if q := res.queue; time.Since(q.timeoutSeenAt) < clientTimeoutTTL {
		clientTimeout = min(q.clientTimeout, cmp.Or(clientTimeout, q.clientTimeout))
	}
	if clientTimeout == 0 || res.continues {
		return budgetTimeout
	}
	return min(budgetTimeout, max(shortestWait, (clientTimeout-b.costs.duration(&res.listShape))/2))
}

// shed rejects a queued list whose client has disconnected or is about to time out.
func (b *budgets) shed(res *reservation, disconnected bool) {
	switch q := res.queue; {
	case disconnected:
		q.recordClientTimeout(time.Since(res.arrived))
	case time.Since(q.timeoutSeenAt) < clientTimeoutTTL:
		q.timeoutSeenAt = time.Now()
	}
	b.dequeue(res, errOverBudget)
}

func (b *budgets) dequeue(res *reservation, result *rejection) {
	q := res.queue
	q.waiting = slices.DeleteFunc(q.waiting, func(w *reservation) bool { return w == res })
	if len(q.waiting) == 0 {
		delete(b.waiting, q)
	}
	b.waiters--
	res.result <- result
}

// dispatch starts queued lists until none fits the budgets. The caller holds b.mu.
func (b *budgets) dispatch() {
	b.moveSlowReaders()
	res, contended := b.next()
	for ; res != nil; res, contended = b.next() {
		res.started, res.running = time.Now(), true
		res.queue.inFlight, res.queue.lastServed = res.queue.inFlight+res.cost, res.started
		b.lanes[res.lane] += res.cost
		if res.unmeasured {
			b.measuring[res.family] = res
		}
		if scanLane, needed := res.scanLane(); needed {
			res.scanCost = res.cost
			b.lanes[scanLane] += res.scanCost
		}
		b.dequeue(res, nil)
	}
	b.abortSlowReaders(contended)
}

// next returns a list that fits, preferring the user who was served longest ago. If none fits, it returns the full
// lanes that lists are waiting for. No list overtakes one that waits for the same lane.
func (b *budgets) next() (_ *reservation, contended map[lane]bool) {
	full, contended := map[lane]bool{}, map[lane]bool{}
	fitsLane := func(res *reservation, in lane) bool {
		if full[in] || !res.fits(b.lanes[in]) {
			full[in], contended[in] = true, true
		}
		return !full[in]
	}
	for _, q := range slices.SortedFunc(maps.Keys(b.waiting), leastRecentlyServed) {
		res := b.shedExpiredAndPeek(q)
		if res == nil {
			continue
		}
		res.cost, res.unmeasured = b.costs.estimate(&res.listShape, res.budget)
		res.cost, res.lane = res.costAndLane(time.Since(q.lastSlowRead) < slowReaderTTL)
		res.unmeasured = res.unmeasured && !res.lane.slow
		scanLane, scans := res.scanLane()
		switch measuring := b.measuring[res.family]; {
		case !res.fits(q.inFlight): // The user's own budget is used up.
		case res.unmeasured && measuring != nil: // Wait until a running list of the same objects has shown their size.
			contended[measuring.lane] = true
		case !fitsLane(res, res.lane):
		case scans && !fitsLane(res, scanLane):
		default:
			return res, nil
		}
	}
	return nil, contended
}

// costAndLane returns a list's cost and lane. A slow reader's unmeasured list is charged the whole budget.
func (res *reservation) costAndLane(slow bool) (int64, lane) {
	cost := res.cost
	if slow && res.unmeasured {
		cost = max(cost, res.budget)
	}
	return cost, lane{large: cost > res.budget/4, cached: res.cached, slow: slow}
}

func leastRecentlyServed(a, b *listQueue) int {
	return cmp.Or(a.lastServed.Compare(b.lastServed), a.waiting[0].arrived.Compare(b.waiting[0].arrived))
}

func (res *reservation) fits(used int64) bool { return used == 0 || used+res.cost <= res.budget }

// shedExpiredAndPeek returns the first list of a queue, or nil, after rejecting those that have waited too long.
func (b *budgets) shedExpiredAndPeek(q *listQueue) *reservation {
	for len(q.waiting) > 0 {
		res := q.waiting[0]
		if time.Since(res.arrived) <= b.longestWait(res) {
			return res
		}
		b.shed(res, false)
	}
	return nil
}

func (b *budgets) endMeasuring(res *reservation) {
	if b.measuring[res.family] == res {
		delete(b.measuring, res.family)
	}
}

// releaseScanCost frees a list's share of scanLane when the response begins, since etcd is done by then.
func (b *budgets) releaseScanCost(res *reservation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if res.scanCost > 0 {
		b.endScan(res)
		b.dispatch()
	}
}

func (b *budgets) endScan(res *reservation) {
	scanLane, _ := res.scanLane()
	b.lanes[scanLane], res.scanCost = b.lanes[scanLane]-res.scanCost, 0
}

// release frees a list's budget. cost is the measured cost, or zero. disconnectedAt is zero if the client stayed.
func (b *budgets) release(res *reservation, cost int64, disconnectedAt time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case !res.slowSince.IsZero(): // A partly read response understates the cost.
		expected, _ := res.costAndLane(true)
		res.queue.lastSlowRead, cost = time.Now(), max(cost, expected)
	case !disconnectedAt.IsZero():
		res.queue.recordClientTimeout(disconnectedAt.Sub(res.arrived))
	}
	if cost > 0 {
		b.costs.record(&res.listShape, cost, cmp.Or(res.slowSince, time.Now()).Sub(res.started))
	}
	res.running, b.stalled = false, slices.DeleteFunc(b.stalled, func(s *reservation) bool { return s == res })
	res.queue.inFlight -= res.cost
	b.lanes[res.lane] -= res.cost
	b.endScan(res)
	b.endMeasuring(res)
	b.dispatch()
}
