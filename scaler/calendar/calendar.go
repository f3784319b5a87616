package calendar

import (
	"fmt"
	"sync"
	"time"

	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/cronspec"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Calendar caches parsed windows by their spec. It is safe for concurrent use.
type Calendar struct {
	mu    sync.Mutex
	cache *lru.Cache
}

// cacheSize is far above the number of distinct windows in a fleet.
const cacheSize = 4096

// New returns an empty Calendar.
func New() *Calendar { return &Calendar{cache: lru.New(cacheSize)} }

// At returns the state of a window at a time.
func (c *Calendar) At(w v1alpha1.MaintenanceWindow, now time.Time) State {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, ok := c.cache.Get(w)
	if !ok {
		known = cronspec.NewWindow(w)
		c.cache.Add(w, known)
	}
	return known.(*cronspec.Window).At(now)
}

// Maintenance returns whether a maintenance window is open, and when the next one opens. It skips invalid windows, and
// describes one in problem if the windows come from the ClusterScaler's own spec.
func (c *Calendar) Maintenance(l *policy.Layers, now time.Time) (m model.Maintenance, problem string) {
	all, owner := l.Maintenance()
	if len(all) == 0 {
		return model.Maintenance{Says: "no window is configured; add one to spec.maintenance"}, ""
	}
	for i := range all {
		s := c.At(all[i], now)
		if invalid := s.Wrong; invalid != "" {
			problem = fmt.Sprintf("spec.maintenance[%d]: %s", i, invalid)
			continue
		}
		m.Open = m.Open || s.Open
		if m.Next.IsZero() || s.Next.Before(m.Next) {
			m.Next = s.Next
		}
	}
	message := problem
	if owner != nil && problem != "" { // The ScalingPolicy's own status reports the problem.
		problem, message = "", policy.Name(owner)+", "+problem
	}
	if m.Next.IsZero() { // No window will open, so tell the user why.
		m.Says = message
	}
	return m, problem
}

// Freeze merges the freezes of all policies, and reports the one that ends last. An invalid freeze might be active, so
// it is reported in f.Doubt, which blocks scale-downs and restarts, but no scale-ups.
func (c *Calendar) Freeze(l *policy.Layers, now time.Time) (f model.Freeze) {
	for _, p := range l.Policies() {
		for i := range p.Spec.Freezes {
			freeze := &p.Spec.Freezes[i]
			switch s := c.At(Window(freeze), now); {
			case s.Unread: // The schedule cannot be parsed.
				f.Doubt = fmt.Sprintf("%s has an invalid freeze (%s), which blocks scale-downs and restarts: %s",
					policy.Name(p), freeze.Reason, s.Wrong)
			case s.Open:
				wait := model.Wait{Says: fmt.Sprintf("change freeze: %s (spec.freezes of %s)", freeze.Reason, policy.Name(p)),
					Until: s.Until}
				if s.Endless {
					wait.Says += "; it never ends"
				}
				f.Choices = f.Choices.Longer(wait) // blocks routine changes
				if freeze.Rescues != nil && !*freeze.Rescues {
					f.Rescues = f.Rescues.Longer(wait) // also blocks emergency scale-ups
				}
			}
		}
	}
	return f
}

// Window returns a freeze's schedule as a window.
func Window(f *v1alpha1.Freeze) v1alpha1.MaintenanceWindow {
	return v1alpha1.MaintenanceWindow{Schedule: f.Schedule, Duration: f.Duration, TimeZone: f.TimeZone}
}
