package scaling

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/fleet"
)

// queueFilter selects the rows to show. Positions are always computed for the whole fleet.
type queueFilter struct {
	namespace, group string
	byGroup          bool // Needed because the empty group is a valid choice.
	limit            int
	selected         scalerSet
}

// ScaleDownsCommand returns metapilot scale-downs.
func ScaleDownsCommand(o *cli.Options) *cobra.Command {
	var filter queueFilter
	cmd := &cobra.Command{
		Use:   "scale-downs",
		Short: "Show the fleet's scale-down queue",
		Long: `Show the fleet's scale-down queue: lowest risk first, then largest saving.

The queue holds scale-downs that wait only for the fleet's budget. For those that another guard
blocks, use metapilot explain. -n, -l and --group filter the rows, but do not change positions.
EARLIEST is in UTC. Wide output adds the group, the saving and the risk factors.`,
		Example: `  metapilot scale-downs
  metapilot scale-downs --group prod --limit 10 -o wide`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().StringVar(&filter.group, "group", "", `Show only this group. Use "" for tenants without one.`)
	cli.AddLimitFlag(cmd.Flags(), &filter.limit, 50, "Maximum number of rows.")
	o.AddAllNamespacesFlag(cmd.Flags(), allNamespacesByDefault)
	o.AddSelectorFlag(cmd.Flags(), tenantLabels)
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, _ []string) (cli.Result, error) {
		if filter.limit < 1 {
			return cli.Result{}, fmt.Errorf("invalid --limit %d: must be at least 1", filter.limit)
		}
		c, _, err := o.Connect()
		if err != nil {
			return cli.Result{}, err
		}
		f, err := readFleet(cmd.Context(), c)
		if err != nil {
			return cli.Result{}, err
		}
		filter.namespace, filter.byGroup = o.FleetNamespace(), cmd.Flags().Changed("group")
		filter.selected, err = selectScalers(cmd.Context(), o, c, filter.namespace)
		now := time.Now()
		return cli.Result{
			Data: newQueueData(f, &filter, now),
			Text: func(out *render.Text) { writeQueue(out, f, &filter, now) },
		}, err
	})
}

// readFleet reads the objects that determine the queue. The ScalingPolicy CRD is optional.
func readFleet(ctx context.Context, c client.Client) (*scaler.Fleet, error) {
	var f scaler.Fleet
	err := cli.Each(ctx, c, "ClusterScalers", "", &v1alpha1.ClusterScalerList{}, func(item *v1alpha1.ClusterScaler) {
		f.Scalers = append(f.Scalers, *item.DeepCopy())
	})
	if err != nil {
		return nil, err
	}
	if f.Tenants, err = cli.ListTenants(ctx, c, ""); err != nil {
		return nil, err
	}
	err = cli.Each(ctx, c, "ScalingRecords", "", &v1alpha1.ScalingRecordList{}, func(r *v1alpha1.ScalingRecord) {
		// Only scale-downs and disruptive changes count against budgets. The other records are too many to keep.
		if r.Spec.Decision == v1alpha1.DecisionDown || r.Spec.Disruptive {
			f.Records = append(f.Records, *r.DeepCopy())
		}
	})
	if err != nil {
		return nil, err
	}
	f.Policies, err = listPolicies(ctx, c, "")
	return &f, err
}

// listPolicies returns no policies, and no error, if their CRD is not installed.
func listPolicies(ctx context.Context, c client.Client, namespace string) (policies []v1alpha1.ScalingPolicy, err error) {
	err = cli.Each(ctx, c, "ScalingPolicies", namespace, &v1alpha1.ScalingPolicyList{}, func(item *v1alpha1.ScalingPolicy) {
		policies = append(policies, *item.DeepCopy())
	})
	if apimeta.IsNoMatchError(err) {
		return nil, nil
	}
	return policies, err
}

// writeQueue prints the suspensions of scale-down, and then the queue.
func writeQueue(out *render.Text, f *scaler.Fleet, filter *queueFilter, now time.Time) {
	d := newQueueData(f, filter, now)
	for _, s := range d.Suspensions {
		out.Linef("SUSPENDED until %s: %s", explain.FormatTime(s.Until), s.Message)
	}
	table := render.Table{
		Empty:   "No scale-downs are queued. To see what blocks one, run metapilot explain TENANT.",
		Omitted: d.Omitted,
		Columns: []render.Column{
			{Name: "Pos"}, {Name: "Tenant"}, {Name: "Component"}, cli.WideColumn("Group"), cli.WrappedColumn("Change"),
			cli.WideColumn("Saves"), {Name: "Risk", Numeric: true}, cli.WrappedColumn("Earliest"), cli.WideColumn("Risk factors"),
			cli.BelowColumn("Reason"),
		},
	}
	for _, item := range d.Items {
		table.Add(fmt.Sprintf("%d/%d", item.Position, item.queueLength), item.Namespace+"/"+item.Name, item.Component,
			item.Group, strings.Join(explain.SizeChanges(item.From, item.To), ", "), explain.FormatSaving(&item.Saving),
			fmt.Sprint(item.Risk), formatEarliest(&item, now), strings.Join(item.RiskFactors, ", "), item.Message)
	}
	out.Table("", &table)
}

func (f *queueFilter) excludes(p fleet.QueuePosition) bool {
	return f.namespace != "" && p.Namespace != f.namespace || f.byGroup && p.Group != f.group ||
		!f.selected.has(p.Namespace, p.Name)
}

func componentsByKey(scalers []v1alpha1.ClusterScaler) map[fleet.Key]*v1alpha1.ScaledComponent {
	components := map[fleet.Key]*v1alpha1.ScaledComponent{}
	for i := range scalers {
		cs := &scalers[i]
		for j := range cs.Status.Components {
			c := &cs.Status.Components[j]
			components[fleet.Key{Namespace: cs.Namespace, Name: cs.Name, Component: c.Name}] = c
		}
	}
	return components
}

// formatEarliest returns the earliest time at which a queued scale-down can start.
func formatEarliest(item *queueItem, now time.Time) string {
	text := item.Earliest.Format(time.DateTime)
	switch {
	case item.Ready:
		text = "now"
	case item.Earliest.IsZero():
		text = "not scheduled"
	case item.Earliest.Sub(now) < 24*time.Hour:
		text = item.Earliest.Format(time.TimeOnly)
	}
	if item.DryRun {
		text += " (dry run)"
	}
	return text
}

// queueData is the scale-down queue, as all output formats show it.
type queueData struct {
	Suspensions []queueSuspension `json:"suspensions,omitempty"`
	Items       []queueItem       `json:"items"`
	Omitted     int               `json:"omitted,omitempty"` // Because of --limit.
}

type queueSuspension struct {
	Until   time.Time `json:"until"`
	Message string    `json:"message"`
}

type queueItem struct {
	Position    int             `json:"position"`
	Namespace   string          `json:"namespace"`
	Name        string          `json:"name"`
	Component   string          `json:"component"`
	Group       string          `json:"group,omitempty"`
	From        v1alpha1.Size   `json:"from"`
	To          v1alpha1.Size   `json:"to"`
	Saving      v1alpha1.Saving `json:"saving"`
	Risk        int             `json:"risk"`
	RiskFactors []string        `json:"riskFactors,omitempty"`
	Ready       bool            `json:"ready"`
	Earliest    time.Time       `json:"earliest,omitzero"`
	DryRun      bool            `json:"dryRun,omitempty"`
	Message     string          `json:"message,omitempty"`
	queueLength int
}

func newQueueData(f *scaler.Fleet, filter *queueFilter, now time.Time) queueData {
	queue, components := scaler.Queue(now, f), componentsByKey(f.Scalers)
	positions := slices.DeleteFunc(queue.Places, filter.excludes)
	d := queueData{Items: []queueItem{}, Omitted: max(len(positions)-filter.limit, 0)}
	for _, suspension := range queue.Stops {
		d.Suspensions = append(d.Suspensions, queueSuspension{Until: suspension.Until.UTC(), Message: suspension.Says})
	}
	for _, p := range positions[:len(positions)-d.Omitted] {
		c := components[p.Key] // c.Turn is the queued scale-down. p.Turn tells whether it may start, or why not.
		d.Items = append(d.Items, queueItem{
			Position: p.Number, Namespace: p.Namespace, Name: p.Name, Component: p.Component, Group: p.Group,
			From: c.Size, To: c.Turn.To, Saving: c.Turn.Saving, Risk: int(c.Turn.Risk), RiskFactors: c.Turn.Risks,
			Ready: p.Turn.Open, Earliest: p.At.UTC(), DryRun: p.DryRun, Message: p.Turn.Says, queueLength: p.Of,
		})
	}
	return d
}
