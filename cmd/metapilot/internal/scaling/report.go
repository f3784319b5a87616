package scaling

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/report"
)

type reportOptions struct {
	*cli.Options
	since      time.Duration
	groupBy    []string
	limit      int
	output     string
	saved      string // The name of a FleetReport, or "latest". Empty to generate a report.
	prometheus promclient.Options
}

// ReportCommand returns metapilot report.
func ReportCommand(o *cli.Options) *cobra.Command {
	ro := reportOptions{Options: o}
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Summarize the fleet's scaling: changes, savings, blocked changes and risks",
		Long: `Summarize the fleet's scaling: applied and pending changes, savings, blocked changes, and the
tenants at highest risk. It covers all namespaces unless -n selects one.

--group-by accepts namespace (or owner), component, and label=KEY for a TenantCluster label.
HTML output is one self-contained page with charts. Without --prometheus-url, the charts show only
the usage stored in ScalingRecords.`,
		Example: `  # Summarize the last day by a TenantCluster label
  metapilot report --since 24h --group-by label=stage

  # Write a page with usage charts
  metapilot report -o html --prometheus-url http://prometheus.monitoring:9090 > report.html

  # Show the newest FleetReport that the cluster-scaler created on its schedule
  metapilot report --saved latest`,
		Args: cobra.NoArgs,
		RunE: ro.run,
	}
	f := cmd.Flags()
	cli.DurationVar(f, &ro.since, "since", 7*24*time.Hour, "Length of the reported period.")
	f.StringSliceVar(&ro.groupBy, "group-by", []string{"owner", "component"}, "Groupings of the summary tables.")
	cli.AliasFlag(f, "by", "group-by")
	cli.AddLimitFlag(f, &ro.limit, 20, "Maximum number of rows in each table.")
	f.StringVarP(&ro.output, "output", "o", "table", "Output format: "+cli.FormatNames(report.Renderers)+".")
	f.StringVar(&ro.saved, "saved", "", `Show the FleetReport with this name, or "latest".`)
	o.AddAllNamespacesFlag(f, allNamespacesByDefault)
	o.AddSelectorFlag(f, tenantLabels)
	addPrometheusURLFlag(f, &ro.prometheus, "URL of the Prometheus with container usage, for HTML charts.")
	ro.prometheus.BindFlags(f)
	return cmd
}

func (ro *reportOptions) check(flags *pflag.FlagSet) error {
	switch {
	case ro.since < time.Minute:
		return fmt.Errorf("invalid --since %s: must be at least 1m", ro.since)
	case ro.prometheus.URL != "" && ro.output != "html":
		return errors.New("--prometheus-url requires --output html, because only charts use it")
	}
	for _, by := range ro.groupBy {
		if err := report.ValidateGrouping(by); err != nil {
			return fmt.Errorf("invalid --group-by: %w", err)
		}
	}
	for _, name := range []string{"since", "group-by", "limit", "selector"} {
		if ro.saved != "" && cli.FlagGiven(flags, name) {
			return fmt.Errorf("--%s cannot be used with --saved, because a saved report is already computed", name)
		}
	}
	return errors.Join(cli.CheckLimit(ro.limit), cli.CheckFormat(ro.output, report.Renderers))
}

func (ro *reportOptions) run(cmd *cobra.Command, _ []string) error {
	if err := ro.check(cmd.Flags()); err != nil {
		return err
	}
	c, _, err := connectSelected(cmd.Context(), ro.Options)
	if err != nil {
		return err
	}
	reader := fleetreport.Reader{Client: c, Page: cli.PageSize}
	r, err := ro.read(cmd.Context(), reader)
	if err != nil {
		return err
	}
	if ro.Selector != nil {
		r.Status.Unknown = append(r.Status.Unknown, "tenants that do not match the selector "+ro.Selector.String()+" are omitted")
	}
	var charts []report.Chart
	if ro.output == "html" {
		if charts, err = ro.charts(cmd, reader, r); err != nil {
			return err
		}
	}
	return report.Renderers[ro.output](cmd.OutOrStdout(), r, charts)
}

// read returns the saved report, or generates one.
func (ro *reportOptions) read(ctx context.Context, reader fleetreport.Reader) (*v1alpha1.FleetReport, error) {
	if ro.saved != "" {
		return reader.Saved(ctx, ro.FleetNamespace(), ro.saved)
	}
	now := time.Now()
	return reader.Gather(ctx, report.Options{
		Namespace: ro.FleetNamespace(), From: now.Add(-ro.since), To: now, By: ro.groupBy, Top: ro.limit,
	})
}

func (ro *reportOptions) charts(cmd *cobra.Command, reader fleetreport.Reader, r *v1alpha1.FleetReport) ([]report.Chart, error) {
	if ro.prometheus.URL == "" {
		r.Status.Unknown = append(r.Status.Unknown,
			"charts show usage only at the time of decisions; set --prometheus-url for the full history")
		return reader.Charts(cmd.Context(), r, nil)
	}
	source, err := newUsageSource(ro.prometheus, cmd.ErrOrStderr())
	if err != nil {
		return nil, err
	}
	return reader.Charts(cmd.Context(), r, source)
}
