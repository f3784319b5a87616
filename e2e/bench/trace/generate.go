package trace

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// Generated series have a sample every 5 minutes for two weeks, like those of the Numenta Anomaly Benchmark.
const (
	generatedStep  = 5 * time.Minute
	stepsPerDay    = 288
	generatedSteps = 14 * stepsPerDay
)

// Bursty returns n series that idle between bursts. The height, length and frequency of bursts differ by series, and
// they pause for hours or days at a time. Durations are means in steps: a state ends with probability 1/duration.
func Bursty(seed uint64, n int) []Series {
	return generate("bursty", seed, n, func(random *rand.Rand) func() float64 {
		const saturation = 1.5
		idleUsage, heightSpread := logUniform(random, 0.005, 0.2), logUniform(random, 0.1, 0.6)
		burstSteps, gapSteps := logUniform(random, 1, 8), logUniform(random, 12, 100)
		activeSteps, pausedSteps := logUniform(random, 100, 1000), logUniform(random, 50, 400)
		active, height := true, 0.0
		return func() float64 {
			if active && random.Float64() < 1/activeSteps || !active && random.Float64() < 1/pausedSteps {
				active = !active
			}
			if random.Float64() < 1/burstSteps {
				height = 0
			}
			if active && height == 0 && random.Float64() < 1/gapSteps {
				height = math.Exp(heightSpread * random.NormFloat64())
			}
			return min(saturation, idleUsage*math.Exp(0.1*random.NormFloat64())+height*(0.5+0.5*random.Float64()))
		}
	})
}

// LevelShifts returns n noisy series whose level changes every few days, by up to a factor of ten.
func LevelShifts(seed uint64, n int) []Series {
	return generate("shifts", seed, n, func(random *rand.Rand) func() float64 {
		noise, levelSteps, level := logUniform(random, 0.02, 0.15), logUniform(random, 2, 6)*stepsPerDay, 1.0
		return func() float64 {
			if random.Float64() < 1/levelSteps {
				level = logUniform(random, 0.3, 3)
			}
			return level * math.Exp(noise*random.NormFloat64())
		}
	})
}

func generate(name string, seed uint64, n int, newSource func(*rand.Rand) func() float64) []Series {
	start := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	all := make([]Series, n)
	for i := range all {
		next := newSource(rand.New(rand.NewPCG(seed, uint64(i))))
		s := Series{Name: fmt.Sprintf("%s-%d", name, i), Points: make([]Point, generatedSteps)}
		for step := range s.Points {
			s.Points[step] = Point{start.Add(time.Duration(step) * generatedStep), next()}
		}
		all[i] = s.scaled()
	}
	return all
}

func logUniform(random *rand.Rand, from, to float64) float64 {
	return from * math.Pow(to/from, random.Float64())
}
