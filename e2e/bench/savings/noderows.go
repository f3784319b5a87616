package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
)

// The targets for the simulated fleets. Those named "Over" are ratios to the results of another autoscaler: VPA with
// Gardener's settings, VPA tuned in hindsight, or Metapilot with mode.down: Auto.
const (
	maxNodesOverGardener, maxMemoryBoundNodesOverGardener = 1, 0.95
	maxNodesOverTuned                                     = 1
	maxDefaultNodesOverAuto                               = 1.1
	maxOverloadPercent                                    = 0.05
	maxMovesOverGardener                                  = 0.1
	maxExhaustedOverGardener                              = 1
)

// resultField selects one number of a placement result.
type resultField func(*placement.Result) float64

// nodeRows returns the node count ratios of each fleet, and then the overload and pod moves across all fleets.
func nodeRows(all []*fleetResults) (rows []bench.Row) {
	if len(all) == 0 {
		return nil
	}
	for _, r := range all {
		rows = append(rows, r.rows()...)
	}
	moves := func(r *placement.Result) float64 { return r.Moves.Total() }
	return append(rows,
		withTarget(maxOverloadPercent, worstRow(all, "node_overload_percent", "%", "pod time on a node with too little CPU, outside the burst",
			func(r *placement.Result) float64 { return r.OverloadPercent })),
		worstRow(all, "node_overload_with_burst_percent", "%", "the same with the burst",
			func(r *placement.Result) float64 { return r.OverloadWithBurstPercent }),
		worstRow(all, "moves_per_pod_week", "", "for resizes, hot nodes and scale-ins", moves),
		pooledRatioRow(all, "moves_vs_gardener_vpa", maxMovesOverGardener, "moves of a pod in a week", moves),
		pooledRatioRow(all, "node_memory_exhausted_vs_gardener_vpa", maxExhaustedOverGardener,
			"percent of pod time on a node with too little memory", func(r *placement.Result) float64 { return r.ExhaustedPercent }),
		worstRow(all, "pods_pending_percent", "%", "pod time without a node, which understates the nodes",
			func(r *placement.Result) float64 { return r.PendingPercent }),
	)
}

func withTarget(limit float64, row bench.Row) bench.Row {
	result := bench.AtMost(row.Metric, row.Unit, *row.Ours, limit, row.How)
	result.Rivals = row.Rivals
	return result
}

func (r *fleetResults) rows() []bench.Row {
	ratio := func(metric string, a, b autoscaler) bench.Row {
		return bench.Plain(r.name+metric, "", r.results[a].Nodes/r.results[b].Nodes,
			fmt.Sprintf("%.1f nodes with %s, bound by %s, over %.1f with %s", r.results[a].Nodes, a, r.results[a].Bound(), r.results[b].Nodes, b))
	}
	overGardener := ratio("_nodes_vs_gardener_vpa", packed, gardener)
	overAuto := withTarget(maxDefaultNodesOverAuto, ratio("_default_nodes_vs_auto", defaults, downAuto))
	rows := []bench.Row{withTarget(maxMemoryBoundNodesOverGardener, overGardener), overAuto}
	if !r.memoryBound {
		rows = []bench.Row{withTarget(maxNodesOverGardener, overGardener), r.tunedRow(), overAuto}
	}
	return append(rows, ratio("_nodes_vs_unpacked", packed, downAuto),
		ratio("_default_nodes_vs_gardener_vpa", defaults, gardener), ratio("_auto_nodes_vs_gardener_vpa", downAuto, gardener))
}

func (r *fleetResults) tunedRow() bench.Row {
	metric, ours := r.name+"_nodes_vs_tuned_vpa", r.results[packed].Nodes
	if r.tuned == nil {
		return unmeasured("it needs -tuned-fleet", bench.AtMost(metric, "", 0, maxNodesOverTuned, ""))[0]
	}
	return bench.AtMost(metric, "", ours/r.tuned.Nodes, maxNodesOverTuned,
		fmt.Sprintf("%.1f nodes over %.1f at %s; half-lives below a day are not tried", ours, r.tuned.Nodes, r.tunedSettings))
}

// worstRow reports the fleet on which packing has the highest value, with VPA's value on the same fleet.
func worstRow(all []*fleetResults, metric, unit, how string, of resultField) bench.Row {
	worst := slices.MaxFunc(all, func(a, b *fleetResults) int { return cmp.Compare(of(&a.results[packed]), of(&b.results[packed])) })
	return bench.Plain(metric, unit, of(&worst.results[packed]), how+"; the worst fleet, "+worst.name).Beside(gardenerVPA, of(&worst.results[gardener]))
}

// pooledRatioRow compares the means of all fleets, because VPA's figure is zero on some.
func pooledRatioRow(all []*fleetResults, metric string, limit float64, what string, of resultField) bench.Row {
	var ours, theirs float64
	for _, r := range all {
		ours += of(&r.results[packed]) / float64(len(all))
		theirs += of(&r.results[gardener]) / float64(len(all))
	}
	row := bench.AtMost(metric, "", 0, limit, fmt.Sprintf("%.3g over %.3g %s; means of all fleets", ours, theirs, what))
	switch {
	case theirs > 0:
		row = bench.AtMost(metric, "", ours/theirs, limit, row.How)
	case ours > 0: // JSON has no infinity.
		row.Ours, row.Holds = nil, new(false)
	}
	return row
}
