package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// etcdWaitOptions are the flags of the commands that start an operation in the cluster.
type etcdWaitOptions struct {
	wait    bool
	timeout time.Duration
}

func (w *etcdWaitOptions) register(flags *pflag.FlagSet, timeout time.Duration) {
	flags.BoolVar(&w.wait, "wait", true, "Wait for the result and print the progress.")
	durationVar(flags, &w.timeout, "timeout", timeout, "How long to wait; 0s means forever. The operation continues afterwards.")
}

func (w *etcdWaitOptions) context(cmd *cobra.Command) (context.Context, context.CancelFunc) {
	if w.timeout <= 0 {
		return context.WithCancel(cmd.Context())
	}
	return context.WithTimeout(cmd.Context(), w.timeout)
}

func addBackupFlag(flags *pflag.FlagSet, name *string) {
	flags.StringVar(name, "backup", "", "Name of the EtcdBackup. Defaults to the cluster's only one.")
}

func etcdBackupCommand(o *options) *cobra.Command {
	var waiting etcdWaitOptions
	var backup string
	cmd := &cobra.Command{
		Use:     "backup CLUSTER",
		Short:   "Take a full snapshot now, with the cluster's EtcdBackup",
		Example: "  metapilot etcd backup demo -n fleet",
		Args:    exactArgs("CLUSTER"),
	}
	addBackupFlag(cmd.Flags(), &backup)
	waiting.register(cmd.Flags(), 15*time.Minute)
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, ec, err := o.etcdCluster(cmd, args[0])
		if err != nil {
			return result{}, err
		}
		eb, err := etcdops.RequestSnapshot(cmd.Context(), c, ec, backup)
		if err != nil {
			return result{}, err
		}
		line := "Requested a snapshot from EtcdBackup " + eb.Name + "."
		if waiting.wait {
			etcdProgress(cmd)(line)
			ctx, cancel := waiting.context(cmd)
			defer cancel()
			if eb, err = etcdops.AwaitSnapshot(ctx, c, eb, etcdProgress(cmd)); err != nil {
				return result{}, err
			}
			line = fmt.Sprintf("Stored a snapshot of %s at revision %d.",
				check.FormatBytes(eb.Status.LastSnapshot.SizeBytes), eb.Status.LastSnapshot.Revision)
		}
		withKind(eb)
		return result{data: eb, text: func(out *render.Text) { out.Linef("%s", line) }}, nil
	})
}
