package apiserver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/utils/lru"
)

const (
	// budgetTimeout is half of the API server's request timeout.
	budgetTimeout = 30 * time.Second
	// shortestWait is granted even to a client that is expected to give up.
	shortestWait = 50 * time.Millisecond
	// patienceValid is how long it is remembered when a user's client gave up, and leastPatience the shortest timeout
	// that is assumed then.
	patienceValid, leastPatience = time.Minute, time.Second
	// A user may have maxWaiting lists of a resource waiting. Beyond maxWaitingInAll, it may have one.
	maxWaiting, maxWaitingInAll = 512, 2048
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
	waiters int
	lanes   map[lane]int64
	// measuring has the families whose first list is in flight. It runs alone, because it may be of any size.
	measuring map[family]*claim
	// stalled has the slow readers that wait for room in their lane (slow.go).
	stalled []*claim
	costs   costs
}

func newBudgets() *budgets {
	return &budgets{
		queues: lru.New(maxClients), waiting: map[*listQueue]struct{}{}, lanes: map[lane]int64{},
		measuring: map[family]*claim{}, costs: costs{lru.New(2 * maxClients)},
	}
}

// lane separates lists, so that small ones do not wait for large ones, nor those from the watch cache for etcd, nor
// any for clients that read slowly.
type lane struct{ large, cached, slow bool }

type queueKey struct{ principal, group, resource string }

// listQueue is one user's lists of one resource.
type listQueue struct {
	inFlight int64
	waiting  []*claim
	served   time.Time
	// patience is the observed client timeout, and impatient is when that timeout last mattered.
	patience  time.Duration
	impatient time.Time
	// slow is when the last list ended that was read slowly.
	slow time.Time
}

func (q *listQueue) gaveUp(after time.Duration) {
	q.patience, q.impatient = max(after, leastPatience), time.Now()
}

// claim is one list's part in the budgets.
type claim struct {
	listShape
	principal string
	budget    int64
	// timeout is how long the client says that it waits, or zero.
	timeout time.Duration
	// cutOff ends the response.
	cutOff func()

	queue            *listQueue
	arrived, started time.Time
	slowSince        time.Time
	verdict          chan bool
	cost             int64
	lane             lane
	first, running   bool
	// scan is the part of the cost that a slow reader's list also has in scanLane.
	scan int64
}

// scanLane is where a list in a slow lane waits for etcd, which does not care who is going to read the result.
func (c *claim) scanLane() (_ lane, needed bool) {
	return lane{large: c.lane.large}, c.lane.slow && !c.cached
}

var errOverBudget = &rejection{"budget", "too many expensive lists are waiting in the API gateway", time.Second}

// acquire waits for a list's turn. Unless that is a rejection, the caller calls finish.
func (b *budgets) acquire(ctx context.Context, c *claim) *rejection {
	timer := time.NewTimer(b.enqueue(c))
	defer timer.Stop()
	select {
	case admitted := <-c.verdict:
		return rejectionUnless(admitted)
	case <-ctx.Done():
	case <-timer.C:
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(c.queue.waiting, c) { // otherwise its turn has come at the same moment
		b.shed(c, ctx.Err() != nil)
		b.dispatch()
	}
	return rejectionUnless(<-c.verdict)
}

func rejectionUnless(admitted bool) *rejection {
	if admitted {
		return nil
	}
	return errOverBudget
}

// enqueue returns how long the list may wait.
func (b *budgets) enqueue(c *claim) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := queueKey{c.principal, c.group, c.resource}
	cached, found := b.queues.Get(key)
	if !found {
		cached = &listQueue{}
		b.queues.Add(key, cached)
	}
	q := cached.(*listQueue)
	c.queue, c.arrived, c.verdict = q, time.Now(), make(chan bool, 1)
	at := len(q.waiting)
	if c.continues { // A list that has started goes before new ones.
		at = slices.IndexFunc(append(slices.Clip(q.waiting), &claim{}), func(w *claim) bool { return !w.continues })
	}
	if at >= maxWaiting || at > 0 && b.waiters >= maxWaitingInAll {
		c.verdict <- false
		return budgetTimeout
	}
	q.waiting, b.waiting[q] = slices.Insert(q.waiting, at, c), struct{}{}
	b.waiters++
	b.dispatch()
	return b.longestWait(c)
}

// longestWait leaves a list the time to complete before its client gives up, with as much again to spare. Serving it
// any later would cost as much, and only cause a retry.
func (b *budgets) longestWait(c *claim) time.Duration {
	patience := c.timeout
	if q := c.queue; time.Since(q.impatient) < patienceValid {
		patience = min(q.patience, cmp.Or(patience, q.patience))
	}
	if patience == 0 || c.continues {
		return budgetTimeout
	}
	return min(budgetTimeout, max(shortestWait, (patience-b.costs.duration(&c.listShape))/2))
}

// shed removes a waiting list, whose client has left or is about to.
func (b *budgets) shed(c *claim, left bool) {
	switch q := c.queue; {
	case left:
		q.gaveUp(time.Since(c.arrived))
	case time.Since(q.impatient) < patienceValid:
		q.impatient = time.Now()
	}
	b.dequeue(c, false)
}

func (b *budgets) dequeue(c *claim, admitted bool) {
	q := c.queue
	q.waiting = slices.DeleteFunc(q.waiting, func(w *claim) bool { return w == c })
	if len(q.waiting) == 0 {
		delete(b.waiting, q)
	}
	b.waiters--
	c.verdict <- admitted
}

// dispatch starts lists for as long as one fits.
func (b *budgets) dispatch() {
	b.moveSlowReaders()
	c, wanted := b.next()
	for ; c != nil; c, wanted = b.next() {
		c.started, c.running = time.Now(), true
		c.queue.inFlight, c.queue.served = c.queue.inFlight+c.cost, c.started
		b.lanes[c.lane] += c.cost
		if c.first {
			b.measuring[c.family] = c
		}
		if scanLane, needed := c.scanLane(); needed {
			c.scan = c.cost
			b.lanes[scanLane] += c.scan
		}
		b.dequeue(c, true)
	}
	b.cutOffSlowReaders(wanted)
}

// next returns the list that fits of the user who was served longest ago, or else the lanes that lists wait for. No list
// overtakes one that waits for the same lane.
func (b *budgets) next() (_ *claim, wanted map[lane]bool) {
	full, wanted := map[lane]bool{}, map[lane]bool{}
	hasRoom := func(c *claim, in lane) bool {
		if full[in] || !c.fits(b.lanes[in]) {
			full[in], wanted[in] = true, true
		}
		return !full[in]
	}
	for _, q := range slices.SortedFunc(maps.Keys(b.waiting), byTurn) {
		c := b.head(q)
		if c == nil {
			continue
		}
		c.cost, c.first = b.costs.estimate(&c.listShape, c.budget)
		c.cost, c.lane = c.place(time.Since(q.slow) < slownessValid)
		c.first = c.first && !c.lane.slow
		scanLane, scans := c.scanLane()
		switch measured := b.measuring[c.family]; {
		case !c.fits(q.inFlight):
		case c.first && measured != nil:
			wanted[measured.lane] = true
		case !hasRoom(c, c.lane):
		case scans && !hasRoom(c, scanLane):
		default:
			return c, nil
		}
	}
	return nil, wanted
}

// place returns a list's cost and lane. A slow reader's list of unknown size is not going to be measured soon.
func (c *claim) place(slow bool) (int64, lane) {
	cost := c.cost
	if slow && c.first {
		cost = max(cost, c.budget)
	}
	return cost, lane{large: cost > c.budget/4, cached: c.cached, slow: slow}
}

func byTurn(a, b *listQueue) int {
	return cmp.Or(a.served.Compare(b.served), a.waiting[0].arrived.Compare(b.waiting[0].arrived))
}

func (c *claim) fits(inFlight int64) bool { return inFlight == 0 || inFlight+c.cost <= c.budget }

// head returns a queue's first list that is still worth serving, or nil.
func (b *budgets) head(q *listQueue) *claim {
	for len(q.waiting) > 0 {
		c := q.waiting[0]
		if time.Since(c.arrived) <= b.longestWait(c) {
			return c
		}
		b.shed(c, false)
	}
	return nil
}

func (b *budgets) endMeasuring(c *claim) {
	if b.measuring[c.family] == c {
		delete(b.measuring, c.family)
	}
}

// scanned reports that a response has begun, so that etcd's work is done.
func (b *budgets) scanned(c *claim) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.scan > 0 {
		b.endScan(c)
		b.dispatch()
	}
}

func (b *budgets) endScan(c *claim) {
	scanLane, _ := c.scanLane()
	b.lanes[scanLane], c.scan = b.lanes[scanLane]-c.scan, 0
}

// finish ends a list. The cost is zero unless it is known, and left is when the client gave up, or zero.
func (b *budgets) finish(c *claim, cost int64, left time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case !c.slowSince.IsZero(): // It may have been read only in part.
		expected, _ := c.place(true)
		c.queue.slow, cost = time.Now(), max(cost, expected)
	case !left.IsZero():
		c.queue.gaveUp(left.Sub(c.arrived))
	}
	if cost > 0 {
		b.costs.record(&c.listShape, cost, cmp.Or(c.slowSince, time.Now()).Sub(c.started))
	}
	c.running, b.stalled = false, slices.DeleteFunc(b.stalled, func(s *claim) bool { return s == c })
	c.queue.inFlight -= c.cost
	b.lanes[c.lane] -= c.cost
	b.endScan(c)
	b.endMeasuring(c)
	b.dispatch()
}
