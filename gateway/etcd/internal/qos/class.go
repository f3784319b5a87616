package qos

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// maxQueued and maxQueuedBytes bound the requests that wait in one class.
	maxQueued, maxQueuedBytes = 256, 4 << 20
	// laterPageWait is how much longer than a new request the later pages of a list may wait. They can reserve tokens
	// further ahead, so under overload new lists are rejected first.
	laterPageWait = 30 * time.Second
	// watchRetry is how long a watch waits before it tries again to get a token.
	watchRetry = time.Second
)

// result is what a class has done with a request. Its values index the counters of a rule.
type result int

const (
	passed result = iota
	queued
	rejected
	wouldQueue
	wouldReject
)

var resultNames = []string{"passed", "queued", "rejected", "would_queue", "would_reject"}

// class enforces the rate and concurrency limits of one QoS class. It is kept across reloads that do not change it.
type class struct {
	spec    v1alpha1.EtcdQoSClass
	maxWait time.Duration
	bucket  *rate.Limiter // nil without qps
	slots   chan struct{} // nil without maxInFlight
	queue   *semaphore.Weighted

	mu                sync.Mutex // makes reserve atomic
	waiting, inFlight atomic.Int32
}

func newClass(spec v1alpha1.EtcdQoSClass) *class {
	c := &class{spec: spec, maxWait: etcdgatewayapi.DefaultMaxWait, queue: semaphore.NewWeighted(maxQueuedBytes)}
	if spec.MaxWait != nil {
		c.maxWait = spec.MaxWait.Duration
	}
	if spec.QPS > 0 {
		c.bucket = rate.NewLimiter(rate.Limit(spec.QPS), int(cmp.Or(spec.Burst, spec.QPS)))
	}
	if spec.MaxInFlight > 0 {
		c.slots = make(chan struct{}, spec.MaxInFlight)
	}
	return c
}

// reserve takes a token and returns how long to wait for it. It fails, taking nothing, if the wait would exceed waitLimit
// or the queue's memory pool cannot hold the request.
func (c *class) reserve(waitLimit time.Duration, memory *wire.Memory) (delay time.Duration, ok bool) {
	if c.bucket == nil {
		return 0, true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	missing := 1 - c.bucket.TokensAt(now)
	if missing > waitLimit.Seconds()*float64(c.spec.QPS) || missing > 0 && !memory.MoveTo(c.queue) {
		return 0, false
	}
	return c.bucket.ReserveN(now, 1).DelayFrom(now), true
}

// observe is a dry run of enter, and never waits. Unless request.Blocks is set, the caller must call leave(false) when
// the request has ended.
func (c *class) observe(request *wire.Request) result {
	waitLimit := c.longestWait(request)
	delay, ok := c.reserve(waitLimit, nil)
	full := !request.Blocks && c.inFlight.Add(1) > c.spec.MaxInFlight && c.slots != nil
	switch {
	case !ok && request.Kinds != wire.Watch, full && waitLimit == 0:
		return wouldReject
	case !ok, delay > 0, full:
		return wouldQueue
	}
	return passed
}

// longestWait returns how long a request may be queued: maxWait, more for later pages, and never past its deadline.
func (c *class) longestWait(request *wire.Request) time.Duration {
	waitLimit := c.maxWait
	if request.ContinuesList() {
		waitLimit += laterPageWait
	}
	if !request.Deadline.IsZero() {
		waitLimit = max(0, min(waitLimit, time.Until(request.Deadline)))
	}
	return waitLimit
}

// enter waits for a token and a concurrency slot. A blocking request, such as Lock, takes no slot, because the request
// that unblocks it may need one. For any other admitted request, the caller must call leave(true) when it has ended.
func (c *class) enter(ctx context.Context, request *wire.Request) result {
	waitLimit := c.longestWait(request)
	if c.waiting.Add(1) > maxQueued {
		waitLimit = 0
	}
	defer c.waiting.Add(-1)
	if request.Kinds == wire.Watch {
		return c.waitForWatchToken(ctx)
	}
	delay, ok := c.reserve(waitLimit, request.Memory)
	if !ok || !waitOut(ctx, delay) {
		return rejected
	}
	outcome := passed
	if !request.Blocks {
		outcome = c.takeSlot(ctx, waitLimit-delay, request.Memory)
		if outcome == rejected {
			return rejected
		}
		c.inFlight.Add(1)
	}
	if delay > 0 {
		return queued
	}
	return outcome
}

// waitForWatchToken waits without a time limit, because clients do not retry a rejected watch.
func (c *class) waitForWatchToken(ctx context.Context) result {
	for outcome := passed; ; outcome = queued {
		delay, ok := c.reserve(watchRetry, nil)
		if !ok {
			delay = watchRetry
		}
		switch {
		case !waitOut(ctx, delay):
			return rejected
		case delay == 0:
			return outcome
		case ok:
			return queued
		}
	}
}

func (c *class) takeSlot(ctx context.Context, waitLimit time.Duration, memory *wire.Memory) result {
	if c.slots == nil {
		return passed
	}
	select {
	case c.slots <- struct{}{}:
		return passed
	default:
	}
	if !memory.MoveTo(c.queue) {
		return rejected
	}
	select {
	case c.slots <- struct{}{}:
		return queued
	case <-time.After(waitLimit):
	case <-ctx.Done():
	}
	return rejected
}

func (c *class) leave(releaseSlot bool) {
	c.inFlight.Add(-1)
	if releaseSlot && c.slots != nil {
		<-c.slots
	}
}

// waitOut reports whether the delay has passed before the context ended.
func waitOut(ctx context.Context, delay time.Duration) bool {
	return delay <= 0 || sleep.For(ctx, delay) == nil
}
