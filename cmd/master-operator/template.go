package main

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"
)

// namespaceTemplate holds the labels and the ResourceQuota limits that are applied to every tenant's namespace.
type namespaceTemplate struct {
	labels map[string]string
	quota  corev1.ResourceList

	labelFlags, quotaFlags []string
}

func (t *namespaceTemplate) register(f *pflag.FlagSet) {
	f.StringArrayVar(&t.labelFlags, "tenant-namespace-label", nil,
		"Label of every tenant's namespace, as <key>=<value>. Metapilot's own labels take precedence. May be repeated.")
	f.StringArrayVar(&t.quotaFlags, "tenant-namespace-quota", nil,
		"Limit in the ResourceQuota of every tenant's namespace, such as requests.memory=64Gi. May be repeated.")
}

func (t *namespaceTemplate) parse() error {
	t.labels, t.quota = map[string]string{}, corev1.ResourceList{}
	for _, pair := range t.labelFlags {
		key, value, found := strings.Cut(pair, "=")
		if !found || len(validation.IsQualifiedName(key))+len(validation.IsValidLabelValue(value)) > 0 {
			return fmt.Errorf("invalid --tenant-namespace-label %q: expected a label, such as example.org/team=platform", pair)
		}
		t.labels[key] = value
	}
	for _, pair := range t.quotaFlags {
		name, value, _ := strings.Cut(pair, "=")
		quantity, err := resource.ParseQuantity(value)
		if err != nil || quantity.Sign() < 0 || len(validation.IsQualifiedName(name)) > 0 {
			return fmt.Errorf("invalid --tenant-namespace-quota %q: expected <resource>=<quantity>, such as requests.memory=64Gi", pair)
		}
		if name == string(corev1.ResourceLimitsCPU) {
			return fmt.Errorf("invalid --tenant-namespace-quota %q: tenants' pods have no CPU limit, so all would be rejected; "+
				"use requests.cpu", pair)
		}
		t.quota[corev1.ResourceName(name)] = quantity
	}
	return nil
}
