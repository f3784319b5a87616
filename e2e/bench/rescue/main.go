// Command rescue (bench) runs seeded storms against tenants and plain workloads, and measures whether and how fast the
// cluster-scaler rescues them. It fails if a storm is not rescued.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

// options are the flags.
type options struct {
	seed       uint64
	listStorms int
	thrashings int
	timeout    time.Duration
	out        string
}

func main() {
	var o options
	flag.Uint64Var(&o.seed, "seed", 1, "seed of the storms")
	flag.IntVar(&o.listStorms, "list-storms", 6, "list storms, each against a new tenant")
	flag.IntVar(&o.thrashings, "thrashings", 4, "storms that make a workload thrash, each with the pressure source on and off")
	flag.DurationVar(&o.timeout, "timeout", 4*time.Minute, "after how long a storm counts as not rescued")
	flag.StringVar(&o.out, "out", "../bench", "folder for rescue.json")
	flag.Parse()
	if o.listStorms < 0 || o.thrashings < 0 || o.listStorms+o.thrashings == 0 {
		fmt.Fprintln(os.Stderr, "bench-rescue: -list-storms and -thrashings must not be negative, and not both be 0")
		os.Exit(2)
	}
	bench.Main("rescue", func(ctx context.Context) error { return run(ctx, o) })
}
