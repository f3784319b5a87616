package tenant

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/plan"
)

// workloadsHeadline returns the one-line status of a ClusterScaler for plain workloads, which has no TenantCluster.
func (inputs *headlineInputs) workloadsHeadline(cs *v1alpha1.ClusterScaler) *explain.Headline {
	return (&explain.Explanation{Scaler: cs, Now: time.Now(), Downtime: inputs.downtime[shardlease.ShardOf(nil)]}).Headline()
}

// workloadsTable lists the ClusterScalers that have no TenantCluster.
func (inputs *headlineInputs) workloadsTable(o *cli.Options) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Control plane"}, {Name: "Up"}, {Name: "Down"}, {Name: "Components"}, {Name: "Requests"}, {Name: "Age"},
		cli.BelowColumn("Status"),
	}}
	for _, cs := range inputs.workloads {
		if !o.Selects(cs.Labels) {
			continue
		}
		var requests resources
		for i := range cs.Status.Components {
			c := &cs.Status.Components[i]
			perPod, pods := plan.SizeOf(c.Size).Requests, int64(c.Replicas)
			requests.add(resources{millicores: pods * perPod.CPU, bytes: pods * perPod.Memory, known: true})
		}
		table.Add(cs.Namespace+"/"+cs.Name, string(cs.Status.Mode.Up), string(cs.Status.Mode.Down), fmt.Sprint(len(cs.Status.Components)),
			requests.formatRequests(), explain.FormatAge(cs.CreationTimestamp.Time, time.Now()), statusLine(inputs.workloadsHeadline(cs)))
	}
	return table
}

// writeTables prints the tables that have rows. If both are empty, it prints the tenant table's empty message.
func writeTables(out *render.Text, tenants, workloads *render.Table) {
	switch {
	case len(workloads.Rows) == 0:
		out.Table("", tenants)
		return
	case len(tenants.Rows) > 0:
		out.Table("", tenants)
		out.Blank()
	}
	out.Table("", workloads)
}

// workloadsResult shows the components of one ClusterScaler that has no TenantCluster.
func workloadsResult(ctx context.Context, o *cli.Options, c client.Client, key client.ObjectKey) (cli.Result, error) {
	inputs := readHeadlineInputs(ctx, o, c, key.Namespace, nil)
	i := slices.IndexFunc(inputs.workloads, func(cs *v1alpha1.ClusterScaler) bool { return cs.Name == key.Name })
	if i < 0 {
		return cli.Result{}, cli.TenantNotFound(key.Namespace, key.Name)
	}
	cs, headline := inputs.workloads[i], inputs.workloadsHeadline(inputs.workloads[i])
	table := render.Table{Empty: "No components found.", Columns: []render.Column{
		{Name: "Component"}, {Name: "Workload"}, {Name: "Pods"}, cli.WrappedColumn("Size"),
	}}
	for i := range cs.Status.Components {
		component := &cs.Status.Components[i]
		ref := cs.Spec.WorkloadComponent(component.Name)
		table.Add(component.Name, ref.Kind+"/"+ref.Workload, fmt.Sprint(component.Replicas), explain.FormatSize(component.Size))
	}
	return cli.Result{Data: cli.WithKind(cs), Text: func(out *render.Text) {
		out.Fields("", cli.Field("Control plane", cs.Namespace+"/"+cs.Name), cli.Field("Status", headline.Summary),
			cli.Field("Reason", headline.Reason), cli.Field("Remedy", headline.Remedy))
		out.Blank()
		out.Table("", &table)
	}}, nil
}
