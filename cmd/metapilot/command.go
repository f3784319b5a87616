package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/adopt"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/doctor"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/etcd"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/gitops"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/nodes"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/scaling"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/tenant"
	"github.com/metapilot/metapilot/internal/version"
)

func command() *cobra.Command {
	o := &cli.Options{}
	root := &cobra.Command{
		Use:   "metapilot",
		Short: "Inspect and operate tenant control planes and their autoscaling",
		Long: `Inspect and operate tenant control planes and their autoscaling.

Commands use the meta cluster's kubeconfig, as kubectl does. Installed as kubectl-metapilot, this
binary is also a kubectl plugin. If you are new to Metapilot, start with docs/tutorial.md.`,
		Example: `  # Find tenants that are not ready, then see what needs attention for one of them
  metapilot status -A
  metapilot explain demo -n fleet`,
		Version:      version.String(),
		SilenceUsage: true, SilenceErrors: true,
	}
	f := root.PersistentFlags()
	f.StringVar(&o.Kubeconfig, "kubeconfig", "", "Path to the kubeconfig of the meta cluster.")
	f.StringVar(&o.Context, "context", "", "Name of the kubeconfig context to use.")
	f.StringVarP(&o.Namespace, "namespace", "n", "", "Namespace of the TenantCluster or ClusterScaler.")
	f.StringVar(&o.SystemNamespace, "system-namespace", "metapilot-system", "Namespace of Metapilot's controllers.")
	addGroup(root, "Essential Commands:", doctor.Command(o), tenant.StatusCommand(o), tenant.ConnectCommand(o),
		scaling.ExplainCommand(o), scaling.RecordsCommand(o), scaling.OverrideCommand(o))
	addGroup(root, "Tenant Commands:", tenant.KubeconfigCommand(o), tenant.HibernateCommand(o), tenant.WakeCommand(o),
		tenant.JoinCommand(o), tenant.RotateCommand(o), tenant.TopCommand(o), tenant.StormCommand(o),
		adopt.Command(o), adopt.ExportCommand(o))
	addGroup(root, "Fleet Commands:", scaling.ScaleDownsCommand(o), scaling.ReportCommand(o),
		etcd.Command(o), tenant.UpgradeCommand(o), nodes.Command(o), tenant.ConsoleCommand(o))
	addGroup(root, "Planning Commands:", scaling.SnapshotCommand(o), scaling.SimulateCommand(o), gitops.Command())
	root.AddCommand(cli.AliasCommand("downs", scaling.ScaleDownsCommand(o)), cli.VersionCommand())
	rejectUnknownSubcommands(root)
	return root
}

// rejectUnknownSubcommands makes command groups fail for an unknown subcommand. Cobra does so only for the root, and
// otherwise prints help and succeeds.
func rejectUnknownSubcommands(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		if !child.Runnable() {
			child.Args, child.RunE, child.SuggestionsMinimumDistance = cobra.ArbitraryArgs, runGroup, 2
		}
		rejectUnknownSubcommands(child)
	}
}

func runGroup(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	remedy := "see " + cmd.CommandPath() + " --help"
	if similar := cmd.SuggestionsFor(args[0]); len(similar) > 0 {
		remedy = "did you mean " + strings.Join(similar, " or ") + "?"
	}
	return fmt.Errorf("unknown command %q for %q; %s", args[0], cmd.CommandPath(), remedy)
}

func addGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
		parent.AddCommand(cmd)
	}
}
