package fleetreport

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/metapilot/metapilot/scaler/calendar"
)

// ScheduleOptions say when reports are written, and how many are kept.
type ScheduleOptions struct {
	Schedule, TimeZone string // as in maintenance windows; no schedule for no reports
	Keep               int
}

// mostKept reports are a year of daily ones: each may have some hundred kilobytes.
const mostKept = 366

// Check tells what is wrong with the options.
func (o *ScheduleOptions) Check() error {
	switch {
	case o.Schedule == "":
		return nil
	case strings.Contains(o.Schedule, "="):
		return fmt.Errorf("invalid --report-schedule %q: set the time zone with --report-time-zone", o.Schedule)
	case o.Keep < 1 || o.Keep > mostKept:
		return fmt.Errorf("invalid --report-keep %d: must be between 1 and %d; an empty --report-schedule disables reports", o.Keep, mostKept)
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

// errNever is for a schedule that has not come yet.
var errNever = errors.New("the schedule did not trigger in the last five years")

// last is when a schedule has come last, which may be now.
func last(s cron.Schedule, now time.Time) (time.Time, error) {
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
	return time.Time{}, errNever
}
