package apiserver

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

const (
	defaultMaxResponseMiB = 16
	// sizeCheckTTL is how long the gateway remembers that a list exceeded, or fitted, the rule's maxResponseMiB.
	sizeCheckTTL = time.Minute
	// smallResponse is the size below which the measured response is kept, and not requested again.
	smallResponse = 64 << 10
)

var errTooLarge = errors.New("the response exceeds maxResponseMiB")

// oversizeKey identifies lists that were too large. It covers similar lists, since needless pagination is harmless.
type oversizeKey struct {
	family
	principal string
	rule      *rules.Rule
}

// fitKey identifies a list that was small enough. It covers only identical requests.
type fitKey struct {
	request [sha256.Size]byte
	rule    *rules.Rule
}

func recordSizeCheck(cache *lru.Cache, key any) { cache.Add(key, time.Now().Add(sizeCheckTTL)) }

func hasSizeCheck(cache *lru.Cache, key any) bool {
	until, found := cache.Get(key)
	return found && time.Now().Before(until.(time.Time))
}

// skipLimit serves a paginated list whole from the watch cache, unless it exceeds the rule's bound.
func (l *list) skipLimit(t http.RoundTripper, r *http.Request, rule *rules.Rule) (*http.Response, error) {
	g := l.gateway
	if key := (oversizeKey{l.shape(r).family, l.principal, rule}); !hasSizeCheck(g.oversized, key) {
		response, err := l.fetchWhole(t, r, rule)
		if err == nil {
			g.metrics.resetLimit.Inc()
			l.markRewritten(response, rule, "ignored the limit and set resourceVersion=0, so this list may be stale")
			return response, nil
		}
		if errors.Is(err, errTooLarge) {
			recordSizeCheck(g.oversized, key)
		}
		g.logRarely("SkipLimit fell back to pagination", "rule", rule.ID(), "resource", l.usage.Resource, "error", err)
	}
	g.metrics.skipLimitFallbacks.Inc()
	return t.RoundTrip(r)
}

// fetchWhole streams the whole list. Its size is known only at its end, so a list that has not been measured recently
// is first read and discarded. Nothing is written to disk, because a list may hold Secrets.
func (l *list) fetchWhole(t http.RoundTripper, r *http.Request, rule *rules.Rule) (*http.Response, error) {
	g, bound := l.gateway, int64(cmp.Or(rule.MaxResponseMiB, defaultMaxResponseMiB))<<20
	whole := l.fromCache(r)
	whole.Header.Del("Accept-Encoding") // the bound is on the uncompressed size
	key := fitKey{sha256.Sum256([]byte(whole.URL.RequestURI() + " " + whole.Header.Get("Accept"))), rule}
	if !hasSizeCheck(g.fitting, key) {
		if !l.hasSelector() && l.estimateSize(t, r) > bound {
			return nil, errTooLarge
		}
		small, size, err := measure(t, whole, bound)
		if small != nil || err != nil {
			return small, err
		}
		if size <= bound/2 { // It could double before it hits the bound.
			recordSizeCheck(g.fitting, key)
		}
	}
	response, err := t.RoundTrip(whole)
	if err != nil {
		return nil, err
	}
	response.Body = &boundedBody{ReadCloser: response.Body, left: bound, exceeded: func() {
		g.fitting.Remove(key)
		recordSizeCheck(g.oversized, oversizeKey{l.shape(r).family, l.principal, rule})
		g.logRarely("SkipLimit aborted a list that has outgrown its bound", "rule", rule.ID(), "resource", l.usage.Resource)
	}}
	return response, nil
}

// measure returns the size of a response of at most bound bytes, and also the response if it is small.
func measure(t http.RoundTripper, r *http.Request, bound int64) (small *http.Response, size int64, err error) {
	response, err := t.RoundTrip(r)
	if err != nil {
		return nil, 0, err
	}
	body := response.Body
	defer body.Close()
	head, err := io.ReadAll(io.LimitReader(body, smallResponse))
	if err != nil {
		return nil, 0, err
	}
	size = int64(len(head))
	if size < smallResponse {
		kept := *response
		kept.Body = io.NopCloser(bytes.NewReader(head))
		return &kept, size, nil
	}
	rest, err := io.Copy(io.Discard, io.LimitReader(body, bound-size+1))
	size += rest
	if size > bound {
		err = errTooLarge
	}
	return nil, size, err
}

// estimateSize extrapolates from the first object, so that the API server never encodes a huge list only for it to be
// discarded. The request is the client's own with limit=1. The result is 0 if unknown.
func (l *list) estimateSize(t http.RoundTripper, r *http.Request) int64 {
	r = r.Clone(r.Context())
	r.URL.RawQuery = "limit=1"
	r.Header.Set("Accept", "application/json")
	r.Header.Del("Accept-Encoding")
	response, err := t.RoundTrip(r)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	var page struct {
		Metadata struct{ RemainingItemCount int64 }
		Items    []json.RawMessage
	}
	if json.NewDecoder(io.LimitReader(response.Body, maxOwnResponse)).Decode(&page) != nil || len(page.Items) == 0 {
		return 0
	}
	return (page.Metadata.RemainingItemCount + 1) * int64(len(page.Items[0]))
}

// boundedBody returns an error once the body exceeds a size. The proxy then aborts the response, so the client cannot
// mistake it for a complete list.
type boundedBody struct {
	io.ReadCloser
	left     int64
	exceeded func()
}

func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	if b.left < 0 {
		b.exceeded()
		return 0, errTooLarge
	}
	return n, err
}
