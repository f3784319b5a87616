package exposition

import (
	"cmp"
	"fmt"
	"slices"
)

// Kind is the metric type of a family.
type Kind int

// Kinds of families.
const (
	Gauge     Kind = iota // changes freely
	Counter               // never decreases while the process runs
	StartTime             // is constant while the process runs
)

const maxLabels = 3

// Labels are values of the labels of Family.By, in its order.
type Labels [maxLabels]string

// Family selects a metric by name and defines how its series are aggregated.
type Family struct {
	Name string // for a histogram, including _bucket, _sum or _count
	Kind Kind
	By   []string                             // labels to sum by, at most three
	Skip func(label func(string) string) bool // optional filter; its result is cached for each series

	bit   uint64       // the family's bit in Scrape.seen
	cache *seriesCache // shared by all families of a Wanted
}

// Wanted is a set of families by name. Other lines are skipped without parsing.
type Wanted map[string]*Family

// Want builds a Wanted. It panics on a duplicate name, too many labels, or more than 64 families.
func Want(families ...Family) Wanted {
	w, cache := Wanted{}, &seriesCache{}
	for i := range families {
		f := &families[i]
		if w[f.Name] != nil || len(f.By) > maxLabels || i > 63 {
			panic(fmt.Sprintf("metric family %s is requested twice, has more than %d labels, "+
				"or exceeds the number of families", f.Name, maxLabels))
		}
		f.bit, f.cache = 1<<i, cache
		w[f.Name] = f
	}
	return w
}

// Histogram returns the _bucket, _sum and _count families of a histogram.
func Histogram(name string, by ...string) []Family {
	return []Family{
		{Name: name + "_bucket", Kind: Counter, By: append(slices.Clone(by), "le")},
		{Name: name + "_sum", Kind: Counter, By: by},
		{Name: name + "_count", Kind: Counter, By: by},
	}
}

// isBucket reports whether the family has histogram buckets, whose zeros are needed for percentiles.
func (f *Family) isBucket() bool { return len(f.By) > 0 && f.By[len(f.By)-1] == "le" }

// key identifies one aggregated series: a family and the values of its Family.By labels.
type key struct {
	family string
	labels Labels
}

func (k key) compare(other key) int {
	return cmp.Or(cmp.Compare(k.family, other.family), slices.Compare(k.labels[:], other.labels[:]))
}

func (k key) size() (n int) {
	for _, l := range k.labels {
		n += len(l)
	}
	return n
}
