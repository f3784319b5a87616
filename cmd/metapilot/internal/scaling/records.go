package scaling

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

type recordsOptions struct {
	*cli.Options
	component string
	since     time.Duration
}

// RecordsCommand returns metapilot records.
func RecordsCommand(o *cli.Options) *cobra.Command {
	ro := recordsOptions{Options: o}
	cmd := &cobra.Command{
		Use:   "records [TENANT]",
		Short: "List scaling decisions and their outcomes, newest first",
		Long: `List scaling decisions (ScalingRecords) and their outcomes, newest first.

Wide output adds the time of each decision, its latency from the signal to the decision and to the
effect, and the record's name.`,
		Example: `  # Decisions about one tenant's etcd
  metapilot records demo -n fleet --component etcd

  # All decisions of the last hour, with latencies
  metapilot records -A --since 1h -o wide`,
		Args: cobra.MaximumNArgs(1),
	}
	cmd.Flags().StringVar(&ro.component, "component", "", "Show only this component, such as etcd.")
	cli.DurationVar(cmd.Flags(), &ro.since, "since", 0, "Show only decisions newer than this, such as 24h.")
	o.AddAllNamespacesFlag(cmd.Flags(), "List decisions in all namespaces.")
	o.AddSelectorFlag(cmd.Flags(), tenantLabels)
	return cli.RunWithOutput(cmd, ro.run)
}

func (ro *recordsOptions) run(cmd *cobra.Command, args []string) (cli.Result, error) {
	switch {
	case ro.since < 0:
		return cli.Result{}, fmt.Errorf("invalid --since %s: must be positive", ro.since)
	case ro.AllNamespaces && len(args) > 0:
		return cli.Result{}, fmt.Errorf("--all-namespaces cannot be used with a tenant name; select the namespace of %s with -n", args[0])
	case ro.Selector != nil && len(args) > 0:
		return cli.Result{}, cli.ErrSelectorWithName
	}
	c, namespace, err := connectSelected(cmd.Context(), ro.Options)
	if err != nil {
		return cli.Result{}, err
	}
	scalerName := ""
	if len(args) > 0 {
		cs, err := cli.FindScaler(cmd.Context(), c, namespace, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		scalerName = cs.Name
	}
	records, err := cli.ListRecords(cmd.Context(), c, namespace, scalerName)
	if err != nil {
		return cli.Result{}, err
	}
	now := time.Now()
	records = ro.filter(records, now)
	table := recordTable(records, ro.AllNamespaces, now)
	table.Empty = "No matching ScalingRecords found " + cli.InNamespace(namespace) + "."
	return cli.Result{Data: cli.NewList(records), Text: func(out *render.Text) { out.Table("", table) }}, nil
}

func (ro *recordsOptions) filter(records []v1alpha1.ScalingRecord, now time.Time) []v1alpha1.ScalingRecord {
	return slices.DeleteFunc(records, func(r v1alpha1.ScalingRecord) bool {
		return ro.component != "" && r.Spec.Component != ro.component || ro.since > 0 && now.Sub(r.Spec.DecidedAt.Time) > ro.since
	})
}

func recordTable(records []v1alpha1.ScalingRecord, withNamespace bool, now time.Time) *render.Table {
	table := &render.Table{Columns: []render.Column{
		cli.WideColumn("Time"), {Name: "Age"}, {Name: "Scaler"}, {Name: "Component"}, {Name: "Decision"}, {Name: "Phase"},
		cli.WideColumn("To decision"), cli.WideColumn("To effect"), cli.WideColumn("Name"),
		cli.BelowColumn("Reason"), cli.BelowColumn("Outcome"),
	}}
	for i := range records {
		r := &records[i]
		scaler, decision, outcome := r.Spec.Scaler, string(r.Spec.Decision), r.Status.Message
		if withNamespace {
			scaler = r.Namespace + "/" + scaler
		}
		if isBoost(&r.Spec) {
			decision += " (boost)"
		}
		if r.Spec.DryRun {
			decision += " (dry run)"
		}
		if r.Status.Phase == v1alpha1.PhaseHeld { // The message of a blocked change only repeats the reason.
			outcome = ""
		}
		table.Add(explain.FormatTime(r.Spec.DecidedAt.Time), explain.FormatAge(r.Spec.DecidedAt.Time, now),
			scaler, r.Spec.Component, decision,
			string(r.Status.Phase), formatLatency(r.Status.SignalToDecisionMilliseconds),
			formatLatency(r.Status.SignalToEffectMilliseconds), r.Name, r.Spec.Reason, outcome)
	}
	return table
}

// isBoost reports whether a decision starts or ends a boost, which is a temporary increase of the CPU request.
func isBoost(s *v1alpha1.ScalingRecordSpec) bool {
	from, to := s.From.Requests.CPU, s.To.Requests.CPU
	raised := s.Decision == v1alpha1.DecisionUp && from != nil && to != nil && to.Cmp(*from) > 0
	return raised && s.BoostedFrom != nil || s.Source == "boost"
}

func formatLatency(milliseconds *int64) string {
	if milliseconds == nil {
		return ""
	}
	return fmt.Sprintf("%.1fs", float64(*milliseconds)/1000)
}
