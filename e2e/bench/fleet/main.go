// Command fleet (bench) measures the cluster-scaler with a large fleet. It runs the real binary with the chart's RBAC
// against a real API server, in which the tenants are only objects.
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
