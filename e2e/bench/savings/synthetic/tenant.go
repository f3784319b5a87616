// Package synthetic generates the usage of hosted control planes, with seasons, growth and incidents. It covers what
// the public traces lack: list storms, leaks, months of history, and components other than the API server.
//
// Idle usage is that of the tenant benchmark. Usage per node follows Kubermatic 2.15's figures for 100 nodes and, for
// the controller manager and the scheduler, the density test of kubernetes/perf-tests. Seasons and noise resemble the
// NAB and Crane traces. The rates of incidents are assumptions, because nobody publishes them.
package synthetic

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
)

const (
	step         = 5 * time.Minute
	stepsPerHour = int(time.Hour / step)
	stepsPerDay  = 24 * stepsPerHour
	stepsPerYear = 365 * stepsPerDay
)

// Start is the time of the first sample, a Monday.
var Start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// Indices of a tenant's components.
const (
	etcd = iota
	apiServer
	controllerManager
	scheduler
	componentCount
)

// footprints are what each component uses when idle and for each node, in millicores and MiB.
var footprints = [componentCount]struct {
	name                                     string
	idleCPU, nodeCPU, idleMemory, nodeMemory float64
}{
	etcd:              {"etcd", 12, 0.62, 27.1, 2.9},
	apiServer:         {"kube-apiserver", 35, 3.5, 197.8, 5.1},
	controllerManager: {"kube-controller-manager", 7, 1.9, 48.8, 1.3},
	scheduler:         {"kube-scheduler", 2, 0.6, 24.1, 0.46},
}

// Tenant is the usage of one control plane.
type Tenant struct {
	Nodes      int // at the start
	Components [componentCount]Component
}

// Component is the usage of a component's busiest replica, every five minutes.
type Component struct {
	Name        string
	CPU, Memory trace.Series
}

// Generate returns a tenant's usage for a number of days. It depends only on its arguments.
func Generate(seed uint64, number, days int) Tenant {
	steps := days * stepsPerDay
	g := newGenerator(rand.New(rand.NewPCG(seed, uint64(number))), steps)
	t := Tenant{Nodes: int(math.Ceil(g.nodes(0)))}
	for now := range steps {
		at := Start.Add(time.Duration(now) * step)
		nodes, busy := g.nodes(now), g.season.at(at)
		g.noise.next(g.random)
		for i := range t.Components {
			cpu, memory := g.usage(i, now, nodes, busy)
			c := &t.Components[i]
			c.Name = footprints[i].name
			c.CPU.Points = append(c.CPU.Points, trace.Point{At: at, Amount: cpu})
			c.Memory.Points = append(c.Memory.Points, trace.Point{At: at, Amount: memory})
		}
	}
	return t
}

type generator struct {
	random       *rand.Rand
	initialNodes float64
	yearlyGrowth float64 // factor
	rampSteps    float64 // until a new tenant is fully used
	season       season
	noise        noise
	weights      [componentCount]struct{ cpu, memory float64 } // relative to other tenants with as many nodes
	incidents    []incident
}

func newGenerator(r *rand.Rand, steps int) *generator {
	g := &generator{random: r, rampSteps: 1}
	g.initialNodes = min(max(12*math.Exp(1.3*r.NormFloat64()), 1), 1000)
	g.yearlyGrowth = 1 + max(-0.3, 0.3+0.4*r.NormFloat64())
	if isNew := r.IntN(5) == 0; isNew {
		g.rampSteps = (1 + 29*r.Float64()) * float64(stepsPerDay)
	}
	shared := 0.5 * r.NormFloat64()
	for i := range g.weights {
		g.weights[i].cpu, g.weights[i].memory = math.Exp(shared+0.3*r.NormFloat64()), math.Exp(shared+0.3*r.NormFloat64())
	}
	g.season, g.noise, g.incidents = newSeason(r), newNoise(r), drawIncidents(r, steps)
	return g
}

// nodes returns the size of the cluster at a step.
func (g *generator) nodes(now int) float64 {
	grown := math.Pow(g.yearlyGrowth, float64(now)/float64(stepsPerYear))
	return g.initialNodes * grown * level(g.incidents, now) * min(1, 0.05+float64(now)/g.rampSteps)
}

// usage returns millicores and bytes. Memory mostly holds the cluster's objects, so only a fifth of it follows the season.
func (g *generator) usage(component, now int, nodes, busy float64) (cpu, memory float64) {
	f, weight := &footprints[component], &g.weights[component]
	cpu = f.nodeCPU * nodes * weight.cpu * busy * g.noise.cpu(component)
	memory = (f.idleMemory + f.nodeMemory*nodes*weight.memory*(0.8+0.2*busy)) * g.noise.memory(component)
	for i := range g.incidents {
		cpuFactor, memoryFactor := g.incidents[i].factors(component, now)
		cpu, memory = cpu*cpuFactor, memory*memoryFactor
	}
	return math.Ceil(f.idleCPU + cpu), math.Ceil(memory * (1 << 20))
}
