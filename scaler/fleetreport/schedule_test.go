package fleetreport

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/calendar"
)

func TestWhenScheduleHasComeLast(t *testing.T) {
	for name, tc := range map[string]struct{ schedule, zone, now, want string }{
		"today":                             {"0 6 * * *", "", "2026-12-01T09:30:00Z", "2026-12-01T06:00:00Z"},
		"just now":                          {"0 6 * * *", "", "2026-12-01T06:00:00Z", "2026-12-01T06:00:00Z"},
		"yesterday":                         {"0 6 * * *", "", "2026-12-01T05:59:59Z", "2026-11-30T06:00:00Z"},
		"of many the last one":              {"*/5 3 * * *", "", "2026-12-01T20:00:00Z", "2026-12-01T03:55:00Z"},
		"in its time zone":                  {"0 6 * * *", "Europe/Berlin", "2026-07-01T05:00:00Z", "2026-07-01T04:00:00Z"},
		"twice where clocks go back":        {"30 2 * * *", "Europe/Berlin", "2026-10-25T12:00:00Z", "2026-10-25T01:30:00Z"},
		"a month ago":                       {"0 0 1 * *", "", "2026-11-30T23:00:00Z", "2026-11-01T00:00:00Z"},
		"years ago":                         {"0 0 29 2 *", "", "2027-06-01T00:00:00Z", "2024-02-29T00:00:00Z"},
		"the same for whoever looks later":  {"0 6 * * *", "", "2026-12-02T05:59:59Z", "2026-12-01T06:00:00Z"},
		"another one on the stroke of time": {"0 6 * * *", "", "2026-12-02T06:00:00Z", "2026-12-02T06:00:00Z"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := calendar.Parse(tc.schedule, tc.zone)
			if err != nil {
				t.Fatal(err)
			}
			now, err := time.Parse(time.RFC3339, tc.now)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := lastTrigger(s, now); err != nil || got.Format(time.RFC3339) != tc.want {
				t.Errorf("it was at %s (%v), want %s", got, err, tc.want)
			}
		})
	}
}

func TestScheduleOptionsThatMakeNoSense(t *testing.T) {
	for _, tc := range []struct {
		options ScheduleOptions
		want    string
	}{
		{ScheduleOptions{Schedule: "0 6 * * *", Keep: 14}, ""},
		{ScheduleOptions{}, ""},
		{ScheduleOptions{Schedule: "0 6 * * *"}, "--report-keep 0: must be between 1 and 366; an empty --report-schedule disables reports"},
		{ScheduleOptions{Schedule: "daily", Keep: 14}, "use five cron fields"},
		{ScheduleOptions{Schedule: "0 0 30 2 *", Keep: 14}, "never fires: use a date that exists"},
		{ScheduleOptions{Schedule: "TZ=UTC 0 6 * * *", Keep: 14}, "set the time zone with --report-time-zone"},
		{ScheduleOptions{Schedule: "0 6 * * *", TimeZone: "Berlin", Keep: 14}, "use an IANA name such as Europe/Berlin"},
	} {
		if err := tc.options.Check(); (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("of %+v it says %v, want %q", tc.options, err, tc.want)
		}
	}
}
