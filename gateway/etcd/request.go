package etcd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/qos"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	// maxRequestBytes covers the largest --max-request-bytes that etcd recommends, with its overhead.
	maxRequestBytes = 10<<20 + 512<<10
	// requestBudget bounds the bytes of all requests that are larger than smallMessage and are in no queue.
	requestBudget, smallMessage = 12 << 20, 64 << 10
	// transferTimeout is how long a client may hold memory that others wait for, to send or read a large message.
	transferTimeout = 30 * time.Second
	// abandonedWait is how long a read whose client has left keeps its slot, unless etcd responds sooner.
	abandonedWait = 10 * time.Second
	// maxAttempts bounds the members that are tried for a request that is safe to repeat.
	maxAttempts = 3
	// maxListBytes bounds a member list, which is the one response that is rewritten.
	maxListBytes = 1 << 20
)

// exchange is a call with a single request message.
type exchange struct {
	*call
	framed []byte
	parsed *wire.Request
	ticket *qos.Ticket
	cost   qos.Cost
	// returned counts the keys in all messages of the response.
	returned int64
	// sent is true once etcd may have received the request.
	sent bool
	// writes is true if repeating the call could repeat a write.
	writes bool
}

// serveSingleRequest handles every method except Watch and LeaseKeepAlive, whose clients send a stream of requests.
func (c *call) serveSingleRequest() (trailers http.Header, err error) {
	ctx, e := c.client.Context(), &exchange{call: c}
	if err := e.read(ctx); err != nil {
		return nil, err
	}
	defer e.parsed.Memory.Release()
	e.writes = e.parsed.Kinds&wire.Writes != 0
	// Wait out any pause for a migration (a fence) first, so that a paused request holds no QoS concurrency slot.
	if err := c.router.AwaitFences(ctx, e.parsed); err != nil {
		return nil, err
	}
	target, err := c.router.Table().Resolve(e.parsed)
	if err != nil {
		return nil, err
	}
	if e.ticket, err = c.limiter.Admit(ctx, e.parsed, target.Cluster.QuotaUsed); err != nil {
		return nil, err
	}
	if e.writes {
		trailers, err = e.forwardWrite(ctx)
	} else {
		trailers, err = e.forwardRead(ctx)
	}
	// A response that the client has abandoned still shows the request's cost.
	if e.cost.Bytes > 0 {
		e.ticket.Done(&e.cost)
	} else {
		e.ticket.Done(nil)
	}
	return trailers, err
}

// read reads and parses the request. The caller releases its memory.
func (e *exchange) read(ctx context.Context) error {
	deadline := wire.Deadline(e.client.Header)
	prefix, err := wire.ReadPrefix(e.client.Body)
	if err != nil {
		return status.Error(codes.InvalidArgument, "etcd gateway: the request has no message")
	}
	if err := prefix.Check(maxRequestBytes); err != nil {
		return err
	}
	var memory *wire.Memory
	if size := prefix.Length(); size > smallMessage {
		if memory, err = wire.Reserve(ctx, e.requestBytes, size); err != nil {
			return err
		}
		_ = e.control.SetReadDeadline(time.Now().Add(transferTimeout)) // An HTTP/2 stream supports it.
	}
	if e.framed, err = prefix.ReadRest(e.client.Body); err == nil {
		e.parsed, err = wire.Parse(e.method, e.framed[wire.PrefixSize:])
	}
	if err != nil {
		memory.Release()
		return status.Error(codes.InvalidArgument, "etcd gateway: "+err.Error())
	}
	e.parsed.Deadline, e.parsed.Memory = deadline, memory
	return nil
}

func (e *exchange) forwardWrite(ctx context.Context) (http.Header, error) {
	table, err := e.router.BeginWrite(ctx, e.parsed)
	if err != nil {
		return nil, err
	}
	trailers, err := e.forward(ctx, table)
	e.router.EndWrite(e.parsed, !e.sent || e.cost.Bytes > 0 || err == nil && definite(wire.Code(trailers)))
	return trailers, err
}

// forwardRead forwards a request that changes no key.
func (e *exchange) forwardRead(ctx context.Context) (http.Header, error) {
	if err := e.router.AwaitFences(ctx, e.parsed); err != nil { // A fence may have been added during throttling.
		return nil, err
	}
	if e.ticket.HoldsSlot() { // Keep the slot after a disconnect, because etcd is still working on the request.
		var cancel func()
		ctx, cancel = withDelayedCancel(ctx, abandonedWait)
		defer cancel()
	}
	table := e.router.Table()
	trailers, err := e.forward(ctx, table)
	if e.method == compactMethod && err == nil && wire.Code(trailers) == codes.OK {
		e.compactOthers(ctx, table)
	}
	return trailers, err
}

// withDelayedCancel returns a context that is canceled some time after its parent.
func withDelayedCancel(parent context.Context, by time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() { time.AfterFunc(by, cancel) })
	return ctx, func() {
		stop()
		cancel()
	}
}

// definite reports whether a status code proves that etcd has either applied or rejected a write.
func definite(code codes.Code) bool {
	return code != codes.Canceled && code != codes.Unknown && code != codes.DeadlineExceeded &&
		code != codes.Internal && code != codes.Unavailable
}

func (e *exchange) forward(ctx context.Context, table *routing.Table) (http.Header, error) {
	target, err := table.Resolve(e.parsed)
	if err != nil {
		return nil, err
	}
	if e.parsed.OldestRevision > 0 && e.parsed.OldestRevision < target.MinRevision {
		return nil, rpctypes.ErrGRPCCompacted
	}
	if err := e.shareLeases(ctx, table, target.Cluster); err != nil {
		return nil, err
	}
	if strings.HasSuffix(e.method, "/Observe") || e.method == "/grpc.health.v1.Health/Watch" { // They never end.
		var cancel func()
		ctx, cancel = e.untilReconnect(table)
		defer cancel()
	}
	for attempt := 1; ; attempt++ {
		trailers, err := e.attempt(ctx, target.Cluster)
		if attempt == maxAttempts || ctx.Err() != nil || !e.canRetry(err) {
			return trailers, err
		}
	}
}

// canRetry reports whether a failed request may go to another member: it was never sent, or it is a read.
func (e *exchange) canRetry(err error) bool {
	if err == nil || errors.Is(err, backend.ErrNoMember) {
		return false
	}
	return errors.Is(err, backend.ErrNotSent) || !e.started && !e.writes && e.parsed.Kinds != 0
}

func (e *exchange) attempt(ctx context.Context, cluster *backend.Cluster) (http.Header, error) {
	response, err := cluster.Send(ctx, e.method, e.caller, bytes.NewReader(e.framed))
	e.sent = !errors.Is(err, backend.ErrNotSent) && !errors.Is(err, backend.ErrNoMember)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return relay(response, e.forwardMessage)
}

func (e *exchange) forwardMessage(upstream io.Reader, prefix wire.Prefix) error {
	e.cost.Bytes += int64(prefix.Length())
	switch {
	case e.method == "/etcdserverpb.Cluster/MemberList":
		return e.forwardMemberList(upstream, prefix)
	case !e.ticket.NeedsCost():
		return e.copyMessage(upstream, prefix, nil)
	}
	var counter wire.KeyCounter
	counter.Begin(e.parsed.Reply, prefix.Length())
	err := e.copyMessage(upstream, prefix, counter.Feed)
	e.returned += counter.Returned
	e.cost.Keys, e.cost.Partial = max(e.cost.Keys, counter.Keys, e.returned), err != nil
	return err
}

// forwardMemberList replaces the members' client URLs, so that clients which sync their endpoints stay with the gateway.
func (e *exchange) forwardMemberList(upstream io.Reader, prefix wire.Prefix) error {
	if err := prefix.Check(maxListBytes); err != nil {
		return err
	}
	framed, err := prefix.ReadRest(upstream)
	if err != nil {
		return err
	}
	var list pb.MemberListResponse
	if err := proto.Unmarshal(framed[wire.PrefixSize:], &list); err != nil {
		return err
	}
	for _, m := range list.Members {
		if len(m.ClientURLs) > 0 {
			m.ClientURLs = e.advertisedURLs()
		}
	}
	return e.respond(wire.Frame(&list))
}

func (e *exchange) advertisedURLs() []string {
	scheme := "http://"
	if e.serving != nil {
		scheme = "https://"
	}
	return strings.Split(cmp.Or(e.AdvertiseURL, scheme+cmp.Or(e.json, e.client).Host), ",")
}
