package apiserver

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// smallWrite is the largest body that the gateway buffers, so that it can be resent if its connection is closing.
	smallWrite = 64 << 10
	// An event is charged its size, but at least minEventCost, or unknownEventCost if it has no Content-Length.
	minEventCost, unknownEventCost = 8 << 10, 256 << 10
	eventWait                      = 5 * time.Second
)

// serveWrite applies the Limit rules and the event budget.
func (x *exchange) serveWrite(target collection) {
	info := x.newRequestInfo(target, target.writeVerb)
	defer info.flushUsage()
	if !info.writesLease() {
		release, rejection := x.gateway.limiters.acquire(&info)
		if rejection == nil {
			defer release()
			rejection = x.gateway.events.acquire(x.request.Context(), &info, x.request.ContentLength)
		}
		if rejection != nil {
			x.reject(&info, rejection)
			return
		}
	}
	defer func(start time.Time) {
		info.recordResponse(x.status, start)
		if info.usage.Requests > 0 {
			info.usage.Bytes = max(0, x.request.ContentLength)
		}
	}(time.Now())
	x.forward()
}

// sendWrite sends small writes over shared connections. A burst of them would otherwise cost the API server more in
// TLS handshakes than in work, before API Priority and Fairness can reject any.
func sendWrite(t transports, r *http.Request) (*http.Response, error) {
	if r.ContentLength < 0 || r.ContentLength > smallWrite {
		return t.requests.RoundTrip(r)
	}
	if r.Body != nil {
		body := make([]byte, r.ContentLength)
		if _, err := io.ReadFull(r.Body, body); err != nil {
			return nil, err
		}
		r = r.WithContext(r.Context())
		r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	return t.writes.RoundTrip(r)
}

// eventBudgets rate-limit writes of Events, a flood of which fills etcd's memory and quota. Events are the one resource
// whose clients tolerate lost writes. With the default list budget of 32Mi, the burst is 64Mi, and the rate is 512Ki a
// second for each user and 1Mi for all users together.
type eventBudgets struct {
	mu      sync.Mutex
	buckets *lru.Cache // *rate.Limiter by eventKey
}

type eventKey struct {
	user   string // empty for all together
	budget int64
}

func (e *eventBudgets) acquire(ctx context.Context, info *requestInfo, size int64) *rejection {
	if info.resource != "events" || info.match.Verb == rules.Delete || !info.budgeted() {
		return nil
	}
	if size < 0 {
		size = unknownEventCost
	}
	delay := e.reserve(info.usage.User, info.rules.ListBudget, max(size, minEventCost))
	if delay <= eventWait {
		info.usage.WaitSeconds = delay.Seconds()
		if sleep.For(ctx, delay) == nil {
			return nil
		}
	}
	return &rejection{"budget", "too many events are being written; the API gateway limits them", time.Second}
}

// reserve returns how long the event must wait. If that exceeds eventWait, it consumes no tokens.
func (e *eventBudgets) reserve(user string, budget, size int64) (delay time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := time.Now()
	var taken []*rate.Reservation
	for key, perSecond := range map[eventKey]int64{{user, budget}: budget / 64, {"", budget}: budget / 32} {
		cached, found := e.buckets.Get(key)
		if !found {
			cached = rate.NewLimiter(rate.Limit(max(perSecond, minEventCost)), int(2*min(budget, 1<<40)))
			e.buckets.Add(key, cached)
		}
		bucket := cached.(*rate.Limiter)
		r := bucket.ReserveN(now, min(int(size), bucket.Burst()))
		taken, delay = append(taken, r), max(delay, r.DelayFrom(now))
	}
	if delay > eventWait {
		for _, r := range taken {
			r.CancelAt(now)
		}
	}
	return delay
}
