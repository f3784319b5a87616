package scaling

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/scaler"
)

// tenantLabels is the help text for the objects that -l matches in the commands that use selectScalers.
const tenantLabels = "a ClusterScaler and its TenantCluster"

// scalerSet is a set of ClusterScalers. The nil set contains all.
type scalerSet map[client.ObjectKey]bool

func (s scalerSet) has(namespace, name string) bool {
	return s == nil || s[client.ObjectKey{Namespace: namespace, Name: name}]
}

// selectScalers returns the ClusterScalers that match -l, by their own labels merged with those of their tenant.
func selectScalers(ctx context.Context, o *cli.Options, c client.Client, namespace string) (scalerSet, error) {
	if o.Selector == nil {
		return nil, nil
	}
	tenants, err := cli.ListTenants(ctx, c, namespace)
	if err != nil {
		return nil, err
	}
	inherited := map[client.ObjectKey]labels.Set{}
	for i := range tenants {
		inherited[client.ObjectKeyFromObject(&tenants[i])] = tenants[i].Labels
	}
	selected := scalerSet{}
	err = cli.Each(ctx, c, "ClusterScalers", namespace, &v1alpha1.ClusterScalerList{}, func(cs *v1alpha1.ClusterScaler) {
		tenant := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
		selected[client.ObjectKeyFromObject(cs)] = o.Selects(labels.Merge(inherited[tenant], cs.Labels))
	})
	return selected, err
}

// connectSelected is like Options.Connect, but lists omit the ClusterScalers that -l excludes, and their ScalingRecords.
func connectSelected(ctx context.Context, o *cli.Options) (client.Client, string, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, "", err
	}
	selected, err := selectScalers(ctx, o, c, o.FleetNamespace())
	return selectingClient{Client: c, selected: selected}, namespace, err
}

// selectingClient removes the ClusterScalers that are not selected, and their ScalingRecords, from List results.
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

// allNamespacesByDefault is the usage of -A for commands that cover the whole fleet.
const allNamespacesByDefault = "Include all namespaces. This is the default without -n."
