package exposition

import "github.com/metapilot/metapilot/scaler/source/internal/feed"

// FromSnapshot converts a snapshot read from Prometheus to a Scrape, under the same limits as a direct scrape.
// Family.Skip is not applied, so the query must leave those series out.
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
