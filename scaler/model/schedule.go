package model

import "time"

// Freeze holds the change freezes (spec.freezes of ScalingPolicies) that are in effect. The zero value means none.
type Freeze struct {
	Choices Wait   // blocks routine scale-ups, restarts and scale-downs
	Rescues Wait   // blocks emergency scale-ups, rollbacks, and in-place scale-ups of memory and of CPU under follow
	Doubt   string // why a freeze cannot be evaluated; this blocks restarts and scale-downs
}

// Wait is a reason to delay a change. The zero value delays nothing.
type Wait struct {
	Says  string
	Until time.Time // zero means indefinitely
}

// Longer returns the wait that ends later, or w if both end together.
func (w Wait) Longer(other Wait) Wait {
	if w.Says == "" || other.Says != "" && !w.Until.IsZero() && (other.Until.IsZero() || other.Until.After(w.Until)) {
		return other
	}
	return w
}

// QueueState is a component's state in the fleet's scale-down queue. The zero value is unknown, and blocks the scale-down.
type QueueState struct {
	Open   bool      // the scale-down may be applied now
	DryRun bool      // it was admitted as a dry run, without waiting for the budget of real scale-downs
	Says   string    // why it has to wait
	Until  time.Time // the earliest admission; zero if unknown
}

// Maintenance is the state of the maintenance windows.
type Maintenance struct {
	Open bool
	Next time.Time // start of the next window; zero if there is none
	Says string    // set if the windows are missing or invalid
}
