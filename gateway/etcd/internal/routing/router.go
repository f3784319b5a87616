package routing

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

const (
	// uncertainPeriod is how long a write with an unknown outcome counts as in flight. It is etcd's request timeout.
	uncertainPeriod = 7 * time.Second
	// These bound the number and key size of tracked uncertain writes. Beyond them, all keys count as uncertain.
	maxUncertainWrites, maxUncertainKeyBytes = 1024, 512
	// maxQueued bounds the requests that wait at one fence.
	maxQueued = 1024
	// queuedBytes is the memory pool for large requests at fences. If it is full, they keep their original reservation.
	queuedBytes = 16 << 20
)

// fence pauses the writes to a prefix during a migration. It lifts at its deadline, unless it is committed by then.
type fence struct {
	etcdgatewayapi.Fence
	span   wire.Span
	lifted bool // writes may have passed it before it was committed
	queued *int // shared by the fences of one ID in successive configurations
}

func (f *fence) active(now time.Time) bool { return f.Committed || now.Before(f.Deadline) }

func (f *fence) covers(request *wire.Request) bool {
	paused := wire.Writes
	if f.PauseReads {
		paused |= wire.Range | wire.Txn | wire.Watch
	}
	return slices.ContainsFunc(routedOps(request), func(op wire.Op) bool { return op.Kind&paused != 0 && op.Overlaps(f.span) })
}

type uncertainWrite struct {
	span  wire.Span
	until time.Time
}

// Router holds the routes, the fences, and the writes that are in flight.
type Router struct {
	table atomic.Pointer[Table]
	// pausesReads lets reads skip the mutex while no fence has PauseReads.
	pausesReads atomic.Bool
	queue       *semaphore.Weighted

	mu                sync.Mutex
	fences            []*fence
	changed           chan struct{} // closed and replaced by Configure
	inFlight          map[*wire.Request]struct{}
	uncertainWrites   []uncertainWrite
	allUncertainUntil time.Time
}

// NewRouter returns a router that must be configured before it is used. After a restart, no fence is reported as drained
// (free of writes in flight) for uncertainPeriod, because etcd may still apply writes of the previous process.
func NewRouter(restarted bool) *Router {
	r := &Router{changed: make(chan struct{}), inFlight: map[*wire.Request]struct{}{}, queue: semaphore.NewWeighted(queuedBytes)}
	if restarted {
		r.allUncertainUntil = time.Now().Add(uncertainPeriod)
	}
	return r
}

// Table returns the current routes.
func (r *Router) Table() *Table { return r.table.Load() }

// Configure replaces routes and fences in one step. It first calls persist with the IDs of the fences that have
// lifted, and changes nothing if that fails. The given lifted IDs are those persisted before a restart.
func (r *Router) Configure(
	routing etcdgatewayapi.Routing, clusters map[string]*backend.Cluster, lifted []string, persist func([]string) error,
) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	fences := r.nextFences(routing.Fences, lifted)
	lifted = nil
	for _, f := range fences {
		if f.lifted {
			lifted = append(lifted, f.ID)
		}
	}
	if err := persist(lifted); err != nil {
		return err
	}
	// A new table also ends the watches, which then wait at the fence.
	pauseBegins := slices.ContainsFunc(fences, r.beginsToPauseReads)
	r.fences = fences
	if pauseBegins {
		r.pausesReads.Store(true)
	}
	if old, next := r.table.Load(), newTable(routing.Routes, clusters); old == nil || !old.equal(next) || pauseBegins {
		r.table.Store(next)
		if old != nil {
			old.expire()
		}
	}
	r.pausesReads.Store(slices.ContainsFunc(fences, func(f *fence) bool { return f.PauseReads }))
	close(r.changed)
	r.changed = make(chan struct{})
	return nil
}

func (r *Router) beginsToPauseReads(f *fence) bool {
	return f.PauseReads && !slices.ContainsFunc(r.fences, func(old *fence) bool { return old.ID == f.ID && old.PauseReads })
}

func (r *Router) nextFences(specs []etcdgatewayapi.Fence, lifted []string) (fences []*fence) {
	now := time.Now()
	for _, spec := range specs {
		// On the monotonic clock, a step of the wall clock cannot bring back a fence that has lifted.
		spec.Deadline = now.Add(spec.Deadline.Sub(now))
		f := &fence{Fence: spec, span: wire.PrefixSpan(spec.Prefix), queued: new(int)}
		if i := slices.IndexFunc(r.fences, func(old *fence) bool { return old.ID == spec.ID }); i >= 0 {
			f.lifted, f.queued = r.fences[i].lifted || !r.fences[i].active(now), r.fences[i].queued
		} else {
			// A fence that arrives already committed counts as lifted, since this replica has let writes through.
			f.lifted = slices.Contains(lifted, spec.ID) || r.table.Load() != nil && spec.Committed
		}
		fences = append(fences, f)
	}
	return fences
}

// AwaitFences waits until no fence covers a request. The caller must call Table only afterwards.
func (r *Router) AwaitFences(ctx context.Context, request *wire.Request) error {
	if request.Kinds&wire.Writes == 0 && !r.pausesReads.Load() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.await(ctx, request)
}

// BeginWrite waits like AwaitFences, and returns the routes for a write that then counts as in flight until EndWrite.
func (r *Router) BeginWrite(ctx context.Context, request *wire.Request) (*Table, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.await(ctx, request); err != nil {
		return nil, err
	}
	r.inFlight[request] = struct{}{}
	return r.table.Load(), nil
}

// await blocks while a fence covers the request. The caller holds the mutex, which is released during the wait.
func (r *Router) await(ctx context.Context, request *wire.Request) error {
	for ctx.Err() == nil {
		i := slices.IndexFunc(r.fences, func(f *fence) bool { return f.active(time.Now()) && f.covers(request) })
		if i < 0 {
			return nil
		}
		f, changed := r.fences[i], r.changed
		if *f.queued >= maxQueued {
			return status.Errorf(codes.ResourceExhausted,
				"etcd gateway: too many requests: writes to %q are paused and the queue is full; retry later", f.Prefix)
		}
		var deadline <-chan time.Time
		if !f.Committed {
			deadline = time.After(time.Until(f.Deadline))
		}
		*f.queued++
		request.Memory.MoveTo(r.queue)
		r.mu.Unlock()
		select {
		case <-changed:
		case <-deadline:
		case <-ctx.Done():
		}
		r.mu.Lock()
		*f.queued--
	}
	return ctx.Err()
}

// EndWrite ends a write. Unless its outcome is definite, etcd may still apply it.
func (r *Router) EndWrite(request *wire.Request, definite bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.inFlight, request)
	if definite {
		return
	}
	now := time.Now()
	until := now.Add(uncertainPeriod)
	r.uncertainWrites = slices.DeleteFunc(r.uncertainWrites, func(d uncertainWrite) bool { return now.After(d.until) })
	for _, op := range request.Ops {
		switch {
		case op.Kind&wire.Writes == 0:
		case len(r.uncertainWrites) >= maxUncertainWrites || len(op.Key)+len(op.End) > maxUncertainKeyBytes:
			r.allUncertainUntil = until
		default:
			r.uncertainWrites = append(r.uncertainWrites, uncertainWrite{wire.Span{Key: bytes.Clone(op.Key), End: bytes.Clone(op.End)}, until})
		}
	}
}

// Fences returns the state of each fence.
func (r *Router) Fences() (all []etcdgatewayapi.FenceStatus) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for _, f := range r.fences {
		s := etcdgatewayapi.FenceStatus{
			ID: f.ID, Committed: f.Committed, Lifted: f.lifted || !f.active(now), Queued: *f.queued,
		}
		for request := range r.inFlight {
			if f.covers(request) {
				s.InFlight++
			}
		}
		for _, d := range r.uncertainWrites {
			if now.Before(d.until) && d.span.Overlaps(f.span) {
				s.InFlight++
			}
		}
		s.Drained = f.active(now) && s.InFlight == 0 && now.After(r.allUncertainUntil)
		all = append(all, s)
	}
	return all
}
