// Package duequeue adds priorities to client-go's delaying workqueue. Unlike controller-runtime's priority queue, it
// takes a clock, and can lower an item's priority.
package duequeue

import (
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// Priority orders the items that are due. Those of equal priority are returned in the order in which they became due.
type Priority int

// The priorities.
const (
	High Priority = iota
	Medium
	Low
)

// Queue holds each item at most once. It is safe for concurrent use.
type Queue[T comparable] struct {
	clock clock.PassiveClock
	queue workqueue.TypedDelayingInterface[*entry[T]]

	mu      sync.Mutex
	current map[T]*entry[T] // A workqueue cannot remove entries, so Get skips those that are not listed here.
}

type entry[T comparable] struct {
	item     T
	due      time.Time
	priority Priority
}

// New returns an empty queue. It runs a goroutine until ShutDown.
func New[T comparable](clock clock.WithTicker) *Queue[T] {
	ready := workqueue.NewTypedWithConfig(workqueue.TypedQueueConfig[*entry[T]]{Queue: &lanes[T]{}})
	config := workqueue.TypedDelayingQueueConfig[*entry[T]]{Clock: clock, Queue: ready}
	return &Queue[T]{clock: clock, queue: workqueue.NewTypedDelayingQueueWithConfig(config), current: map[T]*entry[T]{}}
}

// Add schedules an item, replacing its previous schedule.
func (q *Queue[T]) Add(item T, due time.Time, priority Priority) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(&entry[T]{item, due, priority})
}

// Update sets a queued item's priority, and makes it due by latest. It ignores an item that is not queued.
func (q *Queue[T]) Update(item T, latest time.Time, priority Priority) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if e := q.current[item]; e != nil {
		q.add(&entry[T]{item, timeutil.Earlier(e.due, latest), priority})
	}
}

func (q *Queue[T]) add(e *entry[T]) {
	q.current[e.item] = e
	q.queue.AddAfter(e, e.due.Sub(q.clock.Now()))
}

// Get waits for a due item and removes it. It returns false after ShutDown.
func (q *Queue[T]) Get() (item T, ok bool) {
	for {
		e, _ := q.queue.Get()
		if q.queue.ShuttingDown() {
			return item, false
		}
		q.queue.Done(e)
		q.mu.Lock()
		if q.current[e.item] == e {
			delete(q.current, e.item)
			q.mu.Unlock()
			return e.item, true
		}
		q.mu.Unlock()
	}
}

// ShutDown stops the queue and unblocks Get.
func (q *Queue[T]) ShutDown() { q.queue.ShutDown() }

// lanes implements workqueue.Queue with one FIFO per priority.
type lanes[T comparable] [Low + 1][]*entry[T]

func (*lanes[T]) Touch(*entry[T])    {}
func (l *lanes[T]) Push(e *entry[T]) { l[e.priority] = append(l[e.priority], e) }
func (l *lanes[T]) Len() int         { return len(l[High]) + len(l[Medium]) + len(l[Low]) }

func (l *lanes[T]) Pop() *entry[T] {
	i := slices.IndexFunc(l[:], func(lane []*entry[T]) bool { return len(lane) > 0 })
	e := l[i][0]
	l[i] = l[i][1:]
	return e
}
