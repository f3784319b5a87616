package etcdgateway

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

// ErrNoGateway means that a cluster's gateway has no configuration and no running pod.
var ErrNoGateway = errors.New("has no gateway")

// Router changes the routes of one gateway, and its fences, the rules that pause clients during a migration. It reads
// no cache, and is not safe for concurrent use.
type Router struct {
	reconciler *Reconciler
	gateway    *gateway
}

// Router returns the router of a cluster's gateway, or ErrNoGateway.
func (r *Reconciler) Router(ctx context.Context, ec *v1alpha1.EtcdCluster) (*Router, error) {
	g, err := r.observe(ctx, ec, r.Direct)
	switch {
	case err != nil:
		return nil, err
	case g.config.Version == 0 && !slices.ContainsFunc(g.pods, func(p corev1.Pod) bool { return isRunning(&p) }):
		return nil, fmt.Errorf("EtcdCluster %s %w", ec.Name, ErrNoGateway)
	case g.Problem != "":
		return nil, fmt.Errorf("the gateway of EtcdCluster %s: %s", ec.Name, g.Problem)
	}
	return &Router{r, g}, nil
}

// Routing returns a copy of the stored routing.
func (r *Router) Routing() etcdgatewayapi.Routing {
	stored := r.gateway.config.Routing
	return etcdgatewayapi.Routing{
		Backends: slices.Clone(stored.Backends), Routes: slices.Clone(stored.Routes), Fences: slices.Clone(stored.Fences),
	}
}

// BackendName returns the name of the backend that stands for an EtcdCluster.
func (r *Router) BackendName(cluster string) string { return r.gateway.backendName(cluster) }

// ClusterName is the inverse of BackendName.
func (r *Router) ClusterName(backend string) string { return r.gateway.clusterName(backend) }

// Bypassed reports whether an API server of the gateway's tenant may connect to etcd directly, or is being replaced.
func (r *Router) Bypassed(ctx context.Context) (bool, error) {
	if r.gateway.target.Tenant == nil {
		return false, nil
	}
	return anyAPIServer(ctx, r.reconciler.Direct, r.gateway.target.Namespace, func(pod corev1.PodSpec) bool { return !hasArg(pod, r.gateway.url()) })
}

// Backend returns the backend for another EtcdCluster. The controller then keeps its endpoints and credentials current.
func (r *Router) Backend(ec *v1alpha1.EtcdCluster, t etcdaccess.Target) etcdgatewayapi.Backend {
	return r.gateway.backend(ec, t)
}

// Store replaces the routing. It returns a conflict if the configuration has changed since it was read.
func (r *Router) Store(ctx context.Context, routing etcdgatewayapi.Routing) error {
	if err := routing.Validate(); err != nil {
		return err
	}
	config := r.gateway.config
	config.Routing = routing
	return r.reconciler.storeConfig(ctx, r.gateway, config)
}

// Push sends the stored configuration to each pod that may serve, also to a terminating one. A step of
// etcdgatewayapi.Routing is complete once every Acknowledgement has no error and shows it. It returns a conflict if a pod
// has a newer configuration because the controller has stored one since the Router was made, such as for a new member.
func (r *Router) Push(ctx context.Context) ([]Acknowledgement, error) {
	// The pods are listed anew, because one that was created before the last write may have the earlier configuration.
	if err := r.gateway.listPods(ctx, r.reconciler.Direct); err != nil {
		return nil, err
	}
	acks := r.reconciler.push(ctx, r.gateway)
	if slices.ContainsFunc(acks, func(a Acknowledgement) bool { return a.Status.Version > r.gateway.config.Version }) {
		return acks, r.checkCurrent(ctx)
	}
	return acks, nil
}

// checkCurrent returns a conflict if the stored configuration is no longer the one that the Router has.
func (r *Router) checkCurrent(ctx context.Context) (err error) {
	known := r.gateway.configMap
	stored := getOwned[corev1.ConfigMap](ctx, r.reconciler.Direct, r.gateway, "", &err)
	if stored != nil && (known == nil || stored.ResourceVersion != known.ResourceVersion) {
		return apierrors.NewConflict(corev1.Resource("configmaps"), stored.Name, errors.New("the gateway's configuration has changed"))
	}
	return err
}

// Route stores a routing and pushes it. Call it again with the same routing to poll.
func (r *Reconciler) Route(
	ctx context.Context, ec *v1alpha1.EtcdCluster, routing etcdgatewayapi.Routing,
) ([]Acknowledgement, error) {
	router, err := r.Router(ctx, ec)
	if err != nil {
		return nil, err
	}
	if err := router.Store(ctx, routing); err != nil {
		return nil, err
	}
	return router.Push(ctx)
}
