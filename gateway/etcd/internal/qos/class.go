package qos

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcdgatewayapi"
)

// maxQueued bounds the requests that wait in one class.
const maxQueued = 256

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

// class is the state of a limit. It outlives configurations that do not change it.
type class struct {
	spec    v1alpha1.EtcdQoSClass
	maxWait time.Duration
	bucket  *rate.Limiter // nil without qps
	slots   chan struct{} // nil without maxInFlight

	mu                sync.Mutex // makes reserve atomic
	waiting, inFlight atomic.Int32
}

func newClass(spec v1alpha1.EtcdQoSClass) *class {
	c := &class{spec: spec, maxWait: etcdgatewayapi.DefaultMaxWait}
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

// reserve takes a token and returns when it is due. It takes none if that is later than the longest wait.
func (c *class) reserve(longest time.Duration) (delay time.Duration, ok bool) {
	if c.bucket == nil {
		return 0, true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if missing := 1 - c.bucket.TokensAt(now); missing > longest.Seconds()*float64(c.spec.QPS) {
		return 0, false
	}
	return c.bucket.ReserveN(now, 1).DelayFrom(now), true
}

// observe returns what enter would do, without waiting. The caller calls leave(false) when the request has ended.
func (c *class) observe() result {
	delay, ok := c.reserve(c.maxWait)
	full := c.inFlight.Add(1) > c.spec.MaxInFlight && c.slots != nil
	switch {
	case !ok, full && c.maxWait == 0:
		return wouldReject
	case delay > 0, full:
		return wouldQueue
	}
	return passed
}

// enter waits for a token and a slot. Unless the request is rejected, the caller calls leave(true) when it has ended.
func (c *class) enter(ctx context.Context) result {
	longest := c.maxWait
	if c.waiting.Add(1) > maxQueued {
		longest = 0
	}
	defer c.waiting.Add(-1)
	delay, ok := c.reserve(longest)
	if !ok || !sleep(ctx, delay) {
		return rejected
	}
	outcome := c.takeSlot(ctx, longest-delay)
	if outcome == rejected {
		return rejected
	}
	c.inFlight.Add(1)
	if delay > 0 {
		return queued
	}
	return outcome
}

func (c *class) takeSlot(ctx context.Context, longest time.Duration) result {
	if c.slots == nil {
		return passed
	}
	select {
	case c.slots <- struct{}{}:
		return passed
	default:
	}
	select {
	case c.slots <- struct{}{}:
		return queued
	case <-time.After(longest):
	case <-ctx.Done():
	}
	return rejected
}

func (c *class) leave(entered bool) {
	c.inFlight.Add(-1)
	if entered && c.slots != nil {
		<-c.slots
	}
}

// sleep reports whether the delay has passed before the context ended.
func sleep(ctx context.Context, delay time.Duration) bool {
	if delay <= 0 {
		return true
	}
	select {
	case <-time.After(delay):
		return true
	case <-ctx.Done():
		return false
	}
}
