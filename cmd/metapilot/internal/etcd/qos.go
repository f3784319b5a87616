package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/format/render"
)

func qosCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "qos",
		Short: "Limit requests to an etcd cluster",
		Long: `Limit requests to an etcd cluster.

A class is a limit, and a rule assigns requests to a class. Both are stored in spec.gateway of the
EtcdCluster and take effect within seconds. Each gateway replica enforces the limits by itself.`,
		Example: `  metapilot etcd qos preset add demo Events --enable-gateway -n fleet
  metapilot etcd qos rule list demo -n fleet`,
	}
	group := func(name, short string, commands ...*cobra.Command) {
		g := &cobra.Command{Use: name, Short: short, Example: "  metapilot etcd qos " + name + " list demo -n fleet"}
		g.AddCommand(commands...)
		cmd.AddCommand(g)
	}
	group("class", "Add, list and delete limits", addQoSClassCommand(o),
		listQoSCommand(o, "class", "classes", listQoSClasses), deleteQoSCommand(o, "class", "slow", deleteQoSClass))
	group("rule", "Add, list and delete the rules that assign requests to classes", addQoSRuleCommand(o),
		listQoSCommand(o, "rule", "rules", listQoSRules), deleteQoSCommand(o, "rule", "pod-scans", deleteQoSRule))
	group("preset", "Add, list and delete built-in sets of classes and rules", addQoSPresetCommand(o),
		listQoSCommand(o, "preset", "presets", listQoSPresets), deleteQoSCommand(o, "preset", "Events", deleteQoSPreset))
	return cmd
}

// editQoS applies edit to the gateway's QoS settings in an EtcdCluster, and writes them if the result is valid.
func editQoS(cmd *cobra.Command, o *cli.Options, cluster string, enable bool, edit func(*v1alpha1.EtcdQoS) error) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		c, before, err := connectCluster(cmd, o, cluster)
		if err != nil {
			return err
		}
		if before.Spec.Gateway == nil && !enable {
			return fmt.Errorf("EtcdCluster %s has no gateway; to start one, add a class or a preset with "+
				"--enable-gateway, which restarts a tenant's API servers one at a time", cluster)
		}
		after := before.DeepCopy()
		after.Spec.Gateway = cmp.Or(after.Spec.Gateway, &v1alpha1.EtcdGateway{})
		if err := edit(&after.Spec.Gateway.EtcdQoS); err != nil {
			return err
		}
		if err := etcdgatewayapi.ValidateQoS(after.Spec.Gateway.EtcdQoS); err != nil {
			return fmt.Errorf("nothing was changed, because the rules would be invalid: %w", err)
		}
		return c.Patch(cmd.Context(), after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
}

// runQoSEdit completes a command with the arguments CLUSTER NAME, so that it calls edit and prints a confirmation.
func runQoSEdit(o *cli.Options, cmd *cobra.Command, kind string, edit func(*v1alpha1.EtcdQoS, string) error) *cobra.Command {
	enable, confirmation := false, "Deleted %s %s from"
	if cmd.Name() == "add" {
		confirmation = "Set %s %s of"
		cmd.Flags().BoolVar(&enable, "enable-gateway", false,
			"Start a gateway if the cluster has none. A tenant's API servers are then restarted one at a time.")
	}
	cmd.Args = cobra.ExactArgs(2)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := editQoS(cmd, o, args[0], enable, func(q *v1alpha1.EtcdQoS) error { return edit(q, args[1]) })
		if err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), confirmation+" EtcdCluster %s.\n", kind, args[1], args[0])
		}
		return err
	}
	return cmd
}

func addQoSPresetCommand(o *cli.Options) *cobra.Command {
	return runQoSEdit(o, &cobra.Command{
		Use: "add CLUSTER NAME", Short: "Add a preset",
		Example: "  metapilot etcd qos preset add demo Events -n fleet",
	}, "preset", func(q *v1alpha1.EtcdQoS, name string) error {
		if preset := qosPreset(name); !slices.Contains(q.Presets, preset) {
			q.Presets = append(q.Presets, preset)
		}
		return nil
	})
}

func qosPreset(name string) v1alpha1.EtcdQoSPreset {
	if strings.EqualFold(name, string(v1alpha1.EtcdQoSPresetEvents)) {
		return v1alpha1.EtcdQoSPresetEvents
	}
	return v1alpha1.EtcdQoSPreset(name)
}

func deleteQoSCommand(o *cli.Options, kind, example string, edit func(*v1alpha1.EtcdQoS, string) error) *cobra.Command {
	return runQoSEdit(o, &cobra.Command{
		Use: "delete CLUSTER NAME", Short: "Delete a " + kind,
		Example: "  metapilot etcd qos " + kind + " delete demo " + example + " -n fleet",
	}, kind, edit)
}

func deleteQoSPreset(q *v1alpha1.EtcdQoS, name string) error {
	i := slices.Index(q.Presets, qosPreset(name))
	if i < 0 {
		return fmt.Errorf("the cluster has no preset %q", name)
	}
	q.Presets = slices.Delete(q.Presets, i, i+1)
	return nil
}

func deleteQoSClass(q *v1alpha1.EtcdQoS, name string) error {
	if !etcdgatewayapi.HasClass(*q, name) {
		return errNotListed("class", name, etcdgatewayapi.HasClass(etcdgatewayapi.Expand(*q), name))
	}
	q.Classes = slices.DeleteFunc(q.Classes, func(c v1alpha1.EtcdQoSClass) bool { return c.Name == name })
	all := etcdgatewayapi.Expand(*q)
	for _, rule := range all.Rules {
		if rule.Class == name && !etcdgatewayapi.HasClass(all, name) {
			return fmt.Errorf("class %s is used by rule %s; delete the rule first", name, rule.Name)
		}
	}
	return nil
}

func deleteQoSRule(q *v1alpha1.EtcdQoS, name string) error {
	if !etcdgatewayapi.HasRule(*q, name) {
		return errNotListed("rule", name, etcdgatewayapi.HasRule(etcdgatewayapi.Expand(*q), name))
	}
	q.Rules = slices.DeleteFunc(q.Rules, func(r v1alpha1.EtcdQoSRule) bool { return r.Name == name })
	return nil
}

func errNotListed(kind, name string, inPreset bool) error {
	if inPreset {
		return errors.New(kind + " " + name + " belongs to a preset; delete the preset, or add a " + kind +
			" of the same name to replace it")
	}
	return fmt.Errorf("the cluster has no %s %q", kind, name)
}

// qosLister returns the items to list, and their table.
type qosLister func(q v1alpha1.EtcdQoS) (any, *render.Table)

func listQoSCommand(o *cli.Options, kind, plural string, list qosLister) *cobra.Command {
	return cli.RunWithOutput(&cobra.Command{
		Use: "list CLUSTER", Short: "List the " + plural + " of a cluster", Args: cobra.ExactArgs(1),
		Example: "  metapilot etcd qos " + kind + " list demo -n fleet",
	}, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		_, ec, err := connectCluster(cmd, o, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		data, table := list(cmp.Or(ec.Spec.Gateway, &v1alpha1.EtcdGateway{}).EtcdQoS)
		table.Empty = "EtcdCluster " + ec.Name + " has no " + plural + "."
		return cli.Result{Data: data, Text: func(out *render.Text) {
			out.Table("", table)
			out.Blank()
			out.Fields("", render.Field{Name: "Gateway", Value: describeGateway(ec)})
		}}, nil
	})
}

func describeGateway(ec *v1alpha1.EtcdCluster) string {
	s := ec.Status.Gateway
	switch {
	case s == nil && ec.Spec.Gateway == nil:
		return "none"
	case s == nil || s.ObservedGeneration != ec.Generation:
		return "the master-operator has not applied the latest change yet"
	}
	applied := slices.DeleteFunc(slices.Clone(s.Replicas), func(r v1alpha1.EtcdGatewayReplica) bool { return !r.Applied })
	return strings.TrimSuffix(fmt.Sprintf("%s, applied by %d of %d replicas; %s",
		s.Phase, len(applied), len(s.Replicas), s.Message), "; ")
}

func listQoSPresets(q v1alpha1.EtcdQoS) (any, *render.Table) {
	table := &render.Table{Columns: []render.Column{{Name: "Preset"}, {Name: "Enabled"}, {Name: "Rules"}}}
	preset, _ := etcdgatewayapi.Preset(v1alpha1.EtcdQoSPresetEvents)
	var rules []string
	for _, rule := range preset.Rules {
		rules = append(rules, rule.Name)
	}
	table.Add(string(v1alpha1.EtcdQoSPresetEvents), strconv.FormatBool(slices.Contains(q.Presets, v1alpha1.EtcdQoSPresetEvents)),
		strings.Join(rules, ","))
	return cli.NewList(q.Presets), table
}
