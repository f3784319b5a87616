// Package vpa finds the VerticalPodAutoscalers that resize a container.
package vpa

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// Watcher caches VerticalPodAutoscalers. Their CRD may be installed or removed at any time.
type Watcher struct {
	informer toolscache.SharedIndexInformer
	failure  atomic.Pointer[error] // error of the last failed list or watch
}

// NewWatcher returns a Watcher, which must be added to a manager.
func NewWatcher(config *rest.Config) (*Watcher, error) {
	c, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	vpas := schema.GroupVersionResource{Group: "autoscaling.k8s.io", Version: "v1", Resource: "verticalpodautoscalers"}
	indexers := toolscache.Indexers{toolscache.NamespaceIndex: toolscache.MetaNamespaceIndexFunc}
	w := &Watcher{informer: dynamicinformer.NewFilteredDynamicInformer(c, vpas, "", 0, indexers, nil).Informer()}
	return w, errors.Join(w.informer.SetTransform(trim), w.informer.SetWatchErrorHandlerWithContext(w.onError))
}

func trim(o any) (any, error) {
	if u, ok := o.(*unstructured.Unstructured); ok {
		delete(u.Object, "status")
		u.SetManagedFields(nil)
		u.SetAnnotations(nil)
	}
	return o, nil
}

func (w *Watcher) onError(ctx context.Context, r *toolscache.Reflector, err error) {
	if !w.crdMissing() {
		w.failure.Store(&err)
	}
	if !apierrors.IsNotFound(err) {
		toolscache.DefaultWatchErrorHandler(ctx, r, err)
	}
}

// crdMissing reports whether the VerticalPodAutoscaler CRD was ever found missing.
func (w *Watcher) crdMissing() bool {
	err := w.failure.Load()
	return err != nil && apierrors.IsNotFound(*err)
}

// Start watches until the context ends. While the CRD is missing, it retries at least once a minute.
func (w *Watcher) Start(ctx context.Context) error {
	w.informer.RunWithContext(ctx)
	return nil
}

// NeedLeaderElection is false, so that a standby replica is ready to take over.
func (*Watcher) NeedLeaderElection() bool { return false }

// Source triggers a controller when a VerticalPodAutoscaler is created, deleted or given another spec.
func (w *Watcher) Source(requests handler.MapFunc) source.Source {
	return &source.Informer{
		Informer: w.informer, Handler: handler.EnqueueRequestsFromMapFunc(requests),
		Predicates: []predicate.Predicate{predicate.GenerationChangedPredicate{}},
	}
}

// Active returns the name of a VerticalPodAutoscaler that resizes a workload's container, or "". It returns an error
// until the informer has synced or the CRD was found missing.
func (w *Watcher) Active(workload client.Object, container string) (name string, err error) {
	if !w.informer.HasSynced() && !w.crdMissing() {
		return "", fmt.Errorf("listing VerticalPodAutoscalers: %w", *cmp.Or(w.failure.Load(), new(errors.New("no answer yet"))))
	}
	all, err := w.informer.GetIndexer().ByIndex(toolscache.NamespaceIndex, workload.GetNamespace())
	for _, o := range all {
		if u := o.(*unstructured.Unstructured); targetsWorkload(u, workload) && resizesContainer(u, container) {
			name = max(name, u.GetName()) // max makes the result independent of list order
		}
	}
	return name, err
}

// targetsWorkload reports whether a VPA's targetRef names the workload or its controller. A VPA must name the topmost
// controller that can be scaled.
func targetsWorkload(u *unstructured.Unstructured, workload client.Object) bool {
	kind, name := nestedString(u.Object, "spec", "targetRef", "kind"), nestedString(u.Object, "spec", "targetRef", "name")
	owner := metav1.GetControllerOfNoCopy(workload)
	return kind == podresize.Kind(workload) && name == workload.GetName() || owner != nil && kind == owner.Kind && name == owner.Name
}

func resizesContainer(u *unstructured.Unstructured, container string) bool {
	policies, _, _ := unstructured.NestedSlice(u.Object, "spec", "resourcePolicy", "containerPolicies")
	modes := map[string]string{}
	for _, item := range policies {
		policy, _ := item.(map[string]any)
		modes[nestedString(policy, "containerName")] = cmp.Or(nestedString(policy, "mode"), "Auto")
	}
	return nestedString(u.Object, "spec", "updatePolicy", "updateMode") != "Off" && cmp.Or(modes[container], modes["*"]) != "Off"
}

func nestedString(object map[string]any, path ...string) string {
	value, _, _ := unstructured.NestedString(object, path...)
	return value
}
