// Command year (bench) takes a fleet of hosted control planes through a year, once in the hands of the product and once in those of each rival: the
// Vertical Pod Autoscaler, a static size table, and oracles that know the future. Package load makes the year up, judge.go has the rules.
package main

import (
	"flag"
	"fmt"
	"os"
	"time"
)

// options are the flags.
type options struct {
	out        string // folder
	seed       uint64
	tenants    int
	days       int
	workers    int
	every      time.Duration
	guaranteed bool
	policies   []string // files
	frontier   bool
	traces     string // folder
}

func main() {
	var o options
	flag.StringVar(&o.out, "out", "bench", "folder for year.json and the pictures")
	flag.Uint64Var(&o.seed, "seed", 1, "of the fleet")
	flag.IntVar(&o.tenants, "tenants", 12, "how many tenants there are")
	flag.IntVar(&o.days, "days", 365, "for how long they are judged, after two weeks of warm-up")
	flag.IntVar(&o.workers, "workers", 0, "how many tenants are worked on at a time; 0 for one on each core")
	flag.DurationVar(&o.every, "recommend-every", 30*time.Minute, "how often VPA's recommender and ours reckon anew where nothing happens, from 5m on")
	flag.BoolVar(&o.guaranteed, "guaranteed", false, "request as much memory as may be used, instead of the presets' proportion of request and limit")
	flag.Func("policy", "file with the spec of a ClusterScaler, which takes part with mode.down Auto and follow enabled unless it sets them; may be repeated", func(file string) error {
		o.policies = append(o.policies, file)
		return nil
	})
	flag.BoolVar(&o.frontier, "frontier", false, "let VPA take part by other percentiles, too, and the table with other room")
	flag.StringVar(&o.traces, "traces", "", "only print the shapes of these traces (nab/*.csv, crane/*.csv) beside those of the fleet's loads")
	flag.Parse()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "bench-year:", err)
		os.Exit(1)
	}
}
