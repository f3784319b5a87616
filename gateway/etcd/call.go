package etcd

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	// A large response gets a window of wideWindow bytes if one of wideWindowCount is free.
	wideWindow, wideWindowCount = 256 << 10, 8
	copyBufferSize              = 16 << 10
)

var (
	// errNotSent has the one text for which etcd's Go client also retries a write.
	errNotSent = status.Error(codes.Unavailable, "there is no connection available")
	// errReconnect makes clients resume their watches and keep-alives on a new stream.
	errReconnect = status.Error(codes.Unavailable, "etcd gateway: the routes have changed or the replica is stopping")

	copyBuffers = sync.Pool{New: func() any { return new([copyBufferSize]byte) }}
)

// call is one gRPC call of a client.
type call struct {
	*gateway
	client       *h2.Stream
	headers      h2.Headers
	method, user string
	counters     *methodMetrics

	// responding is held while a message is written to the client, and guards the other fields.
	responding sync.Mutex
	// started is true once headers have been sent, and torn while a message has been sent in part.
	started, torn bool
	// writes is true if repeating the call could repeat a write.
	writes bool
}

func (g *gateway) handle(client *h2.Stream, user string) {
	headers, _ := client.Headers() // A server's stream starts with them.
	c := &call{gateway: g, client: client, headers: headers, method: headers.Get(":path"), user: user}
	label, start := methodLabel(c.method), time.Now()
	c.counters = g.metrics.of(label)
	var trailers h2.Headers
	var err error
	switch {
	case !isCanonical(c.method) || !strings.HasPrefix(headers.Get("content-type"), "application/grpc"):
		_ = client.WriteHeaders(h2.Headers{{Name: ":status", Value: "415"}}, true) // The client may have gone.
		return
	case c.method == "/etcdserverpb.Watch/Watch":
		trailers, err = c.watch()
	case c.method == "/etcdserverpb.Lease/LeaseKeepAlive":
		trailers, err = c.keepAlive()
	default:
		trailers, err = c.request()
		c.counters.duration.Observe(time.Since(start).Seconds())
	}
	if code := c.finish(trailers, err); code == codes.OK {
		c.counters.ok.Inc()
	} else {
		g.metrics.requests.WithLabelValues(label, code.String()).Inc()
	}
}

// isCanonical rejects other spellings of a method, which some versions of etcd accept and no rule would match.
func isCanonical(method string) bool {
	return strings.HasPrefix(method, "/") && !strings.ContainsAny(method, "%?#")
}

// finish sends etcd's trailers or, after an error, the gateway's own. No other goroutine of the call is left.
func (c *call) finish(trailers h2.Headers, err error) codes.Code {
	if err != nil {
		trailers = wire.Trailers(c.statusOf(err))
	}
	switch {
	case c.torn && c.writes:
		c.client.Reset(http2.ErrCodeInternal)
	case c.torn: // Trailers cannot follow half a message. This code is the only one that clients take for Unavailable.
		c.client.Reset(http2.ErrCodeRefusedStream)
	default:
		// A response of only trailers has the fields of headers too.
		all := slices.DeleteFunc(trailers, func(f hpack.HeaderField) bool { return f.IsPseudo() || f.Name == "content-type" })
		if trailers = all; !c.started {
			all = slices.Concat(wire.ResponseHeaders, all)
		}
		_ = c.client.WriteHeaders(all, true) // The client may have gone.
	}
	return wire.Code(trailers)
}

func (c *call) statusOf(err error) *status.Status {
	if s, ok := status.FromError(err); ok {
		return s
	}
	switch {
	case c.client.Context().Err() != nil:
		return status.FromContextError(context.Canceled)
	case errors.Is(err, backend.ErrNoMember):
		c.client.Conn().Drain() // Another replica may reach etcd.
		return status.Convert(errNotSent)
	case errors.Is(err, h2.ErrRefused):
		return status.Convert(errNotSent)
	}
	if reset, ok := errors.AsType[http2.StreamError](err); ok && reset.Code == http2.ErrCodeCancel {
		return status.FromContextError(context.DeadlineExceeded) // That is when a gRPC server cancels a stream.
	}
	return status.New(codes.Unavailable, "etcd gateway: the request to etcd failed: "+err.Error())
}

// start sends the response's headers, unless some have been sent. The caller holds c.responding.
func (c *call) start(headers h2.Headers) error {
	if c.started || headers == nil {
		return nil
	}
	c.started = true
	return c.client.WriteHeaders(headers, false)
}

// respond sends a whole message.
func (c *call) respond(framed []byte) error {
	c.responding.Lock()
	defer c.responding.Unlock()
	if err := c.start(wire.ResponseHeaders); err != nil || c.torn {
		return errors.Join(err, h2.ErrClosed)
	}
	return c.client.Send(framed, false)
}

// relayHeaders waits for etcd's headers and forwards them.
func (c *call) relayHeaders(upstream *h2.Stream) error {
	headers, err := upstream.Headers()
	if err != nil {
		return err
	}
	c.responding.Lock()
	defer c.responding.Unlock()
	return c.start(headers)
}

// relay forwards etcd's response until it ends, and returns its trailers. forward takes each message.
func (c *call) relay(upstream *h2.Stream, forward func(wire.Prefix) error) (h2.Headers, error) {
	if err := c.relayHeaders(upstream); err != nil {
		return nil, err
	}
	for {
		prefix, err := wire.ReadPrefix(upstream)
		if errors.Is(err, io.EOF) {
			return upstream.Trailers(), nil
		}
		if err == nil {
			err = forward(prefix)
		}
		if err != nil {
			return nil, err
		}
	}
}

// copyMessage forwards one message in pieces, so that its size does not matter. inspect may be nil.
func (c *call) copyMessage(upstream *h2.Stream, prefix wire.Prefix, inspect func([]byte)) error {
	c.responding.Lock()
	defer c.responding.Unlock()
	if c.torn {
		return h2.ErrClosed
	}
	left, wide := prefix.Length(), false
	c.counters.responseBytes.Add(float64(left))
	buffer := copyBuffers.Get().(*[copyBufferSize]byte)
	defer copyBuffers.Put(buffer)
	defer func() { c.narrow(upstream, wide) }()
	for start := copy(buffer[:], prefix[:]); start > 0 || left > 0; start = 0 {
		wide = c.widen(upstream, left, wide)
		piece := buffer[start:min(start+left, len(buffer))]
		if _, err := io.ReadFull(upstream, piece); err != nil {
			return err
		}
		if inspect != nil {
			inspect(piece)
		}
		left -= len(piece)
		if err := c.client.Send(buffer[:start+len(piece)], false); err != nil {
			return err
		}
		c.torn = left > 0
	}
	return nil
}

// widen lets etcd send more of a large message ahead, if the call has or gets one of the wide windows.
func (c *call) widen(upstream *h2.Stream, left int, wide bool) bool {
	if !wide && left > h2.Window {
		select {
		case c.wideWindows <- struct{}{}:
			wide = true
		default:
		}
	}
	if wide {
		upstream.Expect(min(left, wideWindow))
	}
	return wide
}

func (c *call) narrow(upstream *h2.Stream, wide bool) {
	if wide {
		upstream.Expect(0)
		<-c.wideWindows
	}
}
