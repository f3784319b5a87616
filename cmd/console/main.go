// Command console serves the web UI inside a meta cluster, to viewers who sign in with a Kubernetes token.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // Schedules use time zones, and container images have no zone files.

	"github.com/metapilot/metapilot/internal/controller/program"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	os.Exit(program.ExitCode("console", err, os.Stdout, os.Stderr))
}
