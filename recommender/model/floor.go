package model

import "time"

// Floor is the minimum memory recommendation after an OOM kill of any replica. It decays only after a week's worth of
// samples well below the limit of the kill. Time without samples does not count.
type Floor struct {
	Need  float64 // the minimum, in bytes
	Limit float64 // the memory limit at the last kill, or the observed peak if higher, in bytes
	At    uint32  // time of the last kill, in Unix seconds
	Slots uint16  // 5-minute slots of low usage since the last kill or the last usage close to Limit
	Level uint8   // consecutive kills, each at a higher limit than the previous one
	Kills uint8   // total kills; saturates at 255
}

const (
	lowSlotsBeforeDecay = 7 * Day
	// closeToLimit is the share of Limit from which usage confirms the floor.
	closeToLimit = 0.8
	// dailyDecay multiplies the floor after each further day of low usage.
	dailyDecay = 0.75
	// repeatWindow is the longest time between two kills that count as consecutive.
	repeatWindow = 30 * time.Minute
)

// bumpFactors multiply the memory limit after the first, the second and every later consecutive kill.
var bumpFactors = []float64{1.5, 3, 4}

// Kill is an OOM kill.
type Kill struct {
	Replica string
	At      time.Time
	Limit   int64 // bytes; 0 if it had none
}

// OOM records a kill if it is newer than the last one. Pods keep reporting old kills, possibly with a raised limit.
func (c *Container) OOM(now time.Time, k Kill) Fault {
	at := uint32(max(0, k.At.Unix()))
	switch {
	case k.Limit < 0 || k.Limit > maxMemory || k.At.Unix() <= 0:
		return Invalid
	case k.At.After(now.Add(maxClockSkew)):
		return Future
	case at == c.floor.At:
		return Duplicate
	case at < c.floor.At:
		return OutOfOrder
	}
	c.floor.raise(at, max(float64(k.Limit), c.usage[Memory].Peak(Day)))
	c.replica(k.Replica, k.At).addDailyPeak(c.usage[Memory].histogram, int64(vpaOOMEstimate(k.Limit)), k.At.Unix(), true)
	return None
}

// MergeFloor merges another recommender's floor for the same container: the higher amounts and the later kill win.
func (c *Container) MergeFloor(other Floor) {
	own := &c.floor
	if other.At > own.At {
		own.At, own.Slots = other.At, other.Slots
	}
	own.Need, own.Limit = max(own.Need, other.Need), max(own.Limit, other.Limit)
	own.Level, own.Kills = max(own.Level, other.Level), max(own.Kills, other.Kills)
}

// vpaOOMEstimate returns the memory that VPA assumes after a kill: 20% or 100 MiB more, whichever is larger.
func vpaOOMEstimate(limit int64) float64 { return max(float64(limit)+100<<20, float64(limit)*1.2) }

// raise applies one kill. Kills of several replicas at the same limit do not increase Level.
func (f *Floor) raise(at uint32, base float64) {
	repeated := f.At > 0 && at-min(at, f.At) <= uint32(repeatWindow/time.Second)
	switch {
	case !repeated || f.Level == 0:
		f.Level = 1
	case base > f.Limit && int(f.Level) < len(bumpFactors):
		f.Level++
	}
	f.Need = max(f.Need, base*bumpFactors[f.Level-1])
	f.Limit, f.At, f.Slots = max(base, f.Limit), max(f.At, at), 0
	f.Kills = min(f.Kills, 254) + 1
}

// observeUsage counts the slots of low usage. Usage close to the limit resets the count.
func (f *Floor) observeUsage(amount float64, newSlot bool) {
	switch {
	case f.Need == 0: // There is no floor.
	case amount >= f.Limit*closeToLimit:
		f.Slots = 0
	case newSlot:
		f.Slots++
		f.decay(amount)
	}
}

// decay lowers the floor once a day after enough low usage, and finally removes it.
func (f *Floor) decay(amount float64) {
	if f.Slots <= lowSlotsBeforeDecay {
		return
	}
	f.Slots = lowSlotsBeforeDecay - Day // The next decay is due after one more day.
	f.Need *= dailyDecay
	if f.Need <= amount*1.2 || f.Need <= f.Limit*closeToLimit {
		*f = Floor{At: f.At} // Keep the time, so that the same kill is not recorded again.
	}
}
