package synthetic

import (
	"math"
	"math/rand/v2"
)

// noise multiplies a tenant's usage by random factors around 1. Each state is an AR(1) process with variance 1.
type noise struct {
	cpuSpread, memorySpread float64 // standard deviations; for CPU, of the logarithm
	correlation             float64 // between consecutive steps
	spikeChance             float64 // per step

	shared                float64 // state that affects the CPU of all components
	cpuState, memoryState [componentCount]float64
	spike                 float64 // CPU factor of the current step; 1 without a spike
}

// newNoise draws noise like that of the NAB and Crane traces, whose consecutive samples mostly differ by 2 to 50% of
// the mean.
func newNoise(r *rand.Rand) noise {
	return noise{
		cpuSpread:    min(1, 0.2*math.Exp(0.9*r.NormFloat64())),
		memorySpread: 0.01 + 0.03*r.Float64(),
		correlation:  0.3 + 0.65*r.Float64(),
		spikeChance:  logUniform(r, 1e-4, 1e-2),
	}
}

func (n *noise) next(r *rand.Rand) {
	innovation := math.Sqrt(1 - n.correlation*n.correlation) // This weight keeps the variance at 1.
	advance := func(state float64) float64 { return n.correlation*state + innovation*r.NormFloat64() }
	n.shared = advance(n.shared)
	for i := range componentCount {
		n.cpuState[i], n.memoryState[i] = advance(n.cpuState[i]), advance(n.memoryState[i])
	}
	n.spike = 1
	if r.Float64() < n.spikeChance {
		n.spike = min(math.Pow(1-r.Float64(), -1/2.5), 12) // Pareto distribution with shape 2.5, capped at 12
	}
}

func (n *noise) cpu(component int) float64 {
	return math.Exp(n.cpuSpread*(0.8*n.shared+0.6*n.cpuState[component])) * n.spike // 0.8² + 0.6² = 1
}

func (n *noise) memory(component int) float64 { return 1 + n.memorySpread*n.memoryState[component] }
