package actuator

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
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
	"github.com/metapilot/metapilot/scaler/internal/convert"
)

// Owner is the field manager of everything that the scaler writes.
const Owner = "cluster-scaler"

// Tenant writes spec.sizing.
type Tenant struct {
	Client client.Client
	Live   client.Reader // what is there now, not what a cache has seen
}

// ForeignError says that somebody else owns what would be written.
type ForeignError struct{ Manager string }

func (e *ForeignError) Error() string { return e.Manager + " owns this component's spec.sizing" }

// fields are the names of the components' fields in spec.sizing.
var fields = map[string]string{
	"etcd": "etcd", "kube-apiserver": "apiServer", "kube-controller-manager": "controllerManager", "kube-scheduler": "scheduler",
	"etcd-events": "etcdEvents", "etcd-leases": "etcdLeases", "etcd-pods": "etcdPods",
}

// fieldOf returns the path of a component below spec.sizing.
func fieldOf(component string) []string {
	if _, found := auxiliary.Parse(component); found {
		return []string{"auxiliary", component}
	}
	return []string{fields[component]}
}

// Change is what is written about one component; what is nil stays.
type Change struct {
	Resources   *v1alpha1.Resources
	Replicas    *int32
	RestartedAt *metav1.Time
}

// tries to write: the master-operator writes the status of a TenantCluster while its pods change, and each such write makes void what was read before.
const tries = 5

// Reading waits for a TenantCluster that is being read.
type Reading func() (*unstructured.Unstructured, error)

// Read begins to read the TenantCluster: there is something to write before its size, and an API server that is late is late with each answer.
func (a Tenant) Read(ctx context.Context, key client.ObjectKey) Reading {
	read := sync.OnceValues(func() (*unstructured.Unstructured, error) { return a.read(ctx, key) })
	go read() //nolint:errcheck // who waits for it is told
	return read
}

// Apply writes the change of one component and returns the generation that has it. It tries again as long as only the status was written meanwhile.
func (a Tenant) Apply(ctx context.Context, read Reading, component string, change Change) (generation int64, err error) {
	tc, err := read()
	if err != nil {
		return 0, err
	}
	for range tries {
		if generation, err = a.write(ctx, tc, component, change); !apierrors.IsConflict(err) {
			return generation, err
		}
		now, problem := a.read(ctx, client.ObjectKeyFromObject(tc))
		if problem != nil || now.GetUID() != tc.GetUID() || now.GetGeneration() != tc.GetGeneration() {
			return 0, err // the decision rests on another spec
		}
		tc = now
	}
	return 0, err
}

// read the TenantCluster as it is written: what is sent again must not differ by so much as the way of writing an amount.
func (a Tenant) read(ctx context.Context, key client.ObjectKey) (*unstructured.Unstructured, error) {
	tc := &unstructured.Unstructured{}
	tc.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	if err := a.Live.Get(ctx, key, tc); err != nil {
		return nil, fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	return tc, nil
}

// write the change into what was read. What the scaler owns of the other components is written again as it is, for an apply that leaves out what it
// owned before would remove it.
func (a Tenant) write(ctx context.Context, tc *unstructured.Unstructured, component string, change Change) (generation int64, err error) {
	if change.RestartedAt != nil { // A sidecar restarts with its pods.
		component = auxiliary.WorkloadOf(component)
	}
	if other := Foreign(tc, component); other != "" {
		return 0, &ForeignError{other}
	}
	own := owned(tc)
	if err := change.into(own, fieldOf(component)); err != nil {
		return 0, err
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"sizing": own}}}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	u.SetNamespace(tc.GetNamespace())
	u.SetName(tc.GetName())
	u.SetUID(tc.GetUID())                         // not another one that has come in its place
	u.SetResourceVersion(tc.GetResourceVersion()) // nor one that was written meanwhile
	err = a.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(Owner))
	switch other := conflicting(err); {
	case other != "":
		return 0, &ForeignError{other}
	case err != nil:
		return 0, fmt.Errorf("writing spec.sizing of TenantCluster %s/%s: %w", tc.GetNamespace(), tc.GetName(), err)
	}
	return u.GetGeneration(), nil
}

// conflicting is what the API server says of the manager that owns what would be written; empty if that is not the matter.
func conflicting(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) || status.Status().Details == nil {
		return ""
	}
	for _, cause := range status.Status().Details.Causes {
		if cause.Type == metav1.CauseTypeFieldManagerConflict {
			return cause.Message
		}
	}
	return ""
}

// owned is the part of spec.sizing that the scaler has applied, as it is written.
func owned(tc *unstructured.Unstructured) map[string]any {
	for _, entry := range tc.GetManagedFields() {
		if entry.Manager == Owner && entry.Subresource == "" && entry.Operation == metav1.ManagedFieldsOperationApply {
			all, _ := pick(tc.Object, fieldsOf(entry), "spec", "sizing").(map[string]any)
			if all != nil {
				return all
			}
		}
	}
	return map[string]any{}
}

// fieldsOf an entry are nested as the object is; their names begin with "f:" (sigs.k8s.io/structured-merge-diff, fieldpath/serialize.go).
func fieldsOf(entry metav1.ManagedFieldsEntry) (set map[string]any) {
	if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &set) != nil {
		return nil
	}
	return set
}

// pick copies of a value what the set names, from the given path on. Below spec.sizing there are no lists.
func pick(value any, set map[string]any, path ...string) any {
	of, isMap := value.(map[string]any)
	if len(path) > 0 {
		below, _ := set["f:"+path[0]].(map[string]any)
		if !isMap || below == nil {
			return nil
		}
		return pick(of[path[0]], below, path[1:]...)
	}
	if !isMap || len(set) == 0 {
		return value
	}
	picked := map[string]any{}
	for name, below := range set {
		field, isField := strings.CutPrefix(name, "f:")
		child, there := of[field]
		if !isField || !there {
			continue
		}
		deeper, _ := below.(map[string]any)
		picked[field] = pick(child, deeper)
	}
	return picked
}

func (c Change) into(sizing map[string]any, path []string) error {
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

// Foreign is another manager that writes the component's sizing; empty if there is none.
func Foreign(tc metav1.Object, component string) string {
	for _, entry := range tc.GetManagedFields() {
		if entry.Manager != Owner && entry.Subresource == "" && covers(entry, component) {
			return entry.Manager
		}
	}
	return ""
}

// covers: the entry owns something below spec.sizing.<component>.
func covers(entry metav1.ManagedFieldsEntry, component string) bool {
	if entry.FieldsV1 == nil || !bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:sizing"`)) {
		return false // most entries, and telling them is cheap
	}
	set := fieldsOf(entry)
	for _, name := range append([]string{"spec", "sizing"}, fieldOf(component)...) {
		if set, _ = set["f:"+name].(map[string]any); set == nil {
			return false
		}
	}
	return true
}

// Resources that spec.sizing gives a component; empty if it gives none.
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

// RestartedAt is when spec.sizing asked for the component's pods to be replaced last; zero if it never did.
func RestartedAt(tc *v1alpha1.TenantCluster, component string) time.Time {
	if s := sizing(tc, auxiliary.WorkloadOf(component)); s != nil && s.RestartedAt != nil {
		return s.RestartedAt.Time
	}
	return time.Time{}
}

// sizing of a component that is not etcd; nil if there is none.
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
