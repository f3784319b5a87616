// Command metacluster measures the meta cluster's startup time with warm caches, and its idle resource usage.
package main

import (
	"context"
	"flag"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

func main() {
	runs := flag.Int("runs", 3, "how often to bring the meta cluster up")
	flag.Parse()
	bench.Main("metacluster", func(ctx context.Context) error {
		checkout, err := component.Checkout()
		if err != nil {
			return err
		}
		return measure(ctx, filepath.Join(checkout, "bin", "metacluster"), filepath.Join(checkout, "bench"), *runs)
	})
}
