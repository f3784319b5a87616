package tenantworkers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// The inventory is a ConfigMap in the tenant. It lists the resources that may have objects of add-ons, one
// group/version/resource a line. It is written before those objects, so that an interrupted sync loses none.
const (
	inventoryAddon = "inventory"
	inventoryName  = "metapilot-addons"
	inventoryKey   = "resources"
)

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}

// readInventory also lists the add-ons' ConfigMaps.
func (s *syncer) readInventory(ctx context.Context) ([]string, error) {
	if _, err := s.list(ctx, configMaps); err != nil {
		return nil, err
	}
	key := objectKey{configMaps.GroupResource(), metav1.NamespaceSystem, inventoryName}
	inventory, exists := s.live[key]
	if !exists {
		return nil, nil
	}
	delete(s.live, key) // It is never pruned.
	text, _, err := unstructured.NestedString(inventory.Object, "data", inventoryKey)
	return strings.Fields(text), err
}

func (s *syncer) writeInventory(ctx context.Context, recorded, current []string) error {
	if slices.Equal(recorded, current) {
		return nil
	}
	t, err := s.api.newTarget(ctx, inventoryAddon, plan.Object{
		"apiVersion": "v1", "kind": "ConfigMap",
		"metadata": map[string]any{"name": inventoryName, "namespace": metav1.NamespaceSystem},
		"data":     map[string]any{inventoryKey: strings.Join(current, "\n")},
	})
	if err == nil {
		_, err = s.api.apply(ctx, t)
	}
	if err != nil {
		return fmt.Errorf("recording the inventory in ConfigMap kube-system/%s: %w", inventoryName, err)
	}
	return nil
}

// listAll reads the labeled objects of all wanted and recorded resources, and returns the new inventory.
func (s *syncer) listAll(ctx context.Context, recorded []string) (inventory []string) {
	resources, wanted := map[schema.GroupResource]string{}, map[schema.GroupResource]bool{}
	for _, line := range recorded {
		if parts := strings.Split(line, "/"); len(parts) == 3 {
			resources[schema.GroupResource{Group: parts[0], Resource: parts[2]}] = parts[1]
		}
	}
	for _, addon := range slices.Sorted(maps.Keys(s.targets)) {
		for _, t := range s.targets[addon] {
			resources[t.resource.GroupResource()], wanted[t.resource.GroupResource()] = t.resource.Version, true
		}
	}
	delete(resources, configMaps.GroupResource()) // They are always listed.
	for resource, version := range resources {
		// After an error the wanted objects are read one by one, and the others are pruned later.
		count, err := s.list(ctx, resource.WithVersion(version))
		if wanted[resource] || count > 0 || client.IgnoreNotFound(err) != nil {
			inventory = append(inventory, resource.Group+"/"+version+"/"+resource.Resource)
		}
	}
	slices.Sort(inventory)
	return inventory
}

func (s *syncer) list(ctx context.Context, resource schema.GroupVersionResource) (int, error) {
	list, err := s.api.dynamic.Resource(resource).List(ctx, metav1.ListOptions{LabelSelector: plan.AddonLabel})
	if err != nil {
		return 0, err
	}
	for i := range list.Items {
		t := target{&list.Items[i], resource}
		s.live[t.key()] = t
	}
	return len(list.Items), nil
}

// appliedByUs tells our objects from those that a controller or a user has copied the label to.
func appliedByUs(object *unstructured.Unstructured) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == fieldManager
	})
}

// prune deletes the objects that no add-on wants any more.
func (s *syncer) prune(ctx context.Context, addons []plan.Addon) {
	mayPrune := plan.MayPrune(addons, s.results)
	for key, t := range s.live {
		object := plan.Object(t.Object)
		if _, wanted := s.owners[key]; wanted || !mayPrune(object) || !appliedByUs(t.Unstructured) {
			continue
		}
		if t.GetDeletionTimestamp() != nil {
			continue
		}
		if err := s.api.delete(ctx, t); err != nil {
			s.fail(object.Addon(), fmt.Errorf("deleting %s: %w", t, err))
		}
	}
}

func (api *tenantAPI) delete(ctx context.Context, t target) error {
	uid, background := t.GetUID(), metav1.DeletePropagationBackground
	err := api.client(t).Delete(ctx, t.GetName(),
		metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid}, PropagationPolicy: &background})
	if err == nil {
		ctrl.LoggerFrom(ctx).Info("Deleted object in tenant", "object", t.String())
	}
	if apierrors.IsConflict(err) { // It has been replaced.
		return nil
	}
	return client.IgnoreNotFound(err)
}
