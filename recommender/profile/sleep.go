package profile

import (
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// awakeSince returns when the oldest of the target's unfinished pods started, and false if it has none. It checks pods
// and not usage samples, so that a metrics outage is never mistaken for a workload that was scaled to zero.
func (t target) awakeSince(now time.Time) (since time.Time, awake bool) {
	since = now
	for _, pod := range t.pods {
		if nodefit.IsFinished(pod) {
			continue
		}
		awake = true
		if started := pod.Status.StartTime; started != nil && started.Time.Before(since) {
			since = started.Time
		}
	}
	return since, awake
}

// sleep records that the workload has no pods. Its usage history does not age until wake is called.
func (h *history) sleep(at time.Time) {
	for _, c := range h.containers {
		c.Sleep(at)
	}
}

func (h *history) wake(at time.Time) {
	for _, c := range h.containers {
		c.Wake(at)
	}
}

// missingSince returns the time from which samples may be missing. A period without pods has no missing samples.
func (h *history) missingSince(now time.Time) time.Time {
	since := h.lastSample
	for _, c := range h.containers {
		if c.Asleep() {
			return now
		}
		since = timeutil.Later(since, c.Woke())
	}
	return since
}
