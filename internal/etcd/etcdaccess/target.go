// Package etcdaccess finds the members of an EtcdCluster, obtains credentials for them and connects to them.
package etcdaccess

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Errors of Resolve and LoadCredentials that are about the objects and not about the API server. Use errors.Is.
var (
	// ErrPending means that an object does not exist, or not yet.
	ErrPending = errors.New("not available")
	// ErrInvalid means that an object cannot be used until a user corrects it.
	ErrInvalid = errors.New("invalid")
)

// Target is a resolved EtcdCluster.
type Target struct {
	// Cluster names the members and their objects. For an imported cluster it holds the EtcdCluster's namespace and
	// name, and its methods do not apply.
	etcdnames.Cluster

	// Members is the desired number of members, or the number of endpoints of an imported cluster.
	Members int32
	// Storage is the desired volume of each member.
	Storage v1alpha1.EtcdStorage
	// InitialData is how a new cluster gets its data.
	InitialData v1alpha1.InitialData
	// ExtraArgs are the user's flags for etcd.
	ExtraArgs []v1alpha1.Arg
	// Tenant is set for a tenant's cluster.
	Tenant *v1alpha1.TenantCluster
	// Serves is the tenant whose data a migration has moved to this cluster, or nil.
	Serves *v1alpha1.TenantCluster
	// Placement is where the members and their agents run, or nil.
	Placement *v1alpha1.Placement
	// Imported is true for a cluster that runs elsewhere.
	Imported bool
	// Writable is false for an imported cluster that Metapilot may only read.
	Writable bool

	endpoints  []string
	secretName string
	// needsLeavers is true if a scale-down is going to remove voters, and none of the others is healthy.
	needsLeavers bool
}

// Endpoints returns the client URLs to dial: the listed ones of an imported cluster, and otherwise those of the voting
// members as last observed, or of the desired members before that.
func (t Target) Endpoints() []string { return slices.Clone(t.endpoints) }

// StableEndpoints are like Endpoints, but do not change, and so restart no agent, while a member is replaced. They
// leave out the members that a scale-down is going to remove, unless no other member serves.
func (t Target) StableEndpoints() []string {
	if t.Imported || t.needsLeavers {
		return t.Endpoints()
	}
	return t.ClientURLs(t.Members)
}

// Resolve finds out where the members of an EtcdCluster are. For a tenant it reads the TenantCluster and its Namespace.
func Resolve(ctx context.Context, reader client.Reader, ec *v1alpha1.EtcdCluster) (Target, error) {
	t, err := resolve(ctx, reader, ec)
	if err != nil || ec.Status.Serves == "" {
		return t, err
	}
	tc := &v1alpha1.TenantCluster{}
	if err = reader.Get(ctx, client.ObjectKey{Namespace: ec.Namespace, Name: ec.Status.Serves}, tc); err == nil {
		t.Serves = tc
	}
	return t, client.IgnoreNotFound(err)
}

// IsUnresolved reports whether an error is ErrPending or ErrInvalid.
func IsUnresolved(err error) bool { return errors.Is(err, ErrPending) || errors.Is(err, ErrInvalid) }

func resolve(ctx context.Context, reader client.Reader, ec *v1alpha1.EtcdCluster) (Target, error) {
	own := etcdnames.Cluster{Namespace: ec.Namespace, Name: ec.Name}
	switch spec := ec.Spec; {
	case spec.Imported != nil:
		return resolveImported(own, spec.Imported)
	case spec.Managed != nil:
		m := spec.Managed
		t := Target{
			Cluster: own, Members: drainapi.Members(ec, m.Members), Storage: m.Storage, InitialData: m.InitialData,
			ExtraArgs: m.ExtraArgs, Placement: m.Placement,
		}
		return t.withMembers(ec.Status), nil
	case spec.Tenant != nil:
		return resolveTenant(ctx, reader, ec)
	}
	return Target{}, fmt.Errorf("EtcdCluster %s is %w: set one of tenant, managed and imported", ec.Name, ErrInvalid)
}

// withMembers sets the endpoints of a cluster that Metapilot runs. It ignores voters that are not its own member URLs.
func (t Target) withMembers(status v1alpha1.EtcdClusterStatus) Target {
	t.Writable, t.secretName = true, t.ClientCASecret()
	t.endpoints = slices.DeleteFunc(t.ClientURLs(etcdnames.MaxMembers), func(u string) bool {
		return !slices.Contains(status.Endpoints, u)
	})
	if len(t.endpoints) == 0 {
		t.endpoints = t.ClientURLs(t.Members)
	}
	staying := t.ClientURLs(t.Members)
	t.needsLeavers = slices.ContainsFunc(t.endpoints, func(u string) bool { return !slices.Contains(staying, u) }) &&
		!slices.ContainsFunc(status.Members, func(m v1alpha1.EtcdMember) bool {
			return m.Healthy && slices.Contains(staying, m.Endpoint) && slices.Contains(t.endpoints, m.Endpoint)
		})
	return t
}

func resolveImported(own etcdnames.Cluster, spec *v1alpha1.ImportedEtcd) (Target, error) {
	for i, endpoint := range spec.Endpoints {
		if !isClientURL(endpoint) {
			return Target{}, fmt.Errorf("spec.imported.endpoints[%d] is %w: use the form https://host:2379", i, ErrInvalid)
		}
	}
	t := Target{
		Cluster: own, Members: int32(len(spec.Endpoints)), Imported: true, Writable: spec.AllowMaintenance,
		endpoints: spec.Endpoints,
	}
	if spec.SecretRef != nil {
		t.secretName = spec.SecretRef.Name
	}
	return t, nil
}

func isClientURL(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") {
		return false
	}
	return u.Hostname() != "" && u.Port() != "" && endpoint == u.Scheme+"://"+u.Host
}

func resolveTenant(ctx context.Context, reader client.Reader, ec *v1alpha1.EtcdCluster) (Target, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := get(ctx, reader, "TenantCluster", client.ObjectKey{Namespace: ec.Namespace, Name: ec.TenantName()}, tc); err != nil {
		return Target{}, err
	}
	resource := ec.Spec.Tenant.Resource
	if tc.DedicatedEtcdStatus(resource).Resource != resource {
		return Target{}, fmt.Errorf("the dedicated etcd for %s is %w: TenantCluster %s has none", resource, ErrPending, tc.Name)
	}
	if tc.Status.Namespace == "" {
		return Target{}, fmt.Errorf("the namespace of TenantCluster %s is %w yet", tc.Name, ErrPending)
	}
	namespace := &corev1.Namespace{}
	if err := get(ctx, reader, "Namespace", client.ObjectKey{Name: tc.Status.Namespace}, namespace); err != nil {
		return Target{}, err
	}
	if err := tenanttrust.CheckNamespace(tc, namespace); err != nil {
		return Target{}, fmt.Errorf("status.namespace of TenantCluster %s is %w: %w", tc.Name, ErrInvalid, err)
	}
	t := Target{
		Cluster: etcdnames.ForTenantComponent(namespace.Name, resource.Component()),
		Members: drainapi.Members(ec, tc.Spec.Etcd.Members), Storage: tc.Spec.Etcd.Storage,
		InitialData: tc.Spec.InitialData, ExtraArgs: tc.Spec.Etcd.ExtraArgs, Tenant: tc, Placement: tc.Spec.Placement,
	}
	return t.withMembers(ec.Status), nil
}

func get(ctx context.Context, reader client.Reader, kind string, key client.ObjectKey, into client.Object) error {
	name := key.Name
	if key.Namespace != "" {
		name = key.String()
	}
	err := reader.Get(ctx, key, into)
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("%s %s is %w: not found", kind, name, ErrPending)
	}
	if err != nil {
		return fmt.Errorf("reading %s %s: %w", kind, name, err)
	}
	return nil
}
