package main

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/kvass/wire"
)

// simShard simulates a kvass sidecar whose Prometheus scrapes every new target immediately.
type simShard struct {
	full *atomic.Bool // If set, the shard reports its TSDB head as full, so that new targets go to the real shard.

	lock    sync.Mutex
	state   wire.State
	targets map[wire.Key]wire.Status
}

func (s *simShard) State() *wire.State {
	s.lock.Lock()
	defer s.lock.Unlock()
	state := s.state
	state.AcceptsFiles, state.Server = true, wire.Server{Kind: "prometheus", Ready: true}
	if s.full.Load() {
		state.Server.Head = shardCapacity
	}
	for _, key := range slices.Sorted(maps.Keys(s.targets)) {
		status := s.targets[key]
		status.Scraped = time.Now()
		state.Targets = append(state.Targets, status)
	}
	return &state
}

// Order applies the coordinator's changes to the shard's targets. Each added target is reported as up, with one sample.
func (s *simShard) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	s.lock.Lock()
	s.state.Epoch, s.state.Generation, s.state.SampleLimit = o.Epoch, o.Generation, o.SampleLimit
	for _, key := range o.Remove {
		delete(s.targets, key)
	}
	for _, t := range o.Add {
		s.targets[t.Key] = wire.Status{
			Key: t.Key, Job: t.Job, Lasting: t.Lasting, Series: wire.SeriesOf(t.Job, t.Labels), FileHash: t.FileHash,
			Health: wire.Up, Since: time.Now(), Samples: 1, Kept: 1,
		}
	}
	s.lock.Unlock()
	return s.State(), nil
}
