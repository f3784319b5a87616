package model

import "time"

// Cause is why a component is in trouble, as far as that can be told from what was seen.
type Cause struct {
	Type       string   // by which it is known: CPUBound, SeatsFull, ...
	Confidence int64    // percent, in steps that noise does not cross
	Says       string   // what was seen, without numbers that are others at every look
	Helps      string   // what would help
	Evidence   []string // the numbers
	CPU        Effect   // of more CPU
	Memory     Effect   // of more memory
	Replicas   Effect   // of another pod; the same as of more CPU if it says nothing of that
}

// Of is what more of a resource does about it. Another pod is CPU elsewhere.
func (c *Cause) Of(r Resource) Effect {
	switch {
	case r == Memory:
		return c.Memory
	case r == Replicas && c.Replicas != "":
		return c.Replicas
	}
	return c.CPU
}

// Effect is what more of a resource does about a cause; empty if the cause says nothing of it.
type Effect string

// What more of a resource does.
const (
	Helps      Effect = "Helps"
	Delays     Effect = "Delays" // helps for a while
	CannotHelp Effect = "CannotHelp"
)

// HadCause tells whether a cause was told at the last look.
func (o *Observed) HadCause(cause string) bool {
	_, told := o.Causes[cause]
	return told
}

// CausesNow are causes as the next look knows them: since when each is told.
func (o *Observed) CausesNow(found []Cause) map[string]time.Time {
	all := make(map[string]time.Time, len(found))
	for i := range found {
		all[found[i].Type] = o.Now
		if since, told := o.Causes[found[i].Type]; told {
			all[found[i].Type] = since
		}
	}
	return all
}
