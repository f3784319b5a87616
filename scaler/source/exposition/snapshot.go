package exposition

import "github.com/metapilot/metapilot/scaler/source/internal/feed"

// FromSnapshot returns a Scrape that Prometheus made, under the limits of a direct scrape. Family.Skip
// is not applied: the query must leave those series out.
func (w Wanted) FromSnapshot(snapshot feed.Snapshot) (*Scrape, error) {
	r := &aggregator{wanted: w, sums: map[key]float64{}}
	for _, sample := range snapshot.Samples {
		family := w[sample.Family]
		if family == nil {
			continue
		}
		s := series{key: key{family: family.Name}}
		for i, name := range family.By {
			s.key.labels[i] = sample.Labels[name]
		}
		r.seen |= family.bit
		if err := r.add(family, &s, sample.Value); err != nil {
			return nil, err
		}
	}
	return r.toScrape(snapshot.At), nil
}
