// Command kvass shards one Prometheus configuration over many servers by the measured load of its targets.
package main

import (
	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/internal/process"
	"github.com/metapilot/metapilot/internal/version"
)

func main() { process.Main("kvass", rootCommand().ExecuteContext) }

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use: "kvass", Short: "Shard Prometheus by measured target load", SilenceUsage: true, SilenceErrors: true,
		Version: version.String(),
	}
	root.AddCommand(coordinatorCommand(), sidecarCommand(), tenantsCommand(), explainCommand())
	return root
}
