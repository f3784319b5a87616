package tenantaccess

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"time"
)

// A tenant's admin decides what its API returns, so every connection is bounded.
const (
	// maxResponseBytes exceeds the size of any stored object. A response above smallResponseBytes must first acquire
	// a slot of the largeResponses semaphore.
	maxResponseBytes, smallResponseBytes = 4 << 20, 256 << 10
	maxHeaderBytes                       = 256 << 10
	// A connection may make maxRequests, and read maxTotalBytes. Bulk multiplies both by bulkFactor.
	maxRequests, maxTotalBytes, bulkFactor = 2000, 128 << 20, 16
	requestTimeout                         = time.Minute
	// A slot is held for at most slotTimeout while its response arrives, and for decodeTime after that.
	slotTimeout, decodeTime = 10 * time.Second, time.Second
)

// ErrExceeded means that a connection to a tenant exceeded a size or request limit. Use errors.Is.
var ErrExceeded = errors.New("the tenant exceeds a limit of the master-operator")

var errResponseTooLarge = fmt.Errorf("%w: a response is larger than %d MiB", ErrExceeded, maxResponseBytes>>20)

// largeResponses is a semaphore that limits how many large responses are in memory, across all tenants.
var largeResponses = make(chan struct{}, 2)

// boundedTransport is an http.RoundTripper that enforces the limits for one connection.
type boundedTransport struct {
	next            *http.Transport
	factor          int64
	requests, bytes atomic.Int64

	mu sync.Mutex
	// decoding has the functions that release the slots of responses that have been read.
	decoding []func()
}

func (b *boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	b.releaseSlots() // A new request means that the caller has decoded the earlier responses.
	if limit := maxRequests * b.factor; b.requests.Add(1) > limit {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, fmt.Errorf("%w: it takes more than %d requests", ErrExceeded, limit)
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	response, err := b.send(r.WithContext(ctx))
	if err != nil {
		cancel()
		return nil, err
	}
	body := &boundedBody{ReadCloser: response.Body, connection: b, done: ctx.Done(), cancel: cancel}
	body.streamed = r.URL.Path == "/metrics" && response.StatusCode == http.StatusOK
	response.Body = body
	return response, nil
}

// send names DNS in the error of a request that fails for it. Otherwise a timeout would read like a slow tenant, and a
// failed lookup would have a source port that changes the tenant's status with every probe.
func (b *boundedTransport) send(r *http.Request) (*http.Response, error) {
	var resolving atomic.Bool
	response, err := b.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
		DNSStart: func(httptrace.DNSStartInfo) { resolving.Store(true) },
		DNSDone:  func(httptrace.DNSDoneInfo) { resolving.Store(false) },
	})))
	switch lookup, failed := errors.AsType[*net.DNSError](err); {
	case failed && lookup.IsNotFound:
		return nil, fmt.Errorf("the meta cluster's DNS has no name %s", r.URL.Hostname())
	case failed:
		return nil, fmt.Errorf("the meta cluster's DNS fails to resolve %s", r.URL.Hostname())
	case err != nil && resolving.Load():
		return nil, fmt.Errorf("the meta cluster's DNS does not respond: %w", err)
	}
	return response, err
}

func (b *boundedTransport) releaseSlots() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, release := range b.decoding {
		release()
	}
	b.decoding = nil
}

// boundedBody counts a response after decompression.
type boundedBody struct {
	io.ReadCloser
	connection *boundedTransport
	done       <-chan struct{}
	cancel     context.CancelFunc
	// streamed is true for a response whose readers do not hold it whole.
	streamed bool
	bytes    int64
	hasSlot  atomic.Bool // A watch is closed by another goroutine than its reader.
}

func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	wasSmall := b.bytes <= smallResponseBytes
	b.bytes += int64(n)
	switch limit := maxTotalBytes * b.connection.factor; {
	case b.connection.bytes.Add(int64(n)) > limit:
		return 0, fmt.Errorf("%w: it takes more than %d MiB of responses", ErrExceeded, limit>>20)
	case b.streamed: // It is never in memory at once, so only the total is limited.
	case b.bytes > maxResponseBytes:
		return 0, errResponseTooLarge
	case wasSmall && b.bytes > smallResponseBytes && !b.acquireSlot():
		return 0, errors.New("timed out while other large responses were being read")
	}
	return n, err
}

func (b *boundedBody) acquireSlot() bool {
	select {
	case largeResponses <- struct{}{}:
	case <-b.done:
		return false
	}
	b.hasSlot.Store(true)
	time.AfterFunc(slotTimeout, func() { b.Close() })
	return true
}

func (b *boundedBody) Close() error {
	defer b.cancel()
	if b.hasSlot.Swap(false) {
		release := sync.OnceFunc(func() { <-largeResponses })
		time.AfterFunc(decodeTime, release)
		b.connection.mu.Lock()
		b.connection.decoding = append(b.connection.decoding, release)
		b.connection.mu.Unlock()
	}
	return b.ReadCloser.Close()
}
