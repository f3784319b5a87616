package model

import (
	"math"
	"slices"
)

// A checkpoint stores some values in replica records with these names, which no pod can have. Format 2 has no other room
// for them, and a new format would cost all history and OOM floors in a rollback. Release 0.1.0 takes such a record for
// a replica that is long gone, and drops it when it sees a new one.
const (
	// calibrationRecord has the bits of Usage.Excess in peak, and 1 in oomPeak during a daily low.
	calibrationRecord = "/calibration"
	// meanRecord has the bits of the mean of CPU in peak, and those of its weight in oomPeak.
	meanRecord = "/mean"
)

func (c *Container) replicasWithRecords() []replica {
	calibration := replica{name: calibrationRecord, peak: int64(math.Float32bits(c.use[CPU].Excess))}
	if c.DailyLow {
		calibration.oomPeak = 1
	}
	mean := replica{
		name: meanRecord, peak: int64(math.Float32bits(c.meanCPU.value)), oomPeak: int64(math.Float32bits(c.meanCPU.weight)),
	}
	all := slices.Clip(c.replicas)
	for _, record := range []replica{calibration, mean} {
		if record.peak != 0 || record.oomPeak != 0 {
			all = append(all, record)
		}
	}
	return all
}

// records moves the records out of the container's replicas.
func (r *reader) records(c *Container) {
	if record, found := c.takeRecord(calibrationRecord); found {
		c.use[CPU].Excess, c.DailyLow = r.finite(record.peak), record.oomPeak == 1
	}
	record, found := c.takeRecord(meanRecord)
	c.meanCPU = decayingMean{value: r.finite(record.peak), weight: r.finite(record.oomPeak)}
	switch {
	case c.meanCPU.value < 0 || c.meanCPU.weight < 0:
		r.fail("invalid mean %v", c.meanCPU)
	case !found && r.err == nil:
		c.meanCPU = meanFromHistogram(&c.use[CPU])
	}
}

func (c *Container) takeRecord(name string) (record replica, found bool) {
	i := slices.IndexFunc(c.replicas, func(p replica) bool { return p.name == name })
	if i < 0 {
		return replica{}, false
	}
	record = c.replicas[i]
	c.replicas = slices.Clone(slices.Delete(c.replicas, i, i+1)) // Clone frees the record's capacity.
	return record, true
}

func (r *reader) finite(bits int64) float32 {
	value := math.Float32frombits(uint32(bits))
	if math.IsNaN(float64(value)) || math.IsInf(float64(value), 0) {
		r.fail("invalid value %v", value)
		return 0
	}
	return value
}
