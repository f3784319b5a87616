package fleetreport

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/metapilot/metapilot/scaler/calendar"
)

// ScheduleOptions configure when reports are written, and how many are kept.
type ScheduleOptions struct {
	Schedule, TimeZone string // as in maintenance windows; an empty schedule disables reports
	Keep               int
}

// maxKept allows a year of daily reports, each of which may have several hundred kilobytes.
const maxKept = 366

// Check validates the options.
func (o *ScheduleOptions) Check() error {
	switch {
	case o.Schedule == "":
		return nil
	case strings.Contains(o.Schedule, "="):
		return fmt.Errorf("invalid --report-schedule %q: set the time zone with --report-time-zone", o.Schedule)
	case o.Keep < 1 || o.Keep > maxKept:
		return fmt.Errorf("invalid --report-keep %d: must be between 1 and %d; an empty --report-schedule disables reports", o.Keep, maxKept)
	}
	_, err := o.parse()
	return err
}

func (o *ScheduleOptions) parse() (cron.Schedule, error) {
	s, err := calendar.Parse(o.Schedule, o.TimeZone)
	if err != nil {
		return nil, fmt.Errorf("--report-schedule and --report-time-zone: %w", err)
	}
	return s, nil
}

var errNeverTriggered = errors.New("the schedule did not trigger in the last five years")

// lastTrigger returns the latest scheduled time up to and including now.
func lastTrigger(s cron.Schedule, now time.Time) (time.Time, error) {
	for back := time.Minute; back < 5*366*24*time.Hour; back *= 2 {
		at := s.Next(now.Add(-back))
		if at.IsZero() || at.After(now) {
			continue
		}
		for next := s.Next(at); !next.IsZero() && !next.After(now); next = s.Next(next) {
			at = next
		}
		return at, nil
	}
	return time.Time{}, errNeverTriggered
}
