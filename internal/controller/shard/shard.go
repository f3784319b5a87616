// Package shard divides the tenants among several leaders of one program, by the labels of their TenantClusters.
//
// A selector only says which shard should have a tenant. The shard that does is named by the tenant's claim, a Lease
// that its holder hands over once its work for the tenant has ended (claim.go). So a tenant never has two writers, even
// if selectors overlap or caches lag.
//
// The default shard is the one whose selector matches an object without labels. It leads under the program's plain
// name, holds every tenant that has no claim, and runs whatever belongs to no tenant or to the whole fleet.
//
// The caches leave out the objects of other shards' tenants, and load a tenant's before its gates open (cache.go).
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
	Program  string
	Selector labels.Selector
	// Namespace and LeaseDuration are those of leader election.
	Namespace     string
	LeaseDuration time.Duration
	// Tenant is an empty TenantCluster in the form that the program caches: whole, or only its metadata.
	Tenant client.Object
	// CacheRules apply to the caches whose options come from FilterCache.
	CacheRules []CacheRule
}

// Shard knows which tenants this process may act for. The nil Shard, of a program without a selector, has all.
type Shard struct {
	config         Config
	client         client.Client
	direct         client.Reader
	claimsAreKnown chan struct{} // closed when this process leads and has read the claims
	tenantsSynced  func() bool

	mu      sync.Mutex
	tenants map[client.ObjectKey]*tenantState
	filters []*filter
	queue   workqueue.TypedInterface[reconcile.Request] // of the shard's controller; nil on a standby
}

type tenantState struct {
	held bool // the claim is this shard's, and is not being handed over
	// releasing is true from the end of held until the claim has been written.
	releasing bool
	active    int // calls of Enter that have not left
	// admitted and skipped are the requests that gates have let through and turned away.
	admitted, skipped map[gatedRequest]struct{}
	holder            holderSighting // only the tenant's reconcile uses it
	counted           counted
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

// Namespace is where the Leases of the program are.
func (s *Shard) Namespace() string { return s.config.Namespace }

// Owns is for work that only reads, such as a scrape. Work that writes uses Enter. The empty key, like that of a
// TenantCluster that does not exist, belongs to the default shard.
func (s *Shard) Owns(ctx context.Context, tenant client.ObjectKey) bool {
	if s == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.owns(ctx, tenant)
}

// Enter reports whether this process may write for a tenant. If so, the tenant stays until leave is called.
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
		remember(&state.skipped, request)
		return nil, false
	}
	remember(&state.admitted, request)
	state.active++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		state.active--
	}, true
}

func remember(set *map[gatedRequest]struct{}, request *gatedRequest) {
	if request == nil {
		return
	}
	if *set == nil {
		*set = map[gatedRequest]struct{}{}
	}
	(*set)[*request] = struct{}{}
}

// owns needs s.mu.
func (s *Shard) owns(ctx context.Context, tenant client.ObjectKey) bool {
	select {
	case <-s.claimsAreKnown:
	default:
		return false
	}
	if state := s.tenants[tenant]; state == nil && !s.IsDefault() || state != nil && !state.held {
		return false
	}
	selected, _ := s.selects(ctx, tenant)
	return selected && s.isCached(tenant)
}

// stateOf needs s.mu.
func (s *Shard) stateOf(tenant client.ObjectKey) *tenantState {
	if s.tenants[tenant] == nil {
		s.tenants[tenant] = &tenantState{held: s.IsDefault()}
	}
	return s.tenants[tenant]
}

// selects reads from the cache, which fails only for an object that it does not have.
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
