package exposition

import (
	"context"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/scaler/source/internal/duequeue"
)

const (
	urgentSpeedup        = 20                    // urgent targets are scraped this many times as often
	pairedAbove          = maxRateWindow * 4 / 5 // above this interval, scrapes come in pairs so that they yield rates
	pairInterval         = 30 * time.Second
	targetTTL            = 10 * time.Minute // a target expires this long after the last Want
	initialBytes         = 5 << 20          // assumed response size of a new target
	maxConcurrent        = 16
	maxConcurrentRetries = maxConcurrent / 2 // so that hanging targets cannot block the healthy ones
)

// Scheduler scrapes targets as often as its Budget allows. Urgent targets go first, failing ones back off
// exponentially, and no target is scraped twice at a time.
type Scheduler[T any] struct {
	clock                 clock.Clock
	budget                *Budget
	random                func() float64 // in [0, 1)
	minUrgent, minRoutine time.Duration  // shortest intervals
	queue, retries        *duequeue.Queue[*target[T]]
	backoff               workqueue.TypedRateLimiter[string]
	slots                 chan struct{} // one per running scrape

	mu      sync.Mutex
	targets map[string]*target[T]
}

// target is the scheduling state of one scrape target.
type target[T any] struct {
	id                                   string
	value                                T
	lastWanted, lastAttempt, lastSuccess time.Time
	bytes                                int64 // size of the last response
	urgent, failing                      bool
	midPair                              bool // the next scrape is the second of a pair
}

// NewScheduler returns a Scheduler without targets. Its goroutines run until Serve returns.
func NewScheduler[T any](clock clock.WithTicker, budget *Budget) *Scheduler[T] {
	return &Scheduler[T]{
		clock: clock, budget: budget, random: rand.Float64, minUrgent: 15 * time.Second, minRoutine: time.Minute,
		queue: duequeue.New[*target[T]](clock), retries: duequeue.New[*target[T]](clock),
		backoff: workqueue.NewTypedItemExponentialFailureRateLimiter[string](30*time.Second, time.Hour),
		slots:   make(chan struct{}, maxConcurrent), targets: map[string]*target[T]{},
	}
}

// AtMostEvery sets the shortest interval for all targets. Call it before any other method.
func (s *Scheduler[T]) AtMostEvery(interval time.Duration) *Scheduler[T] {
	s.minUrgent, s.minRoutine = interval, interval
	return s
}

// Want adds or updates a target, which expires after ten minutes without another call. It never waits for a scrape.
func (s *Scheduler[T]) Want(id string, value T, urgent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, t := s.clock.Now(), s.targets[id]
	if t == nil {
		t = &target[T]{id: id, bytes: initialBytes, urgent: urgent}
		s.targets[t.id] = t
		s.budget.addWeight(t.weight())
		due := now
		if !urgent { // Spread the first scrapes over one interval.
			due = now.Add(time.Duration(s.random() * float64(s.budget.interval(t.bytes))))
		}
		s.queue.Add(t, due, t.priority())
	}
	t.value, t.lastWanted = value, now
	if t.urgent != urgent {
		oldWeight := t.weight()
		t.urgent = urgent
		s.budget.addWeight(t.weight() - oldWeight)
		s.queue.Update(t, t.lastAttempt.Add(s.interval(t)), t.priority())
	}
}

// Serve calls scrape for each due target until ctx is canceled. scrape returns the bytes it read. Call Serve only once.
func (s *Scheduler[T]) Serve(ctx context.Context, scrape func(context.Context, T) (size int64, err error)) {
	var wg sync.WaitGroup
	wg.Go(func() { s.dispatch(ctx, s.queue, maxConcurrent, scrape) })
	wg.Go(func() { s.dispatch(ctx, s.retries, maxConcurrentRetries, scrape) })
	wg.Wait()
}

// dispatch runs up to limit concurrent scrapes from one queue.
func (s *Scheduler[T]) dispatch(
	ctx context.Context, queue *duequeue.Queue[*target[T]], limit int, scrape func(context.Context, T) (int64, error),
) {
	context.AfterFunc(ctx, queue.ShutDown)
	var wg sync.WaitGroup
	defer wg.Wait()
	running := make(chan struct{}, limit)
	for {
		// Wait for capacity first, so that a target which becomes urgent meanwhile is next.
		running <- struct{}{}
		s.budget.acquire(ctx, s.clock, 0)
		t, value := s.next(queue)
		if t == nil || ctx.Err() != nil {
			return
		}
		s.slots <- struct{}{}
		s.budget.acquire(ctx, s.clock, t.bytes)
		wg.Go(func() {
			size, err := scrape(ctx, value)
			s.finish(t, size, err)
			<-s.slots
			<-running
		})
	}
}

// next waits for a due target, dropping expired ones. It returns nil on shutdown.
func (s *Scheduler[T]) next(queue *duequeue.Queue[*target[T]]) (_ *target[T], value T) {
	for t, ok := queue.Get(); ok; t, ok = queue.Get() {
		s.mu.Lock()
		if s.clock.Since(t.lastWanted) <= targetTTL {
			t.lastAttempt, value = s.clock.Now(), t.value
			s.mu.Unlock()
			return t, value
		}
		delete(s.targets, t.id)
		s.backoff.Forget(t.id)
		s.budget.addWeight(-t.weight())
		s.mu.Unlock()
	}
	return nil, value
}

// finish charges a scrape's real size, and schedules the next scrape.
func (s *Scheduler[T]) finish(t *target[T], size int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, oldWeight := s.clock.Now(), t.weight()
	s.budget.charge(now, size-t.bytes)
	t.bytes, t.failing = size, err != nil
	s.budget.addWeight(t.weight() - oldWeight)
	if t.failing {
		t.midPair = false
		s.retries.Add(t, now.Add(s.jitter(s.backoff.When(t.id))), duequeue.Low)
		return
	}
	s.backoff.Forget(t.id)

	// Rates need two scrapes within maxRateWindow. If this scrape had no recent predecessor, a second one follows soon,
	// except for a new routine target whose regular interval is short enough.
	delay, gaveNoRates := s.interval(t), now.Sub(t.lastSuccess) > maxRateWindow
	t.midPair = gaveNoRates && !t.midPair && (delay > pairedAbove || t.urgent || !t.lastSuccess.IsZero())
	if t.midPair {
		delay = min(delay, pairInterval)
	} else if delay > pairedAbove {
		delay *= 2 // A pair costs two scrapes.
	}
	t.lastSuccess = now
	s.queue.Add(t, now.Add(delay), t.priority())
}

func (s *Scheduler[T]) interval(t *target[T]) time.Duration {
	if t.urgent {
		return s.jitter(max(s.budget.interval(t.bytes)/urgentSpeedup, s.minUrgent))
	}
	return s.jitter(max(s.budget.interval(t.bytes), s.minRoutine))
}

// jitter adds up to 10%. It never subtracts, which would exceed the budget.
func (s *Scheduler[T]) jitter(d time.Duration) time.Duration {
	return d + time.Duration(s.random()*float64(d)/10)
}

// weight is the target's share of the budget. Failing targets are retried too rarely to count.
func (t *target[T]) weight() float64 {
	switch {
	case t.failing:
		return 0
	case t.urgent:
		return urgentSpeedup * math.Sqrt(float64(t.bytes))
	}
	return math.Sqrt(float64(t.bytes))
}

func (t *target[T]) priority() duequeue.Priority {
	if t.urgent || t.midPair {
		return duequeue.High
	}
	return duequeue.Low
}
