package main

import (
	"fmt"

	"github.com/metapilot/metapilot/e2e/bench"
)

// The aims for the fleets.
const (
	maxNodesOverGardener, maxNodesOverTuned = 0.9, 1
	maxOverloadPercent, maxMovesPerPodWeek  = 0.1, 0.1
)

// nodeRows returns the ratios of each fleet, and then the worst overload and moves of any.
func nodeRows(all []*nodeResults) (rows []bench.Row) {
	if len(all) == 0 {
		return nil
	}
	var overload, moves float64
	for _, r := range all {
		overload, moves = max(overload, r.packed.OverloadPercent), max(moves, r.packed.MovesPerPodWeek)
		how := fmt.Sprintf("%.1f nodes for %d pods, bound by %s, over ", r.packed.Nodes, r.pods, r.packed.Bound())
		ratios := []bench.Row{
			bench.AtMost(r.set+"_nodes_vs_gardener_vpa", "", r.packed.Nodes/r.gardener.Nodes, maxNodesOverGardener,
				how+fmt.Sprintf("%.1f with Gardener's settings", r.gardener.Nodes)),
			bench.AtMost(r.set+"_nodes_vs_tuned_vpa", "", r.packed.Nodes/r.tuned.Nodes, maxNodesOverTuned,
				how+fmt.Sprintf("%.1f at %s; half-lives below a day are not tried", r.tuned.Nodes, r.tunedSettings)),
			bench.Plain(r.set+"_nodes_vs_unpacked", "", r.packed.Nodes/r.unpacked.Nodes, how+fmt.Sprintf("%.1f without packing", r.unpacked.Nodes)),
		}
		if r.gardener.Nodes == 0 {
			ratios = unmeasured(noRivals, ratios...)
		}
		rows = append(rows, ratios...)
	}
	return append(rows,
		bench.AtMost("node_overload_percent", "%", overload, maxOverloadPercent, "pod time on a node with too little CPU; the worst fleet"),
		bench.AtMost("moves_per_pod_week", "", moves, maxMovesPerPodWeek, "for resizes, hot nodes and scale-ins; the worst fleet"))
}
