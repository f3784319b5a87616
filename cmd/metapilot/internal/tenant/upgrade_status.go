package tenant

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
	"github.com/metapilot/metapilot/scaler/explain"
)

func upgradeStatusCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [TENANT]",
		Short: "List UpgradePolicies and pending upgrades, or show the upgrade of one tenant",
		Example: `  metapilot upgrade status -A
  metapilot upgrade status demo -n fleet`,
		Args: cobra.MaximumNArgs(1),
	}
	o.AddAllNamespacesFlag(cmd.Flags(), "List upgrades in all namespaces.")
	o.AddSelectorFlag(cmd.Flags(), "TenantClusters")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		if o.Selector != nil && len(args) > 0 {
			return cli.Result{}, cli.ErrSelectorWithName
		}
		c, namespace, err := o.Connect()
		if err != nil {
			return cli.Result{}, err
		}
		if len(args) == 0 {
			return fleetUpgrades(cmd.Context(), o, c, namespace)
		}
		if namespace == "" {
			return cli.Result{}, fmt.Errorf("cannot look up tenant %s in all namespaces; use --namespace", args[0])
		}
		tc, err := cli.GetTenant(cmd.Context(), c, client.ObjectKey{Namespace: namespace, Name: args[0]})
		if err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) { writeUpgrade(out, tc) }}, nil
	})
}

func fleetUpgrades(ctx context.Context, o *cli.Options, c client.Client, namespace string) (cli.Result, error) {
	tenants, err := cli.ListTenants(ctx, c, namespace)
	if err != nil {
		return cli.Result{}, err
	}
	tenants = slices.DeleteFunc(tenants, func(tc v1alpha1.TenantCluster) bool {
		return !o.Selects(tc.Labels) || !tc.Status.Upgrade.Pending()
	})
	var policies []v1alpha1.UpgradePolicy
	err = cli.Each(ctx, c, "UpgradePolicies", namespace, &v1alpha1.UpgradePolicyList{}, func(item *v1alpha1.UpgradePolicy) {
		policies = append(policies, *item.DeepCopy())
	})
	if err != nil {
		return cli.Result{}, err
	}
	data := map[string]any{"policies": cli.NewList(policies).Items, "tenants": cli.NewList(tenants).Items}
	return cli.Result{Data: data, Text: func(out *render.Text) {
		out.Table("", upgradePolicyTable(policies, namespace))
		out.Blank()
		out.Table("", pendingUpgradeTable(tenants, namespace))
	}}, nil
}

func upgradePolicyTable(policies []v1alpha1.UpgradePolicy, namespace string) *render.Table {
	table := &render.Table{
		Empty: "No UpgradePolicies found " + cli.InNamespace(namespace) + "; upgrades start at once.",
		Columns: []render.Column{
			{Name: "Policy"}, {Name: "Tenants"}, {Name: "Waiting"}, {Name: "Blocked"}, {Name: "Upgrading"}, {Name: "Failed"},
			cli.BelowColumn("Status"),
		},
	}
	for _, p := range policies {
		s, state := p.Status, explain.TenantNotReconciled
		if ready := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition); ready != nil {
			state = explain.FormatCondition(ready)
		}
		table.Add(p.Namespace+"/"+p.Name, fmt.Sprint(s.Tenants), fmt.Sprint(s.Waiting), fmt.Sprint(s.Blocked),
			fmt.Sprintf("%d/%d", s.Upgrading, p.Spec.MaxConcurrent), fmt.Sprint(s.Failed), state)
	}
	return table
}

func pendingUpgradeTable(tenants []v1alpha1.TenantCluster, namespace string) *render.Table {
	table := &render.Table{
		Empty: "No upgrades are pending " + cli.InNamespace(namespace) + ".",
		Columns: []render.Column{
			{Name: "Tenant"}, {Name: "Kubernetes"}, {Name: "Etcd"}, {Name: "Phase"}, {Name: "Age"}, cli.BelowColumn("Status"),
		},
	}
	for i := range tenants {
		tc, u := &tenants[i], tenants[i].Status.Upgrade
		table.Add(tc.Namespace+"/"+tc.Name, versionChange(u.From.Kubernetes, u.To.Kubernetes), versionChange(u.From.Etcd, u.To.Etcd),
			upgradePhase(tc), explain.FormatAge(u.PhaseStartedAt.Time, time.Now()), upgradeMessage(tc))
	}
	return table
}

func versionChange(from, to string) string {
	if from == to {
		return to
	}
	return from + " -> " + to
}

func upgradePhase(tc *v1alpha1.TenantCluster) string {
	if tc.Spec.Upgrade != nil && tc.Spec.Upgrade.Paused {
		return string(tc.Status.Upgrade.Phase) + " (paused)"
	}
	return string(tc.Status.Upgrade.Phase)
}

// upgradeMessage returns the upgrade's status message, with the Stalled condition added if that holds up the rollout.
func upgradeMessage(tc *v1alpha1.TenantCluster) string {
	u := tc.Status.Upgrade
	if stalled := explain.TrueCondition(tc.Status.Conditions, v1alpha1.StalledCondition); stalled != nil && u.Pending() && len(u.BlockedBy) == 0 {
		return u.Message + "; stalled: " + explain.FormatCondition(stalled)
	}
	return u.Message
}

func writeUpgrade(out *render.Text, tc *v1alpha1.TenantCluster) {
	u := tc.Status.Upgrade
	fields := []render.Field{cli.Field("Tenant", tc.Namespace+"/"+tc.Name), cli.Field("Version", tc.Status.Version)}
	if outdated := tc.Status.OutdatedTemplates; len(outdated) > 0 {
		fields = append(fields, cli.Field("Outdated pod templates", strings.Join(outdated, ", ")))
	}
	if u == nil {
		out.Fields("", append(fields, cli.Field("Upgrade", "none so far"))...)
		return
	}
	fields = append(fields, cli.Field("Kubernetes", versionChange(u.From.Kubernetes, u.To.Kubernetes)),
		cli.Field("Etcd", versionChange(u.From.Etcd, u.To.Etcd)),
		cli.Field("Phase", upgradePhase(tc)+" since "+explain.FormatTime(u.PhaseStartedAt.Time)))
	if len(u.BlockedBy) == 0 {
		fields = append(fields, cli.Field("Status", upgradeMessage(tc)))
	}
	if u.Backup != "" {
		fields = append(fields, cli.Field("Backup", u.Backup))
	}
	out.Fields("", fields...)
	writeChecks(out, u.BlockedBy, u.Skipped)
}
