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
// A list starts when its expected cost (cost.go) fits both its user's budget for the resource and its lane, which all
// users share. One list always fits either. Users take turns.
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
	// scan is the cost that a slow reader's list also holds in scanLane, until its response begins.
	scan int64
}

// scanLane returns the normal lane that a slow reader's uncached list also needs, as it loads etcd like any other.
func (c *reservation) scanLane() (_ lane, needed bool) {
	return lane{large: c.lane.large}, c.lane.slow && !c.cached
}

var errOverBudget = &rejection{"budget", "too many expensive lists are waiting in the API gateway", time.Second}

// acquire blocks until the list may start or is rejected. If it returns nil, the caller must call finish.
func (b *budgets) acquire(ctx context.Context, c *reservation) *rejection {
	timer := time.NewTimer(b.enqueue(c))
	defer timer.Stop()
	select {
	case result := <-c.result:
		return result
	case <-ctx.Done():
	case <-timer.C:
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(c.queue.waiting, c) { // Otherwise dispatch has just dequeued it.
		b.shed(c, ctx.Err() != nil)
		b.dispatch()
	}
	return <-c.result
}

// enqueue queues a list, or rejects it if the queue is full. It returns how long the list may wait.
func (b *budgets) enqueue(c *reservation) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := queueKey{c.principal, c.group, c.resource}
	cached, found := b.queues.Get(key)
	if !found {
		cached = &listQueue{}
		b.queues.Add(key, cached)
	}
	q := cached.(*listQueue)
	c.queue, c.arrived, c.result = q, time.Now(), make(chan *rejection, 1)
	at := len(q.waiting)
	if c.continues { // Later pages of a paginated list go before new lists.
		at = sort.Search(len(q.waiting), func(i int) bool { return !q.waiting[i].continues })
	}
	if at >= maxWaiting || at > 0 && b.waiters >= maxWaitingTotal {
		c.result <- errOverBudget
		return budgetTimeout
	}
	q.waiting, b.waiting[q] = slices.Insert(q.waiting, at, c), struct{}{}
	b.waiters++
	b.dispatch()
	return b.longestWait(c)
}

// longestWait returns half of the time that remains of the client's timeout after the list's expected duration. A list
// that starts too late to finish costs just as much, and only causes a retry.
func (b *budgets) longestWait(c *reservation) time.Duration {
	clientTimeout := c.timeout
	if q := c.queue; time.Since(q.timeoutSeenAt) < clientTimeoutTTL {
		clientTimeout = min(q.clientTimeout, cmp.Or(clientTimeout, q.clientTimeout))
	}
	if clientTimeout == 0 || c.continues {
		return budgetTimeout
	}
	return min(budgetTimeout, max(shortestWait, (clientTimeout-b.costs.duration(&c.listShape))/2))
}

// shed rejects a queued list whose client has disconnected or is about to time out.
func (b *budgets) shed(c *reservation, disconnected bool) {
	switch q := c.queue; {
	case disconnected:
		q.recordClientTimeout(time.Since(c.arrived))
	case time.Since(q.timeoutSeenAt) < clientTimeoutTTL:
		q.timeoutSeenAt = time.Now()
	}
	b.dequeue(c, errOverBudget)
}

func (b *budgets) dequeue(c *reservation, result *rejection) {
	q := c.queue
	q.waiting = slices.DeleteFunc(q.waiting, func(w *reservation) bool { return w == c })
	if len(q.waiting) == 0 {
		delete(b.waiting, q)
	}
	b.waiters--
	c.result <- result
}

// dispatch starts queued lists until none fits the budgets. The caller holds b.mu.
func (b *budgets) dispatch() {
	b.moveSlowReaders()
	c, contended := b.next()
	for ; c != nil; c, contended = b.next() {
		c.started, c.running = time.Now(), true
		c.queue.inFlight, c.queue.lastServed = c.queue.inFlight+c.cost, c.started
		b.lanes[c.lane] += c.cost
		if c.unmeasured {
			b.measuring[c.family] = c
		}
		if scanLane, needed := c.scanLane(); needed {
			c.scan = c.cost
			b.lanes[scanLane] += c.scan
		}
		b.dequeue(c, nil)
	}
	b.abortSlowReaders(contended)
}

// next returns a list that fits, preferring the user who was served longest ago. If none fits, it returns the full
// lanes that lists are waiting for. No list overtakes one that waits for the same lane.
func (b *budgets) next() (_ *reservation, contended map[lane]bool) {
	full, contended := map[lane]bool{}, map[lane]bool{}
	fitsLane := func(c *reservation, in lane) bool {
		if full[in] || !c.fits(b.lanes[in]) {
			full[in], contended[in] = true, true
		}
		return !full[in]
	}
	for _, q := range slices.SortedFunc(maps.Keys(b.waiting), leastRecentlyServed) {
		c := b.head(q)
		if c == nil {
			continue
		}
		c.cost, c.unmeasured = b.costs.estimate(&c.listShape, c.budget)
		c.cost, c.lane = c.costAndLane(time.Since(q.lastSlowRead) < slowReaderTTL)
		c.unmeasured = c.unmeasured && !c.lane.slow
		scanLane, scans := c.scanLane()
		switch measured := b.measuring[c.family]; {
		case !c.fits(q.inFlight): // The user's own budget is used up.
		case c.unmeasured && measured != nil:
			contended[measured.lane] = true
		case !fitsLane(c, c.lane):
		case scans && !fitsLane(c, scanLane):
		default:
			return c, nil
		}
	}
	return nil, contended
}

// costAndLane returns a list's cost and lane. A slow reader's unmeasured list is charged the whole budget.
func (c *reservation) costAndLane(slow bool) (int64, lane) {
	cost := c.cost
	if slow && c.unmeasured {
		cost = max(cost, c.budget)
	}
	return cost, lane{large: cost > c.budget/4, cached: c.cached, slow: slow}
}

func leastRecentlyServed(a, b *listQueue) int {
	return cmp.Or(a.lastServed.Compare(b.lastServed), a.waiting[0].arrived.Compare(b.waiting[0].arrived))
}

func (c *reservation) fits(inFlight int64) bool { return inFlight == 0 || inFlight+c.cost <= c.budget }

// head returns the first list of a queue, or nil, after rejecting those that have waited too long.
func (b *budgets) head(q *listQueue) *reservation {
	for len(q.waiting) > 0 {
		c := q.waiting[0]
		if time.Since(c.arrived) <= b.longestWait(c) {
			return c
		}
		b.shed(c, false)
	}
	return nil
}

func (b *budgets) endMeasuring(c *reservation) {
	if b.measuring[c.family] == c {
		delete(b.measuring, c.family)
	}
}

// scanned releases a list's share of scanLane. It is called when the response begins, since etcd is done by then.
func (b *budgets) scanned(c *reservation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.scan > 0 {
		b.endScan(c)
		b.dispatch()
	}
}

func (b *budgets) endScan(c *reservation) {
	scanLane, _ := c.scanLane()
	b.lanes[scanLane], c.scan = b.lanes[scanLane]-c.scan, 0
}

// finish releases a list's budget. cost is the measured cost, or zero. disconnectedAt is zero if the client stayed.
func (b *budgets) finish(c *reservation, cost int64, disconnectedAt time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case !c.slowSince.IsZero(): // A partly read response understates the cost.
		expected, _ := c.costAndLane(true)
		c.queue.lastSlowRead, cost = time.Now(), max(cost, expected)
	case !disconnectedAt.IsZero():
		c.queue.recordClientTimeout(disconnectedAt.Sub(c.arrived))
	}
	if cost > 0 {
		b.costs.record(&c.listShape, cost, cmp.Or(c.slowSince, time.Now()).Sub(c.started))
	}
	c.running, b.stalled = false, slices.DeleteFunc(b.stalled, func(s *reservation) bool { return s == c })
	c.queue.inFlight -= c.cost
	b.lanes[c.lane] -= c.cost
	b.endScan(c)
	b.endMeasuring(c)
	b.dispatch()
}
