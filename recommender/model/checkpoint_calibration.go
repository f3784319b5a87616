package model

import (
	"math"
	"slices"
)

// calibrationRecord names the replica record in which a checkpoint stores the CPU calibration: peak has the bits of
// Usage.Excess, and oomPeak is 1 during a daily low. Format 2 has no other room for them, and a new format would cost
// all history and OOM floors in a rollback. Release 0.1.0 takes the record for a replica that is long gone, and drops
// it when it sees a new one. No pod can have this name.
const calibrationRecord = "/calibration"

func (c *Container) replicasWithCalibration() []replica {
	record := replica{name: calibrationRecord, peak: int64(math.Float32bits(c.use[CPU].Excess))}
	if c.DailyLow {
		record.oomPeak = 1
	}
	if record.peak == 0 && record.oomPeak == 0 {
		return c.replicas
	}
	return append(slices.Clip(c.replicas), record)
}

// calibration moves the calibration record, if there is one, out of the container's replicas.
func (r *reader) calibration(c *Container) {
	i := slices.IndexFunc(c.replicas, func(p replica) bool { return p.name == calibrationRecord })
	if i < 0 {
		return
	}
	record := c.replicas[i]
	c.replicas = slices.Clone(slices.Delete(c.replicas, i, i+1)) // Clone frees the record's capacity.
	excess := math.Float32frombits(uint32(record.peak))
	if math.IsNaN(float64(excess)) || math.IsInf(float64(excess), 0) {
		r.fail("invalid value %v", excess)
		return
	}
	c.use[CPU].Excess, c.DailyLow = excess, record.oomPeak == 1
}
