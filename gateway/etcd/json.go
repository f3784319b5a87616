package etcd

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	etcdgw "go.etcd.io/etcd/api/v3/etcdserverpb/gw"
	electiongw "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb/gw"
	lockgw "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb/gw"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	// maxJSONBytes bounds a JSON message, because translating it keeps several copies in memory. It is also the total
	// for all large requests in flight, and for all large responses.
	maxJSONBytes = 16 << 20
	// originHeader links a gRPC call to the HTTP request that it was translated from.
	originHeader = "Metapilot-Origin"
	// healthTimeout is below that of etcdctl and of most health checks, so that they get the reason.
	healthTimeout = 3 * time.Second
)

// jsonAPI serves etcd's HTTP/JSON API the way etcd does: its generated handlers translate each request into a gRPC call
// to the same server. That call passes the rules, fences and routes like any other.
type jsonAPI struct {
	listener            *bufconn.Listener
	conn                *grpc.ClientConn
	handlers            *runtime.ServeMux
	origins             sync.Map // *http.Request by the value of originHeader
	requests, responses *semaphore.Weighted
}

func newJSONAPI() (_ *jsonAPI, err error) {
	j := &jsonAPI{
		listener: bufconn.Listen(smallMessage),
		requests: semaphore.NewWeighted(maxJSONBytes), responses: semaphore.NewWeighted(maxJSONBytes),
		// Like etcd, pass Grpc-Metadata-* headers on. A gRPC client can set the same metadata, so none of it is trusted.
		handlers: runtime.NewServeMux(runtime.WithLegacyHeaderMatching(), runtime.WithMarshalerOption(runtime.MIMEWildcard, &runtime.JSONPb{
			UseProtoNames:  true,
			DiscardUnknown: true,
		})),
	}
	j.conn, err = grpc.NewClient("passthrough:///gateway",
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return j.listener.DialContext(ctx) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStaticStreamWindowSize(smallMessage),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxJSONBytes)))
	if err != nil {
		return nil, err
	}
	for _, register := range []func(context.Context, *runtime.ServeMux, *grpc.ClientConn) error{
		etcdgw.RegisterKVHandler, etcdgw.RegisterWatchHandler, etcdgw.RegisterLeaseHandler, etcdgw.RegisterClusterHandler,
		etcdgw.RegisterMaintenanceHandler, etcdgw.RegisterAuthHandler, lockgw.RegisterLockHandler,
		electiongw.RegisterElectionHandler,
	} {
		err = errors.Join(err, register(context.Background(), j.handlers, j.conn))
	}
	return j, err
}

func isInProcess(conn net.Conn) bool { return conn.LocalAddr().Network() == "bufconn" }

func (j *jsonAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength > maxJSONBytes {
		writeJSON(w, http.StatusRequestEntityTooLarge,
			map[string]any{"code": codes.ResourceExhausted, "message": "etcd gateway: the request is larger than 16 MiB"})
		return
	}
	if r.ContentLength > smallMessage {
		memory, err := wire.Reserve(r.Context(), j.requests, int(r.ContentLength))
		if err != nil {
			return // The client has gone.
		}
		defer memory.Release()
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(transferTimeout)) // Both protocols support it.
	}
	id := rand.Text()
	j.origins.Store(id, r)
	defer j.origins.Delete(id)
	r = r.Clone(r.Context())
	r.Header.Set(runtime.MetadataHeaderPrefix+originHeader, id)
	r.URL.Path, r.Body = strings.Replace(r.URL.Path, "/v3beta/", "/v3/", 1), http.MaxBytesReader(w, r.Body, maxJSONBytes)
	j.handlers.ServeHTTP(w, r)
}

// originOf returns the request that a gRPC call was translated from, or nil.
func (j *jsonAPI) originOf(call *http.Request) *http.Request {
	if id := call.Header.Get(originHeader); id != "" {
		if origin, found := j.origins.Load(id); found {
			return origin.(*http.Request)
		}
	}
	return nil
}

// reserveForJSON waits for the memory to translate a large response, and holds it until that has been sent.
func (c *call) reserveForJSON(size int) error {
	switch {
	case c.json == nil || size <= smallMessage:
		return nil
	case size > maxJSONBytes:
		return status.Error(codes.OutOfRange,
			"etcd gateway: the response is larger than the 16 MiB that are served as JSON; set a limit, or use gRPC")
	case c.endless:
		return nil
	}
	memory, err := wire.Reserve(c.client.Context(), c.gateway.json.responses, size)
	if err != nil {
		return err
	}
	sending, cancel := context.WithTimeout(c.json.Context(), transferTimeout)
	context.AfterFunc(sending, func() {
		cancel()
		memory.Release()
	})
	return nil
}

// forwardGet passes a request for etcd's health or version to a member.
func (g *gateway) forwardGet(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), healthTimeout)
	defer cancel()
	response, err := g.router.Table().Home().Get(ctx, r.URL.RequestURI())
	if err != nil {
		writeJSON(w, http.StatusServiceUnavailable, map[string]any{"health": "false", "reason": "etcd gateway: " + err.Error()})
		return
	}
	defer response.Body.Close()
	w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(w, response.Body) // Nothing can be reported after the status.
}
