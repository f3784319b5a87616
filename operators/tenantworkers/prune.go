package tenantworkers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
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

// maxPruned bounds the objects that one sync remembers for pruning. Later syncs find the rest.
const maxPruned = 500

type unwantedObject struct {
	resource        schema.GroupVersionResource
	namespace, name string
}

// rememberUnwanted keeps a random sample, because the first objects of each list may be ones that must not be pruned.
func (s *syncer) rememberUnwanted(object unwantedObject) {
	s.unwantedCount++
	if len(s.unwanted) < maxPruned {
		s.unwanted = append(s.unwanted, object)
	} else if i := rand.IntN(s.unwantedCount); i < maxPruned {
		s.unwanted[i] = object
	}
}

func (s *syncer) readInventory(ctx context.Context) ([]string, error) {
	inventory, err := s.api.dynamic.Resource(configMaps).Namespace(metav1.NamespaceSystem).Get(ctx, inventoryName, metav1.GetOptions{})
	if err != nil {
		return nil, client.IgnoreNotFound(err)
	}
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

// listAll finds the unwanted objects of all wanted and recorded resources, and returns the new inventory.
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
	delete(resources, configMaps.GroupResource())
	_, _ = s.list(ctx, configMaps) // ConfigMaps are always listed, so they need no inventory entry.
	for resource, version := range resources {
		// After an error the resource stays in the inventory, so that a later sync prunes its objects.
		count, err := s.list(ctx, resource.WithVersion(version))
		if wanted[resource] || count > 0 || client.IgnoreNotFound(err) != nil {
			inventory = append(inventory, resource.Group+"/"+version+"/"+resource.Resource)
		}
	}
	slices.Sort(inventory)
	return inventory
}

// list counts the objects of a resource that Metapilot has applied, and remembers the unwanted ones. It reads only
// metadata, because any user of the tenant can put the label on objects of any size.
func (s *syncer) list(ctx context.Context, resource schema.GroupVersionResource) (count int, _ error) {
	err := tenantaccess.Each(ctx, s.api.metadata.Resource(resource).List, metav1.ListOptions{LabelSelector: plan.AddonLabel},
		func(o *metav1.PartialObjectMetadata) error {
			if !appliedByUs(o) || o.Labels[plan.AddonLabel] == inventoryAddon && o.Name == inventoryName {
				return nil
			}
			key := objectKey{resource.GroupResource(), o.Namespace, o.Name}
			count++
			if s.owners[key] == "" && o.DeletionTimestamp == nil {
				s.rememberUnwanted(unwantedObject{resource, o.Namespace, o.Name})
			}
			return nil
		})
	if errors.Is(err, tenantaccess.ErrExceeded) && s.exceeded == nil {
		s.exceeded = fmt.Errorf("listing %s with the label %s: %w; remove that label from objects that are no add-ons",
			resource.GroupResource(), plan.AddonLabel, err)
	}
	return count, err
}

// appliedByUs distinguishes our objects from those to which a controller or a user has copied our label.
func appliedByUs(object metav1.Object) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == fieldManager
	})
}

func (s *syncer) prune(ctx context.Context, addons []plan.Addon) {
	mayPrune := plan.MayPrune(addons, s.results)
	for _, o := range s.unwanted {
		live, err := s.api.dynamic.Resource(o.resource).Namespace(o.namespace).Get(ctx, o.name, metav1.GetOptions{})
		if err != nil { // The next sync tries again.
			continue
		}
		t, object := target{Unstructured: live, resource: o.resource}, plan.Object(live.Object)
		if !mayPrune(object) || object.Addon() == "" || !appliedByUs(live) {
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
