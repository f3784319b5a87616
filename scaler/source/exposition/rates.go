package exposition

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Rates is the change between two scrapes: counters per second, and gauges at their newer value.
type Rates struct {
	Over   time.Duration
	values Scrape // the newer scrape, with rates in place of its counters
}

// Of yields the rates of a family by label values.
func (r *Rates) Of(family string) iter.Seq2[Labels, float64] { return r.values.Of(family) }

// Total is the rate of a whole family.
func (r *Rates) Total(family string) float64 { return r.values.Total(family) }

// Has reports whether the newer scrape had any sample of a family.
func (r *Rates) Has(family string) bool { return r.values.Has(family) }

// Latencies summarizes a Histogram for each value of its label. If labelled is false, the only key is "". Label values
// without observations are omitted.
func (r *Rates) Latencies(histogram string, labelled bool) map[string]model.Latency {
	buckets, total, count := map[string][]bucket{}, map[string]float64{}, map[string]float64{}
	for labels, rate := range r.Of(histogram + "_bucket") {
		name, le := "", labels[0]
		if labelled {
			name, le = labels[0], labels[1]
		}
		if upper, err := strconv.ParseFloat(le, 64); err == nil {
			buckets[name] = append(buckets[name], bucket{upper, rate})
		}
	}
	for labels, rate := range r.Of(histogram + "_sum") {
		total[labels[0]] += rate
	}
	for labels, rate := range r.Of(histogram + "_count") {
		count[labels[0]] += rate
	}
	all := map[string]model.Latency{}
	for name, n := range count {
		if n == 0 {
			continue
		}
		all[name] = model.Latency{Count: n, Mean: seconds(total[name] / n), P99: seconds(percentile(buckets[name], 0.99))}
	}
	return all
}

// bucket is a cumulative histogram bucket, with its upper bound in seconds.
type bucket struct{ upper, count float64 }

// percentile interpolates linearly within a bucket, like PromQL's histogram_quantile.
func percentile(buckets []bucket, share float64) float64 {
	slices.SortFunc(buckets, func(a, b bucket) int { return cmp.Compare(a.upper, b.upper) })
	n := len(buckets)
	if n == 0 || buckets[n-1].count == 0 {
		return 0
	}
	rank, below := share*buckets[n-1].count, bucket{}
	for _, b := range buckets {
		switch {
		case math.IsInf(b.upper, 1):
			return below.upper
		case b.count >= rank && b.count > below.count:
			return below.upper + (b.upper-below.upper)*(rank-below.count)/(b.count-below.count)
		}
		below = bucket{b.upper, max(b.count, below.count)}
	}
	return below.upper
}

// seconds converts an untrusted value to a duration from zero to one hour.
func seconds(s float64) time.Duration {
	return time.Duration(min(max(s, 0), 3600) * float64(time.Second))
}
