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
	// varianceRecord has the bits of the variance of CPU in peak. oomPeak repeats the weight of the mean, which differs
	// if an older release has added samples since.
	varianceRecord = "/variance"
	// startupRecord has the bits of Container.startupCPU in peak.
	startupRecord = "/startup"
	// sleptRecord, followed by a resource, has its sleepTime in peak, oomPeak and windowEnd.
	sleptRecord = "/slept/"
	// sleepRecord occurs once for each remembered sleep, with its start in peak and its end in oomPeak.
	sleepRecord = "/sleep"
)

func (c *Container) replicasWithRecords() []replica {
	calibration := replica{name: calibrationRecord, peak: int64(math.Float32bits(c.usage[CPU].Excess))}
	if c.DailyLow {
		calibration.oomPeak = 1
	}
	mean := replica{
		name: meanRecord, peak: int64(math.Float32bits(c.meanCPU.value)), oomPeak: int64(math.Float32bits(c.meanCPU.weight)),
	}
	records := []replica{
		calibration, mean,
		{name: varianceRecord, peak: int64(math.Float32bits(c.meanCPU.variance)), oomPeak: mean.oomPeak},
		{name: startupRecord, peak: int64(math.Float32bits(c.startupCPU))},
	}
	for r := range Resources {
		slept := c.usage[r].slept
		records = append(records, replica{
			name: sleptRecord + r.String(), peak: int64(slept.beforeEnd), oomPeak: int64(slept.afterEnd), windowEnd: slept.since,
		})
	}
	for _, s := range c.sleeps {
		records = append(records, replica{name: sleepRecord, peak: int64(s.from), oomPeak: int64(s.to)})
	}
	return slices.Concat(c.replicas, slices.DeleteFunc(records, func(p replica) bool { return p == replica{name: p.name} }))
}

// records moves the records out of the container's replicas.
func (r *reader) records(c *Container) {
	if record, found := c.takeRecord(calibrationRecord); found {
		c.usage[CPU].Excess, c.DailyLow = r.finite(record.peak), record.oomPeak == 1
	}
	startup, _ := c.takeRecord(startupRecord)
	c.startupCPU = max(0, r.finite(startup.peak))
	r.meanRecords(c)
	r.sleepRecords(c)
}

func (r *reader) meanRecords(c *Container) {
	mean, hasMean := c.takeRecord(meanRecord)
	variance, hasVariance := c.takeRecord(varianceRecord)
	c.meanCPU = decayingMean{value: r.finite(mean.peak), variance: r.finite(variance.peak), weight: r.finite(mean.oomPeak)}
	if min(c.meanCPU.value, c.meanCPU.variance, c.meanCPU.weight) < 0 {
		r.fail("invalid mean %v", c.meanCPU)
	}
	if r.err != nil {
		return
	}
	if !hasMean {
		c.meanCPU = meanFromHistogram(&c.usage[CPU])
	}
	if !hasVariance || variance.oomPeak != mean.oomPeak {
		c.meanCPU.variance = varianceFromHistogram(&c.usage[CPU], c.MeanCPU())
	}
}

func (r *reader) sleepRecords(c *Container) {
	for resource := range Resources {
		record, _ := c.takeRecord(sleptRecord + resource.String())
		c.usage[resource].slept = sleepTime{beforeEnd: uint32(record.peak), afterEnd: uint32(record.oomPeak), since: record.windowEnd}
	}
	for range maxSleeps {
		record, found := c.takeRecord(sleepRecord)
		if !found {
			return
		}
		s := sleep{from: uint32(record.peak), to: uint32(record.oomPeak)}
		if s.to <= s.from {
			r.fail("invalid sleep from %d to %d", s.from, s.to)
		}
		c.sleeps = append(c.sleeps, s)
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
