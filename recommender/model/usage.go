package model

import (
	"slices"
	"time"

	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util"
)

const (
	// Slot is the resolution of the last day's peaks. Google's Autopilot also aggregates over five minutes.
	Slot = 5 * time.Minute
	// Day is the number of slots in a day.
	Day = 288
	// LongSlot is the resolution of the last week's peaks. It distinguishes night from day, and a week fits in 56 bytes.
	LongSlot = 3 * time.Hour
	// Week is the number of LongSlot periods in a week.
	Week = 56
)

// VPA's constants: pkg/recommender/model/aggregations_config.go of v1.7.3.
const (
	halfLife      = 24 * time.Hour
	cpuWeight     = 0.1
	memoryWeight  = 1.0
	epsilon       = 0.001 * cpuWeight
	bucketGrowth  = 1.05
	firstCPU      = 0.01 // cores
	lastCPU       = 1000
	firstMemory   = 1e7 // bytes
	lastMemory    = 1e12
	vpaPeakWindow = 24 * time.Hour
)

// The options are shared, because VPA's histograms of different options cannot be compared or merged.
var histogramOptions = [Resources]util.HistogramOptions{exponential(lastCPU, firstCPU), exponential(lastMemory, firstMemory)}

func exponential(last, first float64) util.HistogramOptions {
	o, err := util.NewExponentialHistogramOptions(last, first, bucketGrowth, epsilon)
	if err != nil {
		panic(err) // the constants above are wrong
	}
	return o
}

// Usage is the history of one resource of a container.
type Usage struct {
	histogram            util.Histogram // as in VPA: CPU samples in cores, or daily memory peaks in bytes
	recent               [Day]uint8     // the last day's peaks, encoded in one byte each; see ring
	week                 [Week]uint8
	recentRing, weekRing ring
	first, end           uint32 // times of the first and last sample, in Unix seconds
	samples              uint32
	slept                sleepTime // time in which the workload was scaled to zero
	// Excess is the time in seconds that CPU usage was above the recommendation. Package estimator subtracts the time
	// that the target exceedance allows, so it can be negative. It is always 0 for memory.
	Excess float32
}

func newUsage(r Resource) Usage {
	return Usage{histogram: util.NewDecayingHistogram(histogramOptions[r], halfLife)}
}

// addPeak records a sample in both rings.
func (u *Usage) addPeak(at int64, amount float64) {
	if u.first == 0 || uint32(at) < u.first {
		u.first = uint32(at)
	}
	if uint32(at) > u.end+u.slept.afterEnd {
		u.end = uint32(at)
		u.slept.beforeEnd, u.slept.afterEnd = u.slept.beforeEnd+u.slept.afterEnd, 0
	}
	u.samples++
	if slot := slotOf(at, Slot); slot+Day > u.recentRing.newest {
		u.recentRing.add(u.recent[:], slot, amount)
	}
	if slot := slotOf(at, LongSlot); slot+Week > u.weekRing.newest {
		u.weekRing.add(u.week[:], slot, amount)
	}
}

func slotOf(at int64, length time.Duration) uint32 { return uint32(at / int64(length/time.Second)) }

// Percentile returns a percentile of the decaying histogram in cores or bytes, or 0 if it is empty.
func (u *Usage) Percentile(p float64) float64 { return u.histogram.Percentile(p) }

// Histogram returns the histogram in VPA's checkpoint format.
func (u *Usage) Histogram() vpav1.HistogramCheckpoint {
	saved, err := u.histogram.SaveToChekpoint()
	if err != nil || u.histogram.IsEmpty() { // VPA saves an empty histogram with NaN weights.
		return vpav1.HistogramCheckpoint{}
	}
	return *saved
}

// Samples returns the number of accepted samples.
func (u *Usage) Samples() int { return int(u.samples) }

// First is the time of the first sample in unix seconds; 0 if there is none.
func (u *Usage) First() int64 { return int64(u.first) }

// End is the time of the last sample in unix seconds; 0 if there is none.
func (u *Usage) End() int64 { return int64(u.end) }

// Span is the time from the first sample to the last, without the periods in which the workload had no pods.
func (u *Usage) Span() time.Duration {
	return time.Duration(max(0, u.End()-u.First()-int64(u.slept.beforeEnd))) * time.Second
}

// Recent appends the peaks of the newest n slots, the oldest first; -1 is a gap.
func (u *Usage) Recent(n int, into []float64) []float64 {
	return u.recentRing.last(u.recent[:], n, into)
}

// Weekly appends the peaks of the newest n 3-hour periods, oldest first; -1 is a gap.
func (u *Usage) Weekly(n int, into []float64) []float64 { return u.weekRing.last(u.week[:], n, into) }

// Newest returns the slot of the last sample, counted from the Unix epoch.
func (u *Usage) Newest() int { return int(u.recentRing.newest) }

// Peak returns the highest usage in the newest n slots, or 0 if they have no samples.
func (u *Usage) Peak(n int) (highest float64) {
	var code uint8
	for _, part := range u.recentRing.newestCodes(u.recent[:], n) {
		if len(part) > 0 {
			code = max(code, slices.Max(part))
		}
	}
	return max(0, u.recentRing.amount(code))
}

// Gaps returns the share of slots without samples in the last 24 hours that had pods, or since the first sample if
// that is later. The current slot counts only if it has a sample.
func (u *Usage) Gaps(now time.Time) float64 {
	if u.samples == 0 {
		return 1
	}
	slot := slotOf(u.lastAwake(now), Slot)
	if slot > u.recentRing.newest {
		slot--
	}
	first := slotOf(u.First()+int64(u.slept.beforeEnd)+int64(u.slept.afterEnd), Slot)
	total := min(Day, int(slot-min(slot, first))+1)
	seen := u.recentRing.sampled(u.recent[:], int(slot)-total+1, int(slot))
	return 1 - float64(seen)/float64(total)
}

// Trend returns the growth per slot over the last n slots, or 0 if there are too few samples. It is the median slope
// between the first and the last third, so a single spike does not affect it.
func (u *Usage) Trend(n int) float64 {
	var buffer [Day]float64
	peaks := u.Recent(n, buffer[:0])
	third := len(peaks) / 3
	var slopeBuffer [Day / 3]float64
	slopes := slopeBuffer[:0]
	for i := range third {
		if a, b := peaks[i], peaks[i+2*third]; a >= 0 && b >= 0 {
			slopes = append(slopes, (b-a)/float64(2*third))
		}
	}
	if len(slopes) < max(1, third/2) {
		return 0
	}
	slices.Sort(slopes)
	return slopes[len(slopes)/2]
}

// rewind drops the history after now.
func (u *Usage) rewind(now int64) {
	u.recentRing.rewind(u.recent[:], slotOf(now, Slot))
	u.weekRing.rewind(u.week[:], slotOf(now, LongSlot))
	u.end, u.first = min(u.end, uint32(now)), min(u.first, uint32(now))
	u.slept = sleepTime{beforeEnd: min(u.slept.beforeEnd, u.end-u.first)}
}
