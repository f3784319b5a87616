package shard

import (
	"context"
	"maps"
	"time"

	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

const (
	workers = 8
	// While another shard owns a tenant, its Lease is polled at 1/5 of the time waited so far, within these bounds.
	minPoll, maxPoll = 100 * time.Millisecond, 30 * time.Second
)

// SetupWithManager registers the controller for claims: the Leases that record which shard owns each tenant.
func (s *Shard) SetupWithManager(m ctrl.Manager) error {
	s.client, s.apiReader = m.GetClient(), m.GetAPIReader()
	tenants, err := m.GetCache().GetInformer(context.Background(), s.config.Tenant) // It syncs before any gate opens.
	if err != nil {
		return err
	}
	s.tenantsSynced = tenants.HasSynced
	if _, err := tenants.AddEventHandler(s.refilterOnChange()); err != nil {
		return err
	}
	return ctrl.NewControllerManagedBy(m).Named("shard").
		For(s.config.Tenant, builder.WithPredicates(predicate.LabelChangedPredicate{})).
		WatchesRawSource(source.Func(s.start)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](minPoll, maxPoll),
		}).Complete(reconcile.Func(s.reconcile))
}

// start reads the claims once, which is enough: while this process leads, only it changes this shard's claims.
func (s *Shard) start(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	holders, err := s.listClaims(ctx)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for tenant, holder := range holders {
		s.stateOf(tenant).holdsClaim = holder == s.LeaseName()
		queue.Add(reconcile.Request{NamespacedName: tenant}) // The tenant may be gone.
	}
	s.queue = queue
	close(s.claimsAreKnown)
	return nil
}

func (s *Shard) reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tenant := request.NamespacedName
	selected, exists := s.selects(ctx, tenant)
	defer s.requeueSkipped(ctx, tenant, exists)

	s.mu.Lock()
	state := s.stateOf(tenant)
	if state.holdsClaim && !selected {
		state.holdsClaim, state.releasing = false, true
	}
	claimUpToDate := !state.releasing && state.holdsClaim == selected
	busy, admitted := state.active > 0, maps.Clone(state.admitted)
	s.mu.Unlock()

	switch {
	case claimUpToDate:
		state.holder = holderObservation{}
		return reconcile.Result{}, nil
	case busy: // A controller is still working on the tenant.
		return reconcile.Result{RequeueAfter: minPoll}, nil
	}
	if err := s.runReleaseHooks(ctx, state, admitted); err != nil {
		return reconcile.Result{}, err
	}
	return s.syncClaim(ctx, tenant, state, selected)
}

// runReleaseHooks calls Gate.Release for each object of a tenant that the controllers have reconciled.
func (s *Shard) runReleaseHooks(ctx context.Context, state *tenantState, admitted map[gatedRequest]struct{}) error {
	for request := range admitted {
		if release := request.gate.Release; release != nil {
			if err := release(ctx, request.object); err != nil {
				return err
			}
		}
		s.mu.Lock()
		delete(state.admitted, request)
		addToRequestSet(&state.skipped, &request)
		s.mu.Unlock()
	}
	return nil
}

// syncClaim acquires or releases the claim of an idle tenant, depending on whether the selector matches it.
func (s *Shard) syncClaim(ctx context.Context, tenant client.ObjectKey, state *tenantState, selected bool) (reconcile.Result, error) {
	c, err := s.readClaim(ctx, tenant)
	if err != nil {
		return reconcile.Result{}, err
	}
	held := c.holder == s.LeaseName()
	switch {
	case held && !selected:
		held, err = false, s.writeClaim(ctx, c, "")
	case held && state.holder.name != "" && time.Since(state.holder.unchangedSince) > s.config.LeaseDuration: // Retry a failed confirmation.
		held, err = s.confirmTakeover(ctx, tenant, &state.holder)
	case !held && selected:
		held, err = s.tryAcquireClaim(ctx, tenant, c, &state.holder)
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	return s.recordClaimResult(ctx, tenant, state, held, selected), nil
}

// recordClaimResult stores the result of syncClaim, and requeues a tenant whose claim another shard still holds.
func (s *Shard) recordClaimResult(ctx context.Context, tenant client.ObjectKey, state *tenantState, held, selected bool) reconcile.Result {
	s.mu.Lock()
	defer s.mu.Unlock()
	state.holdsClaim, state.releasing = held, false
	if held == selected {
		state.holder = holderObservation{}
		s.refilter(tenant)
		ctrl.LoggerFrom(ctx).Info(map[bool]string{true: "Tenant joined this shard", false: "Tenant left this shard"}[held])
		return reconcile.Result{}
	}
	if state.holder.waitingSince.IsZero() {
		state.holder.waitingSince = time.Now()
	}
	return reconcile.Result{RequeueAfter: min(max(time.Since(state.holder.waitingSince)/5, minPoll), maxPoll)}
}

// requeueSkipped queues the requests that were skipped before this shard owned a tenant, and updates the metrics.
func (s *Shard) requeueSkipped(ctx context.Context, tenant client.ObjectKey, exists bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, owned := s.stateOf(tenant), s.owns(ctx, tenant)
	s.recordMetrics(state, exists, exists && owned)
	if owned {
		for request := range state.skipped {
			if queue := request.gate.queue; queue != nil { // The gate of a periodic loop has none.
				queue.Add(reconcile.Request{NamespacedName: request.object})
			}
		}
		state.skipped = nil
	}
}
