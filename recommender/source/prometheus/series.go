package prometheus

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

// units converts cores and bytes to the model's units.
var units = [model.Resources]float64{model.CPU: 1000, model.Memory: 1}

type containerKey struct{ namespace, pod, container string }

// containerSeries holds the merged points of one container.
type containerSeries struct {
	name     containerKey
	labels   map[string]string
	points   []promclient.Point
	conflict string // if two series overlap in time, a label in which they differ
}

// groupedSeries is a query result grouped by container, in the order of the response.
type groupedSeries struct {
	labels     Labels
	containers []containerSeries
	unexpected int // series from other namespaces, or without a pod or container name
	empty      int // series without float samples
}

func (s *Source) groupByContainer(all []promclient.Series, namespaces []string) *groupedSeries {
	g := &groupedSeries{labels: s.labels}
	index := map[containerKey]int{}
	for _, series := range all {
		name, points := g.name(series), series.Points
		i, seen := index[name]
		switch {
		case !slices.Contains(namespaces, name.namespace), name.pod == "", name.container == "":
			g.unexpected++
		case len(points) == 0:
			g.empty++
		case seen:
			g.containers[i].merge(series.Labels, points)
		default:
			index[name] = len(g.containers)
			g.containers = append(g.containers, containerSeries{name: name, labels: series.Labels, points: points})
		}
	}
	return g
}

func (g *groupedSeries) name(s promclient.Series) containerKey {
	return containerKey{s.Labels[g.labels.Namespace], s.Labels[g.labels.Pod], s.Labels[g.labels.Container]}
}

// merge adds another series of the container, such as that of a recreated pod. At equal times the higher value wins.
func (c *containerSeries) merge(labels map[string]string, points []promclient.Point) {
	all := append(c.points, points...)
	slices.SortStableFunc(all, func(a, b promclient.Point) int { return cmp.Or(a.At.Compare(b.At), -compareValues(a.Value, b.Value)) })
	c.points = slices.CompactFunc(all, func(a, b promclient.Point) bool { return a.At.Equal(b.At) })
	if len(c.points) < len(all) && c.conflict == "" {
		c.conflict = differingLabel(c.labels, labels)
	}
}

// compareValues sorts NaN and infinities first, so that they never replace a valid value.
func compareValues(a, b float64) int {
	sortKey := func(x float64) float64 {
		if math.IsNaN(x) || math.IsInf(x, 0) {
			return math.Inf(-1)
		}
		return x
	}
	return cmp.Compare(sortKey(a), sortKey(b))
}

// differingLabel describes the alphabetically first label in which two series differ.
func differingLabel(a, b map[string]string) string {
	var names []string
	for _, labels := range []map[string]string{a, b} {
		for name := range labels {
			if a[name] != b[name] {
				names = append(names, name)
			}
		}
	}
	if len(names) == 0 {
		return "nothing"
	}
	first := slices.Min(names)
	return fmt.Sprintf("%s (%q and %q)", first, a[first], b[first])
}

func (c *containerSeries) keepNewest() {
	c.points = []promclient.Point{slices.MaxFunc(c.points, func(a, b promclient.Point) int { return a.At.Compare(b.At) })}
}

func (g *groupedSeries) readings(r model.Resource) []source.Reading {
	var all []source.Reading
	for _, c := range g.containers {
		for _, p := range c.points {
			all = append(all, source.Reading{
				Namespace: c.name.namespace, Pod: c.name.pod, Container: c.name.container, Resource: r,
				At: p.At, Amount: p.Value * units[r],
			})
		}
	}
	return all
}

// fault describes the series that were dropped, or returns nil.
func (g *groupedSeries) fault() error {
	var all []error
	conflicting := slices.DeleteFunc(slices.Clone(g.containers), func(c containerSeries) bool { return c.conflict == "" })
	if n := len(conflicting); n > 0 {
		first := conflicting[0].name
		all = append(all, fmt.Errorf("duplicate series for %d container(s), first %s, differing in %s; using the highest "+
			"value; add a matcher, or scrape each kubelet only once",
			n, source.Quote(first.namespace+"/"+first.pod+"/"+first.container), source.Quote(conflicting[0].conflict)))
	}
	if g.unexpected > 0 {
		all = append(all, fmt.Errorf("ignored %d series that do not match the query; check any proxy in front of Prometheus", g.unexpected))
	}
	if g.empty > 0 {
		all = append(all, fmt.Errorf("ignored %d series without float samples; check for other metrics with cAdvisor's names", g.empty))
	}
	return errors.Join(all...)
}
