package etcdmigration

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

func (r *Reconciler) observeGateway(ctx context.Context, s *state) (err error) {
	m := s.Migration
	if m.Status.Gateway == "" || m.Status.Phase == v1alpha1.MigrationPreflight || m.Finished() {
		return nil
	}
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.key(m.Status.Gateway))
	if s.Gateway.Cluster = ec; ec == nil {
		return err
	}
	if name := ec.TenantName(); name != "" {
		if s.Tenant, err = agentrun.Find[v1alpha1.TenantCluster](ctx, r.Direct, s.key(name)); err != nil {
			return err
		}
	}
	if s.router, err = r.Gateways.Router(ctx, ec); errors.Is(err, etcdgateway.ErrNoGateway) {
		return nil
	} else if err != nil {
		return err
	}
	s.Gateway.Exists = true
	if s.Gateway.Bypassed, err = s.router.Bypassed(ctx); err != nil {
		return err
	}
	return s.pollGateway(ctx)
}

// pollGateway pushes the stored routing to the replicas, and describes both for the plan.
func (s *state) pollGateway(ctx context.Context) error {
	if s.router == nil {
		return nil
	}
	g, routing := &s.Gateway, s.router.Routing()
	destination := s.destinationBackend()
	g.Home, g.Fence, g.Replicas = s.router.ClusterName(homeRoute(routing, plan.Prefix(s.Migration)).Backend), plan.Fence{}, nil
	g.HasBackend = destination == etcdgatewayapi.DefaultBackend ||
		slices.ContainsFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.Name == destination })
	if i := slices.IndexFunc(routing.Fences, s.ownsFence); i >= 0 {
		f := routing.Fences[i]
		g.Fence = plan.Fence{ID: f.ID, Deadline: f.Deadline, PauseReads: f.PauseReads, Committed: f.Committed}
	}
	acks, err := s.router.Push(ctx)
	for _, ack := range acks {
		g.Replicas = append(g.Replicas, replicaOf(ack, destination, g.Fence.ID))
	}
	slices.SortFunc(g.Replicas, func(a, b plan.Replica) int { return cmp.Compare(a.Name, b.Name) })
	return err
}

func replicaOf(ack etcdgateway.Acknowledgement, destination, fence string) plan.Replica {
	replica := plan.Replica{Name: ack.Pod}
	if ack.Err != nil {
		replica.Problem = agentpod.Truncate(ack.Err.Error())
		return replica
	}
	if why, found := ack.Status.Unreachable[destination]; found {
		replica.Unreachable = agentpod.Truncate(cmp.Or(why, "it has not connected"))
	}
	for _, f := range ack.Status.Fences {
		if f.ID == fence {
			replica.Drained, replica.Committed, replica.Lifted = f.Drained, f.Committed, f.Lifted
		}
	}
	return replica
}

func (s *state) destinationBackend() string {
	_, to := plan.Ends(s.Migration)
	return s.router.BackendName(to)
}

func (s *state) ownsFence(f etcdgatewayapi.Fence) bool {
	return strings.HasPrefix(f.ID, plan.FencePrefix(s.Migration))
}

// homeRoute returns the route that the keys with a prefix take.
func homeRoute(routing etcdgatewayapi.Routing, prefix string) etcdgatewayapi.Route {
	home := etcdgatewayapi.Route{Backend: etcdgatewayapi.DefaultBackend}
	for _, route := range routing.Routes {
		if strings.HasPrefix(prefix, route.Prefix) && len(route.Prefix) >= len(home.Prefix) {
			home = route
		}
	}
	return home
}

// editRouting stores a change. The replicas get it with the next poll, or from the gateway's controller.
func (s *state) editRouting(ctx context.Context, edit func(*etcdgatewayapi.Routing)) error {
	routing := s.router.Routing()
	edit(&routing)
	return s.router.Store(ctx, routing)
}

func (s *state) addBackend(routing *etcdgatewayapi.Routing) {
	cluster, members := s.Target.Object, s.target
	if plan.Reversed(s.Migration) {
		cluster, members = s.Source.Object, s.source
	}
	routing.Backends = append(routing.Backends, s.router.Backend(cluster, members))
}

// removeUnusedBackend keeps a backend that has a route.
func removeUnusedBackend(routing *etcdgatewayapi.Routing, name string) {
	if !slices.ContainsFunc(routing.Routes, func(r etcdgatewayapi.Route) bool { return r.Backend == name }) {
		routing.Backends = slices.DeleteFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.Name == name })
	}
}

func (s *state) setFence(routing *etcdgatewayapi.Routing, f plan.Fence) {
	if routing.Fences = slices.DeleteFunc(routing.Fences, s.ownsFence); f.ID != "" {
		routing.Fences = append(routing.Fences, etcdgatewayapi.Fence{
			ID: f.ID, Prefix: plan.Prefix(s.Migration), Deadline: f.Deadline.UTC(), PauseReads: f.PauseReads, Committed: f.Committed,
		})
	}
}

func (s *state) setRoute(routing *etcdgatewayapi.Routing) {
	from, _ := plan.Ends(s.Migration)
	moveRoutes(routing, s.router.BackendName(from), etcdgatewayapi.Route{
		Prefix: plan.Prefix(s.Migration), Backend: s.destinationBackend(), MinRevision: plan.Cutover(s.Migration).MinRevision,
	})
	s.setFence(routing, plan.Fence{})
}

// moveRoutes replaces the routes to a backend that the new route covers, such as one that a rolled-back split has left.
// A client that had to list again under one of them still has to.
func moveRoutes(routing *etcdgatewayapi.Routing, from string, next etcdgatewayapi.Route) {
	routing.Routes = slices.DeleteFunc(routing.Routes, func(old etcdgatewayapi.Route) bool {
		covered := old.Backend == from && strings.HasPrefix(old.Prefix, next.Prefix)
		if covered {
			next.MinRevision = max(next.MinRevision, old.MinRevision)
		}
		return covered
	})
	routing.Routes = append(routing.Routes, next)
	removeUnusedBackend(routing, from)
}

func (r *Reconciler) enableGateway(ctx context.Context, ec *v1alpha1.EtcdCluster) error {
	return agentrun.Edit(ctx, r.Client, ec, func() bool { ec.Spec.Gateway = &v1alpha1.EtcdGateway{}; return true })
}
