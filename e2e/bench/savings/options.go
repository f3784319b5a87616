package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

type options struct {
	traces, out string // folders
	sets        []string
	series      int
	warmUp      time.Duration
	peakCPU     int
	rivals      bool
	verbose     bool
	decisions   string

	seed          uint64
	tenants, days int

	fleet, kinds          int
	maxPods, maxVolumes   int
	split                 string
	scanInterval          time.Duration
	nodesOnly, tunedFleet bool
}

func parseOptions(args []string) (*options, error) {
	o, f := &options{}, flag.NewFlagSet("bench-savings", flag.ContinueOnError)
	f.StringVar(&o.traces, "traces", "", "folder with google-cpu/, google-memory/, azure-cpu/, nab/ and crane/")
	f.StringVar(&o.out, "out", "bench", "folder for savings.json")
	sets := f.String("sets", strings.Join(setNames, ","), "comma-separated sets to replay")
	f.IntVar(&o.series, "series", 0, "replay only this many series of each set; 0 for all")
	f.DurationVar(&o.warmUp, "warmup", 24*time.Hour, "time at the start of each series that is not scored")
	f.IntVar(&o.peakCPU, "peak-cpu", 2000, "millicores that the highest sample of each trace is scaled to")
	f.BoolVar(&o.rivals, "rivals", true, "also replay VPA on each series; the fleets always have Gardener's VPA")
	f.BoolVar(&o.verbose, "v", false, "print a line for each series")
	f.StringVar(&o.decisions, "decisions", "", "only print the decisions for this series, named as -v prints it")
	f.Uint64Var(&o.seed, "seed", 1, "seed of the synthetic set")
	f.IntVar(&o.tenants, "tenants", 12, "tenants in the synthetic set, with four series each")
	f.IntVar(&o.days, "days", 42, "length of the synthetic series, including the warm-up")
	o.addFleetFlags(f)
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	if f.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q; write boolean flags like -rivals=false", f.Arg(0))
	}
	for name := range strings.SplitSeq(*sets, ",") {
		name = strings.TrimSpace(name)
		if !slices.Contains(setNames, name) {
			return nil, fmt.Errorf("-sets: unknown set %q; use %s", name, strings.Join(setNames, ", "))
		}
		if !slices.Contains(o.sets, name) {
			o.sets = append(o.sets, name)
		}
	}
	return o, o.validate()
}

func (o *options) addFleetFlags(f *flag.FlagSet) {
	f.IntVar(&o.fleet, "fleet", 130, "tenants that are packed onto nodes for each trace set; 0 for none")
	f.IntVar(&o.kinds, "kinds", 65, "kinds of tenants in a fleet, each with its own size and series")
	f.BoolVar(&o.nodesOnly, "nodes-only", false, "only pack the fleets")
	f.IntVar(&o.maxPods, "max-pods", 250, "pods that a node can run")
	f.IntVar(&o.maxVolumes, "max-volumes", 64, "volumes that a node can attach")
	f.StringVar(&o.split, "split", holdoutSplit, "series of the fleets: tuning (every second one), holdout (the others) or all")
	f.DurationVar(&o.scanInterval, "scan-interval", 30*time.Minute, "time between a NodeGroup's searches for removable nodes")
	f.BoolVar(&o.tunedFleet, "tuned-fleet", false, "also search for VPA's best settings on each CPU-bound fleet, in about 30 further placements")
}

func (o *options) validate() error {
	switch {
	case min(o.series, o.fleet) < 0 || min(o.warmUp, o.scanInterval) < 0:
		return errors.New("-series, -fleet, -warmup and -scan-interval must not be negative")
	case min(o.peakCPU, o.tenants, o.days, o.kinds, o.maxPods, o.maxVolumes) < 1:
		return errors.New("-peak-cpu, -tenants, -days, -kinds, -max-pods and -max-volumes must be at least 1")
	case !slices.Contains([]string{holdoutSplit, tuningSplit, noSplit}, o.split):
		return fmt.Errorf("-split: unknown value %q; use holdout, tuning or all", o.split)
	case o.traces == "":
		return nil
	}
	if _, err := os.ReadDir(o.traces); err != nil {
		return fmt.Errorf("-traces: %w", err)
	}
	return nil
}
