package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
	_ "time/tzdata" // maintenance windows have time zones, and images no files of them

	"github.com/spf13/pflag"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/notify"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/sizetable"
	"github.com/metapilot/metapilot/scaler/source/probes"
)

type options struct {
	program.Options
	period        time.Duration // polling interval of the metrics API
	budget        scaler.Budget
	sizeTableFile string // file of a size table; empty for the default
	maxRecords    int
	inPlace       bool // --sizing-policy: pods can be resized without a restart
	scraping      scrapeFlags
	probes        probes.Config
	events        notify.Options
	report        fleetreport.ScheduleOptions
}

func (o *options) flagSet() *pflag.FlagSet {
	defaults := plan.Defaults()
	f := pflag.NewFlagSet("cluster-scaler", pflag.ContinueOnError)
	f.DurationVar(&o.period, "metrics-period", 15*time.Second, "Interval at which the metrics API is polled.")
	f.IntVar(&o.budget.Moves, "disruption-budget", defaults.FleetMoves,
		"Maximum number of voluntary pod restarts across the fleet per --disruption-budget-window.")
	f.DurationVar(&o.budget.Within, "disruption-budget-window", defaults.FleetWithin, "Time window of --disruption-budget.")
	f.StringVar(&o.sizeTableFile, "size-table", "",
		"File with minimum component sizes by cluster scale, in place of the built-in table (docs/reference/size-table.md).")
	f.IntVar(&o.maxRecords, "max-scaling-records", 100_000,
		"Approximate limit on ScalingRecords across the fleet, all of which are cached in memory. "+
			"To stay within it, components keep fewer records than their ClusterScaler specifies.")
	f.BoolVar(&o.inPlace, "sizing-policy", true,
		"Must match the master-operator's flag. If false, every resize of a tenant counts as a restart of its pods.")
	program.Alias(f, "fleet-moves", "disruption-budget")
	program.Alias(f, "fleet-within", "disruption-budget-window")
	program.Alias(f, "fleet-records", "max-scaling-records")
	o.scraping.register(f)
	f.DurationVar(&o.probes.Period, "probe-period", 30*time.Second,
		"Interval between API probes of each tenant. Set to 0 to disable probes.")
	f.IntVar(&o.probes.Rate, "probe-rate", 40,
		"Maximum probe requests per second across all tenants. One probe makes 4 requests; "+
			"at the limit, tenants are probed less often than --probe-period.")
	registerEventFlags(f, &o.events)
	registerReportFlags(f, &o.report)
	o.Register(f, "ClusterScalers")
	o.RegisterShard(f, false, scaler.ShardRules())
	return f
}

func parse(args []string) (options, error) {
	var o options
	if err := o.flagSet().Parse(args); err != nil {
		return o, err
	}
	switch {
	case o.period < time.Second:
		return o, fmt.Errorf("invalid --metrics-period %s: must be at least 1s", o.period)
	case o.budget.Moves < 0:
		return o, fmt.Errorf("invalid --disruption-budget %d: must not be negative", o.budget.Moves)
	case o.maxRecords < 1:
		return o, fmt.Errorf("invalid --max-scaling-records %d: must be at least 1", o.maxRecords)
	case o.budget.Within < time.Second:
		return o, fmt.Errorf("invalid --disruption-budget-window %s: must be at least 1s", o.budget.Within)
	}
	return o, errors.Join(o.probes.Check(), o.scraping.check(), o.events.Check(), o.report.Check(), o.Check())
}

func run(ctx context.Context, o options) error {
	m, err := o.Manager(actuator.Owner, scaler.Cached())
	if err != nil {
		return err
	}
	sizes, err := sizeTable(o.sizeTableFile)
	if err != nil {
		return err
	}
	recorder, err := o.newRecorder(m)
	if err != nil {
		return err
	}
	sources, err := o.sources(m, recorder)
	if err != nil {
		return err
	}
	r := &scaler.Reconciler{
		Client: m.GetClient(), Live: m.GetAPIReader(), Recorder: recorder, Clock: clock.RealClock{},
		Sources: sources, Budget: o.budget, Workers: o.Workers, Sizes: sizes, Records: o.maxRecords,
		SizeInTemplate: !o.inPlace, LeaseNamespace: o.Lease(actuator.Owner).Namespace,
	}
	if err := r.SetupWithManager(m); err != nil {
		return err
	}
	if o.Shard().IsDefault() {
		if err := metrics.Registry.Register(scaler.HeldChanges(m.GetClient(), m.Elected())); err != nil {
			return err
		}
	}
	if err := o.addReportWriter(m, recorder); err != nil {
		return err
	}
	return program.Run(ctx, m)
}

func sizeTable(file string) (sizetable.Table, error) {
	if file == "" {
		return sizetable.Default()
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return sizetable.Table{}, fmt.Errorf("reading --size-table: %w", err)
	}
	table, err := sizetable.Parse(text)
	if err != nil {
		return table, fmt.Errorf("invalid --size-table %s: %w", file, err)
	}
	return table, nil
}
