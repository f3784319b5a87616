// Command metacluster runs a real Kubernetes on this machine, with real nodes, for people to try Metapilot on and for its scenarios.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/metapilot/metapilot/e2e/metacluster/command"
	"github.com/metapilot/metapilot/internal/version"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	root := command.New()
	root.Version = version.String()
	if err := root.ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "metacluster:", err)
		os.Exit(1)
	}
}
