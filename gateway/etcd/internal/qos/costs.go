package qos

import (
	"context"
	"hash/maphash"
	"sync"
	"time"

	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	// A cost is forgotten between one and two generations after it was last measured. A generation ends after
	// generationAge, or with generationSize entries.
	generationAge, generationSize = 5 * time.Minute, 4096
	// firstResponseWait is how long requests of unknown cost wait for the response to an identical one.
	firstResponseWait = time.Second
)

// Cost is the number of keys scanned and bytes returned for a request, as measured from its response.
type Cost struct {
	Keys, Bytes int64
	// Partial is true if the client left before the count of keys, which is at the end of a response.
	Partial bool
}

// shape holds hashes that identify requests of the same cost. exact covers all keys. family leaves out the first key,
// so the pages of a list share it. It is 0 for a request without a range.
type shape struct{ exact, family uint64 }

var seed = maphash.MakeSeed()

func shapeOf(r *wire.Request) (s shape) {
	const prime = 1099511628211 // The 64-bit FNV prime, to combine the hashes in order.
	ranged := false
	for _, op := range r.Ops {
		ranged = ranged || len(op.End) > 0
		s.family = s.family*prime + maphash.Bytes(seed, op.End) + maphash.Comparable(seed, [2]uint64{uint64(op.Kind), op.Variant})
		s.exact = s.exact*prime + maphash.Bytes(seed, op.Key)
	}
	s.exact += s.family
	if !ranged {
		s.family = 0
	}
	return s
}

// costs remembers the costs of recent requests, because a cost is known only after etcd has done the work.
type costs struct {
	mu                sync.Mutex
	current, previous map[uint64]Cost
	started           time.Time
	measuring         map[uint64]chan struct{} // by shape.exact; closed when the first such request ends
}

func (c *costs) lookup(s shape) (Cost, bool) {
	if age := time.Since(c.started); age > generationAge || len(c.current) >= generationSize {
		c.previous = c.current
		if age > 2*generationAge {
			c.previous = nil
		}
		c.current, c.started = map[uint64]Cost{}, time.Now()
	}
	for _, key := range []uint64{s.exact, s.family} {
		for _, generation := range []map[uint64]Cost{c.current, c.previous} {
			if cost, found := generation[key]; found {
				return cost, true
			}
		}
	}
	return Cost{}, false
}

// estimate returns the last known cost. If that is unknown for a range, the first request returns at once and must call
// record with first set. Identical concurrent requests wait for its measurement.
func (c *costs) estimate(ctx context.Context, s shape) (cost Cost, first bool) {
	c.mu.Lock()
	cost, known := c.lookup(s)
	measured := c.measuring[s.exact]
	first = !known && s.family != 0 && measured == nil
	if first {
		c.measuring[s.exact] = make(chan struct{})
	}
	c.mu.Unlock()
	if known || measured == nil {
		return cost, first
	}
	select {
	case <-measured:
	case <-time.After(firstResponseWait):
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	cost, _ = c.lookup(s)
	return cost, false
}

// record stores a cost, which is nil if the request has failed. Requests for single keys are too many to keep, unless
// their responses are larger than minBytes.
func (c *costs) record(s shape, cost *Cost, first bool, minBytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cost != nil && cost.Partial {
		known, _ := c.lookup(s)
		cost.Keys = max(cost.Keys, known.Keys)
	}
	switch {
	case cost == nil:
	case s.family != 0:
		c.current[s.exact], c.current[s.family] = *cost, *cost
	case cost.Bytes > minBytes:
		c.current[s.exact] = *cost
	default:
		delete(c.current, s.exact)
		delete(c.previous, s.exact)
	}
	if first {
		close(c.measuring[s.exact])
		delete(c.measuring, s.exact)
	}
}
