package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
)

// tenantLabels describes what -l matches in the commands that use selectScalers.
const tenantLabels = "a ClusterScaler and its TenantCluster"

var errSelectorWithName = errors.New("--selector cannot be used with a tenant name")

// addSelectorFlag adds -l, which matches the labels of the described objects.
func (o *options) addSelectorFlag(flags *pflag.FlagSet, objects string) {
	flags.FuncP("selector", "l", "Label `selector`, such as stage=prod, for the labels of "+objects+".",
		func(text string) (err error) {
			o.selector, err = labels.Parse(text)
			return err
		})
}

// selects reports whether labels match -l. Without the flag, all do.
func (o *options) selects(set map[string]string) bool {
	return o.selector == nil || o.selector.Matches(labels.Set(set))
}

// scalerSet is a set of ClusterScalers. The nil set contains all.
type scalerSet map[client.ObjectKey]bool

func (s scalerSet) has(namespace, name string) bool {
	return s == nil || s[client.ObjectKey{Namespace: namespace, Name: name}]
}

// selectScalers returns the ClusterScalers that match -l. Each has its tenant's labels in addition to its own.
func (o *options) selectScalers(ctx context.Context, c client.Client, namespace string) (scalerSet, error) {
	if o.selector == nil {
		return nil, nil
	}
	tenants, err := listTenants(ctx, c, namespace)
	if err != nil {
		return nil, err
	}
	inherited := map[client.ObjectKey]labels.Set{}
	for i := range tenants {
		inherited[client.ObjectKeyFromObject(&tenants[i])] = tenants[i].Labels
	}
	selected := scalerSet{}
	var list v1alpha1.ClusterScalerList
	err = eachPage(ctx, c, "ClusterScalers", namespace, &list, func() {
		for i := range list.Items {
			cs := &list.Items[i]
			tenant := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
			selected[client.ObjectKeyFromObject(cs)] = o.selects(labels.Merge(inherited[tenant], cs.Labels))
		}
	})
	return selected, err
}

// connectSelected is like connect, but lists omit the ClusterScalers that -l excludes, and their ScalingRecords.
func (o *options) connectSelected(ctx context.Context) (client.Client, string, error) {
	c, namespace, err := o.connect()
	if err != nil {
		return nil, "", err
	}
	selected, err := o.selectScalers(ctx, c, o.fleetNamespace())
	return selectingClient{Client: c, selected: selected}, namespace, err
}

type selectingClient struct {
	client.Client
	selected scalerSet
}

func (c selectingClient) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := c.Client.List(ctx, list, options...)
	switch l := list.(type) {
	case *v1alpha1.ClusterScalerList:
		l.Items = slices.DeleteFunc(l.Items, func(cs v1alpha1.ClusterScaler) bool {
			return !c.selected.has(cs.Namespace, cs.Name)
		})
	case *v1alpha1.ScalingRecordList:
		l.Items = slices.DeleteFunc(l.Items, func(r v1alpha1.ScalingRecord) bool {
			return !c.selected.has(r.Namespace, r.Spec.Scaler)
		})
	}
	return err
}
