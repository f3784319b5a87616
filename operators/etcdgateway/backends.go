package etcdgateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// backendPrefix is prepended to an EtcdCluster's name to name its backend, so that none is named "default".
const backendPrefix = "to-"

func (g *gateway) backendName(cluster string) string {
	if cluster == g.Cluster.Name {
		return etcdgatewayapi.DefaultBackend
	}
	return backendPrefix + cluster
}

func (g *gateway) clusterName(backend string) string {
	if backend == etcdgatewayapi.DefaultBackend {
		return g.Cluster.Name
	}
	return strings.TrimPrefix(backend, backendPrefix)
}

func (g *gateway) backend(ec *v1alpha1.EtcdCluster, t etcdaccess.Target) etcdgatewayapi.Backend {
	sharesCA := ec.Spec.Tenant != nil && ec.TenantName() == g.Cluster.TenantName()
	anonymous := t.Imported && ec.Spec.Imported.SecretRef == nil
	return etcdgatewayapi.Backend{Name: g.backendName(ec.Name), Endpoints: endpointsOf(t), OwnCredentials: !sharesCA && !anonymous}
}

// maintainRouting returns the stored routing with the current endpoints of its backends, and without the routes that
// no client needs any more. A backend whose EtcdCluster cannot be resolved stays as it is.
func (r *Reconciler) maintainRouting(ctx context.Context, g *gateway) (etcdgatewayapi.Routing, error) {
	routing := g.config.Routing
	routing.Backends, g.backends = nil, map[string]etcdaccess.Target{}
	for _, b := range g.config.Routing.Backends {
		ec, t, err := r.resolveBackend(ctx, g, b.Name)
		if etcdaccess.IsUnresolved(err) {
			g.backendProblem = cmp.Or(g.backendProblem, "a backend of the gateway: "+err.Error())
			g.targetMissing = g.targetMissing || routesTo(routing, b.Name)
			routing.Backends = append(routing.Backends, b)
			continue
		}
		if err != nil {
			return routing, err
		}
		detached, err := r.isDetached(ctx, g, ec, t)
		if err != nil {
			return routing, err
		}
		if detached {
			routing.Routes = slices.DeleteFunc(slices.Clone(routing.Routes), func(r etcdgatewayapi.Route) bool { return r.Backend == b.Name })
			continue
		}
		routing.Backends, g.backends[b.Name] = append(routing.Backends, g.backend(ec, t)), t
	}
	return routing, nil
}

func (r *Reconciler) resolveBackend(ctx context.Context, g *gateway, name string) (*v1alpha1.EtcdCluster, etcdaccess.Target, error) {
	key := client.ObjectKey{Namespace: g.Cluster.Namespace, Name: g.clusterName(name)}
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Client, key)
	if ec == nil {
		return nil, etcdaccess.Target{}, cmp.Or(err, fmt.Errorf("EtcdCluster %s is %w: not found; create it again", key.Name, etcdaccess.ErrPending))
	}
	t, err := etcdaccess.Resolve(ctx, r.Client, ec)
	return ec, t, err
}

// isDetached reports whether a backend is a dedicated etcd to which all API servers connect without this gateway.
func (r *Reconciler) isDetached(ctx context.Context, g *gateway, ec *v1alpha1.EtcdCluster, t etcdaccess.Target) (bool, error) {
	if t.Tenant == nil || ec.TenantName() != g.Cluster.Name {
		return false, nil
	}
	resource := ec.Spec.Tenant.Resource
	if record := t.Tenant.DedicatedEtcdStatus(resource); !record.Routed {
		g.Detaching = g.Detaching || record.Moved
		return false, nil
	}
	override := resource.Group() + "/" + string(resource) + "#" // The start of its entry in --etcd-servers-overrides.
	needed, err := anyAPIServer(ctx, r.Direct, t.Namespace, func(pod corev1.PodSpec) bool { return !hasArg(pod, override) })
	g.Detaching = g.Detaching || needed
	return !needed, err
}

func (g *gateway) describeRouting() (backends []v1alpha1.EtcdGatewayBackend, routes []v1alpha1.EtcdGatewayRoute) {
	for _, b := range g.config.Routing.Backends {
		backends = append(backends, v1alpha1.EtcdGatewayBackend{Cluster: g.clusterName(b.Name), Endpoints: b.Endpoints})
	}
	for _, r := range g.config.Routing.Routes {
		routes = append(routes, v1alpha1.EtcdGatewayRoute{Prefix: r.Prefix, Cluster: g.clusterName(r.Backend), MinRevision: r.MinRevision})
	}
	return backends, routes
}

// routesTo includes the route of a switching fence, which replicas may already follow.
func routesTo(routing etcdgatewayapi.Routing, backend string) bool {
	return slices.ContainsFunc(routing.Routes, func(r etcdgatewayapi.Route) bool { return r.Backend == backend }) ||
		slices.ContainsFunc(routing.Fences, func(f etcdgatewayapi.Fence) bool { return f.Switch && f.Route != nil && f.Route.Backend == backend })
}

// FindRouteTo names a gateway's ConfigMap that routes clients to ec, or returns "". It may have outlived its EtcdCluster.
func FindRouteTo(ctx context.Context, cache client.Reader, ec *v1alpha1.EtcdCluster) (string, error) {
	var list corev1.ConfigMapList
	err := cache.List(ctx, &list, client.MatchingLabels{agentrun.NameLabel: appName}, client.UnsafeDisableDeepCopy)
	backend := backendPrefix + ec.Name
	for _, stored := range list.Items {
		if cmp.Or(stored.Labels[v1alpha1.FleetLabel], stored.Namespace) != ec.Namespace || !strings.Contains(stored.Data[configKey], backend) {
			continue
		}
		config, _ := etcdgatewayapi.Parse([]byte(stored.Data[configKey])) // An invalid one routes no client.
		if routesTo(config.Routing, backend) {
			return "ConfigMap " + stored.Namespace + "/" + stored.Name, nil
		}
	}
	return "", err
}

// lastReportedRouting rebuilds a lost routing from the status. Otherwise clients would return to data that has moved.
func (g *gateway) lastReportedRouting() (routing etcdgatewayapi.Routing) {
	last := cmp.Or(g.Cluster.Status.Gateway, &v1alpha1.EtcdGatewayStatus{})
	for _, b := range last.Backends {
		routing.Backends = append(routing.Backends, etcdgatewayapi.Backend{Name: g.backendName(b.Cluster), Endpoints: b.Endpoints})
	}
	for _, r := range last.Routes {
		routing.Routes = append(routing.Routes, etcdgatewayapi.Route{
			Prefix: r.Prefix, Backend: g.backendName(r.Cluster), MinRevision: r.MinRevision,
		})
	}
	return routing
}
