// Package plan decides which objects a tenant needs for its worker nodes, and how healthy they are. It does no I/O.
package plan

import (
	"net/netip"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Names of the built-in add-ons.
const (
	Bootstrap    = "bootstrap"
	Endpoint     = "endpoint"
	KubeProxy    = "kube-proxy"
	Konnectivity = "konnectivity"
	CoreDNS      = "coredns"
)

// Observed is the cluster state from which the plan is computed.
type Observed struct {
	Tenant   *v1alpha1.TenantCluster
	Images   tenantplan.Images
	CABundle string
	Nodes    Nodes

	API, Tunnel tenantplan.ServiceState
	APIServers  APIServers
	// Addresses are those of HostToResolve; ResolveError is why there are none.
	Addresses    []netip.Addr
	ResolveError string

	// Sources are the manifests of spec.workers.addons, by name.
	Sources map[string]Source
}

// Nodes summarizes the tenant's nodes.
type Nodes struct {
	Total, Ready int32
	OldestMinor  int // of the kubelets; 0 if unknown
}

// APIServers counts the API server pods, including those that are terminating.
type APIServers struct {
	Total int
	// Reconciling counts the API servers that publish the endpoints of the "kubernetes" Service themselves.
	Reconciling int
}

// Source is the content of a ConfigMap or Secret with manifests.
type Source struct {
	Objects []Object
	Error   string
}

// Addon is a set of objects that are applied and reported together.
type Addon struct {
	Name    string
	Objects []Object
	Image   string
	// Existing is what to do about objects that Metapilot did not create.
	Existing ExistingPolicy
	// State and Message are set if they are known before anything is applied. An add-on without Objects is left as it
	// is in the tenant.
	State   v1alpha1.AddonState
	Message string

	nextImage string
}

// ExistingPolicy is what to do about an object that Metapilot did not create.
type ExistingPolicy int

// Values of ExistingPolicy.
const (
	// Refuse applies nothing of the add-on, so that it is not mixed with another installation.
	Refuse ExistingPolicy = iota
	// Skip applies the other objects.
	Skip
	// Adopt overwrites the object.
	Adopt
)

// Wanted reports whether a tenant is meant to have workers.
func Wanted(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Workers != nil || tenantplan.IsExposed(t)
}

// Decide returns the add-ons of a tenant in the order of applying. The tenant must have its endpoint and version.
func Decide(o Observed) []Addon {
	if !Wanted(o.Tenant) {
		return nil
	}
	all := []Addon{bootstrap(o)}
	if tenantplan.IsExposed(o.Tenant) {
		all = append(all, endpoint(o))
	}
	w := o.Tenant.Spec.Workers
	if w == nil {
		return all
	}
	if !w.KubeProxy.Disabled {
		all = append(all, kubeProxy(o))
	}
	if !w.Konnectivity.Disabled {
		all = append(all, konnectivity(o))
	}
	if !w.CoreDNS.Disabled {
		all = append(all, coreDNS(o))
	}
	for _, ref := range w.Addons {
		all = append(all, referenced(ref.Name, o.Sources[ref.Name]))
	}
	return all
}

func referenced(name string, source Source) Addon {
	if source.Error != "" {
		return failed(name, source.Error)
	}
	objects := make([]Object, 0, len(source.Objects))
	for _, object := range source.Objects {
		objects = append(objects, object.withoutServerFields())
	}
	slices.SortStableFunc(objects, func(a, b Object) int { return applyOrder[a.Kind()] - applyOrder[b.Kind()] })
	return Addon{Name: name, Objects: objects}
}

// applyOrder sorts kinds: dependencies first, and webhooks last, since they reject requests until their server runs.
var applyOrder = map[string]int{
	"Namespace": -2, "CustomResourceDefinition": -2, "ServiceAccount": -1, "PriorityClass": -1, "ConfigMap": -1, "Secret": -1,
	"APIService": 1, "MutatingWebhookConfiguration": 1, "ValidatingWebhookConfiguration": 1,
}

func failed(name, message string) Addon {
	return Addon{Name: name, State: v1alpha1.AddonFailed, Message: message}
}

// IsBuiltin reports whether Metapilot provides the add-on's manifests.
func IsBuiltin(name string) bool {
	return slices.Contains([]string{Bootstrap, Endpoint, KubeProxy, Konnectivity, CoreDNS}, name)
}
