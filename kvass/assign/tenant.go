package assign

import (
	"fmt"
	"slices"
)

// tenants are those of all targets.
type tenants struct {
	of    []int32 // by target; None for nobody's
	names []string
	words int      // of at for each tenant
	at    []uint64 // a bit for each shard that has targets of the tenant
}

// tenantsOf all targets; or, if there are no budgets, of those that have no shard: only for them it matters where the others are.
func (d *decision) tenantsOf() tenants {
	t := tenants{of: make([]int32, len(d.f.Targets)), words: (len(d.f.Shards) + 63) / 64}
	places := map[string]int32{"": None}
	for _, it := range d.waits {
		t.add(places, d.f.Targets[it.target].Tenant)
	}
	for i := range d.f.Targets {
		name := d.f.Targets[i].Tenant
		if d.Budget > 0 {
			t.add(places, name)
		}
		n, known := places[name]
		if !known {
			n = None
		}
		t.of[i] = n
	}
	t.at = make([]uint64, len(t.names)*t.words)
	for i, on := range d.plan.On {
		if on != None {
			t.settle(i, on)
		}
	}
	return t
}

func (t *tenants) add(places map[string]int32, name string) {
	if _, known := places[name]; !known {
		places[name] = int32(len(t.names))
		t.names = append(t.names, name)
	}
}

// settle a target on a shard.
func (t *tenants) settle(target, shard int) {
	if n := t.of[target]; n != None {
		t.at[int(n)*t.words+shard/64] |= 1 << (shard % 64)
	}
}

// shards that have targets of the target's tenant, a bit for each; nil if it has none.
func (t *tenants) shards(target int) []uint64 {
	n := int(t.of[target])
	if n == None {
		return nil
	}
	return t.at[n*t.words : (n+1)*t.words]
}

// surplus is what a tenant has beyond its budget.
type surplus struct {
	tenant  int32
	series  float64 // that it has in all
	targets []item  // without which it is within the budget
}

// pure is the share of a shard's series from which on it is a quarantine if tenants have it that are over their budgets: it is nobody else's trouble already. The
// rest is for one that was, and is no more.
const pure = 0.9

// budgets finds what tenants have beyond their budgets, and which shards are for that.
func (d *decision) budgets() {
	d.tenants = d.tenantsOf()
	if d.Budget <= 0 {
		return
	}
	all := d.surpluses()
	if len(all) == 0 {
		return
	}
	over := make([]bool, len(d.tenants.names)+1) // the last is for targets of nobody
	for _, s := range all {
		over[s.tenant] = true
		d.noteBudget(s)
	}
	d.quarantine(d.seriesOf(over), pure)
	// A tenant that explodes keeps the shard where it did if it has most of it, and others leave: so fewer series move.
	d.quarantine(d.surplusOn(d.surpluses()), 0.5)
	for i, kind := range d.kinds {
		if kind == common && d.quarantined(i) && over[d.tenant(i)] {
			d.kinds[i] = quarantine
		}
	}
	for _, s := range d.surpluses() {
		for _, it := range s.targets {
			d.kinds[it.target] = quarantine
		}
	}
}

// tenant of a target, by number; the one after the last for nobody's.
func (d *decision) tenant(i int) int {
	if n := d.tenants.of[i]; n != None {
		return int(n)
	}
	return len(d.tenants.names)
}

// seriesOf such tenants on each shard.
func (d *decision) seriesOf(tenants []bool) []float64 {
	series := make([]float64, len(d.shards))
	for i, on := range d.plan.On {
		if on != None && tenants[d.tenant(i)] {
			series[on] += d.f.Targets[i].Load.Series
		}
	}
	return series
}

// quarantine shards of whose series more than a share are these.
func (d *decision) quarantine(series []float64, share float64) {
	for n := range d.shards {
		if s := &d.shards[n]; s.kind == common && series[n] > s.has.Series*share {
			s.kind = quarantine
		}
	}
}

// surplusOn each shard.
func (d *decision) surplusOn(all []surplus) []float64 {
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

func (d *decision) quarantined(i int) bool {
	on := d.plan.On[i]
	return on != None && d.shards[on].kind == quarantine
}

// surpluses of tenants that have more than their budgets on shards that are not for that.
func (d *decision) surpluses() []surplus {
	var all []surplus
	place := make([]int, len(d.tenants.names)) // in all, from 1
	for n, series := range d.outside() {
		if series > d.Budget {
			all = append(all, surplus{tenant: int32(n), series: series})
			place[n] = len(all)
		}
	}
	for i, n := range d.tenants.of {
		if n != None && place[n] > 0 && d.counts(i) {
			s := &all[place[n]-1]
			s.targets = append(s.targets, item{int32(i), d.f.Targets[i].Load.Series})
		}
	}
	for i := range all {
		all[i].targets = d.beyond(all[i].targets, all[i].series-d.Budget)
	}
	return all
}

// outside is how many series each tenant has on shards that are for all.
func (d *decision) outside() []float64 {
	series := make([]float64, len(d.tenants.names))
	for i, n := range d.tenants.of {
		if n != None && d.counts(i) {
			series[n] += d.f.Targets[i].Load.Series
		}
	}
	return series
}

func (d *decision) counts(i int) bool { return d.kinds[i] == common && !d.quarantined(i) }

// beyond are targets that have at least so many series, new ones first: they do not have to move.
func (d *decision) beyond(all []item, series float64) []item {
	slices.SortFunc(all, heaviest)
	var fresh, rest []item
	sum := 0.0
	for _, it := range all {
		if d.plan.On[it.target] == None {
			fresh, sum = append(fresh, it), sum+it.weight
		} else {
			rest = append(rest, it)
		}
	}
	if sum >= series {
		return subset(fresh, series)
	}
	return append(fresh, subset(rest, series-sum)...)
}

func (d *decision) noteBudget(s surplus) {
	name := d.tenants.names[s.tenant]
	d.note(Note{Why: OverBudget, Shard: None, Target: None, Tenant: name, Says: fmt.Sprintf(
		"tenant %s has %s series, over its budget of %s, so the excess is scraped by quarantine shards; "+
			"drop unused metrics or raise --tenant.series",
		name, count(s.series), count(d.Budget))})
}
