package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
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
func (r *Reconciler) routeKind(tc *v1alpha1.TenantCluster) (schema.GroupVersionKind, error) {
	api, mapper := routeAPIs[tc.Spec.Expose.Type], r.Client.RESTMapper()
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

func (r *Reconciler) observeRoutes(ctx context.Context, obs *plan.Observed) error {
	if !plan.UsesRoute(obs.Tenant) {
		return nil
	}
	list := &unstructured.UnstructuredList{}
	kind, err := r.routeKind(obs.Tenant)
	if err == nil {
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		err = r.Direct.List(ctx, list, client.InNamespace(plan.Namespace(obs.Tenant)))
	}
	if err == nil {
		err = r.routeWatches.ensure(ctx, kind)
	}
	switch api := routeAPIs[obs.Tenant.Spec.Expose.Type]; {
	case apimeta.IsNoMatchError(err), apierrors.IsNotFound(err):
		obs.Workers.RoutesUnavailable = fmt.Sprintf("the meta cluster does not serve %s; %s", api.kind, api.remedy)
	case err != nil: // A route API that is down must not stop the repair of the control plane.
		obs.Workers.RoutesUnavailable = fmt.Sprintf("cannot list %s: %v", api.kind, err)
		obs.Workers.RoutesMayRecover = !apierrors.IsForbidden(err)
	}
	obs.Workers.Routes = map[string]plan.RouteState{}
	for _, route := range list.Items {
		if obs.Workers.Routes[route.GetName()], err = readRoute(route.Object); err != nil {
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

func (r *Reconciler) applyRoutes(ctx context.Context, tc *v1alpha1.TenantCluster, _ *vault, p plan.Plan) (bool, error) {
	if len(p.Workers.Routes) == 0 {
		return false, nil
	}
	kind, err := r.routeKind(tc)
	if err != nil {
		return false, err
	}
	applied, applyErr := r.apply(ctx, routeObjects(kind, p.Workers.Routes))
	removed, removeErr := r.prune(ctx, routeObjects(kind, p.Workers.UnwantedRoutes))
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
