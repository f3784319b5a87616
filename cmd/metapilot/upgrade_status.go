package main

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
	"github.com/metapilot/metapilot/internal/render"
)

func upgradeStatusCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [TENANT]",
		Short: "List UpgradePolicies and pending upgrades, or show the upgrade of one tenant",
		Example: `  metapilot upgrade status -A
  metapilot upgrade status demo -n fleet`,
		Args: cobra.MaximumNArgs(1),
	}
	o.addAllNamespacesFlag(cmd.Flags(), "List upgrades in all namespaces.")
	o.addSelectorFlag(cmd.Flags(), "TenantClusters")
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		if o.selector != nil && len(args) > 0 {
			return result{}, errSelectorWithName
		}
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		if len(args) == 0 {
			return o.fleetUpgrades(cmd.Context(), c, namespace)
		}
		if namespace == "" {
			return result{}, fmt.Errorf("cannot look up tenant %s in all namespaces; use --namespace", args[0])
		}
		tc, err := getTenantForUpgrade(cmd.Context(), c, namespace, args[0])
		if err != nil {
			return result{}, err
		}
		return result{data: withKind(tc), text: func(out *render.Text) { writeUpgrade(out, tc) }}, nil
	})
}

func (o *options) fleetUpgrades(ctx context.Context, c client.Client, namespace string) (result, error) {
	tenants, err := listTenants(ctx, c, namespace)
	if err != nil {
		return result{}, err
	}
	tenants = slices.DeleteFunc(tenants, func(tc v1alpha1.TenantCluster) bool {
		return !o.selects(tc.Labels) || !tc.Status.Upgrade.Pending()
	})
	var policies []v1alpha1.UpgradePolicy
	var page v1alpha1.UpgradePolicyList
	err = eachPage(ctx, c, "UpgradePolicies", namespace, &page, func() { policies = append(policies, page.DeepCopy().Items...) })
	if err != nil {
		return result{}, err
	}
	data := map[string]any{"policies": newList(policies).Items, "tenants": newList(tenants).Items}
	return result{data: data, text: func(out *render.Text) {
		out.Table("", upgradePolicyTable(policies, namespace))
		out.Blank()
		out.Table("", pendingUpgradeTable(tenants, namespace))
	}}, nil
}

func upgradePolicyTable(policies []v1alpha1.UpgradePolicy, namespace string) *render.Table {
	table := &render.Table{
		Empty: "No UpgradePolicies found " + inNamespace(namespace) + "; upgrades start at once.",
		Columns: []render.Column{
			column("Policy"), column("Tenants"), column("Waiting"), column("Blocked"), column("Upgrading"), column("Failed"),
			belowColumn("Status"),
		},
	}
	for _, p := range policies {
		s, state := p.Status, tenantNotReconciled
		if ready := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition); ready != nil {
			state = formatCondition(ready)
		}
		table.Add(p.Namespace+"/"+p.Name, fmt.Sprint(s.Tenants), fmt.Sprint(s.Waiting), fmt.Sprint(s.Blocked),
			fmt.Sprintf("%d/%d", s.Upgrading, p.Spec.MaxConcurrent), fmt.Sprint(s.Failed), state)
	}
	return table
}

func pendingUpgradeTable(tenants []v1alpha1.TenantCluster, namespace string) *render.Table {
	table := &render.Table{
		Empty: "No upgrades are pending " + inNamespace(namespace) + ".",
		Columns: []render.Column{
			column("Tenant"), column("Kubernetes"), column("Etcd"), column("Phase"), column("Age"), belowColumn("Status"),
		},
	}
	for i := range tenants {
		tc, u := &tenants[i], tenants[i].Status.Upgrade
		table.Add(tc.Namespace+"/"+tc.Name, versionChange(u.From.Kubernetes, u.To.Kubernetes), versionChange(u.From.Etcd, u.To.Etcd),
			upgradePhase(tc), formatAge(u.PhaseStartedAt.Time, time.Now()), upgradeMessage(tc))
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

// upgradeMessage adds why a rollout does not get on.
func upgradeMessage(tc *v1alpha1.TenantCluster) string {
	u := tc.Status.Upgrade
	if stalled := trueCondition(tc.Status.Conditions, v1alpha1.StalledCondition); stalled != nil && u.Pending() && len(u.BlockedBy) == 0 {
		return u.Message + "; stalled: " + formatCondition(stalled)
	}
	return u.Message
}

func writeUpgrade(out *render.Text, tc *v1alpha1.TenantCluster) {
	u := tc.Status.Upgrade
	fields := []render.Field{field("Tenant", tc.Namespace+"/"+tc.Name), field("Version", tc.Status.Version)}
	if outdated := tc.Status.OutdatedTemplates; len(outdated) > 0 {
		fields = append(fields, field("Outdated pod templates", strings.Join(outdated, ", ")))
	}
	if u == nil {
		out.Fields("", append(fields, field("Upgrade", "none so far"))...)
		return
	}
	fields = append(fields, field("Kubernetes", versionChange(u.From.Kubernetes, u.To.Kubernetes)),
		field("Etcd", versionChange(u.From.Etcd, u.To.Etcd)),
		field("Phase", upgradePhase(tc)+" since "+formatTime(u.PhaseStartedAt.Time)))
	if len(u.BlockedBy) == 0 {
		fields = append(fields, field("Status", upgradeMessage(tc)))
	}
	if u.Backup != "" {
		fields = append(fields, field("Backup", u.Backup))
	}
	out.Fields("", fields...)
	writeChecks(out, u.BlockedBy, u.Skipped)
}
