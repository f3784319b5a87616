package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

const (
	minTenants = 3 // one for each kind of incident
	maxTenants = 50_000
	// workDirVariable is set for the process that runs inside the namespaces.
	workDirVariable = "BENCH_OPERATOR_WORK_DIR"
)

type options struct {
	sizes                         []int // ascending
	settle, idleWindow, stall     time.Duration
	binaries, profiles, logs, out string
	snapshots                     string
	incidents                     bool
	workDir                       string
}

func parseOptions() (o options, err error) {
	sizes := flag.String("sizes", "200,2000", "Numbers of tenants. Each is a run with a new meta cluster.")
	flag.DurationVar(&o.settle, "settle", 30*time.Second, "Pause between the set-up and the measurement at rest.")
	flag.DurationVar(&o.idleWindow, "rest", 5*time.Minute, "Length of the measurement at rest. The default is one inspection interval.")
	flag.DurationVar(&o.stall, "stall-timeout", 6*time.Minute, "The run fails if the set-up makes no progress for this long.")
	flag.BoolVar(&o.incidents, "incidents", true, "Measure the reactions to memory pressure, an outage and OOM kills.")
	flag.StringVar(&o.binaries, "binaries", "",
		"Folder with master-operator, cluster-scaler and workload-recommender. If empty, they are built from the checkout.")
	flag.StringVar(&o.profiles, "profiles", "", "Folder for heap, goroutine and CPU profiles of the programs at rest.")
	flag.StringVar(&o.snapshots, "snapshots", "",
		"Folder for etcd snapshots. Each size is saved there after its set-up, and later runs restore it instead of creating tenants.")
	flag.StringVar(&o.logs, "logs", "", "Folder for the logs of the programs. If empty, they are discarded.")
	flag.StringVar(&o.out, "out", "../bench", "Folder for operator.json.")
	flag.Parse()
	o.workDir = os.Getenv(workDirVariable)
	if o.idleWindow < time.Second {
		return o, fmt.Errorf("invalid -rest %s: must be at least 1s", o.idleWindow)
	}
	o.sizes, err = bench.ParseSizes(*sizes, minTenants, maxTenants)
	slices.Sort(o.sizes)
	o.sizes = slices.Compact(o.sizes)
	return o, err
}
