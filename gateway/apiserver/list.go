package apiserver

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// abandonedWait is how long a list runs on after its client has disconnected. It is the API server's request timeout.
const abandonedWait = time.Minute

// list is a list request, or the initial events of a watch.
type list struct {
	requestInfo
	isInitialEvents bool         // true for the initial events of a watch
	reservation     *reservation // nil if no budget applies
	status          int
	responded       time.Time
	body            *meteredBody // nil until there is a response
	// end releases the list's limits and counts it. It may be called repeatedly, and from any goroutine.
	end func()
}

func (x *exchange) serveList(target collection) {
	if x.admitList(&list{requestInfo: x.newRequestInfo(target, rules.List)}) {
		defer x.list.end() // also when the client goes away, which ends the handler with a panic
		x.forward()
	}
}

// admitList applies the Limit rules and then the budgets. If it returns true, the caller must call l.end.
func (x *exchange) admitList(l *list) bool {
	g := x.gateway
	release, rejection := g.limiters.acquire(&l.requestInfo)
	if rejection == nil && l.budgeted() {
		rejection = x.awaitBudget(l)
		if rejection != nil {
			release()
		}
	}
	if rejection != nil {
		x.reject(&l.requestInfo, rejection)
		l.flushUsage()
		return false
	}
	start, disconnected := time.Now(), make(chan time.Time, 1)
	stop := context.AfterFunc(x.request.Context(), func() { disconnected <- time.Now() })
	x.list, l.end = l, sync.OnceFunc(func() {
		var disconnectedAt time.Time // when the client disconnected, if the list was incomplete then
		// Ignore the disconnect of a watch without sendInitialEvents: it may have received all its initial events.
		if !stop() && (l.body == nil || !l.body.complete && (!l.isInitialEvents || l.marksInitialEvents())) {
			disconnectedAt = <-disconnected
		}
		if l.reservation != nil {
			g.budgets.release(l.reservation, l.measuredCost(), disconnectedAt)
		}
		release()
		l.count(start)
	})
	return true
}

func (x *exchange) awaitBudget(l *list) *rejection {
	// Unverified tokens share one budget. Otherwise every invalid token would get a queue of its own.
	l.reservation = &reservation{listShape: l.shape(x.request), principal: l.usage.User, budget: l.rules.ListBudget}
	l.reservation.abort = func() {
		x.gateway.metrics.rejected.WithLabelValues("budget").Inc()
		x.gateway.logRarely("Ended a list whose client reads slowly, because others wait", "user", l.reservation.principal)
		_ = http.NewResponseController(x.writer).SetWriteDeadline(time.Unix(1, 0)) // A past deadline fails the write.
	}
	if timeout, err := time.ParseDuration(l.query.Get("timeout")); err == nil && timeout > 0 {
		l.reservation.timeout = timeout
	}
	rejection := x.gateway.budgets.acquire(x.request.Context(), l.reservation)
	l.usage.WaitSeconds = time.Since(l.match.Now).Seconds()
	x.gateway.metrics.budgetWait.Add(l.usage.WaitSeconds)
	return rejection
}

func (l *list) count(start time.Time) {
	l.recordResponse(l.status, start)
	if l.usage.Requests > 0 && l.continues() {
		l.usage.Pages = 1
	}
	if l.usage.Requests > 0 && l.body != nil {
		l.usage.Bytes = l.body.size()
	}
	l.flushUsage()
}

// roundTrip sends the list. A list that holds a budget is not canceled when its client disconnects: etcd does the work
// either way, and the client's retry must not run concurrently with it.
func (l *list) roundTrip(t http.RoundTripper, r *http.Request) (*http.Response, error) {
	if client := r.Context(); l.reservation != nil {
		ctx, cancel := context.WithCancel(context.WithoutCancel(client))
		stop := context.AfterFunc(client, func() { time.AfterFunc(abandonedWait, cancel) })
		defer func() { // Once the response has begun, a disconnect cancels it at once.
			stop()
			context.AfterFunc(client, cancel)
		}()
		r = r.WithContext(ctx)
	}
	response, err := l.sendWithRules(t, r)
	if err == nil && response.StatusCode != http.StatusSwitchingProtocols {
		l.meter(response)
		response.Body = l.body
	}
	return response, err
}

func (l *list) meter(response *http.Response) {
	l.status, l.responded = response.StatusCode, time.Now()
	if c, budgets := l.reservation, l.gateway.budgets; c != nil {
		response.Body = newTimedBody(response.Body, func() { budgets.releaseScanCost(c) }, func() { budgets.markSlowReader(c) })
	}
	l.body = &meteredBody{ReadCloser: response.Body, gzipped: response.Header.Get("Content-Encoding") == "gzip"}
}

// meteredBody measures a response without decompressing it.
type meteredBody struct {
	io.ReadCloser
	gzipped, complete bool
	bytes             int64
	tail              [4]byte // the last bytes read, for gzip's trailer
}

func (b *meteredBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	for _, c := range p[max(0, n-len(b.tail)):n] {
		b.tail = [4]byte{b.tail[1], b.tail[2], b.tail[3], c}
	}
	b.bytes, b.complete = b.bytes+int64(n), errors.Is(err, io.EOF)
	return n, err
}

// size returns the uncompressed size, which determines the API server's memory use. gzip stores it in its trailer.
func (b *meteredBody) size() int64 {
	if b.gzipped && b.complete {
		return max(b.bytes, int64(binary.LittleEndian.Uint32(b.tail[:])))
	}
	return b.bytes
}
