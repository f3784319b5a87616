package etcd

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	// noWatch is the ID in responses that belong to no watch: failed creations, and progress of the whole stream.
	noWatch = -1
	// maxProgressBytes is more than a response with nothing but a header and an ID takes.
	maxProgressBytes = 128
)

// watchStream forwards a client's watches. Without routes, both directions pass unchanged. With routes, the gateway
// picks the watch IDs, so that those of several clusters do not collide.
type watchStream struct {
	duplex
	lastID int64
	// soleCluster is the cluster of all watches so far, unless mixed is set. A mixed stream has no common revision, so
	// its progress requests get no response, like those that etcd receives while a watch is behind.
	soleCluster *backend.Cluster
	mixed       atomic.Bool
	// backlogs has, by watch ID, the messages that follow the creation of a watch that was handed over.
	backlogs sync.Map
}

func (c *call) watch() (http.Header, error) {
	w := &watchStream{call: c, table: c.router.Table()}
	w.forward = w.forwardResponse
	return w.run(w.send)
}

func (w *watchStream) send(framed []byte) error {
	var request pb.WatchRequest
	if err := proto.Unmarshal(framed[wire.PrefixSize:], &request); err != nil {
		return status.Error(codes.InvalidArgument, "etcd gateway: the watch request is not valid protobuf")
	}
	switch {
	case request.GetCreateRequest() != nil:
		return w.create(&request, framed)
	case request.GetProgressRequest() != nil && w.mixed.Load():
	case request.GetProgressRequest() != nil && w.soleCluster != nil:
		w.sendTo(w.soleCluster, framed)
	default:
		for cluster := range w.upstreams { // etcd ignores the cancellation of a watch that it does not have.
			w.sendTo(cluster, framed)
		}
	}
	return nil
}

func (w *watchStream) create(request *pb.WatchRequest, framed []byte) error {
	create := request.GetCreateRequest()
	op := wire.Op{Kind: wire.Watch, Key: create.Key, End: create.RangeEnd}
	parsed := &wire.Request{Kinds: wire.Watch, Ops: []wire.Op{op}, Blocks: true}
	target, err := w.admit(parsed)
	// Check the table too: w.ctx is canceled only a moment after the table expires.
	if w.router.AwaitFences(w.ctx, parsed) != nil || w.table.Expired.Err() != nil || w.ctx.Err() != nil {
		return errReconnect
	}
	if err != nil {
		return w.respond(wire.Frame(&pb.WatchResponse{
			Header: &pb.ResponseHeader{}, WatchId: noWatch, Created: true, Canceled: true,
			CancelReason: status.Convert(err).Message(),
		}))
	}
	if w.table.HasRoutes() {
		return w.createRouted(request, target)
	}
	w.sendTo(target.Cluster, framed)
	return nil
}

func (w *watchStream) createRouted(request *pb.WatchRequest, target routing.Target) error {
	create := request.GetCreateRequest()
	if create.WatchId == 0 {
		create.WatchId = w.lastID + 1
	}
	w.lastID = max(w.lastID, create.WatchId)
	if create.StartRevision > 0 && create.StartRevision < target.MinRevision {
		backlog, ok := w.handOver(create, target)
		switch {
		case w.ctx.Err() != nil || w.table.Expired.Err() != nil:
			return errReconnect
		case !ok:
			return w.cancelAsCompacted(create.WatchId, target.MinRevision)
		}
		w.backlogs.Store(create.WatchId, backlog)
		create.StartRevision = target.MinRevision + 1
	}
	if w.soleCluster != nil && w.soleCluster != target.Cluster {
		w.mixed.Store(true)
	}
	w.soleCluster = target.Cluster
	w.sendTo(target.Cluster, wire.Frame(request))
	return nil
}

func (w *watchStream) admit(request *wire.Request) (routing.Target, error) {
	target, err := w.table.Resolve(request)
	if err != nil {
		return target, err
	}
	ticket, err := w.limiter.Admit(w.ctx, request, target.Cluster.QuotaUsed)
	ticket.Done(nil)
	return target, err
}

// cancelAsCompacted responds as etcd does to a watch from a compacted revision.
func (w *watchStream) cancelAsCompacted(id, revision int64) error {
	header := &pb.ResponseHeader{Revision: revision}
	return w.respond(append(wire.Frame(&pb.WatchResponse{Header: header, WatchId: id, Created: true}),
		wire.Frame(&pb.WatchResponse{Header: header, WatchId: id, Canceled: true, CompactRevision: revision})...))
}

func (w *watchStream) forwardResponse(upstream io.Reader, prefix wire.Prefix) error {
	if !w.table.HasRoutes() || prefix.Length() > maxProgressBytes {
		return w.copyMessage(upstream, prefix, nil)
	}
	framed, err := prefix.ReadRest(upstream)
	if err != nil {
		return err
	}
	var response pb.WatchResponse
	progress := proto.Unmarshal(framed[wire.PrefixSize:], &response) == nil && response.WatchId == noWatch && !response.Created
	if response.Created {
		if backlog, found := w.backlogs.LoadAndDelete(response.WatchId); found {
			framed = append(framed, backlog.([]byte)...)
		}
	}
	// Check mixed under the lock, so that no progress response follows the creation of a watch in another cluster.
	w.writeMu.Lock()
	defer w.writeMu.Unlock()
	if w.partial || progress && w.mixed.Load() {
		return nil
	}
	return w.write(framed, true)
}
