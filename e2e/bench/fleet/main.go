// Command fleet (bench) measures what the cluster-scaler costs that looks after very many tenants, from outside: the program as it is shipped, with the
// rights that it has when it is installed, on a real API server whose tenants are objects without nodes.
package main

import (
	"context"
	"fmt"
	"os"

	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/metapilot/metapilot/e2e/bench"
)

func main() {
	o, err := parse()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-fleet:", err)
		os.Exit(2)
	}
	log.SetLogger(zap.New(zap.WriteTo(os.Stderr)))
	bench.Main("fleet", func(ctx context.Context) error { return measure(ctx, o) })
}
