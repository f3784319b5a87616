package model

import (
	"math"
	"slices"
	"time"
)

// This file handles workloads that are scaled to zero, such as a hibernated tenant's. A period without pods is called a
// sleep, and the history does not age during it. When pods return, the history is shifted forward by the length of the
// sleep, so that every window covers only time with pods.

// maxSleeps is how many sleeps are remembered: two a day for a week, plus two.
const maxSleeps = 16

// sleep is a period without pods, in Unix seconds.
type sleep struct{ from, to uint32 }

// slots returns how many slots lie wholly within the sleep.
func (s sleep) slots(length time.Duration) uint32 {
	return max(1, slotOf(int64(s.to), length)-slotOf(int64(s.from), length)) - 1
}

// sleepTime is the time without pods since the first sample of a resource, in seconds.
type sleepTime struct {
	beforeEnd, afterEnd uint32 // of finished sleeps, before and after the last sample
	since               uint32 // Unix time at which the current sleep began; 0 while awake
}

// Sleep records that the workload has no pods from this time on. It does nothing if the container is already asleep.
func (c *Container) Sleep(at time.Time) {
	if c.Asleep() || c.end() == 0 {
		return
	}
	since := uint32(at.Unix())
	if since <= c.end()+uint32(Slot/time.Second) { // Pods end between two samples, so this is no gap.
		since = c.end()
	}
	for r := range c.usage {
		c.usage[r].slept.since = max(since, c.lastSleep().to)
	}
}

// Asleep reports whether Sleep was called, and neither Wake nor a newer sample has followed.
func (c *Container) Asleep() bool { return c.usage[CPU].slept.since != 0 }

// Wake ends the current sleep, if there is one. Time without samples is a gap from then on.
func (c *Container) Wake(at time.Time) {
	if !c.Asleep() {
		return
	}
	s := sleep{from: max(c.usage[CPU].slept.since, c.end()), to: uint32(max(0, at.Unix()))}
	c.usage[CPU].slept.since, c.usage[Memory].slept.since = 0, 0
	if s.to <= s.from || s.slots(Slot) == 0 { // Too short to leave a gap, as when a pod is replaced.
		return
	}
	for r := range c.usage {
		if u := &c.usage[r]; u.samples > 0 {
			u.slept.afterEnd += s.to - s.from
			u.recentRing.postpone(u.recent[:], s.slots(Slot))
			u.weekRing.postpone(u.week[:], s.slots(LongSlot))
			c.Learned[r].Slot += uint8(s.slots(Slot))
		}
	}
	if !c.MatchVPA {
		c.postponeHistograms(s.to - s.from)
	}
	c.sleeps = append(slices.Delete(c.sleeps, 0, max(0, len(c.sleeps)+1-maxSleeps)), s)
}

// postponeHistograms reweights the histograms as if every sample had been taken the given number of seconds later.
func (c *Container) postponeHistograms(seconds uint32) {
	shift := time.Duration(seconds) * time.Second
	referenceShift := shift.Truncate(halfLife) // VPA requires the reference time to be a multiple of the half-life.
	for r := range Resources {
		layers, reference := splitIntoLayers(c.usage[r].histogram, r)
		for i := range layers {
			layers[i].unit *= math.Exp2(float64(shift-referenceShift) / float64(halfLife))
		}
		if moved, err := joinLayers(layers, reference.Add(referenceShift), r); err == nil {
			c.usage[r].histogram = moved
		}
	}
	for i := range c.replicas {
		if p := &c.replicas[i]; p.windowEnd > 0 {
			p.windowEnd += seconds
		}
	}
}

func (c *Container) end() uint32 { return max(c.usage[CPU].end, c.usage[Memory].end) }

func (c *Container) lastSleep() sleep {
	if len(c.sleeps) == 0 {
		return sleep{}
	}
	return c.sleeps[len(c.sleeps)-1]
}

// Woke returns when the last sleep ended, or the Unix epoch if there was none.
func (c *Container) Woke() time.Time { return time.Unix(int64(c.lastSleep().to), 0) }

// WarmingUp reports whether the workload has woken so recently that caches may still be filling and clients returning.
// That lasts as long as the sleep did, and at most an hour.
func (c *Container) WarmingUp(now time.Time) bool {
	s := c.lastSleep()
	return now.Sub(c.Woke()) < min(time.Hour, time.Duration(s.to-s.from)*time.Second)
}

// WokeWithin reports whether the newest sample was taken less than d after the last sleep, or before it. Peaks from
// before a sleep are no longer at their time of day in Usage.Recent and Usage.Weekly.
func (c *Container) WokeWithin(d time.Duration) bool {
	return len(c.sleeps) > 0 && int64(c.end()) < c.Woke().Add(d).Unix()
}

// PeakAt returns the peak of the slot that contains a Unix time, or -1 if it is unknown. The length is Slot or LongSlot.
func (c *Container) PeakAt(r Resource, length time.Duration, at int64) float64 {
	u := &c.usage[r]
	peaks, codes := u.recentRing, u.recent[:]
	if length == LongSlot {
		peaks, codes = u.weekRing, u.week[:]
	}
	if len(c.sleeps) == maxSleeps && at < int64(c.sleeps[0].from) {
		return -1
	}
	slot := slotOf(at, length)
	shiftedSlot, size := slot, uint32(len(codes))
	for _, s := range c.sleeps {
		switch {
		case slot <= slotOf(int64(s.from), length):
			shiftedSlot += s.slots(length)
		case slot < slotOf(int64(s.to), length):
			return -1
		}
	}
	if shiftedSlot > peaks.newest || shiftedSlot+size <= peaks.newest {
		return -1
	}
	return peaks.amount(codes[shiftedSlot%size])
}

// timeAsleep returns the time asleep since the first sample, including the current sleep.
func (u *Usage) timeAsleep(now time.Time) time.Duration {
	seconds := int64(u.slept.beforeEnd) + int64(u.slept.afterEnd) + now.Unix() - u.lastAwake(now)
	return time.Duration(seconds) * time.Second
}

// lastAwake returns now, or the start of the current sleep, in Unix seconds.
func (u *Usage) lastAwake(now time.Time) int64 {
	if u.slept.since == 0 {
		return now.Unix()
	}
	return min(now.Unix(), int64(u.slept.since))
}
