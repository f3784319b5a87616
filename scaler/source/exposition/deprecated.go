package exposition

import (
	"context"
	"time"

	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// Deprecated: use Scrape.
type Answer = Scrape

// Deprecated: use Request.
type Question = Request

// Deprecated: use Budget.
type Purse = Budget

// Deprecated: use Scheduler.
type Turns[T any] struct{ *Scheduler[T] }

// Deprecated: use Scheduler.AtMostEvery.
func (t *Turns[T]) AtMostEvery(interval time.Duration) *Turns[T] {
	t.Scheduler.AtMostEvery(interval)
	return t
}

// Deprecated: use Succeeded, TimedOut, NotConfigured and StartTime.
const (
	Answered   = Succeeded
	Late       = TimedOut
	Unequipped = NotConfigured
	Birth      = StartTime
)

// Deprecated: use NewBudget.
func NewPurse(perSecond int64) *Budget { return NewBudget(perSecond) }

// Deprecated: use NewScheduler.
func NewTurns[T any](c clock.Clock, budget *Budget) *Turns[T] {
	return &Turns[T]{NewScheduler[T](withRealTicker{c}, budget)}
}

// withRealTicker adapts the clock of NewTurns. The workqueue needs a ticker only as a fallback for its timers.
type withRealTicker struct{ clock.Clock }

func (withRealTicker) NewTicker(d time.Duration) clock.Ticker { return clock.RealClock{}.NewTicker(d) }

// Deprecated: use Fetch.
func (w Wanted) Ask(ctx context.Context, req Request, now func() time.Time) (*Scrape, int64, error) {
	return w.Fetch(ctx, req, now)
}

// Deprecated: use Has.
func (sc *Scrape) Tells(family string) bool { return sc.Has(family) }

// Deprecated: use Has.
func (r *Rates) Tells(family string) bool { return r.Has(family) }

// Deprecated: use Expired.
func (sc *Scrape) Past(now time.Time) bool { return sc.Expired(now) }

// Deprecated: use RateWindowError.
func Apart(window time.Duration) error { return RateWindowError(window) }

// Deprecated: use IsUrgent.
func Troubled(c *source.Component, o *model.Observed) bool { return IsUrgent(c, o) }
