package tenantworkers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

const (
	// fieldManager applies all objects in a tenant.
	fieldManager = "metapilot-addons"
	// digestAnnotation shows that a field was removed from a manifest, which a comparison of fields would miss.
	digestAnnotation = "metapilot.io/applied"
)

// objectKey identifies an object in every API version.
type objectKey struct {
	resource        schema.GroupResource
	namespace, name string
}

// target is an object to apply in the tenant, with its API resource.
type target struct {
	*unstructured.Unstructured
	resource schema.GroupVersionResource
	// live is the object in the tenant, if classify has found one.
	live *unstructured.Unstructured
}

func (t target) String() string { return plan.Object(t.Object).String() }

func (api *tenantAPI) client(t target) dynamic.ResourceInterface {
	return api.dynamic.Resource(t.resource).Namespace(t.GetNamespace())
}

// syncer applies and prunes the add-ons of one tenant, once.
type syncer struct {
	api     *tenantAPI
	targets map[string][]target  // by add-on
	owners  map[objectKey]string // the add-on that wants an object
	results map[string]plan.Result
	// unwanted is a sample of the unwantedCount objects that Metapilot has applied for no current add-on.
	unwanted      []unwantedObject
	unwantedCount int
	// exceeded is the error of the first list that exceeded the connection's size or request limits.
	exceeded error
}

// sync returns an error only if nothing could be applied. One add-on's failure does not stop the others.
func (api *tenantAPI) sync(ctx context.Context, addons []plan.Addon) (map[string]plan.Result, error) {
	s := &syncer{api: api, targets: map[string][]target{}, owners: map[objectKey]string{}, results: map[string]plan.Result{}}
	for _, addon := range addons {
		s.resolve(ctx, addon)
	}
	recorded, err := s.readInventory(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading ConfigMap kube-system/%s: %w", inventoryName, err)
	}
	inventory := s.listAll(ctx, recorded)
	if s.exceeded != nil {
		return nil, s.exceeded
	}
	// If this fails, only the built-in add-ons are applied. They may be what a failing webhook needs.
	inventoryErr := s.writeInventory(ctx, recorded, inventory)
	for _, addon := range addons {
		if inventoryErr != nil && !plan.IsBuiltin(addon.Name) {
			s.fail(addon.Name, inventoryErr)
			continue
		}
		s.applyAddon(ctx, addon)
	}
	s.prune(ctx, addons)
	return s.results, nil
}

func (s *syncer) fail(addon string, err error) {
	result := s.results[addon]
	result.Errors = append(result.Errors, fmt.Sprintf("%.2000s", err)) // A webhook's message may have any length.
	s.results[addon] = result
}

// resolve finds each object's API resource. An object whose CRD is in the same add-on fails until the next sync.
func (s *syncer) resolve(ctx context.Context, addon plan.Addon) {
	for _, object := range addon.Objects {
		t, err := s.api.newTarget(ctx, addon.Name, object)
		if err != nil {
			s.fail(addon.Name, fmt.Errorf("%s: %w", object, err))
			continue
		}
		key := objectKey{t.resource.GroupResource(), t.GetNamespace(), t.GetName()}
		if owner, taken := s.owners[key]; taken {
			s.fail(addon.Name, fmt.Errorf("%s is already part of add-on %s; remove one of the two", t, owner))
			continue
		}
		s.owners[key], s.targets[addon.Name] = addon.Name, append(s.targets[addon.Name], t)
	}
}

// newTarget returns the object as it is applied: with its namespace, the add-on label and its digest.
func (api *tenantAPI) newTarget(ctx context.Context, addon string, object plan.Object) (target, error) {
	t := target{Unstructured: &unstructured.Unstructured{}}
	raw, err := json.Marshal(object)
	if err == nil {
		err = t.UnmarshalJSON(raw) // This makes a deep copy, with integers decoded as in API responses.
	}
	if err != nil {
		return t, err
	}
	resource, err := api.resourceOf(ctx, t.GroupVersionKind())
	if err != nil {
		return t, err
	}
	t.resource = t.GroupVersionKind().GroupVersion().WithResource(resource.Name)
	if resource.Namespaced {
		t.SetNamespace(cmp.Or(t.GetNamespace(), metav1.NamespaceDefault))
	} else {
		t.SetNamespace("")
	}
	t.SetLabels(labels.Merge(t.GetLabels(), labels.Set{plan.AddonLabel: addon}))
	t.SetAnnotations(labels.Merge(t.GetAnnotations(), labels.Set{digestAnnotation: plan.Digest(string(raw))[:16]}))
	return t, nil
}

func (s *syncer) applyAddon(ctx context.Context, addon plan.Addon) {
	ours, foreign, err := s.classify(ctx, addon)
	if err != nil {
		s.fail(addon.Name, err)
		return
	}
	if len(foreign) > 0 && addon.Existing == plan.Refuse {
		ours = nil
	}
	var applied []plan.Object
	for _, t := range ours {
		live, err := s.api.applyObject(ctx, t)
		if err != nil {
			s.fail(addon.Name, fmt.Errorf("applying %s: %w", t, err))
			continue
		}
		applied = append(applied, live.Object)
	}
	s.results[addon.Name] = plan.Result{Objects: applied, Foreign: foreign, Errors: s.results[addon.Name].Errors}
}

// classify separates the objects that Metapilot may write from those that somebody else created. An existing Namespace
// is neither: the add-on just uses it.
func (s *syncer) classify(ctx context.Context, addon plan.Addon) (ours []target, foreign []string, err error) {
	for _, t := range s.targets[addon.Name] {
		live, err := s.api.client(t).Get(ctx, t.GetName(), metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			ours = append(ours, t)
		case err != nil:
			return nil, nil, fmt.Errorf("reading %s: %w", t, err)
		case overwrites(addon, t) || appliedByUs(live) || labels.Set(live.GetLabels()).Has(plan.AddonLabel):
			t.live = live
			ours = append(ours, t)
		case t.GetKind() != "Namespace":
			foreign = append(foreign, t.String())
		}
	}
	return ours, foreign, nil
}

// overwrites reports whether an add-on adopts an object that Metapilot did not create. The RBAC of kubeadm join is
// left alone, because admins add subjects to it.
func overwrites(addon plan.Addon, t target) bool {
	return addon.Existing == plan.Adopt && (addon.Name != plan.Bootstrap || t.GetKind() == "ConfigMap")
}

// applyObject writes an object unless it is current or a user has taken it over, and returns it as it is stored.
func (api *tenantAPI) applyObject(ctx context.Context, t target) (*unstructured.Unstructured, error) {
	live, exists := t.live, t.live != nil
	if exists && (plan.Object(live.Object).Unmanaged() || apply.Includes(live.Object, t.Object)) {
		return live, nil
	}
	// The address type is immutable, and API servers leave an empty IPv4 slice behind in an IPv6 tenant.
	if exists && t.GetKind() == "EndpointSlice" && live.Object["addressType"] != t.Object["addressType"] {
		if err := api.delete(ctx, target{Unstructured: live, resource: t.resource}); err != nil {
			return nil, err
		}
	}
	stored, err := api.apply(ctx, t)
	if err == nil && (!exists || stored.GetResourceVersion() != live.GetResourceVersion()) {
		ctrl.LoggerFrom(ctx).Info("Applied object in tenant", "object", t.String())
	}
	return stored, err
}

func (api *tenantAPI) apply(ctx context.Context, t target) (*unstructured.Unstructured, error) {
	raw, err := t.MarshalJSON()
	if err != nil {
		return nil, err
	}
	return api.client(t).Patch(ctx, t.GetName(), types.ApplyPatchType, raw,
		metav1.PatchOptions{FieldManager: fieldManager, Force: new(true), FieldValidation: metav1.FieldValidationStrict})
}
