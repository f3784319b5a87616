package model

import "time"

// Resume continues the idle periods after a hibernation, without counting the time asleep.
func (s *IdlePeriods) Resume(now time.Time) {
	for _, idle := range [...]*Idle{&s.CPU, &s.Memory, &s.MemoryRequest, &s.Replicas} {
		if !idle.Since.IsZero() {
			*idle = Idle{Since: idle.Since.Add(now.Sub(idle.Seen)), Seen: now, Highest: idle.Highest}
		}
	}
	s.Crowded = time.Time{}
}
