package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/internal/node/nodesnapshot"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

var nodeOrders = map[string]v1alpha1.NodeOrder{
	"tenant-impact": v1alpha1.LeastTenantImpactOrder, "utilization": v1alpha1.LeastUtilizedOrder,
	"age": v1alpha1.OldestOrder, "name": v1alpha1.NameOrder,
}

// drainOptions are the flags that select the nodes and pods to drain.
type drainOptions struct {
	spec            v1alpha1.NodeOperationSpec
	selector, order string
	olderThan       time.Duration
}

func (d *drainOptions) register(flags *pflag.FlagSet) {
	nodes := &d.spec.Nodes
	flags.StringVarP(&d.selector, "selector", "l", "", "Select nodes by label, such as pool=small.")
	flags.BoolVar(&nodes.Empty, "empty", false, "Select nodes without pods to move.")
	flags.Int32Var(&nodes.UtilizationBelowPercent, "utilization-below", 0,
		"Select nodes whose CPU and memory requests are below this percentage.")
	cli.DurationVar(flags, &d.olderThan, "older-than", 0, "Select nodes that are at least this old.")
	flags.Int32Var(&nodes.Count, "count", 0, "Take at most this many nodes, skipping those that cannot be drained.")
	flags.StringVar(&d.order, "order-by", "tenant-impact", "Order of the nodes: "+cli.FormatNames(nodeOrders)+".")
	flags.BoolVar(&d.spec.EvictUnmanagedPods, "evict-unmanaged-pods", false, "Evict pods that no controller recreates.")
	flags.BoolVar(&d.spec.DeleteEmptyDirData, "delete-emptydir-data", false, "Evict pods that have an emptyDir volume.")
}

func (d drainOptions) toSpec(names []string) (v1alpha1.NodeOperationSpec, error) {
	spec := d.spec
	nodes := &spec.Nodes
	nodes.Names, nodes.OrderBy = slices.Compact(slices.Sorted(slices.Values(names))), nodeOrders[d.order]
	if d.olderThan > 0 {
		nodes.OlderThan = &metav1.Duration{Duration: d.olderThan}
	}
	switch {
	case nodes.OrderBy == "":
		return spec, fmt.Errorf("invalid --order-by %q: use one of %s", d.order, cli.FormatNames(nodeOrders))
	case nodes.UtilizationBelowPercent < 0 || nodes.UtilizationBelowPercent > 100:
		return spec, errors.New("--utilization-below must be between 1 and 100")
	case nodes.Count < 0 || d.olderThan < 0:
		return spec, errors.New("--count and --older-than must not be negative")
	case d.selector == "":
		return spec, nil
	}
	var err error
	if nodes.Selector, err = metav1.ParseToLabelSelector(d.selector); err != nil {
		return spec, fmt.Errorf("invalid --selector; use =, in, notin, key or !key: %w", err)
	}
	return spec, nil
}

// drainPlan is the output of metapilot nodes plan.
type drainPlan struct {
	*v1alpha1.DrainPlan

	Nodes []v1alpha1.DrainedNode `json:"nodes"`
	// Reason and Message say why the drain would not start.
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`

	spec v1alpha1.NodeOperationSpec
}

func planCommand(o *cli.Options) *cobra.Command {
	var selection drainOptions
	cmd := &cobra.Command{
		Use:   "plan [NODE...]",
		Short: "Show where each pod would go, or what blocks it, and the capacity freed",
		Long: `Show where each pod would go, or what blocks it, and the capacity freed. This changes nothing.

A node is selected if it meets all criteria. The exit code is 1 if the drain would not start.`,
		Example: `  metapilot nodes plan node-7
  metapilot nodes plan --utilization-below 40 --order-by utilization --count 3`,
	}
	selection.register(cmd.Flags())
	var blocked error
	cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		_, plan, err := planDrain(cmd.Context(), o, selection, args)
		if plan.Reason != "" {
			blocked = fmt.Errorf("the drain would not start: %s: %s", plan.Reason, render.Sanitize(plan.Message))
		}
		return cli.Result{Data: plan, Text: plan.write}, err
	})
	cmd.PostRunE = func(*cobra.Command, []string) error { return blocked }
	return cmd
}

// planDrain computes the plan as the controller would, taking the existing NodeOperations into account.
func planDrain(ctx context.Context, o *cli.Options, d drainOptions, names []string) (client.Client, drainPlan, error) {
	spec, err := d.toSpec(names)
	if err != nil {
		return nil, drainPlan{}, err
	}
	c, _, err := o.Connect()
	if err != nil {
		return nil, drainPlan{}, err
	}
	var operations v1alpha1.NodeOperationList
	if err := c.List(ctx, &operations, client.InNamespace(o.SystemNamespace)); err != nil {
		return nil, drainPlan{}, fleetreport.ListError("NodeOperation", err)
	}
	snapshot, err := nodesnapshot.Read(ctx, c, c)
	if err != nil {
		return nil, drainPlan{}, err
	}
	planner := nodeplan.New(snapshot, time.Now())
	for _, op := range operations.Items {
		planner.Hold(op.Name, planner.NodesOf(&op)) // Exclude the nodes that are already being drained.
	}
	for _, op := range operations.Items {
		planner.Reserve(op.Spec, planner.NodesOf(&op)) // Reserve capacity for the pods that leave those nodes.
	}
	r := planner.Plan(spec)
	return c, drainPlan{r.Summary(math.MaxInt), r.NodeStatuses(), r.Problem.Reason, r.Problem.Message, spec}, nil
}

// operation returns a NodeOperation that lists the planned nodes by name, so that the controller cannot choose others.
func (p drainPlan) operation(namespace, name string, limits v1alpha1.MoveLimits) *v1alpha1.NodeOperation {
	op := &v1alpha1.NodeOperation{Namespace: namespace, Name: name, Spec: p.spec}
	if name == "" {
		op.GenerateName = "drain-"
	}
	op.Spec.Limits, op.Spec.Nodes.Names, op.Spec.Nodes.Count = limits, p.nodeNames(), 0
	return op
}

func (p drainPlan) nodeNames() (names []string) {
	for _, node := range p.Nodes {
		names = append(names, node.Name)
	}
	return names
}

func (p drainPlan) write(out *render.Text) {
	if len(p.Nodes) == 0 {
		return
	}
	var freed []string
	for _, name := range slices.Sorted(maps.Keys(p.Freed)) {
		quantity := p.Freed[name]
		freed = append(freed, name+" "+quantity.String())
	}
	out.Fields("", cli.Field("Nodes", strings.Join(p.nodeNames(), ", ")), cli.Field("Freed", strings.Join(freed, ", ")),
		cli.Field("Moves", fmt.Sprintf("%s (tenants and standalone etcds: %d)", render.Count(len(p.Pods), "pod"), p.Tenants)))
	if len(p.Pods) == 0 {
		return
	}
	table := &render.Table{Columns: []render.Column{
		{Name: "POD"}, {Name: "NODE"}, {Name: "STRATEGY"}, {Name: "DESTINATION"}, {Name: "BUDGET"}, cli.WideColumn("TENANT"),
		cli.BelowColumn("NOTE"),
	}}
	for _, m := range p.Pods {
		budget, destination := m.Budget, cmp.Or(m.Destination, "-")
		if m.BudgetRepair != "" {
			budget += " (" + strings.ToLower(m.BudgetRepair) + ")"
		}
		if m.BlockedBy != "" {
			destination, m.Message = "blocked", m.BlockedBy+": "+m.Message
		}
		table.Add(m.Namespace+"/"+m.Name, m.Node, string(m.Strategy), destination, budget, m.Tenant, m.Message)
	}
	out.Blank()
	out.Table("", table)
}
