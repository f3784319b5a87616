package apiserver

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
	"github.com/metapilot/metapilot/internal/gatewayapi"
	"github.com/metapilot/metapilot/internal/listcost"
)

// list is a list request: who makes it, and what it has cost.
type list struct {
	collection
	gateway *Gateway
	rules   *rules.Set
	match   rules.Request
	// principal owns the request's limits: a verified user, or else the hash of a token. No client can choose another's.
	principal string
	usage     listcost.Usage
	status    int
	body      *meteredBody // nil until there is a response
}

func (x *exchange) newList(target collection) *list {
	l := &list{collection: target, gateway: x.gateway}
	l.match = rules.Request{Resource: target.resource, UserAgent: x.request.UserAgent()}
	switch token := bearerToken(x.request); {
	case x.identity != nil:
		l.match.User = x.identity.user
	case token != "":
		l.principal, l.match.User = x.gateway.tokens.lookup(token)
	default:
		l.match.User = "system:anonymous"
	}
	l.rules, l.match.Now, l.principal = x.gateway.rules.Current(), time.Now(), cmp.Or(l.match.User, l.principal)
	l.usage.Key = listcost.NewKey(cmp.Or(l.match.User, listcost.Unverified), l.match.UserAgent, target.resource)
	return l
}

// serveList applies the Limit rules and then the list budget, and accounts for the request.
func (x *exchange) serveList(target collection) {
	g, l := x.gateway, x.newList(target)
	x.list = l
	defer func() { g.usage.Add(time.Now(), l.usage) }()

	release, rejection := g.limiters.acquire(l)
	if rejection != nil {
		x.reject(rejection)
		return
	}
	defer release()
	if l.rules.ListBudget > 0 && !gatewayapi.IsSystemUser(l.match.User) {
		done, rejection := g.budgets.acquire(x.request.Context(), l.budgetKey(), l.rules.ListBudget)
		l.usage.WaitSeconds = time.Since(l.match.Now).Seconds()
		g.metrics.budgetWait.Add(l.usage.WaitSeconds)
		if rejection != nil {
			x.reject(rejection)
			return
		}
		defer func() { done(l.completeSize()) }()
	}
	defer l.account(time.Now()) // also when the client goes away, which ends the handler with a panic
	x.forward()
}

// rejection is why a list gets 429.
type rejection struct {
	reason, message string
	retryAfter      time.Duration
}

func (x *exchange) reject(r *rejection) {
	x.list.usage.Rejected = 1
	x.gateway.metrics.rejected.WithLabelValues(r.reason).Inc()
	writeStatus(x.writer, http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests,
		r.message+"; use a watch or an informer instead of repeated lists", r.retryAfter)
}

func (l *list) account(start time.Time) {
	if l.status == http.StatusTooManyRequests {
		l.usage.Rejected, l.usage.Rewritable, l.usage.Rewritten = 1, 0, 0
		return
	}
	l.usage.Requests, l.usage.Seconds = 1, time.Since(start).Seconds()
	if l.continues() {
		l.usage.Pages = 1
	}
	if l.body != nil {
		l.usage.Bytes = l.body.size()
	}
}

// completeSize is the size of a successful response that was read to its end, or else 0.
func (l *list) completeSize() int64 {
	if l.status != http.StatusOK || !l.body.complete {
		return 0
	}
	return l.body.size()
}

func (l *list) roundTrip(t http.RoundTripper, r *http.Request) (*http.Response, error) {
	response, err := l.sendWithRules(t, r)
	if err != nil || response.StatusCode == http.StatusSwitchingProtocols {
		return response, err
	}
	l.status = response.StatusCode
	l.body = &meteredBody{ReadCloser: response.Body, gzipped: response.Header.Get("Content-Encoding") == "gzip"}
	response.Body = l.body
	return response, nil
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
