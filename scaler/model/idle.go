package model

import "time"

// Idle is an uninterrupted period in which a resource has been oversized. The zero value means that it is not.
type Idle struct {
	Since, Seen time.Time // its start, and when it was last confirmed
	Unknown     time.Time // since when metrics have been missing; zero if they are available
	Highest     int64     // the highest recommendation during the period
}

// IdlePeriods is the state that scale-down and replica decisions carry from one reconcile to the next.
type IdlePeriods struct {
	CPU, Memory, Replicas Idle
	MemoryRequest         Idle
	Crowded               time.Time // since when requests have exceeded the APF seats; zero if they do not
	Needed                time.Time // when all API servers were last needed, accurate to a few hours
}

// Of returns the idle period of a resource.
func (s *IdlePeriods) Of(r Resource) *Idle {
	switch r {
	case CPU:
		return &s.CPU
	case Replicas:
		return &s.Replicas
	case MemoryRequest:
		return &s.MemoryRequest
	case Memory:
	}
	return &s.Memory
}

// Resume continues the idle periods after a hibernation, without counting the time asleep.
func (s *IdlePeriods) Resume(now time.Time) {
	for _, idle := range [...]*Idle{&s.CPU, &s.Memory, &s.MemoryRequest, &s.Replicas} {
		if !idle.Since.IsZero() {
			*idle = Idle{Since: idle.Since.Add(now.Sub(idle.Seen)), Seen: now, Highest: idle.Highest}
		}
	}
	s.Crowded = time.Time{}
}
