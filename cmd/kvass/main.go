// Command kvass shards one Prometheus configuration over many servers by the measured load of its targets.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/internal/version"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := rootCommand().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "kvass:", err)
		stop()
		os.Exit(1)
	}
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use: "kvass", Short: "Shard Prometheus by measured target load", SilenceUsage: true, SilenceErrors: true,
		Version: version.String(),
	}
	root.AddCommand(coordinatorCommand(), sidecarCommand(), tenantsCommand(), explainCommand())
	return root
}
