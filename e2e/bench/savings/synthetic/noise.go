package synthetic

import (
	"math"
	"math/rand/v2"
)

// noise is an autoregressive factor around 1, with occasional CPU spikes of one step.
type noise struct {
	cpuSpread, memorySpread float64
	correlation             float64 // between consecutive steps
	spikeChance             float64 // per step

	shared                float64 // by the CPU of all components
	cpuState, memoryState [componentCount]float64
	spike                 float64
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
	innovation := math.Sqrt(1 - n.correlation*n.correlation)
	advance := func(state float64) float64 { return n.correlation*state + innovation*r.NormFloat64() }
	n.shared = advance(n.shared)
	for i := range componentCount {
		n.cpuState[i], n.memoryState[i] = advance(n.cpuState[i]), advance(n.memoryState[i])
	}
	n.spike = 1
	if r.Float64() < n.spikeChance {
		n.spike = min(math.Pow(1-r.Float64(), -1/2.5), 12) // Pareto
	}
}

func (n *noise) cpu(component int) float64 {
	return math.Exp(n.cpuSpread*(0.8*n.shared+0.6*n.cpuState[component])) * n.spike
}

func (n *noise) memory(component int) float64 { return 1 + n.memorySpread*n.memoryState[component] }
