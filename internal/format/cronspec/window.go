package cronspec

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// State is the state of a window at one time.
type State struct {
	Open    bool
	Endless bool      // It always opens again before it closes.
	Until   time.Time // When it closes; zero if it is closed or endless.
	Next    time.Time // When it opens next, which may be before it closes; zero if it never does.
	Wrong   string    // The validation error, with a remedy; empty if the window is valid.
	Unread  bool      // The schedule or time zone could not be parsed.
}

// Window is a parsed recurring period. It caches its last state, so it is not safe for concurrent use.
type Window struct {
	schedule   zoned
	duration   time.Duration
	contiguous bool // The openings of one day leave no gap.
	lastMinute int  // The minute of the day of the last opening.
	endless    bool
	invalid    State

	cached                  State
	cachedFrom, cachedUntil time.Time
}

// schedulePeriod is a little longer than the time after which a schedule repeats.
const schedulePeriod = 400 * 24 * time.Hour

// referenceDay is where the search for a window's end starts.
var referenceDay = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// NewWindow parses a window. An invalid one is never open, and its state has the reason.
func NewWindow(spec v1alpha1.MaintenanceWindow) *Window {
	s, err := parseZoned(spec.Schedule, spec.TimeZone)
	if err != nil {
		return &Window{invalid: State{Wrong: err.Error(), Unread: true}}
	}
	if err := CheckFires(s, spec.Schedule); err != nil {
		return &Window{invalid: State{Wrong: err.Error()}}
	}
	last, gap := s.dailyPattern()
	w := &Window{schedule: s, duration: spec.Duration.Duration, lastMinute: last}
	w.contiguous = time.Duration(gap)*time.Minute <= w.duration
	// Test for an endless window in UTC, since the gap that a 25-hour day leaves is not an intended end.
	utc := *w
	utc.schedule.zone = time.UTC
	first := utc.schedule.Next(referenceDay)
	w.endless = w.contiguous && utc.end(first).After(first.Add(schedulePeriod))
	return w
}

// At returns the state at a time.
func (w *Window) At(now time.Time) State {
	if w.invalid.Wrong != "" {
		return w.invalid
	}
	if !now.Before(w.cachedFrom) && now.Before(w.cachedUntil) {
		return w.cached
	}
	opened := w.schedule.Next(now.Add(-w.duration))
	s := State{Open: !opened.After(now), Endless: w.endless, Next: w.schedule.Next(now)}
	w.cachedFrom, w.cachedUntil = now, s.Next
	if s.Open && !s.Endless {
		s.Until = w.end(opened)
		if s.Until.Before(s.Next) {
			w.cachedUntil = s.Until
		}
	}
	w.cached = s
	return s
}

// end returns when an open window closes, or a time beyond schedulePeriod. Overlapping openings extend the window. A
// contiguous window is followed one day per iteration; any other ends within a day.
func (w *Window) end(opened time.Time) time.Time {
	for limit := opened.Add(schedulePeriod); ; {
		opened = w.lastContiguousOpening(opened)
		next := w.schedule.Next(opened)
		if end := opened.Add(w.duration); next.IsZero() || next.After(end) || end.After(limit) {
			return end
		}
		opened = next
	}
}

// lastContiguousOpening returns the last opening of the same day that follows the given one without a gap.
func (w *Window) lastContiguousOpening(opened time.Time) time.Time {
	if !w.contiguous {
		return opened
	}
	local := opened.In(w.schedule.zone)
	last := time.Date(local.Year(), local.Month(), local.Day(), w.lastMinute/60, w.lastMinute%60, 0, 0, w.schedule.zone)
	if last.Before(opened) || last.Hour()*60+last.Minute() != w.lastMinute { // A clock change skips that hour.
		return opened
	}
	return last.UTC()
}
