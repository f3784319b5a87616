// Command savings (bench) replays usage through the workload-recommender and the cluster-scaler's decisions, and
// compares the requests that reach the pods with the recommendation and with VPA. bench/README.md has the method.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
)

func main() {
	debug.SetGCPercent(300) // Node decisions allocate much and keep little.
	o, err := parseOptions(os.Args[1:])
	if err == nil {
		err = run(os.Stdout, o)
	}
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-savings:", err)
		os.Exit(1)
	}
}
