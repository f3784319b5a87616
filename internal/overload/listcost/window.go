package listcost

import (
	"sync"
	"time"
)

const (
	bucketLength   = 10 * time.Second
	bucketCount    = 6
	bucketCapacity = 256
)

// Window holds the usage of the last 50 to 60 seconds. It is safe for concurrent use.
type Window struct {
	mu      sync.Mutex
	start   time.Time
	buckets [bucketCount]bucket
}

type bucket struct {
	number int64
	table  *Table
}

// NewWindow returns a Window that starts at the given time.
func NewWindow(start time.Time) *Window { return &Window{start: start} }

func (w *Window) number(now time.Time) int64 { return max(0, int64(now.Sub(w.start)/bucketLength)) }

// Add counts usage.
func (w *Window) Add(now time.Time, u Usage) {
	w.mu.Lock()
	defer w.mu.Unlock()
	number := w.number(now)
	b := &w.buckets[number%bucketCount]
	if b.table == nil || b.number < number {
		*b = bucket{number, NewTable(bucketCapacity)}
	}
	b.table.Add(u)
}

// Ranking returns the ranked usage, and the time that it covers.
func (w *Window) Ranking(now time.Time) ([]Usage, time.Duration) {
	oldest := max(0, w.number(now)-bucketCount+1)
	var all [][]Usage
	w.mu.Lock()
	for _, b := range w.buckets {
		if b.table != nil && b.number >= oldest {
			all = append(all, b.table.Usage())
		}
	}
	w.mu.Unlock()
	return Rank(all...), now.Sub(w.start) - time.Duration(oldest)*bucketLength
}
