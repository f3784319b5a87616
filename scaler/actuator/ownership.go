package actuator

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/podresize"
)

// ReleaseContainers gives up the containers that an earlier release owns through its field managers
// "cluster-scaler/<container>", so that they can be renamed or removed by server-side apply. The managers keep the
// resources. It makes no request unless the given workload, which may come from a cache, lists such a manager.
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

// dropItems removes list items ("k:...") and their names from a field set, and keeps the fields below them.
func dropItems(set map[string]any) {
	for key, value := range set {
		below, _ := value.(map[string]any)
		if strings.HasPrefix(key, "k:") {
			delete(below, ".")
			delete(below, "f:name")
			if len(below) == 0 { // an empty set would name the item itself
				delete(set, key)
			}
		}
		dropItems(below)
	}
}
