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

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/process"
)

// Aims, at aimed tenants.
const (
	aimed        = 10_000
	aimMiB       = 1536
	aimCores     = 0.3
	aimSweep     = 30
	aimOOM       = 1
	aimUnlimited = 0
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
	before, err := bench.Read(o.out, "fleet")
	if err != nil {
		return err
	}
	rows := others(before, o.sizes)
	for _, tenants := range o.sizes {
		f, err := measureOne(ctx, o, filepath.Join(folder, "cluster-scaler"), tenants)
		if err != nil {
			return fmt.Errorf("%d tenants: %w", tenants, err)
		}
		rows = append(rows, f.rows()...)
	}
	all := sizesOf(rows)
	rows = append(rows, limits(all)...)
	if err := os.WriteFile(filepath.Join(o.out, "fleet.svg"), []byte(picture(all)), 0o644); err != nil {
		return err
	}
	return bench.Write(os.Stdout, o.out, "fleet", rows)
}

// label of a size in the names of metrics.
func label(tenants int) string {
	if tenants%1000 == 0 {
		return fmt.Sprintf("%dk", tenants/1000)
	}
	return fmt.Sprint(tenants)
}

// others are rows of sizes that are not measured now: the largest takes half an hour, and it is worth measuring alone.
func others(before []bench.Row, now []int) (kept []bench.Row) {
	for _, r := range before {
		if n := tenantsOf(r.Metric); n > 0 && !slices.Contains(now, n) {
			kept = append(kept, r)
		}
	}
	return kept
}

// tenantsOf a metric, by the label at its end; 0 if it is of no size.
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

// size has the figures with an aim, as measures has them.
type size struct {
	tenants int
	ours    [len(measures)]float64
}

// sizesOf rows, the smallest first.
func sizesOf(rows []bench.Row) (all []size) {
	for _, r := range rows {
		for i := range measures {
			if r.Ours == nil || !strings.HasPrefix(r.Metric, measures[i].metric+"_") {
				continue
			}
			at, known := slices.BinarySearchFunc(all, tenantsOf(r.Metric), func(s size, n int) int { return s.tenants - n })
			if !known {
				all = slices.Insert(all, at, size{tenants: tenantsOf(r.Metric)})
			}
			all[at].ours[i] = *r.Ours
		}
	}
	return all
}

// rows of one size. Aims are about the size that was promised.
func (f *figures) rows() []bench.Row {
	size, sum := label(f.tenants), 0.0
	var asked []string
	for _, what := range slices.Sorted(maps.Keys(f.rest)) {
		sum += f.rest[what]
		asked = append(asked, fmt.Sprintf("%s %.2f", what, f.rest[what]))
	}
	lists := 0
	for _, n := range f.unlimited {
		lists += n
	}
	aim := func(metric, unit string, ours, most float64, how string) bench.Row {
		if f.tenants != aimed {
			return bench.Plain(metric+"_"+size, unit, ours, how)
		}
		return bench.AtMost(metric+"_"+size, unit, ours, most, how)
	}
	return []bench.Row{
		aim("scaler_rss_mib", "MiB", f.rss, aimMiB, fmt.Sprintf("the most within %s at rest, resident; most ever %.0f; metrics of tenants' programs were told %.0f times", f.restLasted.Round(1e9), f.peak, f.told)),
		aim("scaler_cores", "cores", f.cores, aimCores, "mean over the same time, usage read every 15 s and profiles written as the workload-recommender does: each every 5 min, and no more than 50 in a second"),
		aim("sweep_seconds", "s", bench.Median(f.sweeps), aimSweep, fmt.Sprintf("from a change of the fleet's policy until every tenant was decided about by it; median of %.2f", f.sweeps)),
		bench.Plain("first_sweep_seconds_"+size, "s", f.first.Seconds(), "from the start of the program until every tenant was decided about and its first status written, which is the API server's work"),
		bench.Plain("oom_to_sizing_p50_seconds_"+size, "s", bench.Median(f.waits), fmt.Sprintf("%d kills at random times while all tenants are looked at; from before the pod's status is written until the size is seen", len(f.waits))),
		aim("oom_to_sizing_p99_seconds", "s", bench.Percentile(f.waits, 99), aimOOM, fmt.Sprintf("the same kills; the slowest %.2f", bench.Percentile(f.waits, 100))),
		bench.Plain("rest_requests_per_second_"+size, "1/s", sum, strings.Join(asked, ", ")),
		aim("lists_without_limit", "", float64(lists), aimUnlimited, fmt.Sprintf("in the API server's audit log of the whole run: %v; beside them %d of usage, of which the metrics API knows no pages: it is read pod by pod as it comes", f.unlimited, f.usageLists)),
	}
}

// limits say at how many tenants each aim would be missed, by a straight line through the last two sizes: no more than a guess beyond the last one.
func limits(all []size) (rows []bench.Row) {
	if len(all) < 2 {
		return nil
	}
	a, b := &all[len(all)-2], &all[len(all)-1]
	for i, one := range measures {
		slope := (b.ours[i] - a.ours[i]) / float64(b.tenants-a.tenants)
		row := bench.Row{Metric: "tenants_until_" + one.name, Aim: "-", How: "it does not grow with the number of tenants"}
		if slope > 0 {
			row = bench.Plain("tenants_until_"+one.name, "", float64(b.tenants)+(one.aim-b.ours[i])/slope, fmt.Sprintf("extrapolated from %d and %d tenants: where it would be %g", a.tenants, b.tenants, one.aim))
		}
		rows = append(rows, row)
	}
	return rows
}

// measure is one figure that has an aim.
type figure struct {
	name, unit, metric string
	aim                float64
}

var measures = [...]figure{
	{"rss", "MiB, resident", "scaler_rss_mib", aimMiB},
	{"cores", "cores at rest", "scaler_cores", aimCores},
	{"sweep", "s until all are decided about", "sweep_seconds", aimSweep},
	{"oom", "s from kill to size (p99)", "oom_to_sizing_p99_seconds", aimOOM},
}
