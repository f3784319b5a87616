package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/wire"
)

// httpSDDelay is how long Prometheus takes to apply an HTTP SD change: a 60s refresh interval, plus processing.
const httpSDDelay = 75 * time.Second

// httpSDShard models a shard without a sidecar. It reports nothing, so each change is assumed done after httpSDDelay.
type httpSDShard struct {
	held      []assign.ReplicaTarget // the targets that it is assumed to scrape, sorted by key
	removedAt map[uint64]time.Time   // by target key
}

func (c *Coordinator) httpSDShard(name string) *httpSDShard {
	if c.httpSDShards[name] == nil {
		c.httpSDShards[name] = &httpSDShard{removedAt: map[uint64]time.Time{}}
	}
	return c.httpSDShards[name]
}

// report tells the planner that the shard is reachable, and has scraped each target whose delay (Since) has passed.
func (s *httpSDShard) report(now time.Time) assign.Report {
	for i := range s.held {
		if target := &s.held[i]; target.Scraped.IsZero() && now.After(target.Since) {
			target.Scraped, target.Up = now, true
		}
	}
	return assign.Report{Heard: now, Answers: true, Holds: slices.Clone(s.held)}
}

// state returns the assumed state in a sidecar's format.
func (s *httpSDShard) state() *wire.State {
	state := &wire.State{Targets: make([]wire.Status, len(s.held))}
	for i, h := range s.held {
		state.Targets[i] = wire.Status{Key: wire.Key(h.Key), Since: h.Since, Scraped: h.Scraped, Health: wire.Unknown, Samples: -1, Kept: -1}
	}
	return state
}

// setTargets replaces the shard's targets. Removed ones count as assigned for another httpSDDelay.
func (s *httpSDShard) setTargets(now time.Time, keys []wire.Key) {
	assigned := make([]assign.ReplicaTarget, 0, len(keys))
	for _, key := range keys {
		target := assign.ReplicaTarget{Key: uint64(key), Since: now.Add(httpSDDelay)}
		if i, ok := s.find(target.Key); ok {
			target = s.held[i]
		}
		delete(s.removedAt, target.Key)
		assigned = append(assigned, target)
	}
	for _, target := range s.held {
		if _, ok := slices.BinarySearch(keys, wire.Key(target.Key)); ok {
			continue
		}
		s.removedAt[target.Key] = cmp.Or(s.removedAt[target.Key], now)
		if now.Sub(s.removedAt[target.Key]) < httpSDDelay {
			assigned = append(assigned, target)
		} else {
			delete(s.removedAt, target.Key)
		}
	}
	slices.SortFunc(assigned, func(a, b assign.ReplicaTarget) int { return cmp.Compare(a.Key, b.Key) })
	s.held = assigned
}

func (s *httpSDShard) find(key uint64) (int, bool) {
	return slices.BinarySearchFunc(s.held, key, func(h assign.ReplicaTarget, key uint64) int { return cmp.Compare(h.Key, key) })
}
