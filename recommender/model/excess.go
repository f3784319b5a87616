package model

import "time"

// countExcess adds the duration of a CPU sample to Usage.Excess if the sample is above the recommendation. interval is
// the time since the replica's previous sample, in seconds. If several replicas are above the recommendation, each adds
// only its share, so that the sum approximates the time during which at least one of them is.
func (c *Container) countExcess(p *replica, amount float64, interval uint32) {
	const slotSeconds = uint32(Slot / time.Second)
	recommended := float64(c.Learned[CPU].Held)
	if recommended == 0 || amount <= recommended {
		return
	}
	replicasAbove := 1
	for i := range c.replicas {
		other := &c.replicas[i]
		if other != p && other.lastSample[CPU]+slotSeconds >= p.lastSample[CPU] && power(int(other.latestCPU)) > recommended {
			replicasAbove++
		}
	}
	c.usage[CPU].Excess += float32(min(interval, slotSeconds)) / float32(replicasAbove)
}
