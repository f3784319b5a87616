// Package watches has the event filters and requests that the controllers' watches share.
package watches

import (
	"github.com/fluxcd/pkg/runtime/predicates"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// SpecOrRequest passes an update that changes the spec, or that requests a reconcile by annotation.
var SpecOrRequest = predicate.Or(predicate.GenerationChangedPredicate{}, predicates.ReconcileRequestedPredicate{})

// Changes returns a predicate that drops an update event if inputs returns equal values for the old and the new object.
// inputs selects the fields that the controller depends on. Other events always pass.
func Changes[T client.Object](inputs func(T) any) predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, isBefore := e.ObjectOld.(T)
		after, isAfter := e.ObjectNew.(T)
		return !isBefore || !isAfter || !equality.Semantic.DeepEqual(inputs(before), inputs(after))
	}}
}

// OnChange is Changes as an option of a controller builder.
func OnChange[T client.Object](inputs func(T) any) builder.Predicates {
	return builder.WithPredicates(Changes(inputs))
}

// Request returns the request to reconcile an object.
func Request(namespace, name string) reconcile.Request {
	return reconcile.Request{Namespace: namespace, Name: name}
}
