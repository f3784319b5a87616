package main

import (
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/etcdagent/migrate"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// migrateMemoryLimit leaves space below 128 MiB for the program's text and the mapped pages of a snapshot.
const migrateMemoryLimit = 64 << 20

func migrateCommand() *cobra.Command {
	var o agentapi.MigrateOptions
	cmd := &cobra.Command{
		Use: "migrate", Short: "Copy keys to another cluster, and replay their changes until the cutover", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if os.Getenv("GOMEMLIMIT") == "" {
				debug.SetMemoryLimit(migrateMemoryLimit)
			}
			result, err := migrate.Run(cmd.Context(), o, logger(cmd))
			if err == nil && !o.Preflight {
				return nil
			}
			return report(cmd, o.ResultFile, result, err)
		},
	}
	o.Register(cmd.Flags())
	return cmd
}

func cleanupCommand() *cobra.Command {
	var o agentapi.CleanupOptions
	cmd := &cobra.Command{
		Use: "cleanup", Short: "Delete the keys that a migration has left behind", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := migrate.Cleanup(cmd.Context(), o, logger(cmd))
			return report(cmd, o.ResultFile, result, err)
		},
	}
	o.Register(cmd.Flags())
	return cmd
}
