package mirror

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// The queue between a watch and its writer. Once it is full, flow control makes etcd hold the events back.
const queueResponses, queueBytes = 1024, 2 << 20

// stream mirrors one prefix.
type stream struct {
	*term
	// key is where the checkpoint is stored.
	key, prefix string
	checkpoint  checkpoint
}

func (s *stream) run(ctx context.Context) error {
	needsCopy := s.checkpoint.Revision == 0 || s.checkpoint.Copying
	for {
		var err error
		if needsCopy {
			err = s.copy(ctx)
		}
		if err == nil {
			err = s.follow(ctx)
		}
		if !errors.Is(err, errCompacted) {
			return err
		}
		s.agent.log.Warn("the source has compacted changes that were not mirrored; copying the differences",
			"prefix", s.prefix, "checkpoint", s.checkpoint.Revision)
		needsCopy = true
	}
}

// save commits a batch together with the checkpoint that it leads to.
func (s *stream) save(ctx context.Context, b *batch, c checkpoint) error {
	s.checkpoint = c // After an error the term ends, and the next one reads the stored checkpoint.
	return s.apply(ctx, b, putJSON(s.key, c))
}

// copy makes the target equal to the source's current revision. It writes only what differs, so a copy that was
// interrupted is not repeated.
func (s *stream) copy(ctx context.Context) error {
	start := time.Now()
	now, err := call(ctx, s.source, "reading from", s.source.kv.Range, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
	if err != nil {
		return err
	}
	if now.Header.Revision < s.checkpoint.Revision {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source went back from revision %d to %d",
			s.checkpoint.Revision, now.Header.Revision)
	}
	if err := s.save(ctx, &batch{}, checkpoint{Revision: s.checkpoint.Revision, Partial: true, Copying: true}); err != nil {
		return err
	}
	d := diff{
		source: s.source, target: s.target, sourceRevision: now.Header.Revision, workers: s.agent.workers,
		found: s.applyAll, counted: func(n int64) { s.agent.copiedKeys.Add(n) },
	}
	if err := d.run(ctx, s.prefix); err != nil {
		return err
	}
	s.agent.log.Info("copied the keys", "prefix", s.prefix, "revision", d.sourceRevision, "seconds", time.Since(start).Seconds())
	return s.save(ctx, &batch{}, checkpoint{Revision: d.sourceRevision})
}

// follow replays the changes after the checkpoint. The watch starts at the checkpoint and not after it, because some
// etcd releases omit the deletions of a revision at which they have compacted.
func (s *stream) follow(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	r := rangeOf(s.prefix)
	watch, err := pb.NewWatchClient(s.source.Conn()).Watch(ctx)
	if err == nil {
		err = watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			Key: r.start, RangeEnd: r.end, StartRevision: s.checkpoint.Revision, Fragment: true,
		}}})
	}
	if err != nil {
		return s.source.named("watching", err)
	}
	q := queue{make(chan *pb.WatchResponse, queueResponses), semaphore.NewWeighted(queueBytes)}
	group.Go(func() error { return s.source.named("watching", q.fill(ctx, watch)) })
	group.Go(func() error { return (&replayer{stream: s}).run(ctx, q) })
	if s.prefix != "" { // Without a prefix, every revision has an event.
		group.Go(func() error { return requestProgress(ctx, watch) })
	}
	return group.Wait()
}

// requestProgress lets the checkpoint of an idle prefix advance, so that it shows no lag and is not compacted.
func requestProgress(ctx context.Context, watch pb.Watch_WatchClient) error {
	request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
	for {
		if err := pause(ctx, heartbeatInterval); err != nil {
			return err
		}
		_ = watch.Send(request) // Recv returns the cause of a broken stream.
	}
}

type queue struct {
	responses chan *pb.WatchResponse
	space     *semaphore.Weighted
}

func weight(response *pb.WatchResponse) int64 { return int64(min(response.Size(), queueBytes)) }

func (q queue) fill(ctx context.Context, watch pb.Watch_WatchClient) error {
	for {
		response, err := watch.Recv()
		if err != nil {
			return err
		}
		if err := q.space.Acquire(ctx, weight(response)); err != nil {
			return err
		}
		select {
		case q.responses <- response:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
