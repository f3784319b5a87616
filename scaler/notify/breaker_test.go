package notify

import (
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"
)

// While a receiver is in trouble one after the other may try it, with more and more time between them.
func TestGateLetsOneTryAfterTheOther(t *testing.T) {
	c := clocktesting.NewFakeClock(noon)
	g := newBreaker(c)
	if !g.trip(0) || g.trip(0) {
		t.Error("the gate does not tell when it was shut")
	}
	var passed []time.Time
	for range 3600 {
		c.Step(time.Second)
		for range 8 {
			if g.reserve(false) == 0 {
				passed = append(passed, c.Now())
			}
		}
	}
	if n := len(passed); n < 40 || n > 80 {
		t.Errorf("within an hour %d were let through", n)
	}
	if !g.reset() || g.reset() {
		t.Error("the gate does not tell when it was opened")
	}
	for range 8 {
		if left := g.reserve(false); left > 0 {
			t.Errorf("the gate is open, and one has to wait for %s", left)
		}
	}
}

func TestNewEventsPassAnOpenBreakerUnlessRetryAfterIsSet(t *testing.T) {
	g := newBreaker(clocktesting.NewFakeClock(noon))
	if g.trip(0); g.reserve(true) > 0 {
		t.Error("what is new has to wait for what is tried again")
	}
	if g.trip(time.Hour); g.reserve(true) != time.Hour {
		t.Error("what is new does not wait as long as the receiver asks for")
	}
}
