package apiserver

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

const (
	defaultMaxResponseMiB = 16
	// oversizeValid is how long lists like one that exceeded the bound are paginated without another attempt.
	oversizeValid = time.Minute
	// spoolInMemory is the size up to which a response needs no temporary file.
	spoolInMemory = 64 << 10
	maxSpools     = 32
)

var errTooLarge = errors.New("the response exceeds maxResponseMiB")

// skipLimit serves a paginated list whole from the watch cache, unless it exceeds the rule's bound. The size is known
// only at the end, so this is the one response that is spooled instead of streamed.
func (l *list) skipLimit(t http.RoundTripper, r *http.Request, rule *rules.Rule) (*http.Response, error) {
	g := l.gateway
	bound := int64(cmp.Or(rule.MaxResponseMiB, defaultMaxResponseMiB)) << 20
	key := oversizeKey{l.budgetKey(), rule}
	if until, found := g.oversized.Get(key); !found || time.Now().After(until.(time.Time)) {
		response, err := l.fetchWhole(t, r, bound)
		if err == nil {
			g.metrics.resetLimit.Inc()
			l.markRewritten(response, rule, "ignored the limit and set resourceVersion=0, so this list may be stale")
			return response, nil
		}
		if errors.Is(err, errTooLarge) {
			g.oversized.Add(key, time.Now().Add(oversizeValid))
		}
		g.logRarely("SkipLimit fell back to pagination", "rule", rule.ID(), "resource", l.usage.Resource, "error", err)
	}
	g.metrics.skipLimitFallbacks.Inc()
	return t.RoundTrip(r)
}

type oversizeKey struct {
	budgetKey
	rule *rules.Rule
}

func (l *list) fetchWhole(t http.RoundTripper, r *http.Request, bound int64) (*http.Response, error) {
	if !l.hasSelector() && l.estimateSize(t, r) > bound {
		return nil, errTooLarge
	}
	r = l.fromCache(r)
	r.Header.Del("Accept-Encoding") // the bound is on the uncompressed size
	response, err := t.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	spooled := *response
	spooled.Body, err = l.gateway.spool(r.Context(), response.Body, bound)
	return &spooled, err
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

// spool reads a body of at most bound bytes to its end.
func (g *Gateway) spool(ctx context.Context, body io.Reader, bound int64) (io.ReadCloser, error) {
	head, err := io.ReadAll(io.LimitReader(body, spoolInMemory))
	if err != nil || len(head) < spoolInMemory {
		return io.NopCloser(bytes.NewReader(head)), err
	}
	file, err := g.newSpoolFile(ctx)
	if err != nil {
		return nil, err
	}
	size, err := io.Copy(file, io.LimitReader(io.MultiReader(bytes.NewReader(head), body), bound+1))
	if size > bound {
		err = errTooLarge
	}
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// spoolFile is an unlinked temporary file that holds one of the gateway's spool slots.
type spoolFile struct {
	*os.File
	slots chan struct{}
}

func (g *Gateway) newSpoolFile(ctx context.Context) (*spoolFile, error) {
	select {
	case g.spoolSlots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(time.Second):
		return nil, errors.New("too many responses are being spooled")
	}
	file, err := os.CreateTemp("", "api-gateway-")
	if err != nil {
		<-g.spoolSlots
		return nil, err
	}
	spool := &spoolFile{file, g.spoolSlots}
	if err := os.Remove(file.Name()); err != nil {
		spool.Close()
		return nil, err
	}
	return spool, nil
}

func (f *spoolFile) Close() error {
	err := f.File.Close()
	if !errors.Is(err, os.ErrClosed) {
		<-f.slots
	}
	return err
}
