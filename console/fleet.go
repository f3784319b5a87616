package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/util/sets"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/scaler/explain"
)

type fleetView struct {
	page[*row]
	// Counts has the number of tenants of each severity, with every filter applied except that for the status.
	Counts     [explain.Critical + 1]int `json:"counts"`
	Namespaces []string                  `json:"namespaces"`
}

var severities = map[string]explain.Severity{
	"healthy": explain.Healthy, "info": explain.Info, "progress": explain.InProgress,
	"warning": explain.Warning, "critical": explain.Critical,
}

// rowOrders are the values of the sort parameter. A leading minus sign reverses one.
var rowOrders = map[string]func(a, b *row) int{
	"status": func(a, b *row) int {
		return cmp.Or(cmp.Compare(b.Headline.Severity, a.Headline.Severity), cmp.Compare(b.Kills, a.Kills))
	},
	"name":    func(a, b *row) int { return strings.Compare(a.Name, b.Name) },
	"version": func(a, b *row) int { return compareVersions(a.Version, b.Version) },
	"kills":   func(a, b *row) int { return cmp.Compare(b.Kills, a.Kills) },
	"cpu":     func(a, b *row) int { return cmp.Compare(b.CPU, a.CPU) },
	"memory":  func(a, b *row) int { return cmp.Compare(b.Memory, a.Memory) },
}

func compareVersions(a, b string) int {
	if a == b {
		return 0
	}
	if version, err := utilversion.ParseGeneric(a); err == nil {
		if order, err := version.Compare(b); err == nil {
			return order
		}
	}
	return strings.Compare(a, b)
}

// fleet serves a filtered and sorted page of the tenants of all regions.
func fleet(r *request) (any, error) {
	selected, err := r.rowFilter()
	if err != nil {
		return nil, err
	}
	status, filterStatus := severities[r.query.Get("status")]
	var view fleetView
	var rows []*row
	namespaces := sets.New[string]()
	err = r.eachRegion(func(reg *region) error {
		visible, err := r.visibleTenants(reg)
		if err != nil {
			return err
		}
		for _, row := range reg.currentRows(r.now) {
			if !visible(row.Namespace) {
				continue
			}
			namespaces.Insert(row.Namespace)
			if !selected(row) {
				continue
			}
			view.Counts[row.Headline.Severity]++
			if !filterStatus || row.Headline.Severity == status {
				rows = append(rows, row)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = sortRows(rows, cmp.Or(r.query.Get("sort"), "status"))
	view.page, view.Namespaces = pageOf(r, rows), sets.List(namespaces)
	return view, err
}

// visibleTenants returns a predicate for the namespaces whose tenants the viewer may see. It fails until caches sync.
func (r *request) visibleTenants(reg *region) (func(string) bool, error) {
	if err := r.requireSynced(reg, reg.tenants, reg.scalers); err != nil {
		return nil, err
	}
	downtimes := *reg.downtimes.Load()
	for _, shard := range slices.Sorted(maps.Keys(downtimes)) {
		if downtimes[shard] == 0 {
			continue
		}
		subject := "The cluster-scaler"
		if shard != shardlease.Default {
			subject = "Shard " + shard + " of the cluster-scaler"
		}
		r.warn("%s of region %s has been down for %s, so OOM kills are not handled. Run metapilot doctor.",
			subject, reg.Name, duration.HumanDuration(downtimes[shard]))
	}
	return r.visibleNamespaces(reg.tenants, reg.scalers, reg.records)
}

func (r *request) rowFilter() (func(*row) bool, error) {
	selector, err := labels.Parse(r.query.Get("selector"))
	if err != nil {
		return nil, badRequest("invalid label selector: %v", err)
	}
	if status := r.query.Get("status"); status != "" {
		if _, known := severities[status]; !known {
			return nil, badRequest("invalid status %q: use one of %s", status, keyNames(severities))
		}
	}
	matches, namespace := r.matcher(), r.query.Get("namespace")
	return func(row *row) bool {
		return (namespace == "" || row.Namespace == namespace) && matches(row.searchText) && selector.Matches(labels.Set(row.Labels))
	}, nil
}

func sortRows(rows []*row, by string) error {
	by, reversed := strings.CutPrefix(by, "-")
	order, known := rowOrders[by]
	if !known {
		return badRequest("invalid sort order %q: use one of %s", by, keyNames(rowOrders))
	}
	slices.SortStableFunc(rows, func(a, b *row) int {
		if reversed {
			return order(b, a)
		}
		return order(a, b)
	})
	return nil
}

func keyNames[T any](m map[string]T) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }
