package model

import (
	"math"
	"time"
)

// meanAge is the decay time constant of the mean: half a week, which is the average age of one week's samples.
const meanAge = 84 * time.Hour

// decayingMean is an exponentially decaying mean and variance. Each sample is weighted by its duration in seconds.
type decayingMean struct{ value, variance, weight float32 }

// add records a sample that covers interval seconds. at is its Unix time, and newest that of the newest sample so far.
func (m *decayingMean) add(amount float64, interval uint32, at, newest int64) {
	oldWeight, newWeight := float64(m.weight), min(float64(interval), Slot.Seconds())
	if int64(interval) == at { // A replica's first sample: its interval was measured from time 0.
		newWeight = 1
	}
	if decay := math.Exp(-math.Abs(float64(at-newest)) / meanAge.Seconds()); at > newest {
		oldWeight *= decay
	} else {
		newWeight *= decay // The sample is no newer than the mean, so it is the one that has aged.
	}
	if total := oldWeight + newWeight; total > 0 {
		deviation := amount - float64(m.value)
		m.variance = float32(oldWeight / total * (float64(m.variance) + newWeight/total*deviation*deviation))
		m.value, m.weight = float32((float64(m.value)*oldWeight+amount*newWeight)/total), float32(total)
	}
}

// MeanCPU returns the mean usage of a replica over about a week, in millicores, or 0 if there is no sample.
func (c *Container) MeanCPU() float64 { return float64(c.meanCPU.value) }

// meanFromHistogram estimates the mean for an older checkpoint that lacks it. The histogram covers about a day.
func meanFromHistogram(u *Usage) decayingMean {
	const quantiles = 50
	if u.histogram == nil || u.histogram.IsEmpty() {
		return decayingMean{}
	}
	var cores float64
	for i := range quantiles {
		cores += u.Percentile((float64(i)+0.5)/quantiles) / quantiles
	}
	return decayingMean{value: float32(1000 * cores), weight: float32(max(time.Second, min(u.Span(), halfLife)).Seconds())}
}

// varianceFromHistogram estimates the variance for an older checkpoint that lacks it. It errs on the high side: each
// sample counts at the far edge of its bucket, and the result is doubled, because the last day may have been quiet.
func varianceFromHistogram(u *Usage, mean float64) float32 {
	options, weights := histogramOptions[CPU], u.Histogram().BucketWeights
	var squares, total float64
	for i := range options.NumBuckets() - 1 {
		deviation := max(mean-1000*options.GetBucketStart(i), 1000*options.GetBucketStart(i+1)-mean)
		squares += float64(weights[i]) * deviation * deviation
		total += float64(weights[i])
	}
	return float32(min(2*squares/max(1, total), maxCPU*maxCPU))
}
