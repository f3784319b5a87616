package apiserver

import (
	"io"
	"slices"
	"sync"
	"time"
)

const (
	// A client reads slowly if a response has waited for it for slowReader in all. Its user's lists of that resource
	// then start in a slow lane for slownessValid.
	slowReader, slownessValid = 2 * time.Second, 5 * time.Minute
)

// readsSlowly takes a list out of other users' way. The API server holds it in memory until it is read, so it still
// needs room in a lane: a slow one. If that is full, it stays until another list needs its place, and is then cut off.
// A list in a slow lane, such as the retry, is never cut off.
func (b *budgets) readsSlowly(c *claim) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !c.running {
		return
	}
	c.slowSince = time.Now()
	if !c.lane.slow {
		b.stalled = append(b.stalled, c)
	}
	b.dispatch()
}

func (b *budgets) moveSlowReaders() {
	b.stalled = slices.DeleteFunc(b.stalled, func(c *claim) bool {
		cost, to := c.place(true)
		if used := b.lanes[to]; used > 0 && used+cost > c.budget {
			return false
		}
		b.lanes[c.lane] -= c.cost
		b.lanes[to] += cost
		c.queue.inFlight += cost - c.cost
		c.cost, c.lane = cost, to
		b.endMeasuring(c)
		return true
	})
}

func (b *budgets) cutOffSlowReaders(wanted map[lane]bool) {
	b.stalled = slices.DeleteFunc(b.stalled, func(c *claim) bool {
		if wanted[c.lane] {
			c.cutOff()
		}
		return wanted[c.lane]
	})
}

// timedBody calls one function when its first read returns, and another once the time between its reads, which is spent
// sending to the client, adds up to slowReader.
type timedBody struct {
	io.ReadCloser
	begun func()
	timer *time.Timer // nil once it has fired
	left  time.Duration
	since time.Time
}

func newTimedBody(body io.ReadCloser, begun, slow func()) *timedBody {
	return &timedBody{
		ReadCloser: body, begun: sync.OnceFunc(begun), timer: time.AfterFunc(slowReader, slow), left: slowReader, since: time.Now(),
	}
}

func (b *timedBody) Read(p []byte) (int, error) {
	defer b.begun()
	if b.timer == nil || !b.timer.Stop() {
		b.timer = nil
		return b.ReadCloser.Read(p)
	}
	b.left -= time.Since(b.since)
	n, err := b.ReadCloser.Read(p)
	b.since = time.Now()
	if err == nil {
		b.timer.Reset(b.left)
	} else {
		b.timer = nil
	}
	return n, err
}
