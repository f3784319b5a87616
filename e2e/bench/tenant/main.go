// Command tenant compares a tenant of the checkout with one of an earlier release, and optionally with one of Kamaji:
// the time to create it, its idle cost, and its latency under load.
package main

import (
	"context"
	"flag"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

var allParts = []string{"create", "default", "production"}

type options struct {
	runs           int
	settle, window time.Duration
	peer, parts    string
	fleet          bool
}

func main() {
	var o options
	flag.IntVar(&o.runs, "runs", 3, "how many creations of each version are timed")
	flag.DurationVar(&o.settle, "settle", time.Minute, "time between Ready and the measurement of idle cost")
	flag.DurationVar(&o.window, "window", 2*time.Minute, "how long idle cost is measured; Go collects garbage every two minutes")
	flag.StringVar(&o.peer, "peer", "", "absolute path of a Kamaji checkout to compare with")
	flag.StringVar(&o.parts, "parts", strings.Join(allParts, ","), "what to compare with the release")
	flag.BoolVar(&o.fleet, "fleet", false, "also create ten tenants, one by one and at once")
	flag.Parse()
	bench.Main("tenant", func(ctx context.Context) error { return measure(ctx, o) })
}
