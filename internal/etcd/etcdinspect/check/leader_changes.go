package check

import (
	"fmt"
	"time"
)

// LeaderChangeWindow is the period over which leader changes are counted.
const LeaderChangeWindow = time.Hour

// maxLeaderChanges allows for the leader moves of a rolling restart.
const maxLeaderChanges = 3

func checkLeaderChanges(d *Data, o *outcome) {
	var highest float64
	var message string
	for _, m := range d.scraped(o) {
		changes, period, ok := leaderChanges(o, m)
		if perWindow := changes / max(1, float64(period)/float64(LeaderChangeWindow)); ok && perWindow > highest {
			highest = perWindow
			message = fmt.Sprintf("%s has seen %.0f leader changes in the last %s", m.Name, changes, formatDuration(period))
		}
	}
	if highest > maxLeaderChanges {
		o.addFinding(warning, "", message+"; writes stall during each election",
			"check the latency findings, CPU throttling, and restarts of the members")
	}
	o.summary = fmt.Sprintf("at most %d leader changes per hour", maxLeaderChanges)
}

// leaderChanges counts from the start of the process if that is recent or if there is no earlier scrape, and otherwise
// from the oldest scrape.
func leaderChanges(o *outcome, m Member) (changes float64, period time.Duration, ok bool) {
	total, hasTotal := m.value(o, LeaderChangesMetric)
	start, hasStart := m.value(o, StartTimeMetric)
	if !hasTotal || !hasStart {
		return 0, 0, false
	}
	uptime := m.Metrics.Time.Sub(time.Unix(int64(start), 0))
	if len(m.Earlier) == 0 || uptime <= LeaderChangeWindow {
		return total - 1, uptime, true // The first leader that a process sees is not a change.
	}
	return total - m.Earlier[0].Values[LeaderChangesMetric], m.Metrics.Time.Sub(m.Earlier[0].Time), true
}
