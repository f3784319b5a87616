package etcdgatewayapi

import (
	"slices"
	"strings"
	"time"
)

// Routing sends key prefixes to other etcd clusters (backends), and pauses writes with fences. To move a prefix:
//
//  1. Add the backend and a fence. Replicas report it as Drained. Wait for all replicas after this and every step.
//  2. Set PauseReads, so that no client sees a later revision of the old backend. Then copy the last writes.
//  3. Set Committed, with the Route. Go on only if all replicas report Committed and not Lifted, and do so before the
//     deadline. Otherwise remove the fence: nothing has moved.
//  4. Set Switch. From now on the fence must stay until a replica reports its Outcome. After Aborted, remove it.
//  5. After Switched, store the routing that Move returns for the route, without the fence.
//
// The replicas agree on the outcome without the caller, which may therefore die at any step.
type Routing struct {
	Backends []Backend `json:"backends,omitempty"`
	Routes   []Route   `json:"routes,omitempty"`
	Fences   []Fence   `json:"fences,omitempty"`
}

// Backend is an etcd cluster besides the default one.
type Backend struct {
	Name      string   `json:"name"`
	Endpoints []string `json:"endpoints"`
	// OwnCredentials selects the files <name>.ca.crt, <name>.tls.crt and so on in --backend-credentials-dir, instead
	// of the default backend's.
	OwnCredentials bool `json:"ownCredentials,omitempty"`
}

// Route sends the keys with a prefix to a backend. The longest prefix wins. The empty prefix also takes the requests
// without a key, such as leases. A compaction makes each other backend drop the history from before the previous one.
type Route struct {
	Prefix  string `json:"prefix"`
	Backend string `json:"backend"`
	// MinRevision is 0 if the backend has the same history as the previous one, so that watches can resume. Otherwise
	// it is a revision of this backend above all that the previous one has served: a watch that starts below it is
	// canceled as compacted, which makes its client list again, and so is a read of an earlier revision.
	MinRevision int64 `json:"minRevision,omitempty"`
	// Previous lets watches of Kubernetes resources resume in spite of MinRevision, while its backend is configured.
	Previous Origin `json:"previous,omitzero"`
}

// Origin is the backend from which the keys of a route have moved.
type Origin struct {
	Backend string `json:"backend"`
	// Revision is the last revision here. Its keys and values equal those of the route's backend at Route.MinRevision.
	Revision int64 `json:"revision"`
	// MinRevision is the highest MinRevision of the routes that led to this backend. Move sets it.
	MinRevision int64 `json:"minRevision,omitempty"`
}

// Fence queues the writes to the keys with a prefix.
type Fence struct {
	// ID is unique for each attempt.
	ID     string `json:"id"`
	Prefix string `json:"prefix"`
	// Deadline is when the fence lifts by itself, unless it is committed; then see Switch.
	Deadline  time.Time `json:"deadline"`
	Committed bool      `json:"committed,omitempty"`
	// PauseReads also queues reads and new watches, and makes clients resume the watches that they have.
	PauseReads bool `json:"pauseReads,omitempty"`
	// Route takes the place of a committed fence if its outcome is Switched. Without it, such a fence never lifts.
	Route *Route `json:"route,omitempty"`
	// Switch makes a replica propose the outcome Switched. Without it, the replica proposes Aborted at the deadline.
	Switch bool `json:"switch,omitempty"`
}

// Outcome is how a committed fence has ended. The first proposal that is written to the route's backend is the outcome
// for all replicas.
type Outcome string

// Values of Outcome.
const (
	// Switched sends the clients to the route's backend.
	Switched Outcome = "Switched"
	// Aborted lets the clients go on with the backend that they had.
	Aborted Outcome = "Aborted"
)

// Move returns the routing with a new route, which replaces the routes to next.Previous.Backend below its prefix, such
// as one left by a rolled-back split. It inherits their MinRevision, so clients with older revisions still list again.
func (r Routing) Move(next Route) Routing {
	source, sameHistory := next.Previous.Backend, next.MinRevision == 0
	var routes []Route
	for _, old := range r.Routes {
		replaced := old.Backend == source && strings.HasPrefix(old.Prefix, next.Prefix)
		if replaced || old.Backend == source && strings.HasPrefix(next.Prefix, old.Prefix) {
			next.Previous.MinRevision = max(next.Previous.MinRevision, old.MinRevision)
		}
		if replaced {
			next.MinRevision = max(next.MinRevision, old.MinRevision)
		} else {
			routes = append(routes, old)
		}
	}
	if sameHistory {
		next.Previous = Origin{}
	}
	r.Routes = slices.Concat(routes, []Route{next})
	return r
}
