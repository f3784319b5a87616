package calendar

import (
	"github.com/robfig/cron/v3"

	"github.com/metapilot/metapilot/internal/format/cronspec"
)

// State is the state of a window at one time.
type State = cronspec.State

// Parse parses a schedule without a duration. An empty zone is UTC.
func Parse(text, zone string) (cron.Schedule, error) { return cronspec.ParseIn(text, zone) }
