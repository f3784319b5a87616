package exposition

import (
	"context"
	"math"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// Budget limits the bytes per second that one or more Schedulers scrape. A response's size is not known in advance, so
// a scrape is charged an estimate, which is corrected afterwards.
type Budget struct {
	bytesPerSecond float64
	waiter         chan struct{} // a FIFO lock, held by the caller that is next
	corrected      chan struct{} // wakes that caller

	mu          sync.Mutex
	availableAt time.Time
	totalWeight float64 // sum of the weights of all targets; see target.weight
}

// NewBudget returns a budget with the given rate.
func NewBudget(bytesPerSecond int64) *Budget {
	return &Budget{bytesPerSecond: float64(bytesPerSecond), waiter: make(chan struct{}, 1), corrected: make(chan struct{}, 1)}
}

// acquire waits until earlier charges are paid off or ctx is canceled, and then charges bytes.
func (b *Budget) acquire(ctx context.Context, clock clock.Clock, bytes int64) {
	select {
	case b.waiter <- struct{}{}:
		defer func() { <-b.waiter }()
	case <-ctx.Done():
	}
	for delay := b.delay(clock.Now()); delay > 0 && ctx.Err() == nil; delay = b.delay(clock.Now()) {
		select {
		case <-ctx.Done():
		case <-b.corrected:
		case <-clock.After(delay):
		}
	}
	b.charge(clock.Now(), bytes)
}

func (b *Budget) delay(now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.availableAt.Sub(now)
}

// charge takes bytes from the budget. A negative number is a refund.
func (b *Budget) charge(now time.Time, bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.availableAt = timeutil.Later(b.availableAt, now).Add(b.transferTime(float64(bytes)))
	if bytes < 0 && len(b.corrected) == 0 {
		b.corrected <- struct{}{}
	}
}

func (b *Budget) addWeight(weight float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.totalWeight += weight
}

// interval returns the routine scrape interval that the budget affords for a response size. It is proportional to the
// square root of the size, which minimizes the sum of all intervals.
func (b *Budget) interval(bytes int64) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.transferTime(b.totalWeight * math.Sqrt(float64(bytes)))
}

func (b *Budget) transferTime(bytes float64) time.Duration {
	return time.Duration(bytes / b.bytesPerSecond * float64(time.Second))
}
