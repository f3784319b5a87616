// Command etcd-gateway is a proxy that protects etcd with rate and concurrency limits.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/metapilot/metapilot/internal/sizing/softlimit"
)

// gcPercent saves CPU time: the heap is small, so collecting it less often is cheap.
const gcPercent = 200

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if os.Getenv("GOMEMLIMIT") == "" && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
		go softlimit.Rule{}.Follow(ctx)
	}
	if err := command().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "etcd-gateway:", err)
		stop()
		os.Exit(1)
	}
}
