package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// inspectOptions are the flags of an inspection on demand.
type inspectOptions struct {
	inspector etcdinspect.Inspector
	checks    []string
	keyPrefix string
	direct    bool
}

func inspectCommand(o *cli.Options) *cobra.Command {
	var inspect inspectOptions
	cmd := &cobra.Command{
		Use:   "inspect [CLUSTER]",
		Short: "Check an etcd cluster now, or list the results of EtcdInspections",
		Long: `Check an etcd cluster now, or list the results of EtcdInspections.

With a name, the checks run from this machine and need no EtcdInspection. They only read. The exit
code is 1 if a check fails or cannot run. Without a name, the stored results are listed.`,
		Example: `  metapilot etcd inspect demo -n fleet
  metapilot etcd inspect demo -n fleet --checks consistency,quota -o json
  metapilot etcd inspect -A`,
		Args: cobra.MaximumNArgs(1),
	}
	f := cmd.Flags()
	o.AddAllNamespacesFlag(f, "List the EtcdInspections of all namespaces.")
	o.AddSelectorFlag(f, "EtcdInspections")
	addDirectFlag(f, &inspect.direct)
	f.StringSliceVar(&inspect.checks, "checks", nil, "Checks to run instead of all: "+strings.Join(check.Names(), ", ")+".")
	f.StringVar(&inspect.keyPrefix, "key-prefix", "",
		"The API servers' --etcd-prefix. Defaults to that of the cluster's EtcdInspection, or /registry.")
	cli.DurationVar(f, &inspect.inspector.Window, "window", etcdinspect.DefaultWindow, "How long to sample writes.")
	cli.DurationVar(f, &inspect.inspector.ScanTimeout, "scan-timeout", etcdinspect.DefaultScanTimeout,
		"Time limit for hashing the data, and for scanning the keys.")
	var report check.Report
	cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (_ cli.Result, err error) {
		if len(args) == 0 {
			return listInspections(cmd, o)
		}
		report, err = inspect.run(cmd, o, args[0])
		return cli.Result{Data: report, Text: func(out *render.Text) { writeReport(out, &report) }}, err
	})
	cmd.PostRunE = func(*cobra.Command, []string) error { return inspectionVerdict(report.Checks) }
	return cmd
}

func (i *inspectOptions) run(cmd *cobra.Command, o *cli.Options, name string) (check.Report, error) {
	checks, err := check.Select(i.checks)
	if err != nil {
		return check.Report{}, err
	}
	if i.inspector.Window <= 0 || i.inspector.ScanTimeout <= 0 {
		return check.Report{}, errors.New("--window and --scan-timeout must be positive")
	}
	c, ec, err := connectCluster(cmd, o, name)
	if err != nil {
		return check.Report{}, err
	}
	if warning := etcdops.MigratedWarning(ec); warning != "" {
		cli.Progress(cmd)("Warning: " + warning)
	}
	spec, err := etcdops.InspectionSpec(cmd.Context(), c, ec)
	if err != nil {
		cli.Progress(cmd)("Warning: using the default thresholds: " + err.Error())
	}
	spec.Checks, spec.KeyPrefix, i.inspector.Reader = i.checks, cmp.Or(i.keyPrefix, spec.KeyPrefix), c
	if i.inspector.Dial, err = memberDialer(o, ec, i.direct); err != nil {
		return check.Report{}, err
	}
	cli.Progress(cmd)(fmt.Sprintf("Running %s on %s/%s", render.Count(len(checks), "check"), ec.Namespace, ec.Name))
	data, err := i.inspector.Collect(cmd.Context(), ec, &spec, &etcdinspect.History{})
	if err != nil {
		return check.Report{}, err
	}
	return check.Run(checks, data, nil), nil
}

// inspectionVerdict returns an error that names the checks that did not pass.
func inspectionVerdict(checks []v1alpha1.EtcdCheck) error {
	var parts []string
	if failed := check.WithResult(checks, v1alpha1.CheckFailed); len(failed) > 0 {
		parts = append(parts, "failed checks: "+strings.Join(failed, ", "))
	}
	if unknown := check.WithResult(checks, v1alpha1.CheckUnknown); len(unknown) > 0 {
		parts = append(parts, "checks that could not run: "+strings.Join(unknown, ", "))
	}
	if len(parts) == 0 {
		return nil
	}
	return errors.New(strings.Join(parts, "; "))
}

func writeReport(out *render.Text, report *check.Report) {
	checks := &render.Table{Columns: []render.Column{{Name: "Check"}, {Name: "Result"}, cli.WrappedColumn("Detail")}}
	for _, c := range report.Checks {
		checks.Add(c.Name, c.Result, c.Message)
	}
	resources := &render.Table{Columns: []render.Column{
		{Name: "Resource"}, {Name: "Keys", Numeric: true}, {Name: "Size", Numeric: true}, {Name: "Writes/min", Numeric: true},
	}}
	for _, r := range report.Resources {
		resources.Add(r.Name, render.Thousands(r.Keys), check.FormatBytes(r.SizeBytes), render.Thousands(r.WritesPerMinute))
	}
	out.Table("", checks)
	writeTables(out, resources, findingTable(report.Findings))
}

func findingTable(findings []v1alpha1.EtcdFinding) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Severity"}, {Name: "Check"}, cli.WrappedColumn("Subject"), cli.BelowColumn("Finding"), cli.BelowColumn("Remedy"),
	}}
	for _, f := range findings {
		table.Add(f.Severity, f.Check, f.Subject, f.Message, f.Remedy)
	}
	return table
}

// listInspections lists the stored results, the most severe first.
func listInspections(cmd *cobra.Command, o *cli.Options) (cli.Result, error) {
	for _, name := range []string{"checks", "key-prefix", "window", "scan-timeout", "direct"} {
		if cli.FlagGiven(cmd.Flags(), name) {
			return cli.Result{}, fmt.Errorf("--%s needs the name of a cluster", name)
		}
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return cli.Result{}, err
	}
	var all []*v1alpha1.EtcdInspection
	err = cli.Each(cmd.Context(), c, "EtcdInspections", namespace, &v1alpha1.EtcdInspectionList{}, func(ei *v1alpha1.EtcdInspection) {
		if o.Selects(ei.Labels) {
			all = append(all, cli.WithKind(ei.DeepCopy()))
		}
	})
	slices.SortStableFunc(all, func(a, b *v1alpha1.EtcdInspection) int {
		return check.CompareSeverity(b.Status.Severity, a.Status.Severity)
	})
	return cli.Result{Data: cli.NewList(all), Text: func(out *render.Text) { out.Table("", inspectionTable(all, namespace)) }}, err
}

func inspectionTable(inspections []*v1alpha1.EtcdInspection, namespace string) *render.Table {
	table := &render.Table{
		Columns: []render.Column{
			{Name: "Cluster"}, cli.WideColumn("Inspection"), {Name: "Severity"}, {Name: "Inspected"}, cli.WrappedColumn("Result"),
		},
		Empty: "No EtcdInspections found " + cli.InNamespace(namespace) + ". To check a cluster now, pass its name.",
	}
	for _, ei := range inspections {
		table.Add(ei.Namespace+"/"+ei.Spec.ClusterRef.Name, ei.Name, ei.Status.Severity, formatAge(ei.Status.LastInspectionTime),
			readyMessage(ei.Status.Conditions))
	}
	return table
}
