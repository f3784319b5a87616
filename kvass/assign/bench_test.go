package assign

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
)

// large is a fleet of 100,000 targets on 200 shards, which have three quarters of their caps.
func large() (*Fleet, *Policy) {
	w, r := newWorld(), rand.New(rand.NewPCG(1, 1))
	f := &Fleet{Now: w.now}
	for range 200 {
		f.Shards = append(f.Shards, Shard{Cap: Load{Series: 1, Samples: 0.1, Bytes: 10}})
	}
	sum := 0.0
	for i := range 100_000 {
		series := math.Exp(r.NormFloat64())
		sum += series
		f.Targets = append(f.Targets, Target{Key: uint64(i), Load: Load{Series: series}, Interval: 15 * time.Second, Tenant: strconv.Itoa(i / 5), On: None})
	}
	for i := range f.Targets {
		l := &f.Targets[i].Load
		l.Series *= 150 / sum
		l.Samples, l.Bytes = l.Series/15, l.Series*8
	}
	return f, &w.policy
}

func BenchmarkFromNothing(b *testing.B) {
	f, p := large()
	for b.Loop() {
		Decide(f, p)
	}
}

func BenchmarkChurn(b *testing.B) {
	f, p := large()
	plan := Decide(f, p)
	for n := 0; b.Loop(); n++ {
		for i := range f.Targets {
			f.Targets[i].On = plan.On[i]
			if i%100 == n%100 {
				f.Targets[i].On = None
			}
		}
		plan = Decide(f, p)
	}
}
