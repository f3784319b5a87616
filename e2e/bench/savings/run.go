package main

import (
	"fmt"
	"io"

	"github.com/metapilot/metapilot/e2e/bench"
)

// run replays the selected sets and writes the results. It reads all sets first, so that a bad file is reported early.
func run(out io.Writer, o *options) error {
	var sets []*set
	for _, name := range o.sets {
		s, err := loadSet(name, o)
		if err != nil {
			return err
		}
		sets = append(sets, s)
	}
	if o.decisions != "" {
		return printDecisions(out, sets, o.decisions)
	}
	fmt.Fprintf(out, "warm-up %s, traces scaled to a peak of %dm, seed %d, fleets with -split %s\n\n", o.warmUp, o.peakCPU, o.seed, o.split)
	var rows []bench.Row
	if !o.nodesOnly {
		rows = allRows(measureRequests(out, sets, o))
	}
	var fleets []*fleetResults
	for _, s := range sets {
		if o.fleet == 0 || s.missing != "" || s.name == syntheticSet {
			continue
		}
		results, err := measureNodes(s, o)
		if err != nil {
			return err
		}
		fleets = append(fleets, results...)
		for _, r := range results {
			printFleet(out, r)
		}
	}
	return bench.Write(out, o.out, "savings", append(rows, nodeRows(fleets)...))
}

func measureRequests(out io.Writer, sets []*set, o *options) (all []*measurement) {
	for _, s := range sets {
		m := measure(s, o)
		all = append(all, m)
		if s.missing != "" {
			continue
		}
		if o.verbose {
			printSeries(out, m)
		}
		printSummary(out, m)
	}
	return all
}
