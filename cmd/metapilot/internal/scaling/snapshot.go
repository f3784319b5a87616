package scaling

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

type snapshotOptions struct {
	since, step time.Duration
	until       time.Time // zero means the present
	file        string
	prometheus  promclient.Options
}

// SnapshotCommand returns metapilot snapshot.
func SnapshotCommand(o *cli.Options) *cobra.Command {
	var so snapshotOptions
	cmd := &cobra.Command{
		Use:   "snapshot -o FILE",
		Short: "Save the fleet's policies, sizes and usage to a file for simulation",
		Long: `Save the fleet's policies, sizes, resizes, OOM kills and usage to one file, for metapilot simulate
and metapilot gitops report. It covers all namespaces unless -n selects one. The file contains only
numbers, times, names and labels: no Secrets, annotations or free text.

Without --prometheus-url, usage comes from the workload-recommender's checkpoints, which have
5-minute peaks for the last day and 3-hour peaks for the last week.`,
		Example: `  metapilot snapshot -o fleet.snapshot

  # Read 30 days of usage from Mimir
  metapilot snapshot -o fleet.snapshot --since 720h \
    --prometheus-url https://mimir.example.org/prometheus --prometheus-tenant platform`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if so.file == "" {
				return errors.New("--output is required: the file to write, such as fleet.snapshot, or - for stdout")
			}
			if cli.ResultFormats[so.file] != nil {
				return fmt.Errorf("--output names a file here, and a snapshot has one format; for a file named %s, use ./%[1]s", so.file)
			}
			return so.write(cmd, o)
		},
	}
	f := cmd.Flags()
	so.flags(f, o)
	f.StringVarP(&so.file, "output", "o", "", "File to write, or - for stdout. Required.")
	addPrometheusURLFlag(f, &so.prometheus, "URL of the Prometheus with container usage.")
	return cmd
}

// flags registers the flags that snapshot shares with simulate.
func (so *snapshotOptions) flags(f *pflag.FlagSet, o *cli.Options) {
	o.AddAllNamespacesFlag(f, allNamespacesByDefault)
	o.AddSelectorFlag(f, tenantLabels)
	cli.DurationVar(f, &so.since, "since", 7*24*time.Hour, "Length of the usage period.")
	f.Func("until", "End of the usage period as an RFC 3339 `time`, rounded down to 30m. Defaults to now.", so.setUntil)
	cli.DurationVar(f, &so.step, "step", 5*time.Minute, "Interval between usage samples, 1m to 30m.")
	so.prometheus.BindFlags(f)
}

func (so *snapshotOptions) setUntil(text string) (err error) {
	if so.until, err = time.Parse(time.RFC3339, text); err != nil || so.until.After(time.Now()) {
		return errors.New("must be an RFC 3339 time in the past, such as 2026-12-07T10:30:00Z")
	}
	return nil
}

// adviceInterval is the time between two recommendations in a snapshot.
const adviceInterval = 30 * time.Minute

func (so *snapshotOptions) check() error {
	switch {
	case so.step < time.Minute || so.step > adviceInterval || adviceInterval%so.step != 0:
		return fmt.Errorf("invalid --step %s: must be 1m, 2m, 3m, 5m, 6m, 10m, 15m or 30m", so.step)
	case so.since < time.Hour || so.since > 366*24*time.Hour:
		return fmt.Errorf("invalid --since %s: must be between 1h and 8784h", so.since)
	case so.since > snapshot.MaxSteps*so.step:
		return fmt.Errorf("--since %s is too long for --step %s; use at most %s, or a longer step",
			so.since, so.step, policy.Short(snapshot.MaxSteps*so.step))
	}
	return nil
}

// header returns the snapshot's header. The period is aligned to multiples of adviceInterval, like the stored usage.
func (so *snapshotOptions) header(now time.Time) snapshot.Header {
	to := cmp.Or(so.until, now).UTC().Truncate(adviceInterval)
	return snapshot.Header{
		From: to.Add(-so.since.Truncate(adviceInterval)), To: to,
		StepSeconds: int(so.step.Seconds()), AdviceSeconds: int(adviceInterval.Seconds()),
	}
}

func (so *snapshotOptions) gatherer(cmd *cobra.Command, o *cli.Options) (*snapshot.Gatherer, error) {
	if err := so.check(); err != nil {
		return nil, err
	}
	g := &snapshot.Gatherer{
		Namespace: o.FleetNamespace(), Recommender: forecast.Recommender{},
		Workers: 2 * runtime.GOMAXPROCS(0), Progress: cli.ScalerProgress(cmd.ErrOrStderr(), "Read"),
	}
	if so.prometheus.URL != "" {
		p, err := newUsageSource(so.prometheus, cmd.ErrOrStderr())
		if err != nil {
			return nil, err
		}
		g.Usage = p
	}
	c, _, err := connectSelected(cmd.Context(), o)
	g.Reader = fleetreport.Reader{Client: c, Page: cli.PageSize}
	return g, err
}

func (so *snapshotOptions) write(cmd *cobra.Command, o *cli.Options) error {
	g, err := so.gatherer(cmd, o)
	if err != nil {
		return err
	}
	var s snapshot.Summary
	err = cli.WriteOutput(cmd.OutOrStdout(), so.file, func(out io.Writer) error {
		s, err = g.Write(cmd.Context(), out, so.header(time.Now()))
		return err
	})
	if err != nil {
		return err
	}
	info := render.NewText(cmd.ErrOrStderr(), false)
	info.Linef("Saved %s with %s.", render.Count(s.Scalers, "ClusterScaler"), render.Count(s.Components, "component"))
	if s.Unknown > 0 {
		info.Linef("Warning: no usage data for %s; for example, %s", render.Count(s.Unknown, "component"), s.Why)
	}
	if s.Partial > 0 {
		info.Linef("Warning: %s", snapshot.PartialWarning(s.Partial))
	}
	return info.Err()
}
