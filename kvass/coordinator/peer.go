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
	atOnce      = 64               // requests to sidecars
	readTimeout = 5 * time.Second  // of a state
	sendTimeout = 15 * time.Second // of an order, which can have many thousand targets
	// strange is how long a replica that refuses the token counts as heard: a Secret that was replaced gets to all pods within two minutes, and shards scrape on meanwhile.
	strange = 5 * time.Minute
)

// peer is the sidecar of one replica.
type peer struct {
	client wire.Client
	// talk is held during a request: of two at once, the older answer could come last.
	talk sync.Mutex

	lock    sync.Mutex
	current replicaState
}

// replicaState is what is known of a replica. What it points to is never changed.
type replicaState struct {
	state   *wire.State // last; nil if there was none
	heard   time.Time   // when its server was ready last, as far as is known; zero if it never was
	there   time.Time   // since when it may have been ready without being heard: the coordinator's start, for those that were there then
	denied  time.Time   // since when it refuses the token; zero if it does not
	silent  bool        // there was no answer to the last request
	reached bool        // by the last request
	problem string
	held    []assign.Held // what it has by its state, and what it was told since to begin with, unless it refused
	leaving []wire.Status // what its server still scrapes although it has not to
	told    bool          // an order is on its way
	refused int           // orders, one after the other, because of their base
}

func (p *peer) last() replicaState {
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.current
}

// assume that the replica was there before the coordinator: it may scrape, so that it is not new but lost if it never answers.
func (p *peer) assume(there time.Time) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.current.there.IsZero() {
		p.current.there = there
	}
}

func (p *peer) hear(state *wire.State, err error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	told := p.current.told
	p.current.reached, p.current.told, p.current.problem = err == nil, false, ""
	p.current.silent = err != nil && !errors.As(err, new(*wire.Problem))
	if err != nil {
		p.current.problem = err.Error()
		if wire.Refused(err, wire.Unauthorized) {
			p.current.deny(time.Now())
		}
		if told && !p.current.silent { // it has refused the order; one whose answer is lost may be followed
			p.current.held = holds(p.current.state)
		}
		return
	}
	p.current.leaving, p.current.denied = nil, time.Time{}
	state.Targets = slices.DeleteFunc(state.Targets, func(s wire.Status) bool {
		if s.Leaving {
			p.current.leaving = append(p.current.leaving, s)
		}
		return s.Leaving
	})
	p.current.state, p.current.held = state, holds(state)
	if state.Server.Ready {
		p.current.heard = time.Now()
	}
	p.current.problem = cmp.Or(state.Server.Problem, state.Config.Problem)
}

// deny the token. Whoever does so is alive, and may have been ready ever since.
func (s *replicaState) deny(now time.Time) {
	if s.denied.IsZero() {
		s.denied = now
	}
	switch {
	case now.Sub(s.denied) >= strange:
	case !s.heard.IsZero():
		s.heard = now
	case !s.there.IsZero():
		s.there = now
	}
}

func holds(state *wire.State) []assign.Held {
	all := make([]assign.Held, len(state.Targets))
	for i := range state.Targets {
		all[i] = holding(state.Targets[i].Key, &state.Targets[i])
	}
	return all
}

func holding(key wire.Key, s *wire.Status) assign.Held {
	return assign.Held{Key: uint64(key), Since: s.Since, Scraped: s.Scraped, Up: s.Health == wire.Up}
}

// expect that the replica will have the new targets of an order: another plan may be made before it answers. What it shall end stays until it says so.
func (p *peer) expect(o *wire.Order) {
	p.lock.Lock()
	defer p.lock.Unlock()
	added := make([]assign.Held, len(o.Add))
	for i := range o.Add {
		added[i] = assign.Held{Key: uint64(o.Add[i].Key), Since: time.Now()}
	}
	p.current.held, p.current.told = assign.Join(p.current.held, added), true
}

// waits says that it scrapes nothing: it has started anew, and was not told anything since.
func (s *replicaState) waits() bool { return s.state != nil && s.state.Waits && !s.told }

// ready tells whether the replica answers and scrapes.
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
	return &peers{client: client, changed: make(chan struct{}, 1), slots: make(chan struct{}, atOnce), all: map[string]*peer{}}
}

func (p *peers) at(url string) *peer {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.all[url] == nil {
		p.all[url] = &peer{client: wire.Client{URL: url, HTTP: p.client}}
	}
	return p.all[url]
}

// forget those that no shard has any more: a pod of the same name that comes later is a new one.
func (p *peers) forget(list []shards.Shard) {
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

// read the states of all replicas, and return when each has answered, or failed.
func (p *peers) read(ctx context.Context, list []shards.Shard) {
	var all sync.WaitGroup
	for _, shard := range list {
		for _, url := range shard.Replicas {
			one := p.at(url)
			if !one.talk.TryLock() {
				continue // it is being given an order, and answers with its state
			}
			all.Go(func() {
				defer one.talk.Unlock()
				_ = p.ask(ctx, one, readTimeout, one.client.State) // it is noted as what the replica has said
			})
		}
	}
	all.Wait()
}

// send an order, if nothing else is being said to the replica. Done gets the answer's error.
func (p *peers) send(ctx context.Context, one *peer, o *wire.Order, done func(error)) {
	if !one.talk.TryLock() {
		return
	}
	one.expect(o)
	go func() {
		defer p.notify()
		defer one.talk.Unlock()
		done(p.ask(ctx, one, sendTimeout, func(ctx context.Context) (*wire.State, error) { return one.client.Order(ctx, o) }))
	}()
}

func (p *peers) ask(ctx context.Context, one *peer, timeout time.Duration, request func(context.Context) (*wire.State, error)) error {
	p.slots <- struct{}{}
	defer func() { <-p.slots }()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	state, err := request(ctx)
	one.hear(state, err)
	return err
}

func (p *peers) notify() {
	select {
	case p.changed <- struct{}{}:
	default:
	}
}
