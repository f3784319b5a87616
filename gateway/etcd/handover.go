package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

// When a watch is canceled, kube-apiserver refills its cache and all informers list again, which takes several seconds.
// A handover avoids that after a migration by resuming the watch in the new cluster, although its revisions differ. The
// client first gets the events that it missed in the previous cluster. Keys whose revision changed in the move are then
// rewritten with the same value, so that an event refreshes the client's copy and its updates stop conflicting.

const (
	// Beyond any of these limits, the client lists again.
	handoverTimeout = 10 * time.Second
	maxBacklogBytes = 2 << 20
	maxRewrites     = 10_000

	handoverPageSize = 1000
	parallelRewrites = 64
	// progressInterval repeats the progress request, which etcd ignores while a watch is behind.
	progressInterval = 20 * time.Millisecond
)

// handover moves one watch from the previous cluster of its route to the current one.
type handover struct {
	*watchStream
	request *pb.WatchCreateRequest
	target  routing.Target
}

// handOver prepares a watch to resume after target.MinRevision, and returns the messages that its client needs first.
// It handles only Kubernetes keys, since only Kubernetes is known to tolerate a write that changes nothing.
func (w *watchStream) handOver(request *pb.WatchCreateRequest, target routing.Target) (backlog []byte, ok bool) {
	previous, start := target.Previous, request.StartRevision
	if previous.Cluster == nil || start < previous.MinRevision || start > previous.Revision+1 ||
		!(wire.Span{Key: request.Key, End: request.RangeEnd}).Within(wire.PrefixSpan(routing.KubernetesPrefix)) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(w.ctx, handoverTimeout)
	defer cancel()
	backlog, err := handover{w, request, target}.run(ctx)
	if err != nil && w.ctx.Err() == nil {
		slog.Info("A watch cannot resume after the cutover, so its client lists again", "key", string(request.Key), "error", err)
	}
	return backlog, err == nil
}

func (h handover) run(ctx context.Context) ([]byte, error) {
	backlog, err := h.missedEvents(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the last events of the previous cluster: %w", err)
	}
	renumbered, err := h.renumberedKeys(ctx)
	if err != nil {
		return nil, fmt.Errorf("comparing the revisions of keys: %w", err)
	}
	if err := h.rewrite(ctx, renumbered); err != nil {
		return nil, fmt.Errorf("writing keys again: %w", err)
	}
	// After this progress notification, the client resumes without the previous cluster.
	progress := &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: h.target.MinRevision}, WatchId: h.request.WatchId}
	return append(backlog, wire.Frame(progress)...), nil
}

// missedEvents returns the responses of the watch in the previous cluster, up to the cutover.
func (h handover) missedEvents(ctx context.Context) ([]byte, error) {
	if h.request.StartRevision > h.target.Previous.Revision {
		return nil, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	body, requests := io.Pipe()
	context.AfterFunc(ctx, func() { body.Close() })
	create := proto.CloneOf(h.request)
	create.Fragment = false
	go watchWithProgress(requests, create)
	response, err := h.target.Previous.Cluster.Send(ctx, h.method, h.caller, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return readEventsUntil(response.Body, h.target.Previous.Revision)
}

// watchWithProgress writes the requests of one watch, until their reader is closed.
func watchWithProgress(requests io.Writer, create *pb.WatchCreateRequest) {
	next := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
	for ticks := time.Tick(progressInterval); ; <-ticks {
		if _, err := requests.Write(wire.Frame(next)); err != nil {
			return
		}
		next.RequestUnion = &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
	}
}

func readEventsUntil(responses io.Reader, last int64) (backlog []byte, err error) {
	for {
		framed, err := wire.Read(responses, maxBacklogBytes-len(backlog))
		if err != nil {
			return nil, err
		}
		var response pb.WatchResponse
		if err := proto.Unmarshal(framed[wire.PrefixSize:], &response); err != nil {
			return nil, err
		}
		if response.Canceled {
			return nil, errors.New("etcd has compacted them, or has refused the watch")
		}
		count := len(response.Events)
		caughtUp := count == 0 && !response.Created && response.Header.GetRevision() >= last
		response.Events = slices.DeleteFunc(response.Events, func(e *mvccpb.Event) bool { return e.Kv.ModRevision > last })
		if len(response.Events) > 0 {
			response.Header.Revision = last
			backlog = append(backlog, wire.Frame(&response)...)
		}
		if caughtUp || len(response.Events) < count {
			return backlog, nil
		}
	}
}

// renumberedKeys returns the keys whose revision changed in the cutover and that have not been written since.
func (h handover) renumberedKeys(ctx context.Context) (keys []*mvccpb.KeyValue, err error) {
	for start, more := h.request.Key, true; more; {
		before, err := h.readKeys(ctx, h.target.Previous.Cluster, &pb.RangeRequest{
			Key: start, RangeEnd: h.request.RangeEnd, Revision: h.target.Previous.Revision, Limit: handoverPageSize,
		})
		if err != nil || len(before.Kvs) == 0 {
			return keys, err
		}
		end := append(bytes.Clone(before.Kvs[len(before.Kvs)-1].Key), 0)
		after, err := h.readKeys(ctx, h.target.Cluster, &pb.RangeRequest{
			Key: start, RangeEnd: end, MaxModRevision: h.target.MinRevision,
		})
		if err != nil {
			return nil, err
		}
		keys = append(keys, withOtherRevision(before.Kvs, after.Kvs)...)
		if len(keys) > maxRewrites {
			return nil, fmt.Errorf("more than %d keys have a new revision", maxRewrites)
		}
		start, more = end, before.More
	}
	return keys, nil
}

func withOtherRevision(before, after []*mvccpb.KeyValue) []*mvccpb.KeyValue {
	revisions := make(map[string]int64, len(before))
	for _, kv := range before {
		revisions[string(kv.Key)] = kv.ModRevision
	}
	return slices.DeleteFunc(after, func(kv *mvccpb.KeyValue) bool { return revisions[string(kv.Key)] == kv.ModRevision })
}

func (h handover) readKeys(ctx context.Context, cluster *backend.Cluster, request *pb.RangeRequest) (*pb.RangeResponse, error) {
	request.KeysOnly = true
	response := &pb.RangeResponse{}
	return response, cluster.Call(ctx, "/etcdserverpb.KV/Range", h.caller, request, response)
}

// rewrite writes each key in its own transaction, as kube-apiserver expects distinct revisions. It skips changed keys.
func (h handover) rewrite(ctx context.Context, keys []*mvccpb.KeyValue) (err error) {
	if len(keys) == 0 {
		return nil
	}
	span := wire.Span{Key: h.request.Key, End: h.request.RangeEnd}
	write := &wire.Request{Kinds: wire.Put, Ops: []wire.Op{{Kind: wire.Put, Span: span}}}
	table, err := h.router.BeginWrite(ctx, write) // The next cutover may have begun.
	if err != nil {
		return err
	}
	if table != h.table {
		h.router.EndWrite(write, true)
		return errReconnect
	}
	defer func() { h.router.EndWrite(write, err == nil) }()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelRewrites)
	for _, kv := range keys {
		put := &pb.PutRequest{Key: kv.Key, IgnoreValue: true, IgnoreLease: true}
		group.Go(func() error {
			return h.target.Cluster.Call(ctx, txnMethod, h.caller, &pb.TxnRequest{
				Compare: []*pb.Compare{modifiedAt(kv.Key, kv.ModRevision)},
				Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}},
			}, &pb.TxnResponse{})
		})
	}
	return group.Wait()
}
