package exposition

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// program is one of a fleet, with when its answer could be compared with the one before.
type program struct {
	bytes   int64
	trouble bool
	told    time.Time
	rates   []time.Time
}

// blind is for how long at most its rates were not known from a time on, where each is told for five minutes.
func (p *program) blind(from, to time.Time) (longest time.Duration) {
	for _, at := range append(p.rates, to) {
		if at.After(from) {
			longest, from = max(longest, at.Sub(from)-5*time.Minute), at
		}
	}
	return longest
}

// serve asks whoever has their turn; all answer at once.
func (f *fleet) serve(all map[string]*program) (wait time.Duration) {
	one, wait := f.next()
	if one == nil {
		return wait
	}
	p, now := all[one.id], f.clock.Now()
	if over := now.Sub(p.told); over >= minRateWindow && over <= maxRateWindow {
		p.rates = append(p.rates, now)
	}
	p.told = now
	f.done(one, p.bytes, true)
	return 0
}

// live has a fleet of so many tenants asked for a time, and tells what came of it.
func live(servers int, over time.Duration) (start time.Time, tenants map[string]*program, end time.Time) {
	f, dice := newFleet(8<<20), rand.New(rand.NewPCG(1, 2))
	nodes := &fleet{NewScheduler[string](f.clock, f.purse), f.clock, nil}
	f.dice, nodes.dice = dice.Float64, dice.Float64
	tenants, kubelets := map[string]*program{}, map[string]*program{}
	for i := range servers {
		tenants[fmt.Sprint("kube-apiserver-", i)] = &program{bytes: 5_000_000, trouble: i%100 == 0}
		tenants[fmt.Sprint("etcd-", i)] = &program{bytes: 160_000, trouble: i%100 == 0}
		kubelets[fmt.Sprint(i/10)] = &program{bytes: 1_000_000, trouble: i/10%10 == 0}
	}
	start = f.clock.Now()
	for f.clock.Now().Sub(start) < over {
		for of, all := range map[*fleet]map[string]*program{f: tenants, nodes: kubelets} {
			for id, p := range all {
				of.Want(id, id, p.trouble)
			}
		}
		for until := f.clock.Now().Add(9 * time.Minute); f.clock.Now().Before(until); {
			wait := nodes.serve(kubelets)
			f.clock.Step(min(wait, f.serve(tenants), time.Second))
		}
	}
	return start, tenants, f.clock.Now()
}

// In a fleet of any size the rates of each program are known again and again, and soon of those in trouble; kubelets pay from the same purse.
func TestRatesOfLargeFleets(t *testing.T) {
	for _, tc := range []struct {
		servers     int
		over        time.Duration
		least       int           // rates of an API server that is well
		most, blind time.Duration // between those of one in trouble, in the mean, and for how long they are not known
	}{
		{1000, 4 * time.Hour, 4, time.Minute, 0},
		{2000, 4 * time.Hour, 2, 2 * time.Minute, 0},
		{10_000, 12 * time.Hour, 1, 10 * time.Minute, 10 * time.Minute},
	} {
		start, tenants, end := live(tc.servers, tc.over)
		large, small := 0, 0
		for i := range tc.servers {
			p := tenants[fmt.Sprint("kube-apiserver-", i)]
			large, small = large+len(p.rates), small+len(tenants[fmt.Sprint("etcd-", i)].rates)
			n, blind := len(p.rates), p.blind(start.Add(tc.over/4), end)
			if n < tc.least || p.trouble && (tc.over/time.Duration(n) > tc.most || blind > tc.blind) {
				t.Errorf("of %d API servers one (in trouble: %t) had %d rates in %s, and none for %s", tc.servers, p.trouble, n, tc.over, blind)
			}
		}
		if small < 3*large {
			t.Errorf("of %d API servers there are %d rates, and of as many members of etcd, which tell a thirtieth, only %d", tc.servers, large, small)
		}
	}
}
