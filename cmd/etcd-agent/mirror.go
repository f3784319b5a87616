package main

import (
	"context"
	"log/slog"
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/etcdagent/mirror"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// mirrorMemoryLimit is the Go soft memory limit of the mirror agents, chosen to keep the process below 128 MiB.
const mirrorMemoryLimit = 80 << 20

func mirrorCommand() *cobra.Command {
	var o agentapi.MirrorOptions
	return command("mirror", "Keep a standby copy of keys, values and leases", o.Register, func(cmd *cobra.Command) error { return runMirror(cmd, mirror.New, o) })
}

func learnerCommand() *cobra.Command {
	var o agentapi.LearnerOptions
	return command("learner", "Join a learner to a cluster, report its lag, and serve its database",
		o.Register, func(cmd *cobra.Command) error { return runMirror(cmd, mirror.NewLearner, o) })
}

// runMirror builds a mirror or learner agent with create, runs it, and reports a failure as the termination message.
func runMirror[Options any, Agent interface{ Run(context.Context) error }](
	cmd *cobra.Command, create func(Options, *slog.Logger) (Agent, error), o Options,
) error {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(mirrorMemoryLimit)
	}
	agent, err := create(o, logger(cmd))
	if err == nil {
		err = agent.Run(cmd.Context())
	}
	if err != nil {
		return report(cmd, "", agentapi.Result{}, err)
	}
	return nil
}
