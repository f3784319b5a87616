package expose

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const defaultRoutePort = 443

// Route is a TLSRoute or an OpenShift Route. It has the name of its Service.
type Route struct {
	Meta metav1.ObjectMeta
	Spec map[string]any
}

// RouteState is what the Gateway or router reports about a route that exists.
type RouteState struct {
	Accepted bool
	Rejected string // why the route was rejected; empty if it is accepted or has no status yet
}

// UsesRoute reports whether clients reach the tenant through a TLS-passthrough route.
func UsesRoute(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Expose.Type == v1alpha1.ExposeTLSRoute || t.Spec.Expose.Type == v1alpha1.ExposeOpenShiftRoute
}

func routeOptions(t *v1alpha1.TenantCluster) *v1alpha1.ExposeRoute {
	return cmp.Or(t.Spec.Expose.Route, &v1alpha1.ExposeRoute{})
}

func routePort(t *v1alpha1.TenantCluster) int32 {
	return cmp.Or(routeOptions(t).Port, defaultRoutePort)
}

func tunnelHostname(t *v1alpha1.TenantCluster) string {
	return cmp.Or(routeOptions(t).TunnelHostname, TunnelService+"-"+t.Spec.Expose.Hostname)
}

func routes(t *v1alpha1.TenantCluster) []Route {
	all := []Route{route(t, tenant.APIServer, t.Spec.Expose.Hostname, "api", tenant.APIPort)}
	if HasTunnel(t) {
		all = append(all, route(t, TunnelService, tunnelHostname(t), TunnelPortName, TunnelPort))
	}
	return all
}

func route(t *v1alpha1.TenantCluster, service, host, portName string, port int64) Route {
	r := Route{Meta: tenant.Meta(t, service, "")}
	gateway := routeOptions(t).Gateway
	if gateway == nil { // Without a Gateway, this is an OpenShift Route.
		// By default the router picks a backend by the client's address, so an agent would reach only one API server.
		metav1.SetMetaDataAnnotation(&r.Meta, "haproxy.router.openshift.io/balance", "roundrobin")
		r.Spec = map[string]any{
			"host": host,
			"to":   map[string]any{"kind": "Service", "name": service},
			"port": map[string]any{"targetPort": portName},
			"tls":  map[string]any{"termination": "passthrough"},
		}
		return r
	}
	parent := map[string]any{"name": gateway.Name, "namespace": cmp.Or(gateway.Namespace, t.Namespace)}
	if gateway.SectionName != "" {
		parent["sectionName"] = gateway.SectionName
	}
	r.Spec = map[string]any{
		"parentRefs": []any{parent},
		"hostnames":  []any{host},
		"rules":      []any{map[string]any{"backendRefs": []any{map[string]any{"name": service, "port": port}}}},
	}
	return r
}

// PlanRoutes returns the routes, or a fault if the meta cluster cannot have them.
func PlanRoutes(in Input) (steps WorkersSteps, _ tenant.Fault) {
	t := in.Tenant
	switch {
	case !UsesRoute(t), in.Workers.RoutesMayRecover:
		return steps, tenant.Fault{}
	case in.Workers.RoutesUnavailable != "":
		return steps, tenant.Stall(routesUnavailableReason, in.Workers.RoutesUnavailable)
	case HasTunnel(t) && tunnelHostname(t) == t.Spec.Expose.Hostname:
		return steps, tenant.Stall("InvalidTunnelHostname",
			"spec.expose.route.tunnelHostname equals spec.expose.hostname; give the tunnel a name of its own")
	}
	if _, exists := in.Workers.Routes[TunnelService]; exists && !HasTunnel(t) {
		steps.UnwantedRoutes = []Route{{Meta: tenant.Meta(t, TunnelService, "")}}
	}
	steps.Routes = routes(t)
	return steps, tenant.Fault{}
}
