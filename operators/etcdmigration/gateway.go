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

// observeOwner reads the EtcdCluster of the gateway and its tenant, whose operations the preflight waits for.
func (r *Reconciler) observeOwner(ctx context.Context, s *state) error {
	m := s.Migration
	if m.Status.Gateway == "" || m.Finished() {
		return nil
	}
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.key(m.Status.Gateway))
	s.Gateway.Cluster = ec
	if ec == nil {
		return err
	}
	if name := ec.TenantName(); name != "" {
		s.Tenant, err = agentrun.Find[v1alpha1.TenantCluster](ctx, r.Direct, s.key(name))
	}
	return err
}

func (r *Reconciler) observeGateway(ctx context.Context, s *state) (err error) {
	ec := s.Gateway.Cluster
	if ec == nil || s.Migration.Status.Phase == v1alpha1.MigrationPreflight || s.Migration.Finished() {
		return nil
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

// pollGateway pushes the stored routing to the gateway's pods, and records the routing and their replies in s.Gateway.
func (s *state) pollGateway(ctx context.Context) error {
	if s.router == nil {
		return nil
	}
	g, routing := &s.Gateway, s.router.Routing()
	destination := s.destinationBackend()
	g.Home, g.Fence, g.Replicas = s.router.ClusterName(routeFor(routing, plan.Prefix(s.Migration)).Backend), plan.Fence{}, nil
	g.HasBackend = destination == etcdgatewayapi.DefaultBackend ||
		slices.ContainsFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.Name == destination })
	g.HasOrigin = s.originBackend() != etcdgatewayapi.DefaultBackend && slices.ContainsFunc(routing.Routes, s.cameFromOrigin)
	if i := slices.IndexFunc(routing.Fences, s.ownsFence); i >= 0 {
		g.Fence = fenceOf(routing.Fences[i])
	}
	acks, err := s.router.Push(ctx)
	for _, ack := range acks {
		g.Replicas = append(g.Replicas, replicaOf(ack, destination, g.Fence.ID))
	}
	slices.SortFunc(g.Replicas, func(a, b plan.Replica) int { return cmp.Compare(a.Name, b.Name) })
	return err
}

// fenceOf converts a fence, the gateway rule that pauses clients during the cutover, for the plan.
func fenceOf(f etcdgatewayapi.Fence) plan.Fence {
	route := cmp.Or(f.Route, &etcdgatewayapi.Route{})
	return plan.Fence{
		ID: f.ID, Deadline: f.Deadline, PauseReads: f.PauseReads, Committed: f.Committed, Switch: f.Switch,
		FromRevision: route.Previous.Revision, MinRevision: route.MinRevision,
	}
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
			replica.Switched, replica.Aborted = f.Outcome == etcdgatewayapi.Switched, f.Outcome == etcdgatewayapi.Aborted
		}
	}
	return replica
}

func (s *state) destinationBackend() string {
	_, to := plan.Ends(s.Migration)
	return s.router.BackendName(to)
}

// originBackend names the cluster that the data leaves: the source, or in a rollback the target.
func (s *state) originBackend() string {
	from, _ := plan.Ends(s.Migration)
	return s.router.BackendName(from)
}

func (s *state) cameFromOrigin(r etcdgatewayapi.Route) bool {
	return r.Previous.Backend == s.originBackend()
}

func (s *state) ownsFence(f etcdgatewayapi.Fence) bool {
	return strings.HasPrefix(f.ID, plan.FencePrefix(s.Migration))
}

// routeFor returns the route that the keys with a prefix take, which is the longest match.
func routeFor(routing etcdgatewayapi.Routing, prefix string) etcdgatewayapi.Route {
	longest := etcdgatewayapi.Route{Backend: etcdgatewayapi.DefaultBackend}
	for _, route := range routing.Routes {
		if strings.HasPrefix(prefix, route.Prefix) && len(route.Prefix) >= len(longest.Prefix) {
			longest = route
		}
	}
	return longest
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

// disconnect ends the handover of watches from a backend, and removes it unless a route still uses it.
func disconnect(routing *etcdgatewayapi.Routing, backend string) {
	for i, route := range routing.Routes {
		if route.Previous.Backend == backend {
			routing.Routes[i].Previous = etcdgatewayapi.Origin{}
		}
	}
	if !slices.ContainsFunc(routing.Routes, func(r etcdgatewayapi.Route) bool { return r.Backend == backend }) {
		routing.Backends = slices.DeleteFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.Name == backend })
	}
}

// setFence replaces the migration's fence, the gateway rule that pauses its clients. An empty f.ID only removes it.
func (s *state) setFence(routing *etcdgatewayapi.Routing, f plan.Fence) {
	routing.Fences = slices.DeleteFunc(routing.Fences, s.ownsFence)
	if f.ID == "" {
		return
	}
	fence := etcdgatewayapi.Fence{
		ID: f.ID, Prefix: plan.Prefix(s.Migration), Deadline: f.Deadline.UTC(), PauseReads: f.PauseReads,
		Committed: f.Committed, Switch: f.Switch,
	}
	if f.Committed {
		fence.Route = new(s.newRoute(f.FromRevision, f.MinRevision))
	}
	routing.Fences = append(routing.Fences, fence)
}

func (s *state) newRoute(fromRevision, minRevision int64) etcdgatewayapi.Route {
	return etcdgatewayapi.Route{
		Prefix: plan.Prefix(s.Migration), Backend: s.destinationBackend(), MinRevision: minRevision,
		Previous: etcdgatewayapi.Origin{Backend: s.originBackend(), Revision: fromRevision},
	}
}

func (s *state) setRoute(routing *etcdgatewayapi.Routing) {
	cutover := plan.Cutover(s.Migration)
	*routing = routing.Move(s.newRoute(cutover.FromRevision, cutover.MinRevision))
	s.setFence(routing, plan.Fence{})
	if !slices.ContainsFunc(routing.Routes, s.cameFromOrigin) {
		disconnect(routing, s.originBackend())
	}
}

func (r *Reconciler) enableGateway(ctx context.Context, ec *v1alpha1.EtcdCluster) error {
	return agentrun.Edit(ctx, r.Client, ec, func() bool { ec.Spec.Gateway = &v1alpha1.EtcdGateway{}; return true })
}
