// Command etcd-gateway is a proxy that protects etcd with rate and concurrency limits.
package main

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/metapilot/metapilot/internal/process"
	"github.com/metapilot/metapilot/internal/sizing/softlimit"
)

// gcPercent saves CPU time: the heap is small, so collecting it less often is cheap.
const gcPercent = 200

func main() { process.Main("etcd-gateway", run) }

func run(ctx context.Context) error {
	if os.Getenv("GOMEMLIMIT") == "" && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
		go softlimit.Rule{}.Follow(ctx)
	}
	return command().ExecuteContext(ctx)
}
