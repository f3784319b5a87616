package notify

import (
	"container/heap"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/lru"
)

// delivery is a queued event.
type delivery struct {
	id, subject string
	at          time.Time // when the event happened
	body        []byte
	queued      time.Time
	retryAt     time.Time // the earliest retry; zero before the first attempt
	backoff     wait.Backoff
	index       int // position in the deliveryHeap; -1 once removed
}

// queue is a bounded queue that drops its oldest event. Events are ordered only within their subject.
type queue struct {
	capacity int
	seen     *lru.Cache // event IDs, for deduplication

	mu       sync.Mutex
	all      deliveryHeap
	subjects map[string][]*delivery // oldest first
}

func newQueue(capacity int) *queue {
	return &queue{capacity: capacity, seen: lru.New(capacity), subjects: map[string][]*delivery{}}
}

// add queues an event. It reports whether the event is new, and whether the oldest one was dropped to make space.
func (q *queue) add(d *delivery) (added, dropped bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if _, known := q.seen.Get(d.id); known {
		return false, false
	}
	q.seen.Add(d.id, nil)
	pending := q.subjects[d.subject]
	index := len(pending)
	for index > 0 && d.at.Before(pending[index-1].at) {
		index--
	}
	q.subjects[d.subject] = slices.Insert(pending, index, d)
	heap.Push(&q.all, d)
	if len(q.all) > q.capacity {
		q.removeLocked(q.all[0])
		dropped = true
	}
	queueLength.Set(float64(len(q.all)))
	return true, dropped
}

// first returns the oldest delivery of a subject, or nil.
func (q *queue) first(subject string) *delivery {
	q.mu.Lock()
	defer q.mu.Unlock()
	if pending := q.subjects[subject]; len(pending) > 0 {
		return pending[0]
	}
	return nil
}

func (q *queue) pendingSubjects() []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Collect(maps.Keys(q.subjects))
}

func (q *queue) count(matches func(*delivery) bool) (n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, d := range q.all {
		if matches(d) {
			n++
		}
	}
	return n
}

func (q *queue) size() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.all)
}

// remove takes a delivery out of the queue, and reports whether it was still queued.
func (q *queue) remove(d *delivery) (queued bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	queued = d.index >= 0
	if queued {
		q.removeLocked(d)
	}
	queueLength.Set(float64(len(q.all)))
	return queued
}

func (q *queue) removeLocked(d *delivery) {
	heap.Remove(&q.all, d.index)
	pending := q.subjects[d.subject]
	pending = slices.DeleteFunc(pending, func(o *delivery) bool { return o == d })
	if len(pending) == 0 {
		delete(q.subjects, d.subject)
		return
	}
	q.subjects[d.subject] = pending
}

// deliveryHeap implements heap.Interface, with the oldest event first.
type deliveryHeap []*delivery

func (h deliveryHeap) Len() int           { return len(h) }
func (h deliveryHeap) Less(i, j int) bool { return h[i].at.Before(h[j].at) }
func (h deliveryHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

// Push implements heap.Interface.
func (h *deliveryHeap) Push(x any) {
	item := x.(*delivery)
	item.index = len(*h)
	*h = append(*h, item)
}

// Pop implements heap.Interface.
func (h *deliveryHeap) Pop() any {
	last := len(*h) - 1
	item := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	item.index = -1
	return item
}
