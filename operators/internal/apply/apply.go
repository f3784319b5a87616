// Package apply writes objects by server-side apply, and skips the request if the cached object already has every desired
// field. Fields that other clients or the API server have added are ignored.
package apply

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// digestAnnotation holds a hash of the last applied object, so that removing a desired field also triggers an apply.
const digestAnnotation = "metapilot.io/applied"

// Applier applies objects as one field manager.
type Applier struct {
	Client client.Client // its reads come from a cache
	Owner  string        // field manager
	// History, if set, lets the Applier accept changes by mutating webhooks, and back off from repeating a write.
	History *History
}

// Apply applies the object if needed, and reports whether it did. It does not modify wanted.
func (a Applier) Apply(ctx context.Context, wanted client.Object) (changed bool, err error) {
	live, want, err := a.compare(ctx, wanted)
	if want == nil {
		return false, err
	}
	if err = a.History.backOff(a.History.last(want)); err == nil {
		err = a.write(ctx, live, want)
	}
	if err != nil {
		return false, fmt.Errorf("applying %s %s: %w", want.GetKind(), client.ObjectKeyFromObject(wanted), err)
	}
	return true, nil
}

// IsApplied reports whether Apply would do nothing.
func (a Applier) IsApplied(ctx context.Context, wanted client.Object) bool {
	_, want, err := a.compare(ctx, wanted)
	return want == nil && err == nil
}

// compare returns the cached object and the apply configuration, or neither if nothing has to be written.
func (a Applier) compare(ctx context.Context, wanted client.Object) (map[string]any, *unstructured.Unstructured, error) {
	want, err := a.convert(wanted)
	if err != nil {
		return nil, nil, err
	}
	live, err := a.live(ctx, wanted)
	accepted := a.History.last(want).accepted
	if err != nil || live != nil && (Includes(live, want.Object) || accepted != nil && Includes(live, accepted)) {
		return nil, nil, err
	}
	return live, want, nil
}

// write applies the object and records the result. If the result differs from want, it overwrites the object: a
// difference that survives that comes from a mutating webhook and is accepted, while others may be another client's.
func (a Applier) write(ctx context.Context, live map[string]any, want *unstructured.Unstructured) error {
	sent := want.DeepCopy() // Apply overwrites it with the response.
	err := a.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(sent), client.FieldOwner(a.Owner), client.ForceOwnership)
	var accepted map[string]any
	switch {
	case live == nil: // The object is new, so there is nothing to overwrite.
	case apierrors.IsInvalid(err):
		accepted, err = a.overwrite(ctx, live, want)
	case err == nil && !Includes(sent.Object, want.Object):
		accepted, err = a.overwrite(ctx, sent.Object, want)
	}
	if err == nil {
		a.History.record(want, accepted)
	}
	return err
}

// overwrite uses an update, because server-side apply keeps other managers' list elements, such as a duplicate port or an
// extra container. It returns the desired fields as the API server stored them.
func (a Applier) overwrite(ctx context.Context, live map[string]any, want *unstructured.Unstructured) (map[string]any, error) {
	merged := &unstructured.Unstructured{Object: overlay(live, want.Object).(map[string]any)}
	merged.SetResourceVersion("") // Update unconditionally.
	if err := a.Client.Update(ctx, merged, client.FieldOwner(a.Owner)); err != nil {
		return nil, err
	}
	// The cache holds typed objects, which lack the fields that only a newer API server knows.
	typed, err := a.Client.Scheme().New(want.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(merged.Object, typed); err != nil {
		return nil, err
	}
	stored, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
	if err != nil {
		return nil, err
	}
	return project(stored, want.Object).(map[string]any), nil
}

// live returns the cached object, or nil.
func (a Applier) live(ctx context.Context, wanted client.Object) (map[string]any, error) {
	have := wanted.DeepCopyObject().(client.Object)
	if err := a.Client.Get(ctx, client.ObjectKeyFromObject(wanted), have); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return runtime.DefaultUnstructuredConverter.ToUnstructured(have)
}

// convert builds the apply configuration: without status and empty values, and with the digest.
func (a Applier) convert(wanted client.Object) (*unstructured.Unstructured, error) {
	gvk, err := apiutil.GVKForObject(wanted, a.Client.Scheme())
	if err != nil {
		return nil, err
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(wanted)
	if err != nil {
		return nil, fmt.Errorf("converting %T: %w", wanted, err)
	}
	delete(content, "status")
	prune(content)
	u := &unstructured.Unstructured{Object: content}
	u.SetGroupVersionKind(gvk)
	u.SetAnnotations(labels.Merge(u.GetAnnotations(), labels.Set{digestAnnotation: etcdset.Digest(u.Object)}))
	return u, nil
}

// Remove deletes the object if it is in the cache, and reports whether it did.
func (a Applier) Remove(ctx context.Context, unwanted client.Object) (changed bool, err error) {
	live, err := a.live(ctx, unwanted)
	if live == nil || err != nil {
		return false, err
	}
	err = a.Client.Delete(ctx, unwanted)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}
