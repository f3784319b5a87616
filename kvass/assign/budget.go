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
	for _, item := range d.unassigned {
		t.add(ids, d.fleet.Targets[item.target].Tenant)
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
	for i, shard := range d.plan.On {
		if shard != None {
			t.markShard(i, shard)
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
	overBudget := make([]bool, len(d.tenants.names)+1) // The last entry is for targets without a tenant.
	for _, s := range all {
		overBudget[s.tenant] = true
		d.noteBudget(s)
	}
	d.markQuarantineShards(d.seriesOf(overBudget), quarantineShare)
	// If the surplus is most of a shard, it is cheaper to quarantine that shard and move the other targets away.
	d.markQuarantineShards(d.surplusByShard(d.surpluses()), 0.5)
	for i, kind := range d.kinds {
		if kind == shared && d.onQuarantineShard(i) && overBudget[d.tenant(i)] {
			d.kinds[i] = quarantine
		}
	}
	for _, s := range d.surpluses() { // What remains over budget on shared shards must move.
		for _, item := range s.targets {
			d.kinds[item.target] = quarantine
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
	for i, shard := range d.plan.On {
		if shard != None && tenants[d.tenant(i)] {
			series[shard] += d.fleet.Targets[i].Load.Series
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

func (d *planner) surplusByShard(all []surplus) []float64 {
	series := make([]float64, len(d.shards))
	for _, s := range all {
		for _, item := range s.targets {
			if shard := d.plan.On[item.target]; shard != None {
				series[shard] += item.weight
			}
		}
	}
	return series
}

func (d *planner) onQuarantineShard(i int) bool {
	shard := d.plan.On[i]
	return shard != None && d.shards[shard].kind == quarantine
}

// surpluses returns the tenants whose series on shared shards exceed the budget.
func (d *planner) surpluses() []surplus {
	var all []surplus
	position := slices.Repeat([]int{None}, len(d.tenants.names)) // by tenant: its index in all, if it is over budget
	for n, series := range d.sharedSeries() {
		if series > d.Budget {
			all = append(all, surplus{tenant: int32(n), series: series})
			position[n] = len(all) - 1
		}
	}
	for i, n := range d.tenants.byTarget {
		if n != None && position[n] != None && d.countsTowardsBudget(i) {
			s := &all[position[n]]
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
	for _, item := range all {
		if d.plan.On[item.target] == None {
			unassigned = append(unassigned, item)
		} else {
			rest = append(rest, item)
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
