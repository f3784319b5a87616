// Package routing picks the backend of each request, and queues the writes that a fence covers.
package routing

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

// KubernetesPrefix is where kube-apiserver stores its objects.
const KubernetesPrefix = "/registry/"

var errSpansRoutes = status.Error(codes.FailedPrecondition,
	"etcd gateway: the request covers keys that are stored in different etcd clusters; send one request for each")

// Target is where a request goes.
type Target struct {
	Cluster *backend.Cluster
	// MinRevision is the lowest revision from which a watch may start.
	MinRevision int64
	// Previous has the history from before MinRevision. Its Cluster is nil if that is unknown or gone.
	Previous Origin
}

// Origin is the cluster from which keys were migrated. It has their history from MinRevision to Revision.
type Origin struct {
	Cluster               *backend.Cluster
	MinRevision, Revision int64
}

type route struct {
	Target
	span wire.Span
}

// Table is an immutable set of routes.
type Table struct {
	// Expired is canceled when another table replaces this one.
	Expired context.Context

	expire context.CancelFunc
	routes []route // by descending length of the prefix; the last one is empty
	// explicit is false if there is only the default route.
	explicit bool
}

func newTable(routes []etcdgatewayapi.Route, clusters map[string]*backend.Cluster) *Table {
	t := &Table{explicit: len(routes) > 0}
	t.Expired, t.expire = context.WithCancel(context.Background())
	if !slices.ContainsFunc(routes, func(r etcdgatewayapi.Route) bool { return r.Prefix == "" }) {
		routes = append(slices.Clone(routes), etcdgatewayapi.Route{Backend: etcdgatewayapi.DefaultBackend})
	}
	for _, r := range routes {
		previous := Origin{clusters[r.Previous.Backend], r.Previous.MinRevision, r.Previous.Revision}
		t.routes = append(t.routes, route{Target{clusters[r.Backend], r.MinRevision, previous}, wire.PrefixSpan(r.Prefix)})
	}
	slices.SortStableFunc(t.routes, func(a, b route) int { return cmp.Compare(len(b.span.Key), len(a.span.Key)) })
	return t
}

func (t *Table) equal(other *Table) bool {
	return slices.EqualFunc(t.routes, other.routes, func(a, b route) bool {
		return a.Target == b.Target && slices.Equal(a.span.Key, b.span.Key)
	})
}

// HasRoutes reports whether any route is configured.
func (t *Table) HasRoutes() bool { return t.explicit }

// Home returns the cluster of the default route, which also serves the requests without a key.
func (t *Table) Home() *backend.Cluster { return t.routes[len(t.routes)-1].Cluster }

// Others returns the clusters of the other routes.
func (t *Table) Others() (clusters []*backend.Cluster) {
	for _, r := range t.routes {
		if r.Cluster != t.Home() && !slices.Contains(clusters, r.Cluster) {
			clusters = append(clusters, r.Cluster)
		}
	}
	return clusters
}

// Resolve returns the target of a request, or a gRPC error if its keys are in several clusters.
func (t *Table) Resolve(request *wire.Request) (target Target, err error) {
	if len(t.routes) == 1 || len(request.Ops) == 0 || request.Kinds&wire.LeaseRevoke != 0 {
		return t.routes[len(t.routes)-1].Target, nil
	}
	for _, op := range routedOps(request) {
		for _, r := range t.routes {
			if !op.Overlaps(r.span) {
				continue
			}
			if target, err = target.merge(r.Target); err != nil {
				return Target{}, err
			}
			if op.Within(r.span) {
				break
			}
		}
	}
	return target, nil
}

// merge returns the target for a request with keys in both targets, or an error if their clusters differ.
func (t Target) merge(other Target) (Target, error) {
	switch {
	case t.Cluster == nil || t == other:
		return other, nil
	case t.Cluster != other.Cluster:
		return Target{}, errSpansRoutes
	}
	return Target{Cluster: t.Cluster, MinRevision: max(t.MinRevision, other.MinRevision)}, nil
}

// routedOps treats a read of the key /registry/pods as one of /registry/pods/. kube-apiserver reads that key, which never
// exists, for the revision that its cache of the resource must have reached.
func routedOps(request *wire.Request) []wire.Op {
	if request.Kinds != wire.Range || len(request.Ops) != 1 {
		return request.Ops
	}
	op := request.Ops[0]
	if len(op.End) > 0 || !bytes.HasPrefix(op.Key, []byte(KubernetesPrefix)) {
		return request.Ops
	}
	op.Key = slices.Concat(op.Key, []byte("/"))
	return []wire.Op{op}
}
