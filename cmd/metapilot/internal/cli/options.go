// Package cli has the flags, connection and output formats that all commands share.
package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

// PageSize is the number of objects requested at a time.
const PageSize = 500

// Options are the flags that commands share.
type Options struct {
	Kubeconfig, Context        string
	Namespace, SystemNamespace string
	AllNamespaces              bool
	Selector                   labels.Selector // Nil without -l.
}

// ClientConfig returns the loader for --kubeconfig and --context.
func (o *Options) ClientConfig() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = o.Kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: o.Context})
}

// Connect returns a client of the meta cluster, and the namespace from the flags or else from the kubeconfig. With
// --all-namespaces the namespace is empty.
func (o *Options) Connect() (client.Client, string, error) {
	loader := o.ClientConfig()
	config, err := loader.ClientConfig()
	if err != nil {
		return nil, "", KubeconfigError(err)
	}
	namespace := o.FleetNamespace()
	if namespace == "" && !o.AllNamespaces {
		if namespace, _, err = loader.Namespace(); err != nil {
			return nil, "", KubeconfigError(err)
		}
	}
	scheme := runtime.NewScheme()
	err = errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme), metricsv1beta1.AddToScheme(scheme))
	if err != nil {
		return nil, "", err
	}
	config.QPS = -1 // API Priority and Fairness limits the load.
	c, err := client.New(config, client.Options{Scheme: scheme})
	return c, namespace, err
}

// FleetNamespace is the namespace for commands that default to all namespaces, for which it is empty.
func (o *Options) FleetNamespace() string {
	if o.AllNamespaces {
		return ""
	}
	return o.Namespace
}

// KubeconfigError explains why no kubeconfig could be loaded.
func KubeconfigError(err error) error {
	if clientcmd.IsEmptyConfig(err) {
		err = errors.New("none was found, or it has no current context; set --kubeconfig or KUBECONFIG")
	}
	return fmt.Errorf("cannot load a kubeconfig: %w", err)
}

// AddAllNamespacesFlag adds -A.
func (o *Options) AddAllNamespacesFlag(flags *pflag.FlagSet, usage string) {
	flags.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, usage)
}

// ErrSelectorWithName rejects -l together with a name.
var ErrSelectorWithName = errors.New("--selector cannot be used with a tenant name")

// AddSelectorFlag adds -l, which matches the labels of the described objects.
func (o *Options) AddSelectorFlag(flags *pflag.FlagSet, objects string) {
	flags.FuncP("selector", "l", "Label `selector`, such as stage=prod, for the labels of "+objects+".",
		func(text string) (err error) {
			o.Selector, err = labels.Parse(text)
			return err
		})
}

// Selects reports whether labels match -l. Without the flag, all do.
func (o *Options) Selects(set map[string]string) bool {
	return o.Selector == nil || o.Selector.Matches(labels.Set(set))
}

// PortForward returns a dialer that reaches pods through the meta cluster's API server.
func (o *Options) PortForward() (etcdaccess.Dialer, error) {
	config, err := o.ClientConfig().ClientConfig()
	if err != nil {
		return nil, KubeconfigError(err)
	}
	return etcdops.PortForward(config)
}

// Each visits the objects of the named kind. It reads them into list a page at a time, so visit must copy what it keeps.
func Each[T client.Object](ctx context.Context, c client.Client, kind, namespace string, list client.ObjectList, visit func(T)) error {
	visitPage := func() {
		items, _ := apimeta.ExtractList(list) // It fails only for a type without Items.
		for _, item := range items {
			visit(item.(T))
		}
	}
	err := fleetreport.Reader{Client: c, Page: PageSize}.Each(ctx, list, visitPage, client.InNamespace(namespace))
	if err != nil {
		return fleetreport.ListError(kind, err)
	}
	return nil
}

// InNamespace describes the scope of a search for messages.
func InNamespace(namespace string) string {
	if namespace == "" {
		return "in any namespace"
	}
	return "in namespace " + namespace
}

// TenantNotFound is the error for a missing TenantCluster.
func TenantNotFound(namespace, name string) error {
	return fmt.Errorf("tenant %s not found %s; list tenants with metapilot status -A", name, InNamespace(namespace))
}

// ListTenants lists the TenantClusters of a namespace, or of all if it is empty.
func ListTenants(ctx context.Context, c client.Client, namespace string) (tenants []v1alpha1.TenantCluster, err error) {
	err = Each(ctx, c, "TenantClusters", namespace, &v1alpha1.TenantClusterList{}, func(item *v1alpha1.TenantCluster) {
		tenants = append(tenants, *item.DeepCopy())
	})
	return tenants, err
}

// GetTenant reads a TenantCluster, and returns an error that is ready to print.
func GetTenant(ctx context.Context, c client.Client, key client.ObjectKey) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	switch err := c.Get(ctx, key, tc); {
	case apierrors.IsNotFound(err):
		return nil, TenantNotFound(key.Namespace, key.Name)
	case err != nil:
		return nil, fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	return tc, nil
}

// ConnectTenant connects to the meta cluster and reads the named TenantCluster.
func (o *Options) ConnectTenant(ctx context.Context, name string) (client.Client, *v1alpha1.TenantCluster, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, nil, err
	}
	tc, err := GetTenant(ctx, c, client.ObjectKey{Namespace: namespace, Name: name})
	return c, tc, err
}
