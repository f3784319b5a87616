package actuator

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// ReleaseContainers gives up server-side apply ownership of the containers that an earlier release took with the field
// managers "cluster-scaler/<container>", so that users can rename or remove them. The managers keep owning the
// resources. It makes no request unless the cached workload lists such a manager.
func (a Workload) ReleaseContainers(ctx context.Context, live client.Reader, cached client.Object) error {
	if !slices.ContainsFunc(cached.GetManagedFields(), ownsContainer) {
		return nil
	}
	workload := reference(cached)
	if err := live.Get(ctx, client.ObjectKeyFromObject(cached), workload); err != nil {
		return err
	}
	entries := workload.GetManagedFields()
	for i := range entries {
		if !ownsContainer(entries[i]) {
			continue
		}
		fields := fieldsOf(entries[i])
		dropItems(fields)
		raw, err := json.Marshal(fields)
		if err != nil {
			return err
		}
		entries[i].Operation, entries[i].FieldsV1 = metav1.ManagedFieldsOperationUpdate, metav1.NewFieldsV1(string(raw))
	}
	raw, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"resourceVersion": workload.GetResourceVersion(), "managedFields": entries,
	}})
	if err != nil {
		return err
	}
	if err := a.Client.Patch(ctx, workload, client.RawPatch(types.MergePatchType, raw), client.FieldOwner(Owner)); err != nil {
		return fmt.Errorf("releasing the containers of %s %s: %w", podresize.Kind(cached), client.ObjectKeyFromObject(cached), err)
	}
	return nil
}

func ownsContainer(entry metav1.ManagedFieldsEntry) bool {
	return entry.Operation == metav1.ManagedFieldsOperationApply && strings.HasPrefix(entry.Manager, Owner+"/")
}

// dropItems removes ownership of list items ("k:...") and their names from a field set, but not of their other fields.
func dropItems(set map[string]any) {
	for key, value := range set {
		below, _ := value.(map[string]any)
		if strings.HasPrefix(key, "k:") {
			delete(below, ".")
			delete(below, "f:name")
			if len(below) == 0 { // an empty set would still own the item itself
				delete(set, key)
			}
		}
		dropItems(below)
	}
}

// OtherManager returns another field manager that owns part of the component's sizing, or "". For a dedicated etcd that
// has the main etcd's size, that is a manager of the main etcd's.
func OtherManager(tc metav1.Object, component string) string {
	entries := tc.GetManagedFields()
	owns := func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Subresource == "" && ownsSizing(entry, component)
	}
	if inheritsSize(component) && !slices.ContainsFunc(entries, owns) {
		return OtherManager(tc, etcdnames.TenantName)
	}
	for _, entry := range entries {
		if entry.Manager != Owner && owns(entry) {
			return entry.Manager
		}
	}
	return ""
}

func ownsSizing(entry metav1.ManagedFieldsEntry, component string) bool {
	if entry.FieldsV1 == nil || !bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:sizing"`)) {
		return false // skips decoding for most entries
	}
	return setBelow(setBelow(fieldsOf(entry), "spec", "sizing"), fieldOf(component)...) != nil
}

// setBelow returns the part of a managed-fields set at a path, or nil.
func setBelow(set map[string]any, path ...string) map[string]any {
	for _, name := range path {
		set, _ = set["f:"+name].(map[string]any)
	}
	return set
}

// ownedSizing returns the part of spec.sizing that the scaler owns.
func ownedSizing(tc *unstructured.Unstructured) map[string]any {
	for _, entry := range tc.GetManagedFields() {
		if entry.Manager == Owner && entry.Subresource == "" && entry.Operation == metav1.ManagedFieldsOperationApply {
			sizing, _, _ := unstructured.NestedFieldNoCopy(tc.Object, "spec", "sizing")
			owned := setBelow(fieldsOf(entry), "spec", "sizing")
			if all, _ := extract(sizing, owned).(map[string]any); owned != nil && all != nil {
				return all
			}
		}
	}
	return map[string]any{}
}

// extract returns the fields of value that are in a managed-fields set. It does not support lists.
func extract(value any, set map[string]any) any {
	object, isMap := value.(map[string]any)
	if !isMap || len(set) == 0 {
		return value
	}
	picked := map[string]any{}
	for name, below := range set {
		field, isField := strings.CutPrefix(name, "f:")
		child, exists := object[field]
		if !isField || !exists {
			continue
		}
		deeper, _ := below.(map[string]any)
		picked[field] = extract(child, deeper)
	}
	return picked
}

// fieldsOf decodes a managed-fields set. It is nested like the object, with "f:" before each field name.
func fieldsOf(entry metav1.ManagedFieldsEntry) (set map[string]any) {
	if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &set) != nil {
		return nil
	}
	return set
}
