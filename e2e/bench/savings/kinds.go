package main

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/savings/synthetic"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	weekSteps = 7 * placement.StepsPerDay
	// A tenant's offset into the usage of its kind is at most six whole days plus four hours.
	maxOffsetDays, maxOffsetSteps = 6, 4 * 12
	// Every fifth kind of tenant has a hibernation schedule.
	hibernateEvery = 5

	maxPodCPU  = 4000 // millicores
	stormSteps = 6    // length of a list storm
	// startCost is the CPU time of a start, expressed as time at mean usage: a tenant that idles at 97m took 6.6 CPU
	// seconds.
	startCost = 70 * time.Second
)

// stormFactors multiply a component's CPU and memory during a list storm.
var stormFactors = map[string]struct{ cpu, memory float64 }{tenantplan.APIServer: {4.5, 3}, tenantplan.Etcd: {3, 1.7}}

// tenantKind is a usage history that several simulated tenants share. Times are in five-minute steps since creation.
type tenantKind struct {
	cpu, memory    []float64 // relative to their means
	hibernates     bool
	age            int // step at which the scored week begins, for a tenant without an offset
	offsetDays     int // largest offset of a tenant, in whole days
	storm, rollout int // steps at which a list storm and a rollout happen
}

// newTenantKind returns a kind that has run for a week before it is scored. One that hibernates needs three weeks for
// that much uptime, and its tenants get no offset in days, so that they all have the same weekend.
func newTenantKind(shape *workload, hibernates bool, random *rand.Rand) *tenantKind {
	k := &tenantKind{cpu: relative(shape.cpu), memory: relative(shape.memory), age: weekSteps, offsetDays: maxOffsetDays}
	if hibernates {
		k.hibernates, k.age, k.offsetDays = true, 3*weekSteps, 0
	}
	k.storm, k.rollout = random.IntN(k.steps()), random.IntN(k.steps())
	return k
}

func (k *tenantKind) steps() int {
	return k.age + weekSteps + k.offsetDays*placement.StepsPerDay + maxOffsetSteps
}

func timeOf(step int) time.Time { return synthetic.Start.Add(time.Duration(step) * placement.Step) }
func stepOf(at time.Time) int   { return int(at.Sub(synthetic.Start) / placement.Step) }

// outsideOfficeHours is the schedule of docs/guides/hibernate.md.
func outsideOfficeHours(at time.Time) bool {
	return at.Hour() >= 20 || at.Hour() < 7 || at.Weekday() == time.Saturday || at.Weekday() == time.Sunday
}

// workload returns a component's demand: the kind's shape, scaled to the mean usage of the synthetic component.
func (k *tenantKind) workload(usage *synthetic.Component) workload {
	w := workload{name: usage.Name, rollout: timeOf(k.rollout)}
	meanCPU, meanMemory := usage.CPU.Mean(), usage.Memory.Mean()
	for step := range k.steps() {
		at, cpu, memory := timeOf(step), k.cpu[step%len(k.cpu)], k.memory[step%len(k.memory)]
		if k.hibernates && outsideOfficeHours(at) {
			continue
		}
		if factors, found := stormFactors[usage.Name]; found && step >= k.storm && step < k.storm+stormSteps {
			cpu, memory = cpu*factors.cpu, memory*factors.memory
		}
		w.cpu.Points = append(w.cpu.Points, trace.Point{At: at, Amount: cpu})
		w.memory.Points = append(w.memory.Points, trace.Point{At: at, Amount: memory * meanMemory})
	}
	for i := range w.cpu.Points {
		p := &w.cpu.Points[i]
		if w.starts(i, placement.Step) {
			p.Amount += float64(startCost) / float64(placement.Step)
		}
		p.Amount = math.Ceil(min(max(p.Amount*meanCPU, 1), maxPodCPU))
	}
	return w
}

// relative resamples the whole days of a series to placement steps, and divides them by the series' mean. A step
// without a sample repeats the previous value.
func relative(s trace.Series) []float64 {
	first, mean := s.Points[0].At, s.Mean()
	wholeDays := max(1, int((s.Span()+s.Interval())/placement.Step)/placement.StepsPerDay)
	values := make([]float64, wholeDays*placement.StepsPerDay)
	counts := make([]float64, len(values))
	for _, p := range s.Points {
		if step := int(p.At.Sub(first) / placement.Step); step < len(values) {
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
