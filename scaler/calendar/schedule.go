package calendar

import (
	"time"

	"github.com/robfig/cron/v3"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/cronspec"
)

// schedule is when a window opens, in its time zone.
type schedule struct {
	*cron.SpecSchedule
	zone *time.Location
}

// Next is the first time after the given one; zero if there is none within five years. What clocks leave out when they are set forward comes as soon as they
// are, and what they show twice comes twice. The library is asked in UTC alone: elsewhere it forgets such hours, and days without a midnight.
func (s schedule) Next(after time.Time) time.Time {
	now := after.In(s.zone)
	for from := shown(now); ; from = shown(now).Add(-1) {
		next, set := s.SpecSchedule.Next(from), change(now)
		if next.IsZero() {
			return next
		}
		if at := now.Add(next.Sub(shown(now))); set.IsZero() || at.Before(set) {
			return at.UTC()
		}
		if next.Before(shown(set)) {
			return set.UTC()
		}
		now = set
	}
}

// shown is what clocks show at a time, as if they were in UTC.
func shown(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// change is a time before which clocks are not set; zero if they never are any more.
func change(t time.Time) time.Time {
	_, end := t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // the last day of a leap year, for which every year has 365 days
		return t.Add(24 * time.Hour)
	}
	return end
}

func read(w *v1alpha1.MaintenanceWindow) (schedule, error) {
	zone, err := cronspec.Zone(w.TimeZone)
	if err != nil {
		return schedule{}, err
	}
	parsed, err := cronspec.Parse(w.Schedule)
	return schedule{parsed, zone}, err
}

// Parse a schedule in a time zone (empty for UTC), for what comes again and has no duration.
func Parse(text, zone string) (cron.Schedule, error) {
	s, err := read(&v1alpha1.MaintenanceWindow{Schedule: text, TimeZone: zone})
	if err != nil {
		return nil, err
	}
	if err := cronspec.CheckFires(s, text); err != nil {
		return nil, err
	}
	return s, nil
}

// day is the last minute of a day at which a window opens, and the longest time between two openings of one day, in minutes.
func (s schedule) day() (last, gap int) {
	last = -1
	for m := range 24 * 60 {
		if s.Hour&(1<<(m/60)) == 0 || s.Minute&(1<<(m%60)) == 0 {
			continue
		}
		if last >= 0 {
			gap = max(gap, m-last)
		}
		last = m
	}
	return last, gap
}
