// Package tenant implements the commands that inspect and operate tenants, and the console.
package tenant

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/explain"
)

// StatusCommand returns metapilot status.
func StatusCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [TENANT]",
		Short: "List tenants with their readiness and usage, or show the pods of one",
		Long: `List tenants with their readiness and usage, or show the pods and conditions of one.

ETCD is the number of ready etcd members. REQUESTS and USAGE are CPU and memory, summed over the
control plane's pods. USAGE needs the metrics API. STATUS is the first line of metapilot explain.
JSON and YAML output has the TenantClusters.

Control planes that another operator runs are listed by their ClusterScalers, in a second table.`,
		Example: `  # List the tenants of all namespaces
  metapilot status -A

  # Show the pods of one tenant, with their nodes
  metapilot status demo -n fleet -o wide`,
		Args: cobra.MaximumNArgs(1),
	}
	o.AddAllNamespacesFlag(cmd.Flags(), "List tenants in all namespaces.")
	o.AddSelectorFlag(cmd.Flags(), "TenantClusters")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) { return runStatus(cmd, o, args) })
}

func runStatus(cmd *cobra.Command, o *cli.Options, args []string) (cli.Result, error) {
	if o.Selector != nil && len(args) > 0 {
		return cli.Result{}, cli.ErrSelectorWithName
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return cli.Result{}, err
	}
	tenants, err := cli.ListTenants(cmd.Context(), c, namespace)
	if err != nil {
		return cli.Result{}, err
	}
	if len(args) == 0 {
		tenants = slices.DeleteFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return !o.Selects(tc.Labels) })
		return tenantsResult(cmd.Context(), o, c, namespace, tenants)
	}
	i := slices.IndexFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return tc.Name == args[0] })
	if i < 0 {
		return workloadsResult(cmd.Context(), o, c, client.ObjectKey{Namespace: namespace, Name: args[0]})
	}
	tc := &tenants[i]
	pods, err := readPods(cmd.Context(), c, tc)
	headline := readHeadlineInputs(cmd.Context(), o, c, tc.Namespace, tenants[i:i+1]).tenantHeadline(tc)
	return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) { writeTenant(out, tc, headline, pods) }}, err
}

func tenantsResult(
	ctx context.Context, o *cli.Options, c client.Client, namespace string, tenants []v1alpha1.TenantCluster,
) (cli.Result, error) {
	headlines := readHeadlineInputs(ctx, o, c, namespace, tenants)
	table := render.Table{
		Empty: "No tenants found " + cli.InNamespace(namespace) + ".",
		Columns: []render.Column{
			{Name: "Tenant"}, {Name: "Version"}, {Name: "Ready"}, {Name: "Etcd"}, {Name: "Requests"}, {Name: "Usage"},
			{Name: "Age"}, cli.BelowColumn("Status"),
		},
	}
	for i := range tenants {
		tc := &tenants[i]
		pods, err := readPods(ctx, c, tc)
		if err != nil {
			return cli.Result{}, err
		}
		var requests, usage resources
		for _, p := range pods {
			requests.add(p.requests)
			usage.add(p.usage)
		}
		ready := metav1.ConditionUnknown
		if condition := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.ReadyCondition); condition != nil {
			ready = condition.Status
		}
		table.Add(tc.Namespace+"/"+tc.Name, tc.Status.Version, string(ready), tc.Status.Etcd.ReadyMembers,
			requests.formatRequests(), usage.String(), explain.FormatAge(tc.CreationTimestamp.Time, time.Now()), statusLine(headlines.tenantHeadline(tc)))
	}
	workloads := headlines.workloadsTable(o)
	return cli.Result{Data: cli.NewList(tenants), Text: func(out *render.Text) { writeTables(out, &table, workloads) }}, nil
}

func writeTenant(out *render.Text, tc *v1alpha1.TenantCluster, headline *explain.Headline, pods []podSummary) {
	now := time.Now()
	out.Fields("", cli.Field("Tenant", tc.Namespace+"/"+tc.Name), cli.Field("Version", tc.Status.Version),
		cli.Field("Pod namespace", tc.Status.Namespace), cli.Field("Migrated to", strings.Join(tc.MigrationTargets(), ", ")),
		cli.Field("Status", headline.Summary), cli.Field("Reason", headline.Reason),
		cli.Field("Remedy", headline.Remedy))
	podTable := render.Table{Empty: "No pods found.", Columns: []render.Column{
		{Name: "Pod"}, {Name: "Ready"}, {Name: "Restarts"}, {Name: "Requests"}, {Name: "Mem limit"}, {Name: "Usage"},
		{Name: "Age"}, cli.WideColumn("Node"),
	}}
	for _, p := range pods {
		podTable.Add(p.name, strconv.FormatBool(p.ready), fmt.Sprint(p.restarts), p.requests.formatRequests(), p.formatMemoryLimit(),
			p.usage.String(), explain.FormatAge(p.created, now), p.node)
	}
	conditionTable := render.Table{Empty: "No conditions: " + explain.NotReconciledMessage(tc, now), Columns: []render.Column{
		{Name: "Condition"}, {Name: "Status"}, {Name: "Age"}, {Name: "Reason"}, cli.WrappedColumn("Message"),
	}}
	for _, cond := range tc.Status.Conditions {
		conditionTable.Add(cond.Type, string(cond.Status), explain.FormatAge(cond.LastTransitionTime.Time, now), cond.Reason, cond.Message)
	}
	for _, table := range []*render.Table{&podTable, &conditionTable} {
		out.Blank()
		out.Table("", table)
	}
}

// headlineInputs holds the objects needed to compute a headline: the one-line status that metapilot explain shows.
type headlineInputs struct {
	scalers   map[client.ObjectKey]*v1alpha1.ClusterScaler  // by tenant
	rules     map[client.ObjectKey][]v1alpha1.ScalingRecord // records of API gateway rules, by ClusterScaler
	downtime  map[string]time.Duration                      // of the cluster-scaler, by shard
	workloads []*v1alpha1.ClusterScaler                     // those without a TenantCluster
	// readErr is set if these objects could not all be read, so that a headline may be incomplete.
	readErr error
}

func readHeadlineInputs(ctx context.Context, o *cli.Options, c client.Client, namespace string, tenants []v1alpha1.TenantCluster) *headlineInputs {
	inputs := &headlineInputs{scalers: map[client.ObjectKey]*v1alpha1.ClusterScaler{}, rules: map[client.ObjectKey][]v1alpha1.ScalingRecord{}}
	inputs.downtime = map[string]time.Duration{}
	for i := range tenants {
		shard := shardlease.ShardOf(&tenants[i])
		if _, known := inputs.downtime[shard]; !known {
			inputs.downtime[shard], _ = shardlease.ScalerDowntime(ctx, c, o.SystemNamespace, shard) // RBAC may deny it.
		}
	}
	inputs.readErr = cli.Each(ctx, c, "ClusterScalers", namespace, &v1alpha1.ClusterScalerList{}, func(cs *v1alpha1.ClusterScaler) {
		if len(cs.Spec.Workloads) > 0 {
			inputs.workloads = append(inputs.workloads, cs.DeepCopy())
		}
		key := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
		if other := inputs.scalers[key]; other == nil || explain.TakesPrecedence(cs, other) {
			inputs.scalers[key] = cs.DeepCopy()
		}
	})
	if shard := shardlease.ShardOf(nil); len(inputs.workloads) > 0 {
		inputs.downtime[shard], _ = shardlease.ScalerDowntime(ctx, c, o.SystemNamespace, shard)
	}
	if inputs.readErr == nil && slices.ContainsFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return tc.Spec.APIGateway != nil }) {
		inputs.readErr = inputs.readRules(ctx, c, namespace)
	}
	return inputs
}

// readRules reads the ScalingRecords of API gateway rules, which are the only records that a headline depends on.
func (inputs *headlineInputs) readRules(ctx context.Context, c client.Client, namespace string) error {
	return cli.Each(ctx, c, "ScalingRecords", namespace, &v1alpha1.ScalingRecordList{}, func(r *v1alpha1.ScalingRecord) {
		if r.Spec.Rule != nil {
			key := client.ObjectKey{Namespace: r.Namespace, Name: r.Spec.Scaler}
			inputs.rules[key] = append(inputs.rules[key], *r.DeepCopy())
		}
	})
}

func (inputs *headlineInputs) tenantHeadline(tc *v1alpha1.TenantCluster) *explain.Headline {
	e := &explain.Explanation{Tenant: tc, Scaler: inputs.scalers[client.ObjectKeyFromObject(tc)], Now: time.Now()}
	e.Downtime = inputs.downtime[shardlease.ShardOf(tc)]
	if e.Scaler != nil {
		e.Records = inputs.rules[client.ObjectKeyFromObject(e.Scaler)]
		slices.SortFunc(e.Records, func(a, b v1alpha1.ScalingRecord) int { return b.Spec.DecidedAt.Compare(a.Spec.DecidedAt.Time) })
	}
	h := e.Headline()
	if inputs.readErr != nil && h.Severity <= explain.Info {
		return &explain.Headline{Severity: explain.Info, Summary: "Unknown: the tenant's autoscaling", Reason: inputs.readErr.Error()}
	}
	return h
}

// statusLine is empty for a healthy tenant.
func statusLine(h *explain.Headline) string {
	if h.Severity == explain.Healthy {
		return ""
	}
	return strings.TrimSuffix(h.Summary+": "+h.Reason, ": ")
}
