package calendar

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// State of a window at some time.
type State struct {
	Open    bool
	Endless bool      // it opens again before it closes, for ever
	Until   time.Time // when it closes; zero if it is closed or endless
	Next    time.Time // when it opens next, which may be before it closes; zero if it never does
	Wrong   string    // why it is never open, and what to write instead; empty if nothing is wrong
	Unread  bool      // for nobody can tell when it should be
}

// window is a schedule with what was reckoned of it.
type window struct {
	schedule
	lasts      time.Duration
	joined     bool // what opens in one day is open without a break
	last       int  // minute of the day at which it opens last
	never      State
	endless    bool
	state      State
	from, till time.Time // for which the state holds
}

// year is as long as it takes until a schedule repeats itself, and some days.
const year = 400 * 24 * time.Hour

// some day, from which on it is looked whether a window ever closes.
var some = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func newWindow(w *v1alpha1.MaintenanceWindow) *window {
	s, err := read(w)
	if err != nil {
		return &window{never: State{Wrong: err.Error(), Unread: true}}
	}
	if s.Next(some).IsZero() {
		return &window{never: State{Wrong: fmt.Sprintf("schedule %q never fires: use a date that exists", w.Schedule)}}
	}
	last, gap := s.day()
	out := &window{schedule: s, lasts: w.Duration.Duration, last: last, joined: time.Duration(gap)*time.Minute <= w.Duration.Duration}
	// In UTC: a day that has an hour more because clocks are set back is no end that anybody meant.
	utc := *out
	utc.zone = time.UTC
	first := utc.Next(some)
	out.endless = out.joined && utc.closes(first).After(first.Add(year))
	return out
}

// at is the state at a time.
func (w *window) at(now time.Time) State {
	if w.never.Wrong != "" {
		return w.never
	}
	if !now.Before(w.from) && now.Before(w.till) {
		return w.state
	}
	opened := w.Next(now.Add(-w.lasts))
	s := State{Open: !opened.After(now), Endless: w.endless, Next: w.Next(now)}
	w.from, w.till = now, s.Next
	if s.Open && !s.Endless {
		s.Until = w.closes(opened)
		if s.Until.Before(s.Next) {
			w.till = s.Until
		}
	}
	w.state = s
	return s
}

// closes is when it closes that has opened, if it does within a year: openings before that prolong it. Those of one day are taken at once, so that it
// takes as many steps as there are days; and where they do not join, a day has a break, and no more steps than minutes.
func (w *window) closes(opened time.Time) time.Time {
	for end := opened.Add(year); ; {
		opened = w.lastOf(opened)
		next := w.Next(opened)
		if closes := opened.Add(w.lasts); next.IsZero() || next.After(closes) || closes.After(end) {
			return closes
		}
		opened = next
	}
}

// lastOf the openings that join the given one on its day.
func (w *window) lastOf(opened time.Time) time.Time {
	if !w.joined {
		return opened
	}
	local := opened.In(w.zone)
	last := time.Date(local.Year(), local.Month(), local.Day(), w.last/60, w.last%60, 0, 0, w.zone)
	if last.Before(opened) || last.Hour()*60+last.Minute() != w.last { // an hour that is left out when clocks are set forward
		return opened
	}
	return last.UTC()
}
