package etcd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

func addBackupFlag(flags *pflag.FlagSet, name *string) {
	flags.StringVar(name, "backup", "", "Name of the EtcdBackup. Defaults to the cluster's only one.")
}

func backupCommand(o *cli.Options) *cobra.Command {
	var waiting cli.WaitOptions
	var backup string
	cmd := &cobra.Command{
		Use:     "backup CLUSTER",
		Short:   "Take a full snapshot now, with the cluster's EtcdBackup",
		Example: "  metapilot etcd backup demo -n fleet",
		Args:    cli.ExactArgs("CLUSTER"),
	}
	addBackupFlag(cmd.Flags(), &backup)
	waiting.Register(cmd.Flags(), 15*time.Minute)
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		c, ec, err := connectCluster(cmd, o, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		eb, err := etcdops.RequestSnapshot(cmd.Context(), c, ec, backup)
		if err != nil {
			return cli.Result{}, err
		}
		line := "Requested a snapshot from EtcdBackup " + eb.Name + "."
		if waiting.Wait {
			cli.Progress(cmd)(line)
			ctx, cancel := waiting.Context(cmd)
			defer cancel()
			if eb, err = etcdops.AwaitSnapshot(ctx, c, eb, cli.Progress(cmd)); err != nil {
				return cli.Result{}, err
			}
			line = fmt.Sprintf("Stored a snapshot of %s at revision %d.",
				check.FormatBytes(eb.Status.LastSnapshot.SizeBytes), eb.Status.LastSnapshot.Revision)
		}
		return cli.Result{Data: cli.WithKind(eb), Text: func(out *render.Text) { out.Linef("%s", line) }}, nil
	})
}
