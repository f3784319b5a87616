package forecast

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// objectKey identifies an object of a known kind.
type objectKey struct{ namespace, name string }

func (k objectKey) String() string { return k.namespace + "/" + k.name }

func compareKeys(a, b objectKey) int {
	return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
}

// inventory holds the Metapilot objects of one revision.
type inventory struct {
	simulate.Revision
	tenants map[objectKey]*v1alpha1.TenantCluster
	objects map[string]*unstructured.Unstructured // By kind, namespace and name, with defaults applied.
}

// buildInventories returns what the cluster holds before and after the change. An object stays as it was if it
// is retained after its removal from Git, or if the API server would reject the update. Retained lists the tenants of
// the first case, and rejected the errors of the second. The inventories are nil if the CRDs cannot be loaded.
func buildInventories(old, next []gitops.Cell) (before, after *inventory, retained []string, rejected error) {
	before, after = newInventory(), newInventory()
	oldObjects, newObjects := metapilotObjects(old), metapilotObjects(next)
	for _, key := range sortedKeys(oldObjects) {
		o := oldObjects[key]
		if err := manifest.Default(o); err != nil {
			return nil, nil, nil, err
		}
		if newObjects[key] == nil && gitops.Retained(o) {
			newObjects[key] = o
			if o.GetKind() == "TenantCluster" {
				retained = append(retained, o.GetNamespace()+"/"+o.GetName())
			}
		}
		rejected = errors.Join(rejected, before.add(key, o))
	}
	for _, key := range sortedKeys(newObjects) {
		o := newObjects[key]
		if old := oldObjects[key]; o != old && manifest.Change(old, o) != nil {
			rejected, o = errors.Join(rejected, updateErrors(next, key, old, o)), old
		}
		rejected = errors.Join(rejected, after.add(key, o))
	}
	return before, after, retained, rejected
}

// updateErrors returns the reasons for which the API server would reject an update, each with its file and line.
func updateErrors(cells []gitops.Cell, key string, old, next *unstructured.Unstructured) error {
	problems, err := manifest.Validate(next, old)
	for _, p := range problems {
		where := ""
		for i := 0; i < len(cells) && where == ""; i++ {
			where = cells[i].Locate(next, p.Field)
		}
		if where != "" {
			where += ": "
		}
		err = errors.Join(err, fmt.Errorf("%sthe API server would reject %s: %s", where, key, p))
	}
	return err
}

func newInventory() *inventory {
	return &inventory{tenants: map[objectKey]*v1alpha1.TenantCluster{}, objects: map[string]*unstructured.Unstructured{}}
}

// metapilotObjects returns copies, because defaults are written into them.
func metapilotObjects(cells []gitops.Cell) map[string]*unstructured.Unstructured {
	all := map[string]*unstructured.Unstructured{}
	for i := range cells {
		for _, o := range cells[i].Objects {
			if o.GroupVersionKind().Group != v1alpha1.GroupVersion.Group {
				continue
			}
			object := o.DeepCopy()
			object.SetNamespace(cmp.Or(o.GetNamespace(), cells[i].Namespace))
			all[object.GetKind()+" "+object.GetNamespace()+"/"+object.GetName()] = object
		}
	}
	return all
}

func (in *inventory) add(key string, o *unstructured.Unstructured) error {
	in.objects[key] = o
	var err error
	switch o.GetKind() {
	case "ScalingPolicy":
		in.Policies = append(in.Policies, v1alpha1.ScalingPolicy{})
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &in.Policies[len(in.Policies)-1])
	case "ClusterScaler":
		in.Scalers = append(in.Scalers, v1alpha1.ClusterScaler{})
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &in.Scalers[len(in.Scalers)-1])
	case "TenantCluster":
		tenant := &v1alpha1.TenantCluster{}
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, tenant)
		in.tenants[objectKey{o.GetNamespace(), o.GetName()}] = tenant
	}
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// namespacesWithPolicyChanges returns the namespaces in which a ScalingPolicy or ClusterScaler changes. The empty
// namespace stands for a change that applies to all of them.
func namespacesWithPolicyChanges(before, after *inventory) map[string]bool {
	changed := map[string]bool{}
	for _, pair := range [...]struct{ in, other *inventory }{{before, after}, {after, before}} {
		for key, o := range pair.in.objects {
			other := pair.other.objects[key]
			if o.GetKind() == "TenantCluster" || other != nil && reflect.DeepEqual(o.Object, other.Object) {
				continue
			}
			changed[o.GetNamespace()] = true
			if o.GetNamespace() == v1alpha1.SystemNamespace {
				changed[""] = true
			}
		}
	}
	return changed
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
