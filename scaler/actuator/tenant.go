package actuator

import (
	"context"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/scaler/internal/convert"
)

// Owner is the field manager of everything that the scaler writes.
const Owner = "cluster-scaler"

// Tenant writes the size of a tenant's components to TenantCluster.spec.sizing, with server-side apply.
type Tenant struct {
	Client client.Client
	Live   client.Reader // reads from the API server
}

// ForeignError means that another field manager owns the size.
type ForeignError struct{ Manager string }

func (e *ForeignError) Error() string { return e.Manager + " owns this component's spec.sizing" }

// sizingFields maps components to their fields in spec.sizing.
var sizingFields = map[string]string{
	"etcd": "etcd", "kube-apiserver": "apiServer", "kube-controller-manager": "controllerManager", "kube-scheduler": "scheduler",
	"etcd-events": "etcdEvents", "etcd-leases": "etcdLeases", "etcd-pods": "etcdPods",
}

// fieldOf returns the path of a component below spec.sizing.
func fieldOf(component string) []string {
	if _, found := auxiliary.Parse(component); found || inheritsSize(component) {
		return []string{"auxiliary", component}
	}
	return []string{sizingFields[component]}
}

// Change is an update of one component's sizing. Fields that are nil stay unchanged.
type Change struct {
	Resources   *v1alpha1.Resources
	Replicas    *int32
	RestartedAt *metav1.Time
}

// maxAttempts bounds the retries after conflicts, which the master-operator's status updates cause.
const maxAttempts = 5

// Reading returns the result of Tenant.Read, and blocks until it is available.
type Reading func() (*unstructured.Unstructured, error)

// Read starts to get the TenantCluster in the background, so that the caller can create the ScalingRecord meanwhile.
func (a Tenant) Read(ctx context.Context, key client.ObjectKey) Reading {
	read := sync.OnceValues(func() (*unstructured.Unstructured, error) { return a.read(ctx, key) })
	go read() //nolint:errcheck // the caller gets the error from Reading
	return read
}

// Apply writes one component's change and returns the new generation. It retries conflicts unless the spec changed.
func (a Tenant) Apply(ctx context.Context, read Reading, component string, change Change) (generation int64, err error) {
	tc, err := read()
	if err != nil {
		return 0, err
	}
	for range maxAttempts {
		generation, err = a.write(ctx, tc, component, change)
		if !apierrors.IsConflict(err) {
			return generation, err
		}
		latest, readErr := a.read(ctx, client.ObjectKeyFromObject(tc))
		if readErr != nil || latest.GetUID() != tc.GetUID() || latest.GetGeneration() != tc.GetGeneration() {
			return 0, err // the decision was based on an outdated spec
		}
		tc = latest
	}
	return 0, err
}

// read returns an unstructured object, so that quantities are applied again with their exact spelling.
func (a Tenant) read(ctx context.Context, key client.ObjectKey) (*unstructured.Unstructured, error) {
	tc := &unstructured.Unstructured{}
	tc.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	if err := a.Live.Get(ctx, key, tc); err != nil {
		return nil, fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	return tc, nil
}

// write applies the change with all other fields that the scaler owns, which server-side apply would otherwise remove.
func (a Tenant) write(ctx context.Context, tc *unstructured.Unstructured, component string, change Change) (int64, error) {
	if change.RestartedAt != nil { // A sidecar restarts with its pods.
		component = auxiliary.WorkloadOf(component)
	}
	if other := OtherManager(tc, component); other != "" {
		return 0, &ForeignError{other}
	}
	own := ownedSizing(tc)
	if component == etcdnames.TenantName {
		if err := keepInheritedSizes(tc, own); err != nil {
			return 0, err
		}
	}
	if err := change.applyTo(own, fieldOf(component)); err != nil {
		return 0, err
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"sizing": own}}}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	u.SetNamespace(tc.GetNamespace())
	u.SetName(tc.GetName())
	u.SetUID(tc.GetUID()) // a precondition, like the resource version
	u.SetResourceVersion(tc.GetResourceVersion())
	err := a.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(Owner))
	switch conflict, _ := apierrors.StatusCause(err, metav1.CauseTypeFieldManagerConflict); {
	case conflict.Message != "":
		return 0, &ForeignError{conflict.Message}
	case err != nil:
		return 0, fmt.Errorf("writing spec.sizing of TenantCluster %s/%s: %w", tc.GetNamespace(), tc.GetName(), err)
	}
	return u.GetGeneration(), nil
}

func (c Change) applyTo(sizing map[string]any, path []string) error {
	part, _, _ := unstructured.NestedMap(sizing, path...)
	if part == nil {
		part = map[string]any{}
	}
	if c.Resources != nil {
		resources, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c.Resources)
		if err != nil {
			return err
		}
		part["resources"] = resources
	}
	if c.Replicas != nil {
		part["replicas"] = int64(*c.Replicas)
	}
	if c.RestartedAt != nil {
		part["restartedAt"] = c.RestartedAt.ToUnstructured()
	}
	return unstructured.SetNestedField(sizing, part, path...)
}

// Resources returns a component's resources in spec.sizing, which may be empty.
func Resources(tc *v1alpha1.TenantCluster, component string) v1alpha1.Resources {
	resource, isEtcd := v1alpha1.EtcdComponent(component)
	if etcd := tc.Spec.Sizing.EtcdFor(resource); isEtcd && etcd != nil {
		return etcd.Resources
	}
	if s := sizing(tc, component); s != nil {
		return s.Resources
	}
	auxSizing, _ := tc.Spec.Sizing.Auxiliary.Lookup(component)
	aux := auxSizing.Resources
	return v1alpha1.Resources{Requests: v1alpha1.Amounts(aux.Requests), Limits: v1alpha1.Amounts(aux.Limits)}
}

// RestartedAt returns when a rolling restart of the component was last requested, or zero.
func RestartedAt(tc *v1alpha1.TenantCluster, component string) time.Time {
	if s := sizing(tc, auxiliary.WorkloadOf(component)); s != nil && s.RestartedAt != nil {
		return s.RestartedAt.Time
	}
	return time.Time{}
}

// sizing returns the entry of a Kubernetes component in spec.sizing, or nil.
func sizing(tc *v1alpha1.TenantCluster, component string) *v1alpha1.ComponentSizing {
	switch s := &tc.Spec.Sizing; component {
	case "kube-apiserver":
		return s.APIServer
	case "kube-controller-manager":
		return s.ControllerManager
	case "kube-scheduler":
		return s.Scheduler
	}
	return nil
}

// Requirements converts resources to those of a container.
func Requirements(r v1alpha1.Resources) corev1.ResourceRequirements { return convert.Requirements(r) }
