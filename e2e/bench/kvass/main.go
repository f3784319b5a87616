// Command kvass (bench) measures the cost of monitoring tenants, and compares the planner's balance and churn with other
// sharding strategies.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench"
)

func main() {
	out := flag.String("out", "bench", "folder for kvass.json and the picture")
	seed := flag.Uint64("seed", 1, "seed of the generated fleets")
	bin := flag.String("bin", "../bin", "folder with kvass and assets")
	parts := flag.String("parts", "placement,series,tenants", "what to measure")
	flag.Parse()
	if err := run(*out, *bin, *parts, *seed); err != nil {
		fmt.Fprintln(os.Stderr, "bench-kvass:", err)
		os.Exit(1)
	}
}

func run(out, bin, parts string, seed uint64) error {
	bin, err := filepath.Abs(bin)
	if err != nil {
		return err
	}
	var all []bench.Row
	for part := range strings.SplitSeq(parts, ",") {
		var rows []bench.Row
		switch part {
		case "placement":
			rows, err = comparePlacement(out, seed)
		case "series":
			rows, err = tenantSeries(filepath.Join(bin, "assets"))
		case "tenants":
			rows, err = tenantCosts(filepath.Join(bin, "kvass"))
		default:
			err = fmt.Errorf("unknown part %q: expected placement, series or tenants", part)
		}
		if err != nil {
			return err
		}
		all = append(all, rows...)
	}
	return bench.Write(os.Stdout, out, "kvass", all)
}
