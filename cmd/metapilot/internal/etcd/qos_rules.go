package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/format/render"
)

func addQoSClassCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add CLUSTER NAME", Short: "Add a class, or replace the one of that name",
		Example: "  metapilot etcd qos class add demo slow --qps 2 --max-in-flight 1 -n fleet",
	}
	class, f := v1alpha1.EtcdQoSClass{MaxWait: &metav1.Duration{}}, cmd.Flags()
	f.Int32Var(&class.QPS, "qps", 0, "Requests per second, for each gateway replica.")
	f.Int32Var(&class.Burst, "burst", 0, "Size of the token bucket. Defaults to --qps.")
	f.Int32Var(&class.MaxInFlight, "max-in-flight", 0, "Concurrent requests, for each gateway replica.")
	f.DurationVar(&class.MaxWait.Duration, "max-wait", etcdgatewayapi.DefaultMaxWait,
		"How long a request over the limit is queued before it is rejected.")
	f.BoolVar(&class.ObserveOnly, "observe-only", false, "Only count what would be queued or rejected.")
	return runQoSEdit(o, cmd, "class", func(q *v1alpha1.EtcdQoS, name string) error {
		class.Name = name
		q.Classes = append(slices.DeleteFunc(q.Classes, func(c v1alpha1.EtcdQoSClass) bool { return c.Name == name }), class)
		return nil
	})
}

func addQoSRuleCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add CLUSTER NAME", Short: "Add a rule, or replace the one of that name",
		Example: `  metapilot etcd qos rule add demo pod-scans --class slow --prefix /registry/pods/ \
    --operation Range --keys-scanned-above 5000 -n fleet`,
	}
	var rule v1alpha1.EtcdQoSRule
	f := cmd.Flags()
	f.StringVar(&rule.Class, "class", "", "Class of the matching requests. Required.")
	f.Int32Var(&rule.Priority, "priority", 0, "From 0 to 100. The matching rule with the highest priority applies.")
	f.StringArrayVar(&rule.Prefixes, "prefix", nil, "Key prefix. Can be repeated. Defaults to all keys.")
	operations := f.StringSlice("operation", nil,
		"Range, Put, DeleteRange, Txn, Watch, LeaseGrant or Authenticate. Defaults to the first four.")
	f.Int64Var(&rule.KeysScannedAbove, "keys-scanned-above", 0, "Match only ranges that hold more keys than this.")
	size := f.String("response-size-above", "", "Match only requests with a larger response than this, such as 10Mi.")
	f.Int32Var(&rule.QuotaUsedAbovePercent, "quota-used-above-percent", 0, "Match only while more of etcd's quota is in use.")
	return runQoSEdit(o, cmd, "rule", func(q *v1alpha1.EtcdQoS, name string) error {
		rule.Name, rule.Operations = name, qosOperations(*operations)
		if rule.Class == "" {
			return errors.New("a rule needs a class; set --class")
		}
		if *size != "" {
			quantity, err := resource.ParseQuantity(*size)
			if err != nil {
				return fmt.Errorf("--response-size-above %q is not a size such as 10Mi", *size)
			}
			rule.ResponseSizeAbove = &quantity
		}
		q.Rules = append(slices.DeleteFunc(q.Rules, func(r v1alpha1.EtcdQoSRule) bool { return r.Name == name }), rule)
		return nil
	})
}

// qosOperations converts names to operations, ignoring case. Unknown names are kept, so that validation rejects them.
func qosOperations(names []string) (operations []v1alpha1.EtcdOperation) {
	for _, name := range names {
		op := v1alpha1.EtcdOperation(name)
		for _, known := range etcdgatewayapi.Operations {
			if strings.EqualFold(name, string(known)) {
				op = known
			}
		}
		operations = append(operations, op)
	}
	return operations
}

// formatNonZero formats a value, or returns "" for the zero value.
func formatNonZero[T comparable](format string, value T) string {
	if value == *new(T) {
		return ""
	}
	return fmt.Sprintf(format, value)
}

func qosSource(listed bool) string {
	if listed {
		return "spec"
	}
	return "preset"
}

func listQoSClasses(q v1alpha1.EtcdQoS) (any, *render.Table) {
	table := &render.Table{Columns: []render.Column{
		{Name: "Class"}, {Name: "QPS"}, {Name: "Burst"}, {Name: "Max in flight"}, {Name: "Max wait"}, {Name: "Mode"},
		{Name: "Source"},
	}}
	classes := etcdgatewayapi.Expand(q).Classes
	for _, c := range classes {
		mode, wait := "enforce", cmp.Or(c.MaxWait, &metav1.Duration{Duration: etcdgatewayapi.DefaultMaxWait})
		if q.ObserveOnly || c.ObserveOnly {
			mode = "observe"
		}
		table.Add(c.Name, formatNonZero("%d", c.QPS), formatNonZero("%d", cmp.Or(c.Burst, c.QPS)), formatNonZero("%d", c.MaxInFlight),
			wait.Duration.String(), mode, qosSource(etcdgatewayapi.HasClass(q, c.Name)))
	}
	return cli.NewList(classes), table
}

func listQoSRules(q v1alpha1.EtcdQoS) (any, *render.Table) {
	table := &render.Table{Columns: []render.Column{
		{Name: "Rule"}, {Name: "Priority"}, {Name: "Class"}, {Name: "Prefixes"}, {Name: "Operations"}, {Name: "Conditions"},
		{Name: "Source"},
	}}
	rules := etcdgatewayapi.Expand(q).Rules
	for _, r := range rules {
		conditions := formatNonZero("keys>%d ", r.KeysScannedAbove) + formatNonZero("response>%s ", r.ResponseSizeAbove) +
			formatNonZero("quota>%d%%", r.QuotaUsedAbovePercent)
		operations := strings.ReplaceAll(strings.Trim(fmt.Sprint(r.Operations), "[]"), " ", ",")
		table.Add(r.Name, fmt.Sprint(r.Priority), r.Class, strings.Join(r.Prefixes, ","), operations,
			strings.TrimSpace(conditions), qosSource(etcdgatewayapi.HasRule(q, r.Name)))
	}
	return cli.NewList(rules), table
}
