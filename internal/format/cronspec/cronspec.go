// Package cronspec parses and evaluates recurring windows: maintenance, freezes and hibernation. The controllers and
// offline validation share it, so that all accept the same values.
package cronspec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

var parser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// Zone returns the named IANA time zone, or UTC if the name is empty.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		return nil, fmt.Errorf("unknown time zone %q: use an IANA name such as Europe/Berlin, or omit it for UTC", name)
	}
	return zone, nil
}

// Parse parses a schedule of five cron fields.
func Parse(text string) (*cron.SpecSchedule, error) {
	if strings.Contains(text, "=") { // The parser would accept a TZ= prefix.
		return nil, fmt.Errorf("schedule %q contains a time zone: set timeZone instead", text)
	}
	parsed, err := parser.Parse(text)
	if err == nil && slices.ContainsFunc(strings.Fields(text), func(f string) bool { return strings.Trim(f, ",") == "" }) {
		err = errors.New("a field is empty") // The parser would read it as never.
	}
	if err != nil {
		return nil, fmt.Errorf("invalid schedule %q (%w): use five cron fields (minute, hour, day of month, "+
			"month, day of week), such as 0 3 * * 0", text, err)
	}
	return parsed.(*cron.SpecSchedule), nil // Only descriptors such as @every have other types, and they are disabled.
}

// CheckFires returns an error if a schedule, parsed from text, matches no date.
func CheckFires(s cron.Schedule, text string) error {
	if s.Next(time.Unix(0, 0).UTC()).IsZero() {
		return fmt.Errorf("schedule %q never fires: use a date that exists", text)
	}
	return nil
}
