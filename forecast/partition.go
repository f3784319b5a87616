package forecast

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
)

// regionGroup is a set of regions that can be on the same meta cluster.
type regionGroup []string

// cells returns the cells of the group's regions, and the shared ones. A cell is a region's objects in one namespace.
func (g regionGroup) cells(all []gitops.Cell) []gitops.Cell {
	return slices.DeleteFunc(slices.Clone(all), func(c gitops.Cell) bool { return c.Region != "" && !slices.Contains(g, c.Region) })
}

// groupRegions divides regions into groups that can share a meta cluster. Regions that define the same object, such as
// the overlays staging and prod of one base, must be meant for different clusters, and so must the two ends of a move
// that changes the cluster. Most repositories are one group.
func groupRegions(moves []gitops.Move, revisions ...[]gitops.Cell) []regionGroup {
	conflicts := regionConflicts(revisions, moves)
	groups := []regionGroup{nil}
	var unconflicted []string
	for _, region := range regionNames(revisions...) {
		if len(conflicts[region]) == 0 {
			unconflicted = append(unconflicted, region)
			continue
		}
		best := closestGroups(groups, region, conflicts[region])
		if len(best) == 0 {
			best, groups = []int{len(groups)}, append(groups, nil)
		}
		groups[best[0]] = append(groups[best[0]], region)
	}
	anchors := slices.Clone(groups)
	for _, region := range unconflicted {
		best := closestGroups(anchors, region, nil)
		if hasTenants(revisions, region) { // Policies alone may be shared, but a tenant must be counted once.
			best = best[:1]
		}
		for _, i := range best {
			groups[i] = append(slices.Clip(groups[i]), region)
		}
	}
	return groups
}

func regionNames(revisions ...[]gitops.Cell) []string {
	names := map[string]bool{}
	for _, c := range slices.Concat(revisions...) {
		names[c.Region] = true
	}
	delete(names, "")
	return sortedKeys(names)
}

// regionConflicts returns, for each region, the regions that cannot share its meta cluster: those that define one of
// its objects in the same revision, and those that an object moves to or from with a change of cluster.
func regionConflicts(revisions [][]gitops.Cell, moves []gitops.Move) map[string]map[string]bool {
	conflicts := map[string]map[string]bool{}
	for _, cells := range revisions {
		owners := map[string][]string{}
		for _, c := range cells {
			if conflicts[c.Region] == nil {
				conflicts[c.Region] = map[string]bool{}
			}
			for _, key := range objectKeys(&c) {
				for _, other := range owners[key] {
					conflicts[c.Region][other], conflicts[other][c.Region] = true, true
				}
				owners[key] = append(owners[key], c.Region)
			}
		}
	}
	for _, m := range moves {
		if m.ChangesCluster {
			conflicts[m.From][m.To], conflicts[m.To][m.From] = true, true
		}
	}
	return conflicts
}

// moveWarnings lists the moves that are assumed to stay within one meta cluster, and so have no effect in the report.
func moveWarnings(moves []gitops.Move) (warnings []string) {
	objects := map[string][]string{}
	for _, m := range moves {
		if route := "from " + m.From + " to " + m.To; !m.ChangesCluster {
			objects[route] = append(objects[route], m.Object)
		}
	}
	for _, route := range sortedKeys(objects) {
		warnings = append(warnings, "moved "+route+", assuming that both are the same meta cluster; "+
			"otherwise deleted in one and created in the other: "+abbreviate(objects[route]))
	}
	return warnings
}

// objectKeys identifies the Metapilot objects of a cell that belongs to a region.
func objectKeys(c *gitops.Cell) (keys []string) {
	for _, o := range c.Objects {
		if c.Region != "" && strings.HasPrefix(o.GetAPIVersion(), v1alpha1.GroupVersion.Group+"/") {
			keys = append(keys, o.GetKind()+" "+cmp.Or(o.GetNamespace(), c.Namespace)+"/"+o.GetName())
		}
	}
	return keys
}

// closestGroups returns the indexes of the groups that do not conflict with a region and whose region names share the
// most words with its name. That puts prod/policies together with prod/tenants.
func closestGroups(groups []regionGroup, region string, conflicts map[string]bool) (best []int) {
	mostShared := 0
	for i, g := range groups {
		if slices.ContainsFunc(g, func(other string) bool { return conflicts[other] }) {
			continue
		}
		words := strings.Split(strings.Join(g, "-"), "-")
		shared := len(slices.DeleteFunc(strings.Split(region, "-"), func(word string) bool { return !slices.Contains(words, word) }))
		if shared > mostShared {
			mostShared, best = shared, nil
		}
		if shared == mostShared {
			best = append(best, i)
		}
	}
	return best
}

func hasTenants(revisions [][]gitops.Cell, region string) bool {
	return slices.ContainsFunc(slices.Concat(revisions...), func(c gitops.Cell) bool { return c.Region == region && holdsTenants(&c) })
}

func holdsTenants(c *gitops.Cell) bool {
	return slices.ContainsFunc(c.Objects, func(o *unstructured.Unstructured) bool {
		return o.GetKind() == "ClusterScaler" || o.GetKind() == "TenantCluster"
	})
}

// cellsByNamespace returns one regional cell for each namespace, preferring a cell with tenants.
func cellsByNamespace(revisions ...[]gitops.Cell) map[string]*gitops.Cell {
	cells := map[string]*gitops.Cell{}
	for _, c := range slices.Concat(revisions...) {
		if other := cells[c.Namespace]; c.Region != "" && (other == nil || holdsTenants(&c) || !holdsTenants(other)) {
			cells[c.Namespace] = &c
		}
	}
	return cells
}

func regionsByNamespace(revisions ...[]gitops.Cell) map[string]string {
	regions := map[string]string{}
	for namespace, c := range cellsByNamespace(revisions...) {
		regions[namespace] = c.Region
	}
	for _, c := range slices.Concat(revisions...) {
		for _, o := range c.Objects { // A chart may put objects outside the namespace of its release.
			if namespace := o.GetNamespace(); namespace != "" && c.Region != "" {
				regions[namespace] = cmp.Or(regions[namespace], c.Region)
			}
		}
	}
	return regions
}

// snapshotMatches maps a snapshot file to the reason why it matches no group of regions, or to nil once one matches.
type snapshotMatches map[string]error

func (m snapshotMatches) record(file string, mismatch error) {
	if _, seen := m[file]; !seen || mismatch == nil {
		m[file] = mismatch
	}
}
