// Command scaler (bench) measures the recovery from OOM kills compared with VPA, the effect of an in-place resize on
// clients, and the cost of a decision.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/rival"
)

// options are the flags.
type options struct {
	kills   int           // of each component
	storms  int           // for each autoscaler
	limit   time.Duration // of one storm
	vpa     bool
	vpaMode string
	peer    string // a checkout of Kamaji
}

func main() {
	var o options
	flag.IntVar(&o.kills, "kills", 20, "kills of each component")
	flag.IntVar(&o.storms, "storms", 3, "storms that each side has to survive")
	flag.DurationVar(&o.limit, "limit", 8*time.Minute, "how long a storm lasts at most")
	flag.BoolVar(&o.vpa, "vpa", true, "measure VPA, too; its loops take minutes")
	flag.StringVar(&o.vpaMode, "vpa-mode", string(rival.InPlaceOrRecreate), "VPA's updateMode: InPlaceOrRecreate or Recreate")
	flag.StringVar(&o.peer, "peer", "", "absolute path of a Kamaji checkout; if set, measure the rescue of its control planes instead")
	flag.Parse()
	if o.kills < 1 || o.storms < 1 {
		fmt.Fprintf(os.Stderr, "bench-scaler: -kills %d -storms %d: give at least 1 of each\n", o.kills, o.storms)
		os.Exit(2)
	}
	if mode := rival.Mode(o.vpaMode); mode != rival.InPlaceOrRecreate && mode != rival.Recreate {
		fmt.Fprintf(os.Stderr, "bench-scaler: invalid -vpa-mode %q: use InPlaceOrRecreate or Recreate\n", mode)
		os.Exit(2)
	}
	bench.Main("scaler", func(ctx context.Context) error { return measure(ctx, o) })
}
