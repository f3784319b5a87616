package model

import (
	"slices"
	"time"

	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util"
)

// Container is the usage history of one container of a workload. Its peaks are the maximum over all replicas.
type Container struct {
	usage      [Resources]Usage
	replicas   []replica // seen within the last day, unordered
	floor      Floor
	meanCPU    decayingMean
	startupCPU float32
	sleeps     []sleep // the latest periods without pods, oldest first
	faults     [faultCount]uint8
	// MatchVPA makes the histograms keep decaying while the workload has no pods, as VPA's do. It is not checkpointed.
	MatchVPA bool
	// DailyLow is true while the CPU recommendation is lowered for the quiet hours of the day.
	DailyLow bool
	Learned  [Resources]Learned
}

// replica is the per-pod state. Times are Unix seconds, and exponents are logarithmic amounts; see exponent.
type replica struct {
	name         string
	lastSample   [Resources]uint32
	windowEnd    uint32 // end of the current daily window for VPA's memory peak
	peak         int64  // highest memory sample in the window, in bytes
	oomPeak      int64  // highest memory estimate from an OOM kill in the window, in bytes
	latestCPU    int16  // exponent of the last CPU sample
	sustainedCPU int16  // exponent of the lower of the last two CPU samples
	latestMemory int16  // exponent of the last memory sample
}

// NewContainer returns an empty history.
func NewContainer() *Container {
	return &Container{usage: [Resources]Usage{newUsage(CPU), newUsage(Memory)}}
}

// Usage returns the history of one resource.
func (c *Container) Usage(r Resource) *Usage { return &c.usage[r] }

// Floor returns the minimum memory learned from OOM kills.
func (c *Container) Floor() Floor { return c.floor }

// Faults returns the number of samples with the given fault. The count saturates at 255.
func (c *Container) Faults(f Fault) int { return int(c.faults[f]) }

// Replicas returns the number of replicas that had a sample within a day of the newest one.
func (c *Container) Replicas() (n int) {
	for i := range c.replicas {
		if last := c.replicas[i].lastSample; max(last[CPU], last[Memory])+uint32(24*time.Hour/time.Second) >= c.end() {
			n++
		}
	}
	return n
}

// replicaTimeout is how long a replica's last sample counts as its current usage.
const replicaTimeout = 10 * time.Minute

// SustainedCPU returns the highest usage that a replica reached in both of its last two samples, which ignores spikes.
func (c *Container) SustainedCPU() float64 {
	highest := int16(0)
	for i := range c.replicas {
		if p := &c.replicas[i]; p.lastSample[CPU]+uint32(replicaTimeout/time.Second) >= c.usage[CPU].end {
			highest = max(highest, p.sustainedCPU)
		}
	}
	return power(int(highest))
}

// LastMemory returns a replica's last memory sample, rounded up by at most 2%, or the zero Sample.
func (c *Container) LastMemory(name string) Sample {
	for i := range c.replicas {
		if p := &c.replicas[i]; p.name == name && p.lastSample[Memory] > 0 {
			return Sample{name, time.Unix(int64(p.lastSample[Memory]), 0), power(int(p.latestMemory))}
		}
	}
	return Sample{}
}

// Add records a sample, or returns why it was rejected.
func (c *Container) Add(now time.Time, r Resource, s Sample) Fault {
	fault := c.add(now, r, s)
	if fault != None && c.faults[fault] < 255 {
		c.faults[fault]++
	}
	return fault
}

func (c *Container) add(now time.Time, r Resource, s Sample) Fault {
	switch {
	case !s.valid(r):
		return Invalid
	case s.At.After(now.Add(maxClockSkew)):
		return Future
	}
	jumped := c.rewindAfterClockJump(now)
	p, at := c.replica(s.Replica, s.At), uint32(s.At.Unix())
	switch last := p.lastSample[r]; {
	case at == last:
		return Duplicate
	case at < last:
		return OutOfOrder
	}
	if at > c.usage[r].slept.since {
		c.Wake(s.At)
	}
	interval := at - p.lastSample[r]
	p.lastSample[r] = at
	if r == CPU {
		c.countExcess(p, s.Amount, interval)
		c.meanCPU.add(s.Amount, interval, int64(at), c.usage[CPU].End()+int64(c.usage[CPU].slept.afterEnd))
	}
	c.record(p, r, s)
	if jumped {
		return ClockJump
	}
	return None
}

// record adds a validated sample to the peaks and the histogram.
func (c *Container) record(p *replica, r Resource, s Sample) {
	u := &c.usage[r]
	previousSlot := u.recentRing.newest
	u.addPeak(s.At.Unix(), s.Amount)
	if r == CPU {
		u.histogram.AddSample(float64(int64(s.Amount))/1000, cpuWeight, s.At)
		e := exponent(s.Amount)
		p.latestCPU, p.sustainedCPU = e, min(p.latestCPU, e)
		return
	}
	p.latestMemory = exponent(s.Amount)
	p.addDailyPeak(u.histogram, int64(s.Amount), s.At.Unix(), false)
	c.floor.observeUsage(s.Amount, u.recentRing.newest > previousSlot)
}

// rewindAfterClockJump drops history that lies in the future. Otherwise new samples would be rejected as out of order.
func (c *Container) rewindAfterClockJump(now time.Time) bool {
	latest := uint32(now.Add(maxClockSkew).Unix())
	if max(c.end(), c.lastSleep().to) <= latest {
		return false
	}
	c.sleeps = slices.DeleteFunc(c.sleeps, func(s sleep) bool { return s.to > latest })
	for r := range c.usage {
		c.usage[r].rewind(now.Unix())
	}
	for i := range c.replicas {
		p := &c.replicas[i]
		for r, last := range p.lastSample {
			if last > latest {
				p.lastSample[r] = 0
			}
		}
		p.windowEnd = min(p.windowEnd, uint32(now.Add(vpaPeakWindow).Unix()))
	}
	return true
}

// replica returns the named replica, adding it if needed. Adding one drops those without a sample in the day before
// sampleTime, which is in the past during a backfill.
func (c *Container) replica(name string, sampleTime time.Time) *replica {
	for i := range c.replicas {
		if c.replicas[i].name == name {
			return &c.replicas[i]
		}
	}
	cutoff := uint32(max(0, sampleTime.Add(-24*time.Hour).Unix()))
	c.replicas = slices.DeleteFunc(c.replicas, func(p replica) bool { return max(p.lastSample[CPU], p.lastSample[Memory]) < cutoff })
	c.replicas = append(c.replicas, replica{name: name})
	return &c.replicas[len(c.replicas)-1]
}

// addDailyPeak keeps only each day's highest amount in the histogram, like VPA's ContainerState.addMemorySample.
func (p *replica) addDailyPeak(h util.Histogram, amount, at int64, oom bool) {
	if p.windowEnd == 0 {
		p.windowEnd = uint32(at)
	}
	highest := max(p.peak, p.oomPeak)
	switch day := int64(vpaPeakWindow / time.Second); {
	case at >= int64(p.windowEnd):
		p.windowEnd += uint32((at-int64(p.windowEnd))/day*day + day)
		p.peak, p.oomPeak = 0, 0
	case highest == 0 || amount <= highest:
		return
	default:
		h.SubtractSample(float64(highest), memoryWeight, time.Unix(int64(p.windowEnd), 0))
	}
	h.AddSample(float64(amount), memoryWeight, time.Unix(int64(p.windowEnd), 0))
	if oom {
		p.oomPeak = amount
	} else {
		p.peak = amount
	}
}
