package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/savings/synthetic"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/sizetable"
)

// placementWarmUp is how long the pods are on nodes before the scored week.
const placementWarmUp = 2 * placement.StepsPerDay

// burst raises the CPU usage of all pods by half, at noon on the fourth scored day.
var burst = placement.Burst{Start: placementWarmUp + weekSteps/2, Steps: 3, Factor: 1.5}

var replicas = map[string]int{tenantplan.Etcd: 3, tenantplan.APIServer: 2, tenantplan.ControllerManager: 1, tenantplan.Scheduler: 1}

// fleet is a set of tenants to place on nodes. To save time, only a few kinds of tenants are replayed, and the tenants
// of one kind use the same replay with different time offsets.
type fleet struct {
	series     int        // number of traces that the kinds are derived from
	workloads  []workload // the components of all kinds
	components []fleetComponent
	pods       int
}

type fleetComponent struct {
	tenant    string
	workload  int // index in fleet.workloads
	firstStep int // step of the workload's timeline at which the placement begins
}

// timeline has a workload's usage and requests at every step.
type timeline []placement.Sample

// Values of -split.
const (
	holdoutSplit = "holdout"
	tuningSplit  = "tuning"
	noSplit      = "all"
)

// splitSeries returns the series at even indices for the holdout split, which is scored, and those at odd indices for
// the tuning split, on which constants are chosen.
func splitSeries(all []workload, split string) (part []workload) {
	for i := range all {
		if split == noSplit || (i%2 == 0) == (split == holdoutSplit) {
			part = append(part, all[i])
		}
	}
	return part
}

// newFleet builds a fleet from a set. Each kind of tenant gets the sizes of a synthetic tenant and the shape of one
// trace.
func newFleet(s *set, o *options) (*fleet, error) {
	table, err := sizetable.Default()
	if err != nil {
		return nil, err
	}
	shapes := splitSeries(s.workloads, o.split)
	if len(shapes) == 0 {
		return nil, fmt.Errorf("-split %s needs at least two series in set %s", o.split, s.name)
	}
	kinds := make([]*tenantKind, min(o.kinds, o.fleet))
	f, random := &fleet{series: min(len(shapes), len(kinds))}, rand.New(rand.NewPCG(o.seed, 0))
	for i := range kinds {
		kinds[i] = newTenantKind(&shapes[i%len(shapes)], (i+1)%hibernateEvery == 0, random)
		tenant := synthetic.Generate(o.seed, i, 7)
		for _, usage := range tenant.Components {
			w := kinds[i].workload(&usage)
			w.component = sizedComponent(&table, usage.Name, tenant.Nodes)
			f.workloads = append(f.workloads, w)
		}
	}
	f.addTenants(o.fleet, kinds, random)
	return f, nil
}

func (f *fleet) addTenants(tenants int, kinds []*tenantKind, random *rand.Rand) {
	components := len(f.workloads) / len(kinds)
	for tenant := range tenants {
		k := kinds[tenant%len(kinds)]
		offset := random.IntN(k.offsetDays+1)*placement.StepsPerDay + random.IntN(maxOffsetSteps)
		for component := range components {
			i := tenant%len(kinds)*components + component
			f.components = append(f.components, fleetComponent{fmt.Sprintf("tenant-%05d", tenant), i, k.age + offset - placementWarmUp})
			f.pods += replicas[f.workloads[i].name]
		}
	}
}

// newTimeline converts a replay to placement steps. It adds three empty days, because the replay may end where a
// weekend's hibernation begins.
func newTimeline(w *workload, samples []sample) timeline {
	t := make(timeline, stepOf(w.cpu.Points[len(samples)-1].At)+3*placement.StepsPerDay)
	for i, p := range w.cpu.Points {
		used := model.Amounts{CPU: int64(p.Amount), Memory: int64(w.memory.Points[i].Amount)}
		t[stepOf(p.At)] = placement.Sample{Used: used, Requests: samples[i].requests, MeanCPU: samples[i].meanCPU}
	}
	return t
}

// place runs the fleet on nodes, with a timeline for each workload.
func (f *fleet) place(timelines []timeline, config placement.Config) placement.Result {
	components := make([]placement.Component, len(f.components))
	for i, c := range f.components {
		w := &f.workloads[c.workload]
		components[i] = placement.Component{
			Tenant: c.tenant, Name: w.name, Replicas: replicas[w.name], Etcd: w.component.Quorum,
			Samples: timelines[c.workload][c.firstStep:],
		}
	}
	config.WarmUp, config.Scored, config.Burst = placementWarmUp, weekSteps, burst
	return placement.Run(components, config)
}
