package profile

import (
	"fmt"
	"net/http"
	"time"
)

// livenessPeriods is the number of periods without a heartbeat after which the loop is considered hung.
const livenessPeriods = 10

// minLivenessTimeout keeps one slow source from failing the probe if the period is short.
const minLivenessTimeout = 5 * time.Minute

func (r *Recommender) heartbeat() {
	now := r.Clock.Now() // A time.Time has a monotonic reading, so a clock jump does not look like a hang.
	r.lastHeartbeat.Store(&now)
}

// Healthy is the liveness check. It fails if the loop is hung, and passes on a standby replica.
func (r *Recommender) Healthy(*http.Request) error {
	last := r.lastHeartbeat.Load()
	if last == nil {
		return nil
	}
	if elapsed := r.Clock.Since(*last); elapsed > max(minLivenessTimeout, livenessPeriods*r.Options.Period) {
		return fmt.Errorf("the recommender loop has made no progress for %s", elapsed.Round(time.Second))
	}
	return nil
}
