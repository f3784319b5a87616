package forecast

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// objectKey identifies an object of a known kind.
type objectKey struct{ namespace, name string }

func (k objectKey) String() string { return k.namespace + "/" + k.name }

// inventory holds the Metapilot objects of one revision.
type inventory struct {
	simulate.Revision
	tenants map[objectKey]*v1alpha1.TenantCluster
	objects map[string]*unstructured.Unstructured // By kind, namespace and name, with defaults applied.
}

const tenantKind = "TenantCluster"

// transition is one of Metapilot's objects before and after the change, with API defaults applied.
type transition struct {
	kind        string
	key         objectKey
	old, next   *unstructured.Unstructured // Nil if the revision lacks it.
	deletion    string                     // Why it is deleted from the cluster, even if the new revision has it.
	relocatedBy *rendered.Object           // The Flux or Argo CD owner that now targets another cluster.
	kept        bool                       // It is removed from Git, but stays in the cluster.
}

// buildInventories fills before, after and transitions with the objects that the cluster holds around the change.
func (f *comparison) buildInventories(old, next []gitops.Cell) error {
	f.before, f.after = newInventory(), newInventory()
	oldObjects, newObjects := metapilotObjects(old), metapilotObjects(next)
	addCounterparts(oldObjects, newObjects, f.owners.Successor)
	addCounterparts(newObjects, oldObjects, f.owners.Predecessor)
	all := maps.Clone(oldObjects)
	maps.Copy(all, newObjects)
	for _, key := range sortedKeys(all) {
		t := &transition{kind: all[key][0].GetKind(), key: objectKey{all[key][0].Namespace, all[key][0].GetName()}}
		var oldErr, nextErr error
		t.old, oldErr = withDefaults(oldObjects[key])
		t.next, nextErr = withDefaults(newObjects[key])
		if err := cmp.Or(oldErr, nextErr); err != nil {
			return err
		}
		for _, o := range oldObjects[key] {
			t.deletion = cmp.Or(t.deletion, f.owners.DeletionReason(o))
			t.relocatedBy = cmp.Or(t.relocatedBy, f.owners.Relocation(o))
		}
		before, after := f.resolveTransition(t, first(oldObjects[key]), first(newObjects[key]))
		if before != nil && after != nil && before != after && t.deletion == "" && manifest.Change(before, after) != nil {
			t.deletion = forcedRecreation(oldObjects[key], newObjects[key])
			if t.deletion == "" {
				f.report.Red = append(f.report.Red, errorMessages(updateErrors(next, key, before, after))...)
				after, t.next = before, before
			}
		}
		f.report.Red = append(f.report.Red, errorMessages(errors.Join(f.before.add(key, before), f.after.add(key, after)))...)
		if t.old != nil || t.next != nil {
			f.transitions = append(f.transitions, t)
		}
	}
	return nil
}

// forcedRecreation returns why Flux deletes an object whose update is rejected, or the empty string.
func forcedRecreation(old, next []*rendered.Object) string {
	const force = "kustomize.toolkit.fluxcd.io/force"
	for _, o := range slices.Concat(old, next) {
		byFlux, forced := o.Tools&rendered.Flux != 0, false
		if o.Owner != nil {
			byFlux, forced = o.Owner.GetKind() == "Kustomization", specOf(o.Owner.Unstructured)["force"] == true
		}
		if byFlux && (forced || strings.EqualFold(cmp.Or(o.GetAnnotations()[force], o.GetLabels()[force]), "enabled")) {
			return "an immutable field changes, and Flux is set to force that"
		}
	}
	return ""
}

// resolveTransition returns the object as the cluster holds it before and after the change, and updates t to match. If
// the new revision lacks the object or has an invalid one, it stays as it was, unless it is deleted.
func (f *comparison) resolveTransition(t *transition, old, next *rendered.Object) (before, after *unstructured.Unstructured) {
	if next != nil && next.Invalid {
		t.next = nil
	}
	unknownBefore := f.isUnknownBefore(old, next)
	switch {
	case t.deletion != "" && unknownBefore:
		return nil, t.next
	case t.deletion != "":
	case unknownBefore:
		return f.resolveUnknown(t), t.next
	case t.next == nil && old != nil:
		t.next, t.kept = t.old, f.owners.Successor(old) == nil && f.owners.UnrenderedPartHiding(old) == nil
	}
	return t.old, t.next
}

// isUnknownBefore reports whether the object's old state is unknown, because it was invalid or could not be rendered.
func (f *comparison) isUnknownBefore(old, next *rendered.Object) bool {
	if old == nil {
		return f.owners.RevealedBy(next) != nil
	}
	return old.Invalid
}

// resolveUnknown returns the old state to assume for an object whose old revision fails to render. A tenant and its
// scaling objects are assumed unchanged. Anything else counts as created, because it may start an operation.
func (f *comparison) resolveUnknown(t *transition) *unstructured.Unstructured {
	t.old = nil
	if t.next != nil && slices.Contains([]string{tenantKind, "ClusterScaler", "ScalingPolicy"}, t.kind) {
		t.old = t.next
		f.report.Unknown = append(f.report.Unknown, fmt.Sprintf("changes in namespace %s may be missing, because the old revision fails to render there", t.key.namespace))
	}
	return t.old
}

func first(definitions []*rendered.Object) *rendered.Object {
	if len(definitions) == 0 {
		return nil
	}
	return definitions[0]
}

// withDefaults returns a copy of an object as the API server would store it, or nil.
func withDefaults(definitions []*rendered.Object) (*unstructured.Unstructured, error) {
	if len(definitions) == 0 {
		return nil, nil
	}
	o := definitions[0].DeepCopy()
	o.SetNamespace(definitions[0].Namespace)
	return o, manifest.Default(o)
}

// inventoryOf returns the valid objects of one revision.
func inventoryOf(cells []gitops.Cell) (*inventory, error) {
	in, objects := newInventory(), metapilotObjects(cells)
	for _, key := range sortedKeys(objects) {
		o, err := withDefaults(objects[key])
		if err == nil && !objects[key][0].Invalid {
			err = in.add(key, o)
		}
		if err != nil {
			return nil, err
		}
	}
	return in, nil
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

// metapilotObjects returns the definitions of each object. There are several if meta clusters share a cell.
func metapilotObjects(cells []gitops.Cell) map[string][]*rendered.Object {
	all := map[string][]*rendered.Object{}
	for _, c := range gitops.DetailsOf(cells) {
		for _, o := range c.Objects {
			if o.IsMetapilot() {
				all[o.String()] = append(all[o.String()], o)
			}
		}
	}
	return all
}

func tenantKeys(cells []gitops.Cell) map[objectKey]bool {
	keys := map[objectKey]bool{}
	for _, definitions := range metapilotObjects(cells) {
		if o := definitions[0]; o.GetKind() == tenantKind {
			keys[objectKey{o.Namespace, o.GetName()}] = true
		}
	}
	return keys
}

func (in *inventory) add(key string, o *unstructured.Unstructured) error {
	if o == nil {
		return nil
	}
	in.objects[key] = o
	var err error
	switch o.GetKind() {
	case "ScalingPolicy":
		in.Policies = append(in.Policies, v1alpha1.ScalingPolicy{})
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &in.Policies[len(in.Policies)-1])
	case "ClusterScaler":
		in.Scalers = append(in.Scalers, v1alpha1.ClusterScaler{})
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &in.Scalers[len(in.Scalers)-1])
	case tenantKind:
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
			if o.GetKind() != "ScalingPolicy" && o.GetKind() != "ClusterScaler" || other != nil && reflect.DeepEqual(o.Object, other.Object) {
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

// addCounterparts adds to one revision (to) its missing versions of the objects in the other (from). They are missing if
// they fall into another group of regions, as when manifests that several clusters share start or stop differing.
func addCounterparts(from, to map[string][]*rendered.Object, counterpart func(*rendered.Object) *rendered.Object) {
	for key, definitions := range from {
		if other := counterpart(definitions[0]); to[key] == nil && other != nil {
			to[key] = []*rendered.Object{other}
		}
	}
}
