package main

import (
	"flag"
	"fmt"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

// options are the flags.
type options struct {
	sizes                []int // tenants in each run
	settle               time.Duration
	idleDuration         time.Duration
	kills                int
	records              int // of each component
	profileWriteInterval time.Duration
	flags                string
	out                  string // folder
	debugDir             string
}

func parse() (o options, err error) {
	sizes := flag.String("sizes", "100,1000,10000", "fleet sizes; the targets apply to 10000")
	flag.DurationVar(&o.settle, "settle", 2*time.Minute, "how long to wait after the scaler's startup")
	flag.DurationVar(&o.idleDuration, "rest", 4*time.Minute, "how long to measure the idle scaler")
	flag.IntVar(&o.kills, "kills", 200, "OOM kills to simulate while all tenants are reconciled")
	flag.DurationVar(&o.profileWriteInterval, "profiles", 5*time.Minute, "interval between writes of each WorkloadProfile; 0 disables them")
	flag.IntVar(&o.records, "records", 2, "ScalingRecords of each component")
	flag.StringVar(&o.flags, "scaler-flags", "", "more flags of the cluster-scaler, separated by spaces")
	flag.StringVar(&o.out, "out", "../bench", "folder for fleet.json and fleet.svg")
	flag.StringVar(&o.debugDir, "keep", "", "folder for the scaler's log and for profiles of its memory and CPU")
	flag.Parse()
	if o.kills < 1 || o.idleDuration < time.Minute {
		return o, fmt.Errorf("-kills %d -rest %s: give at least 1 and a minute", o.kills, o.idleDuration)
	}
	o.sizes, err = bench.ParseSizes(*sizes, 1, maxTenants)
	return o, err
}
