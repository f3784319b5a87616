package calendar

import (
	"fmt"
	"sync"
	"time"

	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/cronspec"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Calendar remembers windows by what is written of them. Many may ask at the same time.
type Calendar struct {
	mu    sync.Mutex
	known *lru.Cache
}

// remembered are the windows of different words that are kept; a fleet has a few.
const remembered = 4096

// New is a calendar that knows nothing yet.
func New() *Calendar { return &Calendar{known: lru.New(remembered)} }

// At is the state of a window at a time.
func (c *Calendar) At(w v1alpha1.MaintenanceWindow, now time.Time) State {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, ok := c.known.Get(w)
	if !ok {
		known = cronspec.NewWindow(w)
		c.known.Add(w, known)
	}
	return known.(*cronspec.Window).At(now)
}

// Maintenance tells whether one of the windows that count is open now, and when the next one opens. What is wrong with the ClusterScaler's own is told
// beside it. A window that cannot be read is left out, for the others are as people meant them.
func (c *Calendar) Maintenance(l *policy.Layers, now time.Time) (m model.Maintenance, wrong string) {
	all, by := l.Maintenance()
	if len(all) == 0 {
		return model.Maintenance{Says: "no window is configured; add one to spec.maintenance"}, ""
	}
	for i := range all {
		s := c.At(all[i], now)
		if s.Wrong != "" {
			wrong = fmt.Sprintf("spec.maintenance[%d]: %s", i, s.Wrong)
			continue
		}
		m.Open = m.Open || s.Open
		if m.Next.IsZero() || s.Next.Before(m.Next) {
			m.Next = s.Next
		}
	}
	if by != nil && wrong != "" { // it is told there
		wrong, m.Says = "", policy.Name(by)+", "+wrong
	} else {
		m.Says = wrong
	}
	if !m.Next.IsZero() {
		m.Says = ""
	}
	return m, wrong
}

// Freeze is what the freezes of all layers come to: what lasts longest is told. One that cannot be read may be now: it keeps what only disturbs, and no
// growth.
func (c *Calendar) Freeze(l *policy.Layers, now time.Time) (f model.Freeze) {
	for _, p := range l.Policies() {
		for i := range p.Spec.Freezes {
			one := &p.Spec.Freezes[i]
			switch s := c.At(Window(one), now); {
			case s.Unread:
				f.Doubt = fmt.Sprintf("%s has an invalid freeze (%s), which blocks scale-downs and restarts: %s",
					policy.Name(p), one.Reason, s.Wrong)
			case s.Open:
				wait := model.Wait{Says: fmt.Sprintf("change freeze: %s (spec.freezes of %s)", one.Reason, policy.Name(p)),
					Until: s.Until}
				if s.Endless {
					wait.Says += "; it never ends"
				}
				f.Choices = f.Choices.Longer(wait)
				if one.Rescues != nil && !*one.Rescues {
					f.Rescues = f.Rescues.Longer(wait)
				}
			}
		}
	}
	return f
}

// Window is when a freeze is.
func Window(f *v1alpha1.Freeze) v1alpha1.MaintenanceWindow {
	return v1alpha1.MaintenanceWindow{Schedule: f.Schedule, Duration: f.Duration, TimeZone: f.TimeZone}
}
