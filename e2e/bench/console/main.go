// Command console (bench) measures metapilot console with a large fleet, in a real browser and against a real API
// server, beside kubectl get of the same objects.
package main

import (
	"context"
	"flag"

	"github.com/metapilot/metapilot/e2e/bench"
)

type options struct {
	out, metapilot string
	tenants        int
}

func main() {
	var o options
	flag.StringVar(&o.out, "out", "bench", "folder for console.json")
	flag.StringVar(&o.metapilot, "metapilot", "../bin/metapilot", "the program")
	flag.IntVar(&o.tenants, "tenants", 10_000, "size of the fleet, from 100 to 99,999")
	flag.Parse()
	bench.Main("console", func(ctx context.Context) error { return run(ctx, o) })
}
