package exposition

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"sort"
	"time"
	"unique"

	"github.com/metapilot/metapilot/scaler/model"
)

// Scrape holds the sums of the wanted families in one response. One Scrape is kept per target, so labels are interned.
type Scrape struct {
	At     time.Time
	wanted Wanted
	seen   uint64 // bitset of the families that had samples
	sums   []sum  // sorted; zeros are omitted, except in histogram buckets
}

// sum is the value of one aggregated series.
type sum struct {
	key   unique.Handle[key]
	value float64
}

func (a *aggregator) toScrape(at time.Time) *Scrape {
	sc := &Scrape{At: at, wanted: a.wanted, seen: a.seen, sums: make([]sum, 0, len(a.sums))}
	for _, k := range slices.SortedFunc(maps.Keys(a.sums), key.compare) {
		sc.sums = append(sc.sums, sum{unique.Make(k), a.sums[k]})
	}
	return sc
}

// Has reports whether a family had any sample. If so, an omitted sum is zero; otherwise it is unknown.
func (sc *Scrape) Has(family string) bool { return sc.seen&sc.wanted[family].bit != 0 }

// Of yields the sums of a family by label values.
func (sc *Scrape) Of(family string) iter.Seq2[Labels, float64] {
	return func(yield func(Labels, float64) bool) {
		from := sort.Search(len(sc.sums), func(i int) bool { return sc.sums[i].key.Value().family >= family })
		for _, s := range sc.sums[from:] {
			if k := s.key.Value(); k.family != family || !yield(k.labels, s.value) {
				return
			}
		}
	}
}

// Total is the sum of a whole family.
func (sc *Scrape) Total(family string) (total float64) {
	for _, value := range sc.Of(family) {
		total += value
	}
	return total
}

// Rates are computed only from two scrapes that are this far apart.
const (
	minRateWindow = 3 * time.Second
	maxRateWindow = 15 * time.Minute
)

// Expired reports whether the scrape is too old to compute rates from.
func (sc *Scrape) Expired(now time.Time) bool { return now.Sub(sc.At) > maxRateWindow }

// RateWindowError returns the error for two scrapes that are too close together or too far apart.
func RateWindowError(window time.Duration) error {
	return fmt.Errorf("cannot compute rates from scrapes that are %s apart", model.ShortDuration(window.Round(time.Second)))
}

// Compare returns the rates between two scrapes of one target. It fails if the process restarted in between.
func (w Wanted) Compare(older, newer *Scrape) (*Rates, error) {
	window := newer.At.Sub(older.At)
	if window < minRateWindow || window > maxRateWindow {
		return nil, RateWindowError(window)
	}
	r := &Rates{Over: window, values: Scrape{wanted: newer.wanted, seen: newer.seen}}
	i := 0
	for _, s := range newer.sums {
		k := s.key.Value()
		for ; i < len(older.sums) && older.sums[i].key.Value().compare(k) < 0; i++ {
			if w.missingImpliesRestart(older.sums[i]) {
				return nil, errRestarted
			}
		}
		previous := 0.0
		if i < len(older.sums) && older.sums[i].key == s.key {
			previous, i = older.sums[i].value, i+1
		}
		var ok bool
		s.value, ok = w[k.family].rateOrValue(previous, s.value, window)
		if !ok {
			return nil, errRestarted
		}
		r.values.sums = append(r.values.sums, s)
	}
	if slices.ContainsFunc(older.sums[i:], w.missingImpliesRestart) {
		return nil, errRestarted
	}
	return r, nil
}

// rateOrValue returns a counter's rate per second, or a gauge's value. ok is false if the values imply a restart.
func (f *Family) rateOrValue(previous, current float64, window time.Duration) (value float64, ok bool) {
	switch {
	case f.Kind == Counter && current < previous, f.Kind == StartTime && current != previous:
		return 0, false
	case f.Kind == Counter:
		return (current - previous) / window.Seconds(), true
	}
	return current, true
}

// missingImpliesRestart is true for counters and start times, which do not disappear while a process runs.
func (w Wanted) missingImpliesRestart(s sum) bool { return w[s.key.Value().family].Kind != Gauge }

var errRestarted = fmt.Errorf("the process restarted since the previous scrape")
