package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

func statusCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [TENANT]",
		Short: "List tenants with their readiness and usage, or show the pods of one",
		Long: `List tenants with their readiness and usage, or show the pods and conditions of one.

ETCD is the number of ready etcd members. REQUESTS and USAGE are CPU and memory, summed over the
control plane's pods. USAGE needs the metrics API. STATUS is the first line of metapilot explain.
JSON and YAML output has the TenantClusters.`,
		Example: `  # List the tenants of all namespaces
  metapilot status -A

  # Show the pods of one tenant, with their nodes
  metapilot status demo -n fleet -o wide`,
		Args: cobra.MaximumNArgs(1),
	}
	o.addAllNamespacesFlag(cmd.Flags(), "List tenants in all namespaces.")
	o.addSelectorFlag(cmd.Flags(), "TenantClusters")
	return runWithOutput(cmd, o.status)
}

func (o *options) status(cmd *cobra.Command, args []string) (result, error) {
	if o.selector != nil && len(args) > 0 {
		return result{}, errSelectorWithName
	}
	c, namespace, err := o.connect()
	if err != nil {
		return result{}, err
	}
	tenants, err := listTenants(cmd.Context(), c, namespace)
	if err != nil {
		return result{}, err
	}
	if len(args) == 0 {
		tenants = slices.DeleteFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return !o.selects(tc.Labels) })
		return o.tenantsResult(cmd.Context(), c, namespace, tenants)
	}
	i := slices.IndexFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return tc.Name == args[0] })
	if i < 0 {
		return result{}, tenantNotFound(namespace, args[0])
	}
	tc := &tenants[i]
	pods, err := readPods(cmd.Context(), c, tc)
	verdict := o.readVerdicts(cmd.Context(), c, tc.Namespace, tenants[i:i+1]).of(tc)
	return result{data: withKind(tc), text: func(out *render.Text) { writeTenant(out, tc, verdict, pods) }}, err
}

func tenantNotFound(namespace, name string) error {
	return fmt.Errorf("tenant %s not found %s; list tenants with metapilot status -A", name, inNamespace(namespace))
}

func listTenants(ctx context.Context, c client.Client, namespace string) (tenants []v1alpha1.TenantCluster, err error) {
	var list v1alpha1.TenantClusterList
	err = eachPage(ctx, c, "TenantClusters", namespace, &list, func() { tenants = append(tenants, list.DeepCopy().Items...) })
	return tenants, err
}

func (o *options) tenantsResult(
	ctx context.Context, c client.Client, namespace string, tenants []v1alpha1.TenantCluster,
) (result, error) {
	verdicts := o.readVerdicts(ctx, c, namespace, tenants)
	table := render.Table{
		Empty: "No tenants found " + inNamespace(namespace) + ".",
		Columns: []render.Column{
			column("Tenant"), column("Version"), column("Ready"), column("Etcd"), column("Requests"), column("Usage"),
			column("Age"), belowColumn("Status"),
		},
	}
	for i := range tenants {
		tc := &tenants[i]
		pods, err := readPods(ctx, c, tc)
		if err != nil {
			return result{}, err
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
			requests.String(), usage.String(), formatAge(tc.CreationTimestamp.Time, time.Now()), verdicts.line(tc))
	}
	return result{data: newList(tenants), text: func(out *render.Text) { out.Table("", &table) }}, nil
}

func writeTenant(out *render.Text, tc *v1alpha1.TenantCluster, verdict *explain.Headline, pods []podSummary) {
	now := time.Now()
	out.Fields("", field("Tenant", tc.Namespace+"/"+tc.Name), field("Version", tc.Status.Version),
		field("Pod namespace", tc.Status.Namespace), field("Status", verdict.Summary), field("Reason", verdict.Reason),
		field("Remedy", verdict.Remedy))
	podTable := render.Table{Empty: "No pods found.", Columns: []render.Column{
		column("Pod"), column("Ready"), column("Restarts"), column("Requests"), column("Mem limit"), column("Usage"),
		column("Age"), wideColumn("Node"),
	}}
	for _, p := range pods {
		podTable.Add(p.name, strconv.FormatBool(p.ready), fmt.Sprint(p.restarts), p.requests.String(), p.memoryLimit.String(),
			p.usage.String(), formatAge(p.created, now), p.node)
	}
	conditionTable := render.Table{Empty: "No conditions: " + tenantNotReconciled, Columns: []render.Column{
		column("Condition"), column("Status"), column("Age"), column("Reason"), wrappedColumn("Message"),
	}}
	for _, cond := range tc.Status.Conditions {
		conditionTable.Add(cond.Type, string(cond.Status), formatAge(cond.LastTransitionTime.Time, now), cond.Reason, cond.Message)
	}
	for _, table := range []*render.Table{&podTable, &conditionTable} {
		out.Blank()
		out.Table("", table)
	}
}
