// Package routes reads, writes and watches the TLSRoutes and OpenShift Routes that package expose renders.
package routes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// routeAPI is a kind of route. Routes are read uncached and unstructured, because their CRDs are optional.
type routeAPI struct {
	kind     schema.GroupKind
	versions []string // in which the fields that we set are the same
	remedy   string   // if the kind is not served
}

var routeAPIs = map[v1alpha1.ExposeType]routeAPI{
	v1alpha1.ExposeTLSRoute: {
		kind:     schema.GroupKind{Group: "gateway.networking.k8s.io", Kind: "TLSRoute"},
		versions: []string{"v1", "v1alpha3", "v1alpha2"},
		remedy:   "install the Gateway API CRDs, including TLSRoute",
	},
	v1alpha1.ExposeOpenShiftRoute: {
		kind:     schema.GroupKind{Group: "route.openshift.io", Kind: "Route"},
		versions: []string{"v1"},
		remedy:   "outside OpenShift, create the tenant with another spec.expose.type",
	},
}

// routeKind returns the served version of the tenant's kind of route.
func routeKind(mapper apimeta.RESTMapper, expose v1alpha1.ExposeType) (schema.GroupVersionKind, error) {
	api := routeAPIs[expose]
	mapping, err := mapper.RESTMapping(api.kind)
	for _, version := range api.versions { // The mapper discovers a version that was added later only by its name.
		if apimeta.IsNoMatchError(err) {
			mapping, err = mapper.RESTMapping(api.kind, version)
		}
	}
	if err != nil {
		return schema.GroupVersionKind{}, err
	}
	return mapping.GroupVersionKind, nil
}

// Observe adds the tenant's routes to state, and makes sure that they are watched.
func (w *Watches) Observe(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster, state *plan.WorkersState) error {
	if !plan.UsesRoute(tc) {
		return nil
	}
	list := &unstructured.UnstructuredList{}
	kind, err := routeKind(c.RESTMapper(), tc.Spec.Expose.Type)
	if err == nil {
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		err = c.Direct.List(ctx, list, client.InNamespace(plan.Namespace(tc)))
	}
	if err == nil {
		err = w.ensure(ctx, kind)
	}
	switch api := routeAPIs[tc.Spec.Expose.Type]; {
	case apimeta.IsNoMatchError(err), apierrors.IsNotFound(err):
		state.RoutesUnavailable = fmt.Sprintf("the meta cluster does not serve %s; %s", api.kind, api.remedy)
	case err != nil: // A route API that is down must not stop the repair of the control plane.
		state.RoutesUnavailable = fmt.Sprintf("cannot list %s: %v", api.kind, err)
		state.RoutesMayRecover = !apierrors.IsForbidden(err)
	}
	state.Routes = map[string]plan.RouteState{}
	for _, route := range list.Items {
		state.Routes[route.GetName()], err = readRoute(route.Object)
		if err != nil {
			return fmt.Errorf("reading the status of route %s: %w", route.GetName(), err)
		}
	}
	return nil
}

// readRoute summarizes the conditions of a TLSRoute's parents, or of an OpenShift Route's routers.
func readRoute(object map[string]any) (plan.RouteState, error) {
	type parent struct {
		Conditions []metav1.Condition `json:"conditions"`
	}
	var route struct {
		Status struct {
			Parents []parent `json:"parents"`
			Ingress []parent `json:"ingress"`
		} `json:"status"`
	}
	var state plan.RouteState
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(object, &route)
	for _, p := range slices.Concat(route.Status.Parents, route.Status.Ingress) {
		for _, c := range p.Conditions {
			admission := c.Type == "Accepted" || c.Type == "Admitted"
			if c.Status == metav1.ConditionFalse && (admission || c.Type == "ResolvedRefs") {
				state.Rejected = c.Reason + ": " + c.Message
			}
			state.Accepted = state.Accepted || admission && c.Status == metav1.ConditionTrue
		}
	}
	return state, err
}

// Apply writes the wanted routes, and deletes the others.
func Apply(ctx context.Context, c metacluster.Client, expose v1alpha1.ExposeType, steps plan.WorkersSteps) (bool, error) {
	if len(steps.Routes) == 0 {
		return false, nil
	}
	kind, err := routeKind(c.RESTMapper(), expose)
	if err != nil {
		return false, err
	}
	applied, applyErr := c.ApplyAll(ctx, routeObjects(kind, steps.Routes))
	removed, removeErr := c.Prune(ctx, routeObjects(kind, steps.UnwantedRoutes))
	return applied || removed, errors.Join(applyErr, removeErr)
}

func routeObjects(kind schema.GroupVersionKind, routes []plan.Route) (all []metav1.Object) {
	for _, route := range routes {
		u := &unstructured.Unstructured{Object: map[string]any{"spec": route.Spec}}
		u.SetGroupVersionKind(kind)
		u.SetNamespace(route.Meta.Namespace)
		u.SetName(route.Meta.Name)
		u.SetLabels(route.Meta.Labels)
		u.SetAnnotations(route.Meta.Annotations)
		all = append(all, u)
	}
	return all
}

// Watches watches the metadata of a kind of route once a tenant has used it, because the CRDs are optional.
type Watches struct {
	cache   cache.Cache
	queue   requestQueue
	started sync.Map // schema.GroupVersionKind -> true
}

type requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Source connects the watches to a controller.
func (w *Watches) Source(informers cache.Cache) source.Source {
	w.cache = informers
	return source.Func(func(_ context.Context, queue requestQueue) error {
		w.queue = queue
		return nil
	})
}

// ensure starts the watch of a kind once. ctx must be a reconcile's context, which lasts as long as the controller.
func (w *Watches) ensure(ctx context.Context, kind schema.GroupVersionKind) error {
	if _, started := w.started.LoadOrStore(kind, true); started || w.queue == nil {
		return nil
	}
	route := &metav1.PartialObjectMetadata{}
	route.SetGroupVersionKind(kind)
	informer, err := w.cache.GetInformer(ctx, route, cache.BlockUntilSynced(false))
	if err != nil {
		w.started.Delete(kind)
		return err
	}
	return (&source.Informer{Informer: informer, Handler: handler.EnqueueRequestsFromMapFunc(related.Tenant)}).Start(ctx, w.queue)
}
