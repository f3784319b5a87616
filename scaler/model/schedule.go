package model

import "time"

// Freeze holds the change freezes (spec.freezes of ScalingPolicies) that are in effect. The zero value means none.
type Freeze struct {
	Choices Wait   // blocks routine scale-ups, restarts and scale-downs
	Rescues Wait   // blocks emergency scale-ups, rollbacks, and in-place increases of memory or of load-following CPU
	Doubt   string // why a freeze cannot be evaluated; this blocks restarts and scale-downs
}

// Wait is a reason to delay a change. The zero value delays nothing.
type Wait struct {
	Says  string    // the reason, for users; empty if there is no wait
	Until time.Time // zero means indefinitely
}

// Longer returns the wait that ends later, or w if both end together.
func (w Wait) Longer(other Wait) Wait {
	if w.Says == "" || other.Says != "" && !w.Until.IsZero() && (other.Until.IsZero() || other.Until.After(w.Until)) {
		return other
	}
	return w
}

// QueueState is a component's state in the fleet's scale-down queue. The zero value (unknown) blocks the scale-down.
type QueueState struct {
	Open   bool      // the scale-down may be applied now
	DryRun bool      // it was admitted as a dry run, without waiting for the budget of real scale-downs
	Says   string    // why it has to wait
	Until  time.Time // the earliest admission; zero if unknown
}

// Maintenance is the state of the maintenance windows.
type Maintenance struct {
	Open bool      // a window is open now
	Next time.Time // start of the next window; zero if there is none
	Says string    // a message for users if the windows are missing or invalid, or ""
}
