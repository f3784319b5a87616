package coordinator

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	maxConcurrentRequests = 64               // to sidecars
	readTimeout           = 5 * time.Second  // for a state
	sendTimeout           = 15 * time.Second // for an order, which can have thousands of targets
	// tokenRotationGrace is how long a replica that rejects the token counts as alive, while a new Secret propagates.
	tokenRotationGrace = 5 * time.Minute
)

// peer is the sidecar of one replica. The coordinator polls its state and sends it orders, which assign targets.
type peer struct {
	client wire.Client
	// requestLock serializes requests, so that an older response cannot overwrite a newer one.
	requestLock sync.Mutex

	lock    sync.Mutex
	current replicaState
}

// replicaState is the last known state of a replica. The data that it points to is immutable.
type replicaState struct {
	state          *wire.State // nil before the first response
	lastReady      time.Time   // zero if its server was never seen ready
	assumedReady   time.Time   // stands in for lastReady if the replica is older than the coordinator
	deniedSince    time.Time   // zero unless it rejects the token
	noResponse     bool        // the last request got no response, not even a rejection
	reached        bool        // the last request succeeded
	problem        string
	held           []assign.ReplicaTarget // assigned targets: those reported, plus those of an unacknowledged order
	leaving        []wire.Status          // removed targets that the server still scrapes
	orderInFlight  bool
	baseMismatches int // consecutive orders rejected with wire.OtherBase
}

func (p *peer) snapshot() replicaState {
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.current
}

// assumeReadyAt marks a replica that may already be scraping. If it never responds, it counts as lost, not starting.
func (p *peer) assumeReadyAt(at time.Time) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.current.assumedReady = cmp.Or(p.current.assumedReady, at)
}

func (p *peer) recordResponse(state *wire.State, err error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	wasOrder := p.current.orderInFlight
	p.current.reached, p.current.orderInFlight, p.current.problem = err == nil, false, ""
	p.current.noResponse = err != nil && !errors.As(err, new(*wire.Problem))
	if err != nil {
		p.current.problem = err.Error()
		if wire.Refused(err, wire.Unauthorized) {
			p.current.recordUnauthorized(time.Now())
		}
		if wasOrder && !p.current.noResponse { // The order was rejected. Without a response, it may have been applied.
			p.current.held = replicaTargets(p.current.state)
		}
		return
	}
	p.current.leaving, p.current.deniedSince = nil, time.Time{}
	state.Targets = slices.DeleteFunc(state.Targets, func(s wire.Status) bool {
		if s.Leaving {
			p.current.leaving = append(p.current.leaving, s)
		}
		return s.Leaving
	})
	p.current.state, p.current.held = state, replicaTargets(state)
	if state.Server.Ready {
		p.current.lastReady = time.Now()
	}
	p.current.problem = cmp.Or(state.Server.Problem, state.Config.Problem)
}

// recordUnauthorized extends the replica's liveness for up to tokenRotationGrace.
func (s *replicaState) recordUnauthorized(now time.Time) {
	s.deniedSince = cmp.Or(s.deniedSince, now)
	switch {
	case now.Sub(s.deniedSince) >= tokenRotationGrace:
	case !s.lastReady.IsZero():
		s.lastReady = now
	case !s.assumedReady.IsZero():
		s.assumedReady = now
	}
}

func replicaTargets(state *wire.State) []assign.ReplicaTarget {
	all := make([]assign.ReplicaTarget, len(state.Targets))
	for i := range state.Targets {
		all[i] = replicaTarget(state.Targets[i].Key, &state.Targets[i])
	}
	return all
}

func replicaTarget(key wire.Key, s *wire.Status) assign.ReplicaTarget {
	return assign.ReplicaTarget{Key: uint64(key), Since: s.Since, Scraped: s.Scraped, Up: s.Health == wire.Up}
}

// recordOrder counts an order's new targets as assigned at once. Removed ones still count until the replica confirms.
func (p *peer) recordOrder(o *wire.Order) {
	p.lock.Lock()
	defer p.lock.Unlock()
	added := make([]assign.ReplicaTarget, len(o.Add))
	for i := range o.Add {
		added[i] = assign.ReplicaTarget{Key: uint64(o.Add[i].Key), Since: time.Now()}
	}
	p.current.held, p.current.orderInFlight = assign.Join(p.current.held, added), true
}

// awaitsOrder reports whether the replica has restarted and scrapes nothing until it gets an order.
func (s *replicaState) awaitsOrder() bool { return s.state != nil && s.state.Waits && !s.orderInFlight }

func (s *replicaState) ready() bool { return s.reached && s.state.Server.Ready }

// peers are the sidecars of all shards, by address.
type peers struct {
	client  *http.Client
	changed chan struct{}
	slots   chan struct{}

	lock sync.Mutex
	all  map[string]*peer
}

func newPeers(client *http.Client) *peers {
	return &peers{client: client, changed: make(chan struct{}, 1), slots: make(chan struct{}, maxConcurrentRequests), all: map[string]*peer{}}
}

func (p *peers) get(url string) *peer {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.all[url] == nil {
		p.all[url] = &peer{client: wire.Client{URL: url, HTTP: p.client}}
	}
	return p.all[url]
}

// prune drops the peers that are no longer listed, so that a later pod of the same name starts with a clean state.
func (p *peers) prune(list []shards.Shard) {
	listed := map[string]bool{}
	for _, shard := range list {
		for _, url := range shard.Replicas {
			listed[url] = true
		}
	}
	p.lock.Lock()
	defer p.lock.Unlock()
	maps.DeleteFunc(p.all, func(url string, _ *peer) bool { return !listed[url] })
}

// poll reads the states of all replicas concurrently, and waits for the results.
func (p *peers) poll(ctx context.Context, list []shards.Shard) {
	var all sync.WaitGroup
	for _, shard := range list {
		for _, url := range shard.Replicas {
			replica := p.get(url)
			if !replica.requestLock.TryLock() {
				continue // An order is in flight, and its response has the state.
			}
			all.Go(func() {
				defer replica.requestLock.Unlock()
				_ = p.call(ctx, replica, readTimeout, replica.client.State) // call records the error.
			})
		}
	}
	all.Wait()
}

// send sends an order in the background and passes the result to done. It skips a replica with a request in flight.
func (p *peers) send(ctx context.Context, replica *peer, o *wire.Order, done func(error)) {
	if !replica.requestLock.TryLock() {
		return
	}
	replica.recordOrder(o)
	go func() {
		defer p.notify()
		defer replica.requestLock.Unlock()
		done(p.call(ctx, replica, sendTimeout, func(ctx context.Context) (*wire.State, error) { return replica.client.Order(ctx, o) }))
	}()
}

func (p *peers) call(ctx context.Context, replica *peer, timeout time.Duration, request func(context.Context) (*wire.State, error)) error {
	p.slots <- struct{}{}
	defer func() { <-p.slots }()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	state, err := request(ctx)
	replica.recordResponse(state, err)
	return err
}

func (p *peers) notify() {
	select {
	case p.changed <- struct{}{}:
	default:
	}
}
