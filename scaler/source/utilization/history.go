package utilization

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// maxSamples covers 16 minutes at one sample every 15s.
const maxSamples = 64

// history is a ring buffer of a container's usage. It is allocated in full, so that memory use does not grow over time.
// Samples have no pointers, so the garbage collector skips them.
type history struct {
	ring *[maxSamples]sample // a separate allocation, because 768 bytes is an exact size class
	next uint8               // index of the next write
	size uint8

	alarmCPU    uint32 // usage above either threshold triggers a reconcile
	alarmMemory int64
}

// sample holds Unix seconds, millicores and memory pages.
type sample struct{ at, cpu, pages uint32 }

const pageSize = 4 << 10

func sampleOf(at uint32, cpu, memory int64) sample {
	return sample{at, clampUint32(cpu), clampUint32((memory + pageSize - 1) / pageSize)}
}

func clampUint32(n int64) uint32 { return uint32(min(max(n, 0), math.MaxUint32)) } //nolint:gosec // the value is clamped

func (s *sample) memory() int64 { return int64(s.pages) * pageSize }

// newHistory returns an empty history without alarm thresholds.
func newHistory() *history {
	return &history{ring: new([maxSamples]sample), alarmCPU: math.MaxUint32, alarmMemory: math.MaxInt64}
}

func (h *history) add(s sample) {
	h.ring[h.next] = s
	h.next = (h.next + 1) % maxSamples
	h.size = min(h.size+1, maxSamples)
}

func (h *history) setAlarm(threshold model.Amounts) {
	h.alarmCPU, h.alarmMemory = clampUint32(threshold.CPU), threshold.Memory
}

// aboveAlarm reports whether the newest sample exceeds a threshold.
func (h *history) aboveAlarm() bool {
	if h.size == 0 {
		return false
	}
	s := h.at(int(h.size) - 1)
	return s.cpu > h.alarmCPU || s.memory() > h.alarmMemory
}

// last returns the time of the newest sample in Unix seconds, or 0 if there is none.
func (h *history) last() uint32 {
	if h.size == 0 {
		return 0
	}
	return h.ring[(h.next+maxSamples-1)%maxSamples].at
}

// since returns a copy of the samples after start, oldest first. A nil history has none.
func (h *history) since(start time.Time) []model.Sample {
	if h == nil {
		return nil
	}
	skip := 0
	for skip < int(h.size) && !h.at(skip).time().After(start) {
		skip++
	}
	if skip == int(h.size) {
		return nil
	}
	all := make([]model.Sample, 0, int(h.size)-skip)
	for i := skip; i < int(h.size); i++ {
		s := h.at(i)
		all = append(all, model.Sample{At: s.time(), CPU: int64(s.cpu), Memory: s.memory()})
	}
	return all
}

// at returns the i-th oldest sample.
func (h *history) at(i int) *sample {
	return &h.ring[(int(h.next)+maxSamples-int(h.size)+i)%maxSamples]
}

func (s *sample) time() time.Time { return time.Unix(int64(s.at), 0) }
