package cronspec

import (
	"time"

	"github.com/robfig/cron/v3"
)

// zoned is a schedule in a time zone.
type zoned struct {
	*cron.SpecSchedule
	zone *time.Location
}

// ParseIn parses a schedule in a time zone, which is UTC if it is empty. It rejects a schedule that never fires.
func ParseIn(text, zone string) (cron.Schedule, error) {
	s, err := parseZoned(text, zone)
	if err == nil {
		err = CheckFires(s, text)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

func parseZoned(text, zone string) (zoned, error) {
	location, err := Zone(zone)
	if err != nil {
		return zoned{}, err
	}
	parsed, err := Parse(text)
	return zoned{parsed, location}, err
}

// Next returns the first firing after a time, or zero if there is none within five years. A firing in an hour that a
// clock change skips happens at the change, and one in a repeated hour happens twice. The cron library only sees UTC,
// because in other zones it drops skipped hours and days without a midnight.
func (s zoned) Next(after time.Time) time.Time {
	now := after.In(s.zone)
	for from := wallClock(now); ; from = wallClock(now).Add(-1) {
		next, change := s.SpecSchedule.Next(from), nextClockChange(now)
		if next.IsZero() {
			return next
		}
		if at := now.Add(next.Sub(wallClock(now))); change.IsZero() || at.Before(change) {
			return at.UTC()
		}
		if next.Before(wallClock(change)) {
			return change.UTC()
		}
		now = change
	}
}

// wallClock returns the local date and time of t as if they were in UTC.
func wallClock(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// nextClockChange returns a time before which the zone's offset stays the same, or zero if it never changes again.
func nextClockChange(t time.Time) time.Time {
	_, end := t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // ZoneBounds ends an extrapolated leap year one day early.
		return t.Add(24 * time.Hour)
	}
	return end
}

// dailyPattern returns the minute of a day's last firing, and the longest gap between its firings in minutes.
func (s zoned) dailyPattern() (last, gap int) {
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
