package main

import (
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// recommender is the workload-recommender in a snapshot: its algorithms, on usage of the past.
type recommender struct{}

var _ snapshot.Recommender = recommender{}

const mi = 1 << 20

// Remembered are peaks of five minutes of the last day, and of three hours of the week before it.
func (recommender) Remembered(h *snapshot.Header, state []byte) (cpu, memory []int32, err error) {
	c, err := learned.Restore(state)
	if err != nil {
		return nil, nil, err
	}
	return usageOf(h, c.Usage(learned.CPU), 1), usageOf(h, c.Usage(learned.Memory), mi), nil
}

func usageOf(h *snapshot.Header, u *learned.Usage, unit float64) []int32 {
	const slot = int64(learned.Slot / time.Second)
	day, week := u.Recent(learned.Day, nil), u.Weekly(learned.Week, nil)
	fine, coarse := int64(u.Newest()), u.End()/int64(learned.Long/time.Second)
	all := make([]int32, h.Steps())
	for i := range all {
		at := h.From.Add(time.Duration(i) * h.Step()).Unix()
		used := -1.0
		for s := at / slot; s*slot < at+int64(h.StepSeconds); s++ {
			used = max(used, peakAt(day, fine-s))
		}
		if used < 0 {
			used = peakAt(week, coarse-at/int64(learned.Long/time.Second))
		}
		if all[i] = -1; used >= 0 {
			all[i] = int32(min(math.Ceil(used/unit), math.MaxInt32))
		}
	}
	return all
}

// peakAt so many slots before the last one; negative if it is not known.
func peakAt(peaks []float64, back int64) float64 {
	if back < 0 || back >= int64(len(peaks)) {
		return -1
	}
	return peaks[int64(len(peaks))-1-back]
}

// Advise lets the algorithm follow the usage.
func (recommender) Advise(h *snapshot.Header, container string, spec *v1alpha1.WorkloadProfileSpec, algorithm string, cpu, memory []int32) snapshot.Advice {
	a, known := estimator.Named(algorithm)
	if !known {
		algorithm = a.Name
	}
	r := follower{container: learned.NewContainer(), algorithm: a, bounds: boundsOf(spec, container)}
	advice, every := snapshot.Advice{Algorithm: algorithm}, h.AdviceSeconds/h.StepSeconds
	for i := range cpu {
		now := h.From.Add(time.Duration(i+1) * h.Step())
		r.see(now, learned.CPU, cpu[i], 1)
		r.see(now, learned.Memory, memory[i], mi)
		if a.Name == "auto" {
			estimator.Learn(r.container)
		}
		if (i+1)%every == 0 {
			r.advise(now, learned.CPU, 1, &advice.CPU)
			r.advise(now, learned.Memory, mi, &advice.Memory)
		}
	}
	for _, one := range [...]*snapshot.Advised{&advice.CPU, &advice.Memory} {
		if slices.Equal(one.Uncapped, one.Target) {
			one.Uncapped = nil
		}
		if !slices.ContainsFunc(one.Gaps, func(gaps int32) bool { return gaps != 0 }) {
			one.Gaps = nil
		}
	}
	return advice
}

// follower of one container.
type follower struct {
	container *learned.Container
	algorithm estimator.Algorithm
	bounds    [learned.Resources]estimator.Bounds
	told      [learned.Resources]float64
	weekly    [learned.Week]float64
}

func (f *follower) see(now time.Time, r learned.Resource, used int32, unit float64) {
	if used >= 0 {
		f.container.Add(now, r, learned.Sample{Replica: "x", At: now, Amount: float64(used) * unit})
	}
}

func (f *follower) advise(now time.Time, r learned.Resource, unit float64, into *snapshot.Advised) {
	got := estimator.Limit(f.container, r, now, estimator.Published{Target: f.told[r]}, f.bounds[r], f.algorithm.Recommend(f.container, r))
	f.told[r] = got.Target
	in := func(amount float64) int32 { return int32(min(math.Ceil(amount/unit), math.MaxInt32)) }
	into.Target, into.Upper, into.Uncapped = append(into.Target, in(got.Target)), append(into.Upper, in(got.Upper)), append(into.Uncapped, in(got.Uncapped))
	into.Peak = append(into.Peak, in(f.peak(r)))
	into.Gaps = append(into.Gaps, int32(math.Ceil(100*f.container.Usage(r).Gaps(now))))
}

// peak of a week, as the cluster-scaler reads it from a WorkloadProfile: the most of memory, of CPU the 95th percentile.
func (f *follower) peak(r learned.Resource) float64 {
	peaks := slices.DeleteFunc(f.container.Usage(r).Weekly(learned.Week, f.weekly[:0]), func(p float64) bool { return p < 0 })
	if len(peaks) == 0 {
		return 0
	}
	slices.Sort(peaks)
	share := 1.0
	if r == learned.CPU {
		share = 0.95
	}
	return peaks[int(math.Ceil(share*float64(len(peaks))))-1]
}

// boundsOf a container are its own, or those of the name *.
func boundsOf(spec *v1alpha1.WorkloadProfileSpec, container string) (b [learned.Resources]estimator.Bounds) {
	for _, name := range [...]string{"*", container} {
		for i := range spec.Containers {
			if c := &spec.Containers[i]; c.Name == name {
				between := plan.SizeOf(v1alpha1.Size{Requests: v1alpha1.Quantities(c.Min), Limits: v1alpha1.Quantities(c.Max)})
				b[learned.CPU] = estimator.Bounds{Min: float64(between.Requests.CPU), Max: float64(between.Limits.CPU)}
				b[learned.Memory] = estimator.Bounds{Min: float64(between.Requests.Memory), Max: float64(between.Limits.Memory)}
			}
		}
	}
	return b
}

// lessons are what kills of a simulation would have taught the workload-recommender: memory that it would not recommend less than.
func lessons() func(now time.Time, k model.Kill) int64 {
	c := learned.NewContainer()
	return func(now time.Time, k model.Kill) int64 {
		c.OOM(now, learned.Kill{Replica: "x", At: k.At, Limit: k.Limit})
		return int64(c.Floor().Need)
	}
}
