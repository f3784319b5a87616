package model

import "time"

// countExcess adds the time that a CPU sample stands for to Usage.Excess, if the sample is above the recommendation.
// interval is the time since the replica's previous sample, in seconds. Replicas that are above the recommendation
// together share the time, so that the sum approximates the time during which any of them is.
func (c *Container) countExcess(p *replica, amount float64, interval uint32) {
	const slotSeconds = uint32(Slot / time.Second)
	held := float64(c.Learned[CPU].Held)
	if held == 0 || amount <= held {
		return
	}
	above := 1
	for i := range c.replicas {
		other := &c.replicas[i]
		if other != p && other.lastSample[CPU]+slotSeconds >= p.lastSample[CPU] && power(int(other.latestCPU)) > held {
			above++
		}
	}
	c.usage[CPU].Excess += float32(min(interval, slotSeconds)) / float32(above)
}
