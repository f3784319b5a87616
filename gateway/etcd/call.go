package etcd

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	copyBufferSize = 32 << 10
	// A response that its client does not read holds about 100 KiB. To bound that memory, writes get a deadline of
	// stallTimeout while more than maxStalled of them are blocked.
	maxStalled, stallTimeout = 512, 2 * time.Second
)

var (
	// errNotSent must keep this exact text: it is the only error after which etcd's Go client retries a write.
	errNotSent = status.Error(codes.Unavailable, "there is no connection available")
	// errReconnect makes clients resume their watches and keep-alives on a new stream.
	errReconnect      = status.Error(codes.Unavailable, "etcd gateway: the routes have changed or the replica is stopping")
	errPartialMessage = errors.New("an earlier message was sent only in part")

	copyBuffers = sync.Pool{New: func() any { return new([copyBufferSize]byte) }}
)

// call is one gRPC call of a client.
type call struct {
	*gateway
	client   *http.Request
	writer   http.ResponseWriter
	control  *http.ResponseController
	caller   backend.Caller
	method   string
	counters *methodMetrics
	// json is the HTTP/JSON request that this call was translated from, or nil.
	json *http.Request
	// endless is true for watches and keep-alives. Their response never ends, so each message must be flushed.
	endless bool

	// writeMu is held while a message is written to the client, and guards started and partial.
	writeMu sync.Mutex
	// started is true once the response has begun. partial is true while only a part of a message has been sent.
	started, partial bool
}

func (g *gateway) serveGRPC(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost || !isCanonical(r.RequestURI) {
		w.WriteHeader(http.StatusUnsupportedMediaType)
		return
	}
	conn := connectionOf(r)
	c := &call{
		gateway: g, client: r, writer: w, control: http.NewResponseController(w), method: r.RequestURI,
		caller: backend.Caller{Headers: r.Header, User: conn.user(), Affinity: &conn.affinity}, json: g.json.originOf(r),
	}
	w.Header().Set("Content-Type", wire.ContentType)
	w.Header()["Date"] = nil
	label := methodLabel(c.method)
	c.counters = g.metrics.of(label)
	trailers, err := c.serve()
	if err != nil {
		trailers = wire.Trailers(c.statusOf(err))
	}
	if code := wire.Code(trailers); code == codes.OK {
		c.counters.ok.Inc()
	} else {
		g.metrics.requests.WithLabelValues(label, code.String()).Inc()
	}
	c.writeTrailers(trailers)
}

func (c *call) serve() (http.Header, error) {
	switch c.method {
	case "/etcdserverpb.Watch/Watch":
		return c.watch()
	case "/etcdserverpb.Lease/LeaseKeepAlive":
		return c.keepAlive()
	}
	defer func(start time.Time) { c.counters.duration.Observe(time.Since(start).Seconds()) }(time.Now())
	return c.serveSingleRequest()
}

// isCanonical is false for other spellings of a method, which some versions of etcd accept and no rule would match.
func isCanonical(method string) bool {
	return strings.HasPrefix(method, "/") && !strings.ContainsAny(method, "%?#")
}

// writeTrailers sends the trailers. All other goroutines of the call must have ended.
func (c *call) writeTrailers(trailers http.Header) {
	switch {
	case c.partial: // Trailers cannot follow half a message.
		panic(http.ErrAbortHandler)
	case !c.started:
		maps.Copy(c.writer.Header(), trailers)
	default:
		for name, values := range trailers {
			c.writer.Header()[http.TrailerPrefix+name] = values
		}
	}
}

func (c *call) statusOf(err error) *status.Status {
	if s, ok := status.FromError(err); ok {
		return s
	}
	switch {
	case c.client.Context().Err() != nil:
		return status.FromContextError(context.Canceled)
	case errors.Is(err, backend.ErrNoMember):
		c.writer.Header().Set("Connection", "close") // Send GOAWAY, since another replica may reach etcd.
		return status.Convert(errNotSent)
	case errors.Is(err, backend.ErrNotSent):
		return status.Convert(errNotSent)
	}
	if reset, ok := errors.AsType[http2.StreamError](err); ok && reset.Code == http2.ErrCodeCancel {
		return status.FromContextError(context.DeadlineExceeded) // A gRPC server cancels a stream at its deadline.
	}
	return status.New(codes.Unavailable, "etcd gateway: the request to etcd failed: "+err.Error())
}

// write sends a piece of a message. The caller holds c.writeMu.
func (c *call) write(piece []byte, last bool) error {
	defer c.writing.Add(-1)
	if c.writing.Add(1) > maxStalled {
		_ = c.control.SetWriteDeadline(time.Now().Add(stallTimeout)) // An HTTP/2 stream supports it.
		defer func() { _ = c.control.SetWriteDeadline(time.Time{}) }()
	}
	c.started, c.partial = true, !last
	_, err := c.writer.Write(piece)
	if err == nil && last && c.endless {
		err = c.control.Flush()
	}
	return err
}

// respond sends a whole message.
func (c *call) respond(framed []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if c.partial {
		return errPartialMessage
	}
	return c.write(framed, true)
}

// relay passes each message of etcd's response to forward, and returns the response's trailers.
func relay(response *http.Response, forward func(io.Reader, wire.Prefix) error) (http.Header, error) {
	for {
		prefix, err := wire.ReadPrefix(response.Body)
		if errors.Is(err, io.EOF) {
			return wire.TrailersOf(response)
		}
		if err == nil {
			err = forward(response.Body, prefix)
		}
		if err != nil {
			return nil, err
		}
	}
}

// copyMessage forwards one message in pieces, so that its size does not matter. inspect may be nil.
func (c *call) copyMessage(upstream io.Reader, prefix wire.Prefix, inspect func([]byte)) error {
	left := prefix.Length()
	if err := c.reserveForJSON(left); err != nil {
		return err
	}
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if c.partial {
		return errPartialMessage
	}
	c.counters.responseBytes.Add(float64(left))
	buffer := copyBuffers.Get().(*[copyBufferSize]byte)
	for start := copy(buffer[:], prefix[:]); start > 0 || left > 0; start = 0 {
		piece := buffer[start:min(start+left, len(buffer))]
		if _, err := io.ReadFull(upstream, piece); err != nil {
			return err
		}
		if inspect != nil {
			inspect(piece)
		}
		left -= len(piece)
		if err := c.write(buffer[:start+len(piece)], left == 0); err != nil {
			return err // The server may still refer to the buffer.
		}
	}
	copyBuffers.Put(buffer)
	return nil
}
