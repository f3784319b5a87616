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

// abandonedWait is the API server's request timeout.
const abandonedWait = time.Minute

// list is a list request, or the initial events of a watch.
type list struct {
	account
	streams   bool   // it is part of a watch
	claim     *claim // nil if no budget applies
	status    int
	responded time.Time
	body      *meteredBody // nil until there is a response
	// end releases the list's limits and counts it. It may be called repeatedly, and from any goroutine.
	end func()
}

func (x *exchange) serveList(target collection) {
	if x.admitList(&list{account: x.newAccount(target, rules.List)}) {
		defer x.list.end() // also when the client goes away, which ends the handler with a panic
		x.forward()
	}
}

// admitList applies the Limit rules and then the budgets. If they admit the list, the caller ends it.
func (x *exchange) admitList(l *list) bool {
	g := x.gateway
	release, rejection := g.limiters.acquire(&l.account)
	if rejection == nil && l.budgeted() {
		rejection = x.awaitBudget(l)
		if rejection != nil {
			release()
		}
	}
	if rejection != nil {
		x.reject(&l.account, rejection)
		l.record()
		return false
	}
	start, left := time.Now(), make(chan time.Time, 1)
	stop := context.AfterFunc(x.request.Context(), func() { left <- time.Now() })
	x.list, l.end = l, sync.OnceFunc(func() {
		var gaveUp time.Time
		// A client may have all that it wants from a watch whose initial events have no marked end.
		if !stop() && (l.body == nil || !l.body.complete && (!l.streams || l.marksInitialEvents())) {
			gaveUp = <-left
		}
		if l.claim != nil {
			g.budgets.finish(l.claim, l.measuredCost(), gaveUp)
		}
		release()
		l.count(start)
	})
	return true
}

func (x *exchange) awaitBudget(l *list) *rejection {
	// Tokens that are not verified share one budget, or each invalid one would get a turn of its own.
	l.claim = &claim{listShape: l.shape(x.request), principal: l.usage.User, budget: l.rules.ListBudget}
	l.claim.cutOff = func() {
		x.gateway.metrics.rejected.WithLabelValues("budget").Inc()
		x.gateway.logRarely("Ended a list whose client reads slowly, because others wait", "user", l.claim.principal)
		_ = http.NewResponseController(x.writer).SetWriteDeadline(time.Unix(1, 0)) // Both protocols support it.
	}
	if timeout, err := time.ParseDuration(l.query.Get("timeout")); err == nil && timeout > 0 {
		l.claim.timeout = timeout
	}
	rejection := x.gateway.budgets.acquire(x.request.Context(), l.claim)
	l.usage.WaitSeconds = time.Since(l.match.Now).Seconds()
	x.gateway.metrics.budgetWait.Add(l.usage.WaitSeconds)
	return rejection
}

func (l *list) count(start time.Time) {
	l.served(l.status, start)
	if l.usage.Requests > 0 && l.continues() {
		l.usage.Pages = 1
	}
	if l.usage.Requests > 0 && l.body != nil {
		l.usage.Bytes = l.body.size()
	}
	l.record()
}

// roundTrip waits for the response to a list with a budget even if its client leaves: etcd does the work either way,
// and the client's retry must not run beside it.
func (l *list) roundTrip(t http.RoundTripper, r *http.Request) (*http.Response, error) {
	if client := r.Context(); l.claim != nil {
		ctx, cancel := context.WithCancel(context.WithoutCancel(client))
		stop := context.AfterFunc(client, func() { time.AfterFunc(abandonedWait, cancel) })
		defer func() {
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
	if c, budgets := l.claim, l.gateway.budgets; c != nil {
		response.Body = newTimedBody(response.Body, func() { budgets.scanned(c) }, func() { budgets.readsSlowly(c) })
	}
	l.body = &meteredBody{ReadCloser: response.Body, gzipped: response.Header.Get("Content-Encoding") == "gzip"}
}

// meteredBody measures a response without decompressing it.
type meteredBody struct {
	io.ReadCloser
	gzipped, complete bool
	bytes             int64
	tail              [4]byte
}

func (b *meteredBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	for _, c := range p[max(0, n-len(b.tail)):n] {
		b.tail = [4]byte{b.tail[1], b.tail[2], b.tail[3], c}
	}
	b.bytes, b.complete = b.bytes+int64(n), errors.Is(err, io.EOF)
	return n, err
}

// size is the uncompressed size, which is what costs the API server memory. A gzip stream ends with it.
func (b *meteredBody) size() int64 {
	if b.gzipped && b.complete {
		return max(b.bytes, int64(binary.LittleEndian.Uint32(b.tail[:])))
	}
	return b.bytes
}
