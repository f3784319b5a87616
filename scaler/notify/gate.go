package notify

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/internal/timeutil"
)

// patience with a receiver that is in trouble, and with one event that it cannot take while others arrive: half a second, then twice as long each time, up
// to a minute.
var patience = wait.Backoff{Duration: 500 * time.Millisecond, Factor: 2, Jitter: 0.5, Steps: 20, Cap: time.Minute}

// gate to the receiver. While that is in trouble one letter after the other is let through to try it again, with more and more time between them; the first
// one that arrives opens the gate for all. What is new passes all the same, unless the receiver has asked for a pause: else events that it can never take
// would hold up the news.
type gate struct {
	clock clock.PassiveClock

	mu      sync.Mutex
	shut    bool
	asked   bool      // by the receiver
	until   time.Time // nothing else passes before
	backoff wait.Backoff
}

func newGate(c clock.PassiveClock) *gate { return &gate{clock: c, backoff: patience} }

// left is how long a letter has to wait; zero if it may be sent now. Whoever passes a gate that is shut makes the next one wait.
func (g *gate) left(fresh bool) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.shut || fresh && !g.asked {
		return 0
	}
	now := g.clock.Now()
	if left := g.until.Sub(now); left > 0 {
		return left
	}
	g.until = now.Add(g.backoff.Step())
	return 0
}

// fail shuts the gate, at least for the pause that the receiver has asked for; first tells whether it was open.
func (g *gate) fail(pause time.Duration) (first bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	first = !g.shut
	if !first && pause == 0 {
		return false
	}
	g.shut, g.asked = true, g.asked || pause > 0
	g.until = timeutil.Later(g.until, g.clock.Now().Add(max(pause, g.backoff.Step())))
	return first
}

// open it; first tells whether it was shut.
func (g *gate) open() (first bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.shut {
		return false
	}
	g.shut, g.asked, g.until, g.backoff = false, false, time.Time{}, patience
	return true
}
