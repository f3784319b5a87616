package gitops

import (
	"cmp"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// Move is a Metapilot object that leaves one region and enters another.
type Move struct {
	Object   string // Its kind, namespace and name.
	From, To string
	// ChangesCluster is true if the regions are evidently different meta clusters, so that the object is deleted in one
	// and created in the other. Otherwise a folder may only have been renamed.
	ChangesCluster bool
}

// Moves returns the objects that change their region between two revisions, in a stable order.
func Moves(before, after []Cell) (moves []Move) {
	old, next, regions := regionsByObject(before), regionsByObject(after), compareRegions(before, after)
	for _, object := range slices.Sorted(maps.Keys(old)) {
		for _, from := range old[object] {
			for _, to := range next[object] {
				if !slices.Contains(next[object], from) && !slices.Contains(old[object], to) {
					moves = append(moves, Move{Object: object, From: from, To: to, ChangesCluster: regions.areDifferentClusters(from, to)})
				}
			}
		}
	}
	return moves
}

func regionsByObject(cells []Cell) map[string][]string {
	regions := map[string][]string{}
	for i := range cells {
		c := &cells[i]
		for _, o := range c.Objects {
			if c.Region != "" && build.IsMetapilot(&build.Object{Unstructured: o}) {
				key := o.GetKind() + " " + cmp.Or(o.GetNamespace(), c.Namespace) + "/" + o.GetName()
				regions[key] = append(regions[key], c.Region)
			}
		}
	}
	return regions
}

// regionPlacements says for each region of both revisions how precisely the repository identifies its meta cluster.
type regionPlacements [2]map[string]build.Placement

func compareRegions(before, after []Cell) (p regionPlacements) {
	for i, cells := range [][]Cell{before, after} {
		p[i] = map[string]build.Placement{}
		for j := range cells {
			p[i][cells[j].Region] = max(p[i][cells[j].Region], cells[j].placement)
		}
	}
	return p
}

// areDifferentClusters reports whether a region of the old revision and one of the new are evidently different meta
// clusters. Two folders count as different clusters if both exist in the same revision, which rules out a rename.
func (p regionPlacements) areDifferentClusters(from, to string) bool {
	old, next := p[oldSide][from], p[newSide][to]
	if from == to || old == build.AnyCluster || next == build.AnyCluster {
		return false
	}
	// A region that a revision lacks yields AnyCluster, the zero value.
	coexist := p[oldSide][to] != build.AnyCluster || p[newSide][from] != build.AnyCluster
	return old == build.NamedCluster || next == build.NamedCluster || coexist
}
