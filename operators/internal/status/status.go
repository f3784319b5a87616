// Package status writes the status of every kind that the master-operator reconciles.
package status

import (
	"context"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
)

const fieldManager = "master-operator"

// Write stores the status of after, unless it equals before, and reports whether it did. It fails with a conflict if
// the object has changed since before was read (see SameInputs), so a decision from a stale cache is neither stored nor
// announced twice.
func Write(ctx context.Context, c client.Client, before, after client.Object) (bool, error) {
	if equality.Semantic.DeepEqual(before, after) {
		return false, nil
	}
	err := c.Status().Update(ctx, after, client.FieldOwner(fieldManager))
	if apierrors.IsConflict(err) {
		current := before.DeepCopyObject().(client.Object)
		if c.Get(ctx, client.ObjectKeyFromObject(before), current) == nil &&
			current.GetResourceVersion() != before.GetResourceVersion() && SameInputs(before, current) {
			after.SetResourceVersion(current.GetResourceVersion())
			err = c.Status().Update(ctx, after, client.FieldOwner(fieldManager))
		}
	}
	if err != nil {
		return false, fmt.Errorf("writing the status of %s: %w", after.GetName(), err)
	}
	return true, nil
}

// Change applies an edit to the status of an object, and stores it. The object then is the stored one.
func Change(ctx context.Context, c client.Client, object client.Object, edit func()) error {
	before := object.DeepCopyObject().(client.Object)
	edit()
	_, err := Write(ctx, c, before, object)
	return err
}

// Merge updates the part of a status that one of several controllers owns. After a conflict it reads the object and
// repeats the edit, which therefore must not depend on the rest. It ignores an object that was deleted or recreated.
func Merge[T any, P interface {
	*T
	client.Object
}](ctx context.Context, c client.Client, apiReader client.Reader, observed P, edit func(P)) error {
	latest := observed.DeepCopyObject().(P)
	return client.IgnoreNotFound(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if latest == nil {
			latest = new(T)
			if err := apiReader.Get(ctx, client.ObjectKeyFromObject(observed), latest); err != nil || latest.GetUID() != observed.GetUID() {
				return err
			}
		}
		defer func() { latest = nil }() // A retry reads the object again.
		return Change(ctx, c, latest, func() { edit(latest) })
	}))
}

// Report is Write with an event for a new outcome: a warning for Stalled, or else the reason of Ready. It ignores an
// object that was deleted.
func Report(ctx context.Context, c client.Client, recorder events.EventRecorder, before, after conditions.Object) error {
	written, err := Write(ctx, c, before, after)
	if written && !Announce(recorder, before, after, v1alpha1.StalledCondition, corev1.EventTypeWarning) {
		Announce(recorder, before, after, v1alpha1.ReadyCondition, corev1.EventTypeNormal)
	}
	return client.IgnoreNotFound(err)
}

// Announce emits an event if a condition has a new status or reason, and reports whether it did.
func Announce(recorder events.EventRecorder, before, after conditions.Object, conditionType, eventType string) bool {
	old := apimeta.FindStatusCondition(before.GetConditions(), conditionType)
	c := apimeta.FindStatusCondition(after.GetConditions(), conditionType)
	if c == nil || old != nil && old.Reason == c.Reason && old.Status == c.Status {
		return false
	}
	recorder.Eventf(after, nil, eventType, c.Reason, c.Type, "%s", conditions.EventNote(c.Message))
	return true
}

// MarkRequestHandled copies an object's reconcile request annotation, if it has one, to lastHandled.
func MarkRequestHandled(object client.Object, lastHandled *string) {
	if request, ok := fluxmeta.ReconcileAnnotationValue(object.GetAnnotations()); ok {
		*lastHandled = request
	}
}

// IgnoreConflict returns nil for a conflict. Use it where the newer object will trigger another reconcile.
func IgnoreConflict(err error) error {
	if apierrors.IsConflict(err) {
		return nil
	}
	return err
}
