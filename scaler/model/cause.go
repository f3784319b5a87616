package model

import "time"

// Cause is a diagnosis of why a component is degraded.
type Cause struct {
	Type       string   // such as CPUBound or SeatsFull
	Confidence int64    // percent; one of a few fixed levels, so that noise does not change it
	Says       string   // the finding, without measured values
	Helps      string   // the remedy
	Evidence   []string // the measured values
	CPU        Effect   // expected effect of adding CPU
	Memory     Effect   // expected effect of adding memory
	Replicas   Effect   // expected effect of adding a replica; defaults to CPU
}

// Of returns the effect that more of a resource would have.
func (c *Cause) Of(r Resource) Effect {
	switch {
	case r == Memory:
		return c.Memory
	case r == Replicas && c.Replicas != "":
		return c.Replicas
	}
	return c.CPU
}

// Effect is whether scaling up a resource resolves a cause. It is empty if that is unknown.
type Effect string

// Effects of a scale-up.
const (
	Helps      Effect = "Helps"
	Delays     Effect = "Delays" // helps for a while
	CannotHelp Effect = "CannotHelp"
)

// HadCause reports whether the previous reconcile diagnosed a cause.
func (o *Observed) HadCause(cause string) bool {
	_, had := o.Causes[cause]
	return had
}

// CausesNow returns the value of Causes for the next reconcile. Causes that persist keep their start time.
func (o *Observed) CausesNow(found []Cause) map[string]time.Time {
	all := make(map[string]time.Time, len(found))
	for i := range found {
		all[found[i].Type] = o.Now
		if since, had := o.Causes[found[i].Type]; had {
			all[found[i].Type] = since
		}
	}
	return all
}
