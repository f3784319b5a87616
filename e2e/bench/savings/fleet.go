package main

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/savings/packing"
	"github.com/metapilot/metapilot/e2e/bench/savings/synthetic"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/scaler/sizetable"
)

const (
	weekSteps = 7 * packing.StepsPerDay
	// A tenant starts its kind's usage up to six whole days and four hours late.
	maxOffsetDays, maxOffsetSteps = 6, 4 * 12
	fleetSteps                    = 2*weekSteps + maxOffsetDays*packing.StepsPerDay + maxOffsetSteps

	maxPodCPU  = 4000
	stormSteps = 6
	// The fleet-wide burst is at noon on the fourth scored day.
	burstStart, burstSteps, burstFactor = weekSteps + 7*packing.StepsPerDay/2, 3, 1.5
)

// stormFactors multiply a component's CPU and memory during a list storm.
var stormFactors = map[string][2]float64{tenantplan.APIServer: {4.5, 3}, tenantplan.Etcd: {3, 1.7}}

// fleet has a few kinds of tenants, each of which is replayed once. Tenants of one kind run through it at different times.
type fleet struct {
	workloads []workload // the components of all kinds
	pods      []fleetPod
}

type fleetPod struct{ workload, offset, id int }

// newFleet gives each kind the sizes of a synthetic tenant, the shape of one series, and a list storm.
func newFleet(s *set, o *options) (*fleet, error) {
	table, err := sizetable.Default()
	if err != nil {
		return nil, err
	}
	f, random := &fleet{}, rand.New(rand.NewPCG(o.seed, 0))
	kinds := min(o.kinds, o.fleet)
	for kind := range kinds {
		shape, tenant := &s.workloads[kind%len(s.workloads)], synthetic.Generate(o.seed, kind, 7)
		cpu, memory, storm := relative(shape.cpu), relative(shape.memory), random.IntN(fleetSteps)
		for _, usage := range tenant.Components {
			w := workload{name: usage.Name, component: sizedComponent(&table, usage.Name, tenant.Nodes)}
			for step := range fleetSteps {
				factors := [2]float64{1, 1}
				if during, found := stormFactors[usage.Name]; found && step >= storm && step < storm+stormSteps {
					factors = during
				}
				at := w.component.Scale.At.Add(time.Duration(step) * packing.Step)
				w.cpu.Points = append(w.cpu.Points, trace.Point{At: at, Amount: cpu[step%len(cpu)] * factors[0]})
				w.memory.Points = append(w.memory.Points, trace.Point{At: at, Amount: memory[step%len(memory)] * factors[1]})
			}
			w.cpu, w.memory = w.cpu.Times(usage.CPU.Mean()), w.memory.Times(usage.Memory.Mean())
			for i := range w.cpu.Points {
				w.cpu.Points[i].Amount = math.Ceil(min(max(w.cpu.Points[i].Amount, 1), maxPodCPU))
			}
			f.workloads = append(f.workloads, w)
		}
	}
	f.addTenants(o.fleet, kinds, random)
	return f, nil
}

func (f *fleet) addTenants(tenants, kinds int, random *rand.Rand) {
	replicas, components := map[string]int{tenantplan.APIServer: 2, tenantplan.Etcd: 3}, len(f.workloads)/kinds
	for tenant := range tenants {
		offset := random.IntN(maxOffsetDays+1)*packing.StepsPerDay + random.IntN(maxOffsetSteps)
		for component := range components {
			i := tenant%kinds*components + component
			for range max(1, replicas[f.workloads[i].name]) {
				f.pods = append(f.pods, fleetPod{workload: i, offset: offset, id: tenant*components + component})
			}
		}
	}
}

// relative returns the whole days of a series in steps, relative to its mean. A gap repeats the value before it.
func relative(s trace.Series) []float64 {
	first, mean := s.Points[0].At, s.Mean()
	values := make([]float64, max(1, int((s.Span()+s.Interval())/packing.Step)/packing.StepsPerDay)*packing.StepsPerDay)
	counts := make([]float64, len(values))
	for _, p := range s.Points {
		if step := int(p.At.Sub(first) / packing.Step); step < len(values) {
			values[step], counts[step] = values[step]+p.Amount/mean, counts[step]+1
		}
	}
	for step := range values {
		if counts[step] > 0 {
			values[step] /= counts[step]
		} else {
			values[step] = values[step-1]
		}
	}
	return values
}

// run packs the fleet with the given requests for each workload.
func (f *fleet) run(series []packing.Series, config packing.Config) packing.Result {
	pods := make([]packing.Pod, len(f.pods))
	for i, p := range f.pods {
		pods[i] = packing.Pod{Series: &series[p.workload], Offset: p.offset, Workload: p.id, Member: f.workloads[p.workload].component.Quorum}
	}
	config.WarmUp, config.Scored = weekSteps, weekSteps
	config.Burst = func(step int) float64 {
		if step >= burstStart && step < burstStart+burstSteps {
			return burstFactor
		}
		return 1
	}
	return packing.Run(pods, config)
}
