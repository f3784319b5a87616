// Command etcd-gateway is a gRPC proxy that protects etcd with rate and concurrency limits.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/metapilot/metapilot/internal/softlimit"
)

// The heap is small, so collecting it less often is cheap. The limit keeps the process within 64 MiB.
const gcPercent, memoryLimit = 400, 36 << 20

// initialLimit is the container's memory limit before any resize.
const initialLimit = 128 << 20

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if os.Getenv("GOMEMLIMIT") == "" && os.Getenv("GOGC") == "" {
		debug.SetMemoryLimit(memoryLimit)
		debug.SetGCPercent(gcPercent)
		go softlimit.Rule{Base: memoryLimit, At: initialLimit}.Follow(ctx)
	}
	if err := command().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "etcd-gateway:", err)
		stop()
		os.Exit(1)
	}
}
