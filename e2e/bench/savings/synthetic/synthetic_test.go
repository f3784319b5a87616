package synthetic

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestTenantDependsOnSeedAndNumber(t *testing.T) {
	tenant := Generate(1, 2, 3)
	if !reflect.DeepEqual(tenant, Generate(1, 2, 3)) {
		t.Error("the same arguments gave different tenants")
	}
	if reflect.DeepEqual(tenant, Generate(2, 2, 3)) || reflect.DeepEqual(tenant, Generate(1, 3, 3)) {
		t.Error("another seed or number gave the same tenant")
	}
}

// The bounds are slightly wider than the middle half of the NAB and Crane traces.
func TestCPUIsAsBurstyAsRealTraces(t *testing.T) {
	var p99OverMean, peakOverP99 []float64
	for number := range 60 {
		cpu := Generate(1, number, 16).Components[apiServer].CPU
		var sorted []float64
		for _, p := range cpu.Points {
			sorted = append(sorted, p.Amount)
		}
		slices.Sort(sorted)
		p99 := sorted[len(sorted)*99/100]
		p99OverMean, peakOverP99 = append(p99OverMean, p99/cpu.Mean()), append(peakOverP99, cpu.Peak()/p99)
	}
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	if got := median(p99OverMean); got < 1.3 || got > 2.9 {
		t.Errorf("the median of p99 / mean is %.2f, want 1.3 to 2.9", got)
	}
	if got := median(peakOverP99); got < 1.05 || got > 2.2 {
		t.Errorf("the median of peak / p99 is %.2f, want 1.05 to 2.2", got)
	}
}

func TestIncidentFactors(t *testing.T) {
	const from, to = 10, 10 + 5*stepsPerDay
	for name, tc := range map[string]struct {
		kind           incidentKind
		strength       float64
		component, now int
		cpu, memory    float64
	}{
		"storm on the API server":   {listStorm, 4, apiServer, from, 6, 4},
		"storm on etcd":             {listStorm, 4, etcd, from, 4, 2},
		"storm on the scheduler":    {listStorm, 4, scheduler, from, 1, 1},
		"before a storm":            {listStorm, 4, apiServer, from - 1, 1, 1},
		"after a storm":             {listStorm, 4, apiServer, to, 1, 1},
		"third day of a leak":       {leak, 0.5, etcd, from + 3*stepsPerDay, 1, 2.5},
		"leak of another component": {leak, 0.5, scheduler, from + 3*stepsPerDay, 1, 1},
		"deployment":                {deployment, 3, controllerManager, from, 3, 1.2},
		"lull":                      {lull, 0.1, apiServer, from, 0.1, 1},
	} {
		one := incident{kind: tc.kind, from: from, to: to, component: etcd, strength: tc.strength}
		if cpu, memory := one.factors(tc.component, tc.now); cpu != tc.cpu || memory != tc.memory {
			t.Errorf("%s: got factors %g and %g, want %g and %g", name, cpu, memory, tc.cpu, tc.memory)
		}
	}
}

func TestLevelShiftsLast(t *testing.T) {
	incidents := []incident{{kind: levelShift, from: 5, to: 6, strength: 3}, {kind: listStorm, from: 0, to: 200, strength: 2}}
	if before, after := level(incidents, 4), level(incidents, 100); before != 1 || after != 3 {
		t.Errorf("the level is %g before the shift and %g after it, want 1 and 3", before, after)
	}
}

// The mean of the log-normal proneness is 1.28, so four storms a year become 5.1.
func TestStormsArriveAtTheirRate(t *testing.T) {
	const tenants = 2000
	random, storms := rand.New(rand.NewPCG(1, 1)), 0.0
	for range tenants {
		for _, one := range drawIncidents(random, stepsPerYear) {
			if one.kind == listStorm {
				storms++
			}
		}
	}
	if got := storms / tenants; got < 4.7 || got > 5.5 {
		t.Errorf("got %.2f storms per tenant and year, want about 5.1", got)
	}
}

func TestWeekendsAndHolidays(t *testing.T) {
	s := season{weekend: 0.4, holidays: 0.5, shopping: 2}
	for i := range s.workday {
		s.workday[i] = 1
	}
	for at, want := range map[string]float64{
		"2026-03-06 23:55:00": 1, "2026-03-07 00:00:00": 0.4, "2026-03-08 23:55:00": 0.4, "2026-03-09 00:00:00": 1,
		"2026-11-20 12:00:00": 2, "2026-12-23 12:00:00": 2, "2026-12-24 12:00:00": 0.5, "2027-01-04 12:00:00": 1,
	} {
		utc, err := time.Parse(time.DateTime, at)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.at(utc); got != want {
			t.Errorf("%s: got %g, want %g", at, got, want)
		}
	}
}
