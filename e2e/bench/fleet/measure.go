package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
)

// The targets for the cluster-scaler, which apply to a fleet of targetSize tenants.
const (
	targetSize          = 10_000
	maxRSSMiB           = 1536
	maxIdleCores        = 0.3
	maxSweepSeconds     = 30 // to reconcile every tenant once
	maxOOMSeconds       = 1  // p99 from an OOM kill until the new size is written
	maxUnpaginatedLists = 0
)

func measure(ctx context.Context, o options) error {
	folder, err := os.MkdirTemp("", "bench-fleet-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	if err := process.Build(ctx, folder, "cluster-scaler"); err != nil {
		return err
	}
	earlier, err := bench.Read(o.out, "fleet")
	if err != nil {
		return err
	}
	rows := rowsOfSkippedSizes(earlier, o.sizes)
	for _, tenants := range o.sizes {
		result, err := measureOne(ctx, o, filepath.Join(folder, "cluster-scaler"), tenants)
		if err != nil {
			return fmt.Errorf("%d tenants: %w", tenants, err)
		}
		rows = append(rows, result.rows()...)
	}
	bySize := sizesOf(rows)
	rows = append(rows, extrapolateLimits(bySize)...)
	if err := bench.Write(os.Stdout, o.out, "fleet", rows); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(o.out, "fleet.svg"), []byte(drawChart(bySize)), 0o644)
}

// sizeSuffix returns the suffix of a fleet size in metric names.
func sizeSuffix(tenants int) string {
	if tenants%1000 == 0 {
		return fmt.Sprintf("%dk", tenants/1000)
	}
	return fmt.Sprint(tenants)
}

// rowsOfSkippedSizes returns the earlier rows of the sizes that this run skips, so that each size can be measured alone.
func rowsOfSkippedSizes(earlier []bench.Row, measuredSizes []int) (kept []bench.Row) {
	for _, r := range earlier {
		if n := tenantsOf(r.Metric); n > 0 && !slices.Contains(measuredSizes, n) {
			kept = append(kept, r)
		}
	}
	return kept
}

// tenantsOf returns the fleet size in a metric's name, or 0.
func tenantsOf(metric string) int {
	size, thousands := strings.CutSuffix(metric[strings.LastIndex(metric, "_")+1:], "k")
	n, err := strconv.Atoi(size)
	if err != nil {
		return 0
	}
	if thousands {
		n *= 1000
	}
	return n
}

// sizeValues holds the value of each of targetMetrics for one fleet size.
type sizeValues struct {
	tenants int
	values  [len(targetMetrics)]float64
}

// sizesOf groups rows by fleet size, smallest first.
func sizesOf(rows []bench.Row) (all []sizeValues) {
	for _, r := range rows {
		for i := range targetMetrics {
			if r.Ours == nil || !strings.HasPrefix(r.Metric, targetMetrics[i].metric+"_") {
				continue
			}
			at, known := slices.BinarySearchFunc(all, tenantsOf(r.Metric), func(s sizeValues, n int) int { return s.tenants - n })
			if !known {
				all = slices.Insert(all, at, sizeValues{tenants: tenantsOf(r.Metric)})
			}
			all[at].values[i] = *r.Ours
		}
	}
	return all
}

// rows returns the results. Only those of the target size are checked against the targets.
func (f *sizeResult) rows() []bench.Row {
	suffix, requestRate := sizeSuffix(f.tenants), 0.0
	var requests []string
	for _, what := range slices.Sorted(maps.Keys(f.idleRequests)) {
		requestRate += f.idleRequests[what]
		requests = append(requests, fmt.Sprintf("%s %.2f", what, f.idleRequests[what]))
	}
	lists := 0
	for _, n := range f.unpaginatedLists {
		lists += n
	}
	targetRow := func(metric, unit string, value, limit float64, how string) bench.Row {
		if f.tenants != targetSize {
			return bench.Plain(metric+"_"+suffix, unit, value, how)
		}
		return bench.AtMost(metric+"_"+suffix, unit, value, limit, how)
	}
	return []bench.Row{
		targetRow("scaler_rss_mib", "MiB", f.rss, maxRSSMiB, fmt.Sprintf(
			"highest RSS in %s of idling; overall peak %.0f; %.0f scrapes of components", f.idleDuration.Round(time.Second), f.peak, f.scrapes)),
		targetRow("scaler_cores", "cores", f.cores, maxIdleCores,
			"mean of the same period; usage read every 15 s, profiles written every 5 min and at most 50 per second"),
		targetRow("sweep_seconds", "s", bench.Median(f.sweeps), maxSweepSeconds,
			fmt.Sprintf("from a policy change until every tenant is reconciled; median of %.2f", f.sweeps)),
		bench.Plain("first_sweep_seconds_"+suffix, "s", f.firstSweep.Seconds(), "from the scaler's start until every tenant has a status"),
		bench.Plain("oom_to_sizing_p50_seconds_"+suffix, "s", bench.Median(f.oomLatencies),
			fmt.Sprintf("%d OOM kills during sweeps; from the pod's status update until spec.sizing changes", len(f.oomLatencies))),
		targetRow("oom_to_sizing_p99_seconds", "s", bench.Percentile(f.oomLatencies, 99), maxOOMSeconds, fmt.Sprintf("the same kills; the slowest %.2f", bench.Percentile(f.oomLatencies, 100))),
		bench.Plain("rest_requests_per_second_"+suffix, "1/s", requestRate, strings.Join(requests, ", ")),
		targetRow("lists_without_limit", "", float64(lists), maxUnpaginatedLists, fmt.Sprintf(
			"in the audit log: %v; excludes %d streamed lists of the metrics API, which has no pagination", f.unpaginatedLists, f.usageLists)),
	}
}

// extrapolateLimits extrapolates linearly, from the two largest sizes, at how many tenants each target would be missed.
func extrapolateLimits(all []sizeValues) (rows []bench.Row) {
	if len(all) < 2 {
		return nil
	}
	smaller, larger := &all[len(all)-2], &all[len(all)-1]
	for i, target := range targetMetrics {
		slope := (larger.values[i] - smaller.values[i]) / float64(larger.tenants-smaller.tenants)
		row := bench.Row{Metric: "tenants_until_" + target.name, Aim: "-", How: "it does not grow with the number of tenants"}
		if slope > 0 {
			how := fmt.Sprintf("extrapolated from %d and %d tenants: where it would be %g", smaller.tenants, larger.tenants, target.limit)
			row = bench.Plain(row.Metric, "", float64(larger.tenants)+(target.limit-larger.values[i])/slope, how)
		}
		rows = append(rows, row)
	}
	return rows
}

// targetMetric is a metric that must not exceed a limit.
type targetMetric struct {
	name, unit, metric string
	limit              float64
}

var targetMetrics = [...]targetMetric{
	{"rss", "MiB, resident", "scaler_rss_mib", maxRSSMiB},
	{"cores", "cores at rest", "scaler_cores", maxIdleCores},
	{"sweep", "s until all are reconciled", "sweep_seconds", maxSweepSeconds},
	{"oom", "s from kill to size (p99)", "oom_to_sizing_p99_seconds", maxOOMSeconds},
}
