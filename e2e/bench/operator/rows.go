package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench"
)

const mib = 1 << 20

// rows returns the rows that have a target, which describe the largest fleet, and then the details of each fleet size.
func rows(results []result) []bench.Row {
	smallest, largest := results[0], results[len(results)-1]
	all := slices.Concat(scalingRows(smallest, largest), aimRows(largest), shardRows(smallest, largest))
	for _, r := range results {
		for _, row := range detailRows(r) {
			row.Metric = fmt.Sprint(row.Metric, "_", r.tenants)
			all = append(all, row)
		}
	}
	return all
}

func scalingRows(small, large result) []bench.Row {
	added := float64(large.tenants - small.tenants)
	if added == 0 {
		return []bench.Row{
			{Metric: "kib_per_tenant", Unit: "KiB", Aim: "<= 150", How: "needs two sizes"},
			{Metric: "cpu_ratio_at_10x", Unit: "ratio", Aim: "<= 11", How: "needs two sizes"},
		}
	}
	between := fmt.Sprintf("from %d to %d simulated tenants", small.tenants, large.tenants)
	from, to := small.idle.programs[operatorName], large.idle.programs[operatorName]
	atTenTimes := from.millicores + (to.millicores-from.millicores)/added*float64(9*small.tenants)
	all := []bench.Row{
		bench.AtMost("kib_per_tenant", "KiB", (to.rss-from.rss)/1024/added, 150, "slope of the operator's RSS "+between),
		bench.AtMost("cpu_ratio_at_10x", "ratio", atTenTimes/max(from.millicores, 1), 11,
			"the operator's CPU at rest at ten times the smallest size, on the line "+between),
	}
	for _, name := range programNames {
		from, to := small.idle.programs[name], large.idle.programs[name]
		all = append(all,
			bench.Plain(metricName(name, "rss_kib_per_tenant"), "KiB", (to.rss-from.rss)/1024/added, between),
			bench.Plain(metricName(name, "live_heap_kib_per_tenant"), "KiB", (to.liveHeap-from.liveHeap)/1024/added, between))
	}
	return all
}

func aimRows(r result) []bench.Row {
	fleet := fmt.Sprintf("%d simulated tenants", r.tenants)
	return []bench.Row{
		bench.AtMost("idle_reconciles_per_minute", "1/min", r.idle.programs[operatorName].totalReconcilesPerMinute(), 0,
			"all controllers of the operator; "+fleet),
		bench.AtMost("scaler_idle_reconciles_per_minute", "1/min", r.idle.programs[scalerName].totalReconcilesPerMinute(), 0,
			"all controllers of the cluster-scaler; "+fleet),
		r.oom.row("oom_to_resize_p99_seconds_degraded", 2, fleet+", a third unreachable"),
		r.outage.row("outage_to_not_ready_p99_seconds", 60, fleet+", a third unreachable at once"),
		r.pressure.row("pressure_to_decision_p99_seconds", 60, fleet),
	}
}

func (l latencies) row(metric string, aim float64, how string) bench.Row {
	if len(l.seconds) == 0 {
		return bench.Row{Metric: metric, Unit: "s", Aim: fmt.Sprint("<= ", aim), How: "needs -incidents"}
	}
	how = fmt.Sprintf("%s; median %.2f s of %d", how, bench.Median(l.seconds), len(l.seconds))
	if l.missed > 0 {
		how += fmt.Sprintf("; %d had no reaction, and count with the time waited", l.missed)
	}
	return bench.AtMost(metric, "s", bench.Percentile(l.seconds, 99), aim, how)
}

func detailRows(r result) []bench.Row {
	setup := "creating the tenants, until all objects are Ready"
	if r.restored {
		setup = "restoring a snapshot, until all objects are Ready and checked again"
	}
	all := []bench.Row{
		bench.Plain("setup_seconds", "s", r.setup.Seconds(), setup),
		bench.Plain("machine_millicores", "m", r.idle.machineMillicores, "all processes at rest; near the machine's capacity, other rows suffer"),
	}
	for _, row := range aimRows(r) {
		row.Aim, row.Holds = "-", nil
		all = append(all, row)
	}
	for _, name := range programNames {
		f := r.idle.programs[name]
		all = append(all,
			bench.Plain(metricName(name, "rss_mib"), "MiB", f.rss/mib, "median at rest"),
			bench.Plain(metricName(name, "peak_rss_mib"), "MiB", f.peakMiB, "during the set-up and at rest"),
			bench.Plain(metricName(name, "live_heap_mib"), "MiB", f.liveHeap/mib,
				fmt.Sprintf("median at rest; %.0f goroutines, %.0f open files", f.goroutines, f.openFiles)),
			bench.Plain(metricName(name, "millicores"), "m", f.millicores, "mean at rest"))
		for _, controller := range slices.Sorted(maps.Keys(f.reconcilesPerMinute)) {
			if rate := f.reconcilesPerMinute[controller]; rate > 0 {
				all = append(all, bench.Plain(metricName(controller, "reconciles_per_minute"), "1/min", rate, name+" at rest"))
			}
		}
	}
	return all
}

func metricName(prefix, suffix string) string {
	return strings.ReplaceAll(prefix, "-", "_") + "_" + suffix
}
