// Package shard divides the tenants among several leaders of one controller, by the labels of their TenantClusters.
//
// A selector only says which shard should own a tenant. The actual owner is recorded in the tenant's claim, a Lease
// that its holder releases once its work on the tenant has ended (claim.go). So a tenant never has two writers, even if
// selectors overlap or caches lag.
//
// The default shard is the one whose selector matches an object without labels. Its leader election Lease has the
// controller's plain name. It owns every tenant without a claim, and does all work that is not specific to a tenant.
//
// The caches omit the objects of other shards' tenants, and load a tenant's objects before it is reconciled (cache.go).
package shard

import (
	"context"
	"sync"
	"time"

	"github.com/fluxcd/pkg/runtime/leaderelection"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Config describes one shard.
type Config struct {
	Program  string // the name of the controller binary
	Selector labels.Selector
	// Namespace and LeaseDuration are those of leader election.
	Namespace     string
	LeaseDuration time.Duration
	// Tenant is an empty TenantCluster in the form that the controller caches: whole, or only its metadata.
	Tenant client.Object
	// CacheRules apply to the caches whose options come from FilterCache.
	CacheRules []CacheRule
}

// Shard tracks the tenants that this process owns. A nil *Shard means no sharding, and owns all tenants.
type Shard struct {
	config         Config
	client         client.Client
	apiReader      client.Reader
	claimsAreKnown chan struct{} // closed when this process leads and has read the claims
	tenantsSynced  func() bool

	mu      sync.Mutex
	tenants map[client.ObjectKey]*tenantState
	filters []*filter
	queue   workqueue.TypedInterface[reconcile.Request] // of the shard's controller; nil on a standby
}

type tenantState struct {
	holdsClaim bool // the claim is this shard's, and is not being handed over
	// releasing is true after holdsClaim has become false, until the release has been written to the claim.
	releasing bool
	active    int // calls of Enter whose leave has not been called
	// admitted and skipped are the requests that gates have let through and held back.
	admitted, skipped map[gatedRequest]struct{}
	holder            holderObservation // only the tenant's reconcile uses it
	gaugeShare        gaugeShare
}

// New returns a shard that has no tenants until SetupWithManager was called and the process leads.
func New(config Config) *Shard {
	return &Shard{config: config, claimsAreKnown: make(chan struct{}), tenants: map[client.ObjectKey]*tenantState{}}
}

type contextKey struct{}

// Into returns a context with the shard. Use it as the manager's base context.
func Into(ctx context.Context, s *Shard) context.Context {
	return context.WithValue(ctx, contextKey{}, s)
}

// From returns the shard of a reconcile or a runnable.
func From(ctx context.Context) *Shard {
	s, _ := ctx.Value(contextKey{}).(*Shard)
	return s
}

// IsDefault reports whether this process runs what concerns the whole fleet.
func (s *Shard) IsDefault() bool { return s == nil || s.config.Selector.Matches(labels.Set{}) }

// LeaseName is the name of the shard's leader election Lease.
func (s *Shard) LeaseName() string {
	if s.IsDefault() {
		return s.config.Program
	}
	return leaderelection.GenerateID(s.config.Program, s.config.Selector.String())
}

// Namespace is where the Leases of the controller are.
func (s *Shard) Namespace() string { return s.config.Namespace }

// Owns reports whether this shard owns a tenant. It is for read-only work, such as a scrape; writers use Enter. The
// empty key, and a TenantCluster that does not exist, belong to the default shard.
func (s *Shard) Owns(ctx context.Context, tenant client.ObjectKey) bool {
	if s == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.owns(ctx, tenant)
}

// Enter reports whether this process may write for a tenant. If so, it keeps the tenant until leave is called.
func (s *Shard) Enter(ctx context.Context, tenant client.ObjectKey) (leave func(), ok bool) {
	return s.enter(ctx, tenant, nil)
}

func (s *Shard) enter(ctx context.Context, tenant client.ObjectKey, request *gatedRequest) (leave func(), ok bool) {
	if s == nil {
		return func() {}, true
	}
	select {
	case <-s.claimsAreKnown:
	case <-ctx.Done():
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.stateOf(tenant)
	if !s.owns(ctx, tenant) {
		addToRequestSet(&state.skipped, request)
		return nil, false
	}
	addToRequestSet(&state.admitted, request)
	state.active++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		state.active--
	}, true
}

func addToRequestSet(set *map[gatedRequest]struct{}, request *gatedRequest) {
	if request == nil {
		return
	}
	if *set == nil {
		*set = map[gatedRequest]struct{}{}
	}
	(*set)[*request] = struct{}{}
}

// owns reports whether the tenant is claimed, selected and fully cached. The caller holds s.mu.
func (s *Shard) owns(ctx context.Context, tenant client.ObjectKey) bool {
	select {
	case <-s.claimsAreKnown:
	default:
		return false
	}
	if state := s.tenants[tenant]; state == nil && !s.IsDefault() || state != nil && !state.holdsClaim {
		return false
	}
	selected, _ := s.selects(ctx, tenant)
	return selected && s.isCached(tenant)
}

// stateOf returns a tenant's state, and creates it if necessary. The caller holds s.mu.
func (s *Shard) stateOf(tenant client.ObjectKey) *tenantState {
	if s.tenants[tenant] == nil {
		s.tenants[tenant] = &tenantState{holdsClaim: s.IsDefault()}
	}
	return s.tenants[tenant]
}

// selects reports whether the selector matches a tenant. A cache read fails only if the tenant does not exist.
func (s *Shard) selects(ctx context.Context, tenant client.ObjectKey) (selected, exists bool) {
	object := s.config.Tenant.DeepCopyObject().(client.Object)
	if err := s.client.Get(ctx, tenant, object, client.UnsafeDisableDeepCopy); err != nil {
		return s.IsDefault(), false
	}
	return s.matches(object), true
}

func (s *Shard) matches(tenant client.Object) bool {
	return s.config.Selector.Matches(labels.Set(tenant.GetLabels()))
}
