package tenant

import (
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

// upgradeFieldManager is the field manager of the upgrade commands.
const upgradeFieldManager = client.FieldOwner("metapilot-upgrade")

// UpgradeCommand returns metapilot upgrade.
func UpgradeCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Check, follow, pause and resume upgrades of tenants",
		Long: `Check, follow, pause and resume upgrades of tenants.

To start an upgrade, raise spec.version or spec.etcd.version of the TenantCluster.`,
		Example: `  metapilot upgrade check demo --to v1.36.3 -n fleet
  metapilot upgrade status demo -n fleet`,
	}
	cmd.AddCommand(upgradeStatusCommand(o), upgradeCheckCommand(o),
		upgradePauseCommand(o, "pause", "Stop a tenant's upgrade after its current phase, or keep a policy from starting more", true),
		upgradePauseCommand(o, "resume", "Continue a paused upgrade or policy", false))
	return cmd
}

func upgradePauseCommand(o *cli.Options, verb, short string, paused bool) *cobra.Command {
	var policy bool
	cmd := &cobra.Command{
		Use:   verb + " NAME",
		Short: short,
		Long: short + `.

It edits spec.upgrade.paused of the TenantCluster, or spec.paused of the UpgradePolicy. If the
manifest in Git sets that field, change it there.`,
		Example: fmt.Sprintf("  metapilot upgrade %[1]s demo -n fleet\n  metapilot upgrade %[1]s production --policy -n fleet", verb),
		Args:    cli.ExactArgs("NAME"),
	}
	cmd.Flags().BoolVar(&policy, "policy", false, "NAME is an UpgradePolicy and not a tenant.")
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		var object client.Object = &v1alpha1.TenantCluster{}
		subject, patch := "upgrades of tenant", `{"spec":{"upgrade":{"paused":%s}}}`
		if policy {
			object, subject, patch = &v1alpha1.UpgradePolicy{}, "UpgradePolicy", `{"spec":{"paused":%s}}`
		}
		value, done := "null", "Resumed"
		if paused {
			value, done = "true", "Paused"
		}
		object.SetNamespace(key.Namespace)
		object.SetName(key.Name)
		err := c.Patch(cmd.Context(), object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, patch, value)), upgradeFieldManager)
		if err != nil {
			return cli.Result{}, fmt.Errorf("cannot %s %s %s %s: %w", verb, subject, key.Name, cli.InNamespace(key.Namespace), err)
		}
		return cli.Result{Data: cli.WithKind(object), Text: func(out *render.Text) { out.Linef("%s %s %s.", done, subject, key.Name) }}, nil
	})
}

// writeChecks lists failed checks, if there are any.
func writeChecks(out *render.Text, blocking, skipped []v1alpha1.UpgradeBlocker) {
	if len(blocking)+len(skipped) == 0 {
		return
	}
	table := render.Table{Columns: []render.Column{{Name: "Check"}, {Name: "Result"}, cli.WrappedColumn("Message")}}
	for _, b := range blocking {
		table.Add(string(b.Name), "Failed", b.Message)
	}
	for _, b := range skipped {
		table.Add(string(b.Name), "Skipped", b.Message)
	}
	out.Blank()
	out.Table("", &table)
}
