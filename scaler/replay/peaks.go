package replay

import (
	"slices"
	"time"
)

// peaks holds the peak CPU usage in each half hour of the last day, as a WorkloadProfile does.
type peaks struct {
	newest time.Time // the start of the newest slot
	slots  []int64   // oldest first; -1 for a slot without samples
}

const (
	peakSlot    = 30 * time.Minute
	slotsPerDay = 48
)

// add records the usage of a step that ends now.
func (p *peaks) add(now time.Time, used int64) {
	if now.After(p.newest.Add(peakSlot)) {
		p.advance(now.Add(-1).Truncate(peakSlot))
	}
	p.slots[len(p.slots)-1] = max(p.slots[len(p.slots)-1], used)
}

// advance appends empty slots, up to the one that starts at the given time.
func (p *peaks) advance(at time.Time) {
	if p.newest.IsZero() || at.Sub(p.newest) >= slotsPerDay*peakSlot {
		p.newest, p.slots = at.Add(-peakSlot), p.slots[:0]
	}
	for ; p.newest.Before(at); p.newest = p.newest.Add(peakSlot) {
		if len(p.slots) == slotsPerDay {
			p.slots = slices.Delete(p.slots, 0, 1)
		}
		p.slots = append(p.slots, -1)
	}
}
