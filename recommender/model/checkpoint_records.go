package model

import (
	"math"
	"slices"
)

// Values that checkpoint format 2 has no field for are stored as fake replicas with these names, which no pod can have.
// With a new format, a rollback of the recommender would lose all history and OOM floors. Release 0.1.0 treats such a
// record as a replica that is long gone, and drops it when it sees a new one.
const (
	// calibrationRecord stores the float bits of Usage.Excess in peak, and 1 in oomPeak if DailyLow is set.
	calibrationRecord = "/calibration"
	// meanRecord stores the float bits of the CPU mean in peak, and those of its weight in oomPeak.
	meanRecord = "/mean"
	// varianceRecord stores the float bits of the CPU variance in peak. oomPeak repeats the weight of the mean; a
	// mismatch shows that an older release has added samples without updating the variance.
	varianceRecord = "/variance"
	// startupRecord stores the float bits of Container.startupCPU in peak.
	startupRecord = "/startup"
	// sleepTotalsPrefix is followed by a resource name, and stores its sleepTime in peak, oomPeak and windowEnd.
	sleepTotalsPrefix = "/slept/"
	// sleepPeriodRecord occurs once for each recent period without pods, with its start in peak and its end in oomPeak.
	sleepPeriodRecord = "/sleep"
)

// replicasWithRecords returns the container's replicas, followed by the records above that are not empty.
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
			name: sleepTotalsPrefix + r.String(), peak: int64(slept.beforeEnd), oomPeak: int64(slept.afterEnd), windowEnd: slept.since,
		})
	}
	for _, s := range c.sleeps {
		records = append(records, replica{name: sleepPeriodRecord, peak: int64(s.from), oomPeak: int64(s.to)})
	}
	return slices.Concat(c.replicas, slices.DeleteFunc(records, func(p replica) bool { return p == replica{name: p.name} }))
}

// records decodes the records above into the container's fields, and removes them from its replicas.
func (r *reader) records(c *Container) {
	if record, found := c.takeRecord(calibrationRecord); found {
		c.usage[CPU].Excess, c.DailyLow = r.finiteFloat(record.peak), record.oomPeak == 1
	}
	startup, _ := c.takeRecord(startupRecord)
	c.startupCPU = max(0, r.finiteFloat(startup.peak))
	r.meanRecords(c)
	r.sleepRecords(c)
}

func (r *reader) meanRecords(c *Container) {
	mean, hasMean := c.takeRecord(meanRecord)
	variance, hasVariance := c.takeRecord(varianceRecord)
	c.meanCPU = decayingMean{value: r.finiteFloat(mean.peak), variance: r.finiteFloat(variance.peak), weight: r.finiteFloat(mean.oomPeak)}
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
		record, _ := c.takeRecord(sleepTotalsPrefix + resource.String())
		c.usage[resource].slept = sleepTime{beforeEnd: uint32(record.peak), afterEnd: uint32(record.oomPeak), since: record.windowEnd}
	}
	for range maxSleeps {
		record, found := c.takeRecord(sleepPeriodRecord)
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

func (r *reader) finiteFloat(bits int64) float32 {
	value := math.Float32frombits(uint32(bits))
	if math.IsNaN(float64(value)) || math.IsInf(float64(value), 0) {
		r.fail("invalid value %v", value)
		return 0
	}
	return value
}
