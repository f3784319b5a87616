package actuator

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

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

// Foreign returns another field manager that owns part of the component's sizing, or "".
func Foreign(tc metav1.Object, component string) string {
	for _, entry := range tc.GetManagedFields() {
		if entry.Manager != Owner && entry.Subresource == "" && ownsSizing(entry, component) {
			return entry.Manager
		}
	}
	return ""
}

func ownsSizing(entry metav1.ManagedFieldsEntry, component string) bool {
	if entry.FieldsV1 == nil || !bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:sizing"`)) {
		return false // skips decoding for most entries
	}
	set := fieldsOf(entry)
	for _, name := range append([]string{"spec", "sizing"}, fieldOf(component)...) {
		set, _ = set["f:"+name].(map[string]any)
		if set == nil {
			return false
		}
	}
	return true
}

// ownedSizing returns the part of spec.sizing that the scaler owns.
func ownedSizing(tc *unstructured.Unstructured) map[string]any {
	for _, entry := range tc.GetManagedFields() {
		if entry.Manager == Owner && entry.Subresource == "" && entry.Operation == metav1.ManagedFieldsOperationApply {
			all, _ := extract(tc.Object, fieldsOf(entry), "spec", "sizing").(map[string]any)
			if all != nil {
				return all
			}
		}
	}
	return map[string]any{}
}

// extract returns the fields of value below path that are in a managed-fields set. It does not support lists.
func extract(value any, set map[string]any, path ...string) any {
	object, isMap := value.(map[string]any)
	if len(path) > 0 {
		below, _ := set["f:"+path[0]].(map[string]any)
		if !isMap || below == nil {
			return nil
		}
		return extract(object[path[0]], below, path[1:]...)
	}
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

// managerConflict returns the API server's message if err is a conflict between field managers, or "".
func managerConflict(err error) string {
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
