package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/e2e/bench"
)

// result is the outcome of one storm.
type result struct {
	storm       string
	failure     string        // why the workload counts as not rescued; empty if it was rescued
	unavailable time.Duration // total time in which small requests failed
	toLimit     time.Duration // from the start of thrashing until a container ran with a larger limit
	oomKills    int
	decisions   []string
}

func (r *result) print() {
	verdict := "rescued"
	if r.failure != "" {
		verdict = "NOT RESCUED: " + r.failure
	}
	text := fmt.Sprintf("%s: %s; unavailable for %.1f s; %d OOM kills\n", r.storm, verdict, r.unavailable.Seconds(), r.oomKills)
	for _, d := range r.decisions {
		text += "    " + d + "\n"
	}
	fmt.Print(text)
}

func run(ctx context.Context, o options) (err error) {
	fmt.Println("seed", o.seed)
	rig, err := newRig(ctx, o.timeout)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rig.Remove(context.WithoutCancel(ctx), "namespace", namespace)) }()
	random := rand.New(rand.NewPCG(o.seed, 0))
	on, off, lists := make([]result, o.thrashings), make([]result, o.thrashings), make([]result, o.listStorms)
	for i := range on {
		storm := newThrashing(i, random)
		var pair errgroup.Group
		pair.Go(func() error { return storm.run(ctx, rig, true, &on[i]) })
		pair.Go(func() error { return storm.run(ctx, rig, false, &off[i]) })
		if err := pair.Wait(); err != nil {
			return err
		}
	}
	for i := range lists {
		if err := newListStorm(i, random).run(ctx, rig, &lists[i]); err != nil {
			return err
		}
	}
	all := rows(on, off, lists)
	if err := bench.Write(os.Stdout, o.out, "rescue", all); err != nil || *all[0].Holds {
		return err
	}
	return errors.New("not every storm was rescued")
}

const baseline = "pressure-off"

// rows summarizes the thrashing storms with the pressure source on and off, and the list storms. The first row is the
// number of storms that were not rescued.
func rows(on, off, lists []result) []bench.Row {
	all := slices.Concat(on, lists)
	failed := func(r result) bool { return r.failure != "" }
	unrescued := len(all) - len(slices.DeleteFunc(slices.Clone(all), failed))
	rows := []bench.Row{bench.AtMost("unrescued_storms", "storms", float64(unrescued), 0,
		fmt.Sprintf("of %d list storms and %d thrashing workloads", len(lists), len(on)))}
	toLimit := func(r result) float64 { return r.toLimit.Seconds() }
	unavailable := func(r result) float64 { return r.unavailable.Seconds() }
	if len(on) > 0 {
		ours, theirs := sum(valuesOf(on, unavailable)), sum(valuesOf(off, unavailable))
		rows = append(rows,
			bench.AtMost("pressure_to_larger_limit_p50_seconds", "s", bench.Median(valuesOf(on, toLimit)), 15,
				"from filling the heap until a container runs with a larger limit").Beside(baseline, bench.Median(valuesOf(off, toLimit))),
			bench.AtMost("pressure_unavailable_ratio", "ratio", ours/max(theirs, 1), 0.2,
				fmt.Sprintf("%.0f s without a timely answer in all, against %.0f s with the pressure source off", ours, theirs)),
			bench.Plain("thrashing_oom_kills", "kills", sum(valuesOf(on, func(r result) float64 { return float64(r.oomKills) })), "in the thrashing storms"))
	}
	if len(lists) > 0 {
		rows = append(rows,
			bench.Plain("list_storm_unavailable_p50_seconds", "s", bench.Median(valuesOf(lists, unavailable)), "in which a small read failed or took over 5 s"),
			bench.Plain("list_storm_unavailable_max_seconds", "s", slices.Max(valuesOf(lists, unavailable)), "of the worst storm"))
	}
	return rows
}

func valuesOf(results []result, value func(result) float64) (values []float64) {
	for _, r := range results {
		values = append(values, value(r))
	}
	return values
}

func sum(values []float64) (total float64) {
	for _, v := range values {
		total += v
	}
	return total
}
