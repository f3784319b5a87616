package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/sizing/softlimit"
	"github.com/metapilot/metapilot/internal/version"
)

const (
	terminationLog = "/dev/termination-log"
	// maxMessageBytes keeps a result below the kubelet's limit of 4096 bytes.
	maxMessageBytes = 1500
	// backupMemoryLimit is the Go soft memory limit of the backup agent, chosen to keep the process below 128 MiB.
	backupMemoryLimit = 80 << 20
	// backupInitialLimit is the container's default memory limit. Above it, the Go soft limit grows too.
	backupInitialLimit = 256 << 20
	// idleInterval is how long an upload may wait while only routine keys such as Leases change. It is shorter than the
	// history that API servers keep. The operator does not set the flag, because the previous release's agent lacks it.
	idleInterval = 2 * time.Minute
)

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use: "etcd-agent", Short: "Back up, restore and move etcd data", SilenceUsage: true, SilenceErrors: true,
		Version: version.String(),
	}
	root.AddCommand(backupCommand(), prepareCommand(), seedCommand(), checkKMSCommand())
	root.AddCommand(mirrorCommand(), learnerCommand())
	root.AddCommand(migrateCommand(), cleanupCommand())
	return root
}

func logger(cmd *cobra.Command) *slog.Logger {
	return slog.New(slog.NewJSONHandler(cmd.ErrOrStderr(), nil))
}

func command(name, summary string, register func(*pflag.FlagSet), run func(*cobra.Command) error) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: summary, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error { return run(cmd) }}
	register(cmd.Flags())
	return cmd
}

func backupCommand() *cobra.Command {
	o := agentapi.BackupOptions{IdleInterval: idleInterval}
	return command("backup", "Store full snapshots and continuous deltas", o.Register, func(cmd *cobra.Command) error {
		if limitMemory(backupMemoryLimit) {
			go softlimit.Rule{Base: backupMemoryLimit, At: backupInitialLimit}.Follow(cmd.Context())
		}
		return runAgent(cmd, backup.New, o)
	})
}

// limitMemory sets the Go soft memory limit unless GOMEMLIMIT does, and reports whether it did.
func limitMemory(bytes int64) bool {
	if os.Getenv("GOMEMLIMIT") != "" {
		return false
	}
	debug.SetMemoryLimit(bytes)
	return true
}

// runAgent builds a long-running agent with create, runs it, and reports a failure as the termination message.
func runAgent[Options any, Agent interface{ Run(context.Context) error }](
	cmd *cobra.Command, create func(Options, *slog.Logger) (Agent, error), o Options,
) error {
	agent, err := create(o, logger(cmd))
	if err == nil {
		err = agent.Run(cmd.Context())
	}
	if err != nil {
		return report(cmd, "", agentapi.Result{}, err)
	}
	return nil
}

func prepareCommand() *cobra.Command {
	var o agentapi.PrepareOptions
	return command("prepare", "Restore a backup into scratch space, and serve the result", o.Register, func(cmd *cobra.Command) error {
		result, err := prepare.Run(cmd.Context(), o, logger(cmd))
		return report(cmd, o.ResultFile, result, err)
	})
}

func seedCommand() *cobra.Command {
	var o agentapi.SeedOptions
	return command("seed", "Replace a stopped member's data with a new one-member cluster", o.Register, func(cmd *cobra.Command) error {
		result, err := seed.Run(cmd.Context(), o, logger(cmd))
		return report(cmd, o.ResultFile, result, err)
	})
}

// report prints the result as JSON and writes it to path, which defaults to the container's termination log. A run that
// a signal interrupted writes no result, so that the operator retries it instead of treating it as refused.
func report(cmd *cobra.Command, path string, result agentapi.Result, cause error) error {
	if cause != nil && cmd.Context().Err() != nil {
		return errors.New("interrupted")
	}
	result.Done, result.Progress, result.KMSSamples = true, "", ""
	if refusal := agentapi.AsRefusal(cause); refusal != nil {
		message := strings.ToValidUTF8(refusal.Message[:min(len(refusal.Message), maxMessageBytes)], "")
		result.Refusal = &agentapi.Refusal{Reason: refusal.Reason, Message: message}
	}
	data, err := json.Marshal(result)
	if err != nil {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout(), string(data))
	if _, err := os.Stat(terminationLog); path == "" && err == nil {
		path = terminationLog
	}
	if path == "" {
		return cause
	}
	return errors.Join(cause, os.WriteFile(path, data, 0o600))
}
