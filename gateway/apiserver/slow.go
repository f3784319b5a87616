package apiserver

import (
	"io"
	"slices"
	"sync"
	"time"
)

const (
	// A client is a slow reader once writing a response to it has taken slowReadThreshold in total. That user's lists
	// of the resource then start in a slow lane for slowReaderTTL.
	slowReadThreshold, slowReaderTTL = 2 * time.Second, 5 * time.Minute
)

// markSlowReader moves a list to a slow lane, so that it does not block other users. A lane is a class of lists that
// share a memory budget, and the API server holds a list in memory until it is read. If the slow lane is full, the list
// is stalled: it stays in its lane, and is aborted once another list needs that lane. A list in a slow lane, such as
// the client's retry, is never aborted.
func (b *budgets) markSlowReader(res *reservation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !res.running {
		return
	}
	res.slowSince = time.Now()
	if !res.lane.slow {
		b.stalled = append(b.stalled, res)
	}
	b.dispatch()
}

func (b *budgets) moveSlowReaders() {
	b.stalled = slices.DeleteFunc(b.stalled, func(res *reservation) bool {
		cost, to := res.costAndLane(true)
		if used := b.lanes[to]; used > 0 && used+cost > res.budget {
			return false
		}
		b.lanes[res.lane] -= res.cost
		b.lanes[to] += cost
		res.queue.inFlight += cost - res.cost
		res.cost, res.lane = cost, to
		b.endMeasuring(res)
		return true
	})
}

func (b *budgets) abortSlowReaders(contended map[lane]bool) {
	b.stalled = slices.DeleteFunc(b.stalled, func(res *reservation) bool {
		if contended[res.lane] {
			res.abort()
		}
		return contended[res.lane]
	})
}

// timedBody detects slow readers. It calls begun after the first read, and the timer fires once the time between reads,
// which is spent writing to the client, adds up to slowReadThreshold.
type timedBody struct {
	io.ReadCloser
	begun func()
	timer *time.Timer   // nil once it has fired
	left  time.Duration // what remains of slowReadThreshold
	since time.Time     // end of the last read
}

func newTimedBody(body io.ReadCloser, begun, slow func()) *timedBody {
	return &timedBody{
		ReadCloser: body, begun: sync.OnceFunc(begun), timer: time.AfterFunc(slowReadThreshold, slow), left: slowReadThreshold, since: time.Now(),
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
