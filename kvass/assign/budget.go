package assign

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/internal/format/units"
)

// tenantIndex supports the per-tenant series budget. It gives each tenant an ID, and records which shards it uses.
type tenantIndex struct {
	byTarget    []int32 // tenant ID, or None
	names       []string
	bitsetWords int      // length of one tenant's bitset
	shardBits   []uint64 // a bitset of shards for each tenant
}

// indexTenants indexes all tenants or, without a budget, only those that have unassigned targets.
func (d *planner) indexTenants() tenantIndex {
	t := tenantIndex{byTarget: make([]int32, len(d.fleet.Targets)), bitsetWords: (len(d.fleet.Shards) + 63) / 64}
	ids := map[string]int32{"": None}
	for _, it := range d.unassigned {
		t.add(ids, d.fleet.Targets[it.target].Tenant)
	}
	for i := range d.fleet.Targets {
		name := d.fleet.Targets[i].Tenant
		if d.Budget > 0 {
			t.add(ids, name)
		}
		n, known := ids[name]
		if !known {
			n = None
		}
		t.byTarget[i] = n
	}
	t.shardBits = make([]uint64, len(t.names)*t.bitsetWords)
	for i, on := range d.plan.On {
		if on != None {
			t.markShard(i, on)
		}
	}
	return t
}

func (t *tenantIndex) add(ids map[string]int32, name string) {
	if _, known := ids[name]; !known {
		ids[name] = int32(len(t.names))
		t.names = append(t.names, name)
	}
}

func (t *tenantIndex) markShard(target, shard int) {
	if n := t.byTarget[target]; n != None {
		t.shardBits[int(n)*t.bitsetWords+shard/64] |= 1 << (shard % 64)
	}
}

// shards returns the bitset of the target's tenant, or nil.
func (t *tenantIndex) shards(target int) []uint64 {
	n := int(t.byTarget[target])
	if n == None {
		return nil
	}
	return t.shardBits[n*t.bitsetWords : (n+1)*t.bitsetWords]
}

// surplus describes a tenant that is over its budget.
type surplus struct {
	tenant  int32
	series  float64          // the tenant's total
	targets []weightedTarget // targets to quarantine
}

// quarantineShare is the share of series from over-budget tenants at which a shard counts as a quarantine shard.
const quarantineShare = 0.9

// applyBudgets quarantines the targets by which tenants exceed their series budget, and marks the shards for them.
// Quarantined targets get shards of their own, so that a tenant's excess cannot overload the shared shards.
func (d *planner) applyBudgets() {
	d.tenants = d.indexTenants()
	if d.Budget <= 0 {
		return
	}
	all := d.surpluses()
	if len(all) == 0 {
		return
	}
	over := make([]bool, len(d.tenants.names)+1) // The last entry is for targets without a tenant.
	for _, s := range all {
		over[s.tenant] = true
		d.noteBudget(s)
	}
	d.markQuarantineShards(d.seriesOf(over), quarantineShare)
	// If the surplus is most of a shard, it is cheaper to quarantine that shard and move the other targets away.
	d.markQuarantineShards(d.surplusOn(d.surpluses()), 0.5)
	for i, kind := range d.kinds {
		if kind == shared && d.onQuarantineShard(i) && over[d.tenant(i)] {
			d.kinds[i] = quarantine
		}
	}
	for _, s := range d.surpluses() {
		for _, it := range s.targets {
			d.kinds[it.target] = quarantine
		}
	}
}

// tenant returns the tenant ID of target i, or the number of tenants if it has none.
func (d *planner) tenant(i int) int {
	if n := d.tenants.byTarget[i]; n != None {
		return int(n)
	}
	return len(d.tenants.names)
}

// seriesOf returns the series of the selected tenants, by shard.
func (d *planner) seriesOf(tenants []bool) []float64 {
	series := make([]float64, len(d.shards))
	for i, on := range d.plan.On {
		if on != None && tenants[d.tenant(i)] {
			series[on] += d.fleet.Targets[i].Load.Series
		}
	}
	return series
}

// markQuarantineShards marks the shards on which the given series exceed a share of the total.
func (d *planner) markQuarantineShards(series []float64, share float64) {
	for n := range d.shards {
		if s := &d.shards[n]; s.kind == shared && series[n] > s.assigned.Series*share {
			s.kind = quarantine
		}
	}
}

// surplusOn returns the surplus series by shard.
func (d *planner) surplusOn(all []surplus) []float64 {
	series := make([]float64, len(d.shards))
	for _, s := range all {
		for _, it := range s.targets {
			if on := d.plan.On[it.target]; on != None {
				series[on] += it.weight
			}
		}
	}
	return series
}

// onQuarantineShard reports whether target i is planned on a shard for over-budget tenants.
func (d *planner) onQuarantineShard(i int) bool {
	on := d.plan.On[i]
	return on != None && d.shards[on].kind == quarantine
}

// surpluses returns the tenants whose series on shared shards exceed the budget.
func (d *planner) surpluses() []surplus {
	var all []surplus
	position := make([]int, len(d.tenants.names)) // by tenant: 1 + its index in all, or 0 if within budget
	for n, series := range d.sharedSeries() {
		if series > d.Budget {
			all = append(all, surplus{tenant: int32(n), series: series})
			position[n] = len(all)
		}
	}
	for i, n := range d.tenants.byTarget {
		if n != None && position[n] > 0 && d.countsTowardsBudget(i) {
			s := &all[position[n]-1]
			s.targets = append(s.targets, weightedTarget{int32(i), d.fleet.Targets[i].Load.Series})
		}
	}
	for i := range all {
		all[i].targets = d.pickSurplus(all[i].targets, all[i].series-d.Budget)
	}
	return all
}

// sharedSeries returns the series that count towards the budget, by tenant.
func (d *planner) sharedSeries() []float64 {
	series := make([]float64, len(d.tenants.names))
	for i, n := range d.tenants.byTarget {
		if n != None && d.countsTowardsBudget(i) {
			series[n] += d.fleet.Targets[i].Load.Series
		}
	}
	return series
}

func (d *planner) countsTowardsBudget(i int) bool {
	return d.kinds[i] == shared && !d.onQuarantineShard(i)
}

// pickSurplus selects targets with at least the given series. It prefers unassigned ones, which need no move.
func (d *planner) pickSurplus(all []weightedTarget, series float64) []weightedTarget {
	slices.SortFunc(all, heaviestFirst)
	var unassigned, rest []weightedTarget
	for _, it := range all {
		if d.plan.On[it.target] == None {
			unassigned = append(unassigned, it)
		} else {
			rest = append(rest, it)
		}
	}
	sum := totalWeight(unassigned)
	if sum >= series {
		return coveringSubset(unassigned, series)
	}
	return append(unassigned, coveringSubset(rest, series-sum)...)
}

func (d *planner) noteBudget(s surplus) {
	name := d.tenants.names[s.tenant]
	d.note(Note{Why: OverBudget, Shard: None, Target: None, Tenant: name, Says: fmt.Sprintf(
		"tenant %s has %s series, over its budget of %s, so the excess is scraped by quarantine shards; "+
			"drop unused metrics or raise --tenant.series",
		name, units.FormatCount(s.series), units.FormatCount(d.Budget))})
}
