package synthetic

import (
	"math"
	"math/rand/v2"
)

type incidentKind uint8

const (
	listStorm  incidentKind = iota // Clients list everything repeatedly.
	leak                           // One component's memory grows until it is fixed.
	deployment                     // Many objects change.
	levelShift                     // The cluster is larger or smaller from then on.
	lull                           // The load goes away and returns.
	incidentKinds
)

// incidentRates holds the frequency of each kind of incident, and the ranges of its duration and strength.
var incidentRates = [incidentKinds]struct{ perYear, minHours, maxHours, minStrength, maxStrength float64 }{
	listStorm:  {4, 0.1, 2, 1.2, 6},
	leak:       {0.7, 24, 240, 0.03, 1},
	deployment: {26, 0.5, 4, 1.2, 3},
	levelShift: {2, 0, 0, 0.4, 2.5},
	lull:       {0.3, 12, 24 * 30, 0.02, 0.3},
}

type incident struct {
	kind      incidentKind
	from, to  int     // steps; to is exclusive
	component int     // the one that leaks
	strength  float64 // a factor; for a leak, the relative growth per day
}

// drawIncidents draws Poisson arrivals of each kind. Some tenants have far more incidents than others.
func drawIncidents(r *rand.Rand, steps int) (all []incident) {
	proneness := math.Exp(0.7 * r.NormFloat64())
	for kind := range incidentKinds {
		rate := &incidentRates[kind]
		meanGap := float64(stepsPerYear) / (rate.perYear * proneness)
		for at := meanGap * r.ExpFloat64(); at < float64(steps); at += meanGap * r.ExpFloat64() {
			one := incident{kind: kind, from: int(at), to: int(at) + 1, component: r.IntN(componentCount)}
			one.strength = logUniform(r, rate.minStrength, rate.maxStrength)
			if rate.maxHours > 0 {
				one.to += int(logUniform(r, rate.minHours, rate.maxHours) * float64(stepsPerHour))
			}
			all = append(all, one)
		}
	}
	return all
}

func logUniform(r *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, r.Float64())
}

// level returns the combined factor of the level shifts up to a step.
func level(incidents []incident, now int) float64 {
	factor := 1.0
	for i := range incidents {
		if one := &incidents[i]; one.kind == levelShift && one.from <= now {
			factor = min(max(factor*one.strength, 0.1), 10)
		}
	}
	return factor
}

// factors returns what the incident multiplies a component's usage by at a step. The API server holds a copy of every
// list in flight, whereas etcd holds one only briefly.
func (i *incident) factors(component, now int) (cpu, memory float64) {
	switch {
	case now < i.from || now >= i.to:
	case i.kind == listStorm && component == apiServer:
		return 1.5 * i.strength, i.strength
	case i.kind == listStorm && component == etcd:
		return i.strength, math.Sqrt(i.strength)
	case i.kind == leak && component == i.component:
		return 1, 1 + min(i.strength*float64(now-i.from)/float64(stepsPerDay), 9)
	case i.kind == deployment:
		return i.strength, 1 + 0.1*(i.strength-1)
	case i.kind == lull:
		return i.strength, 1
	}
	return 1, 1
}
