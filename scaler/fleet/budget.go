package fleet

import (
	"slices"
	"sort"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// Event is one use of a group's budget.
type Event struct {
	At    time.Time
	Group string
}

// History holds the events that budgets count, in any order.
type History struct {
	Downs   []Event // applied scale-downs
	Dry     []Event // dry-run scale-downs
	Regrets []Event // rollbacks
}

// timesByGroup returns the times of each group's events, oldest first.
func timesByGroup(events []Event) map[string][]time.Time {
	groups := map[string][]time.Time{}
	for _, e := range events {
		groups[e.Group] = append(groups[e.Group], e.At)
	}
	for _, times := range groups {
		slices.SortFunc(times, time.Time.Compare)
	}
	return groups
}

// recent returns those of the sorted times that are within the budget's window, or in the future because of clock skew.
func (b Budget) recent(times []time.Time, now time.Time) []time.Time {
	start := now.Add(-b.Within)
	return times[sort.Search(len(times), func(i int) bool { return times[i].After(start) }):]
}

// Spent reports whether the sorted times have used up the budget, and until when. until is zero if Count is zero.
func (b Budget) Spent(times []time.Time, now time.Time) (until time.Time, spent bool) {
	recent := b.recent(times, now)
	switch {
	case len(recent) < b.Count:
		return time.Time{}, false
	case b.Count <= 0:
		return time.Time{}, true
	}
	return recent[len(recent)-b.Count].Add(b.Within), true
}

// burst returns a second, short-term budget: a tenth of the count, but at least two, in a tenth of the window. It
// spreads scale-downs out, so that problems with the first ones show before the rest are applied.
func (b Budget) burst() Budget {
	return Budget{min(b.Count, max(2, (b.Count+9)/10)), b.Within / 10}
}

// limiter enforces one budget and its burst limit.
type limiter struct {
	budgets   []Budget    // the budget, then its burst limit
	used      []time.Time // past and newly admitted scale-downs, oldest first
	projected []time.Time // earliest admission of each waiting scale-down, in queue order
}

// newLimiter returns a limiter that has been used at the given times. Times in the future count as now.
func newLimiter(b Budget, times []time.Time, now time.Time) *limiter {
	times = slices.Clone(times)
	for i := range times {
		times[i] = timeutil.Earlier(times[i], now)
	}
	return &limiter{budgets: []Budget{b, b.burst()}, used: times}
}

// exhausted returns the first budget that is used up, or nil.
func (l *limiter) exhausted(now time.Time) *Budget {
	for i := range l.budgets {
		if _, spent := l.budgets[i].Spent(l.used, now); spent {
			return &l.budgets[i]
		}
	}
	return nil
}

// origin names the API field from which a budget is derived, for messages.
func (l *limiter) origin(b *Budget, field string) string {
	if b == &l.budgets[0] {
		return " (" + field + ")"
	}
	return " (burst limit of " + field + ")"
}

// enqueue adds a waiting scale-down and returns its earliest admission, or zero for never.
func (l *limiter) enqueue(now time.Time) time.Time {
	at := now
	for _, b := range l.budgets {
		// The slot becomes free when the entry that is Count places ahead leaves the window.
		switch ahead := len(l.used) + len(l.projected) - b.Count; {
		case b.Count <= 0:
			return time.Time{}
		case ahead >= len(l.used):
			at = timeutil.Later(at, l.projected[ahead-len(l.used)].Add(b.Within))
		case ahead >= 0:
			at = timeutil.Later(at, l.used[ahead].Add(b.Within))
		}
	}
	l.projected = append(l.projected, at)
	return at
}
