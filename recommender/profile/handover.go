package profile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// maxReleaseRetries limits how long failing checkpoint writes delay a tenant's move to another shard: about a minute.
const maxReleaseRetries = 9

// acquire returns the profiles that this shard may work on, with their histories in memory. Their tenants stay in the
// shard until leave is called.
func (r *Recommender) acquire(
	ctx context.Context, profiles []*v1alpha1.WorkloadProfile,
) (own []*v1alpha1.WorkloadProfile, leave func()) {
	if shard.From(ctx) == nil {
		return profiles, func() {}
	}
	var leaves []func()
	tenants := map[types.UID]client.ObjectKey{}
	for _, p := range profiles {
		tenant := r.tenantOf(ctx, p)
		if leave, ok := r.gate.Enter(ctx, tenant); ok {
			own, leaves, tenants[p.UID] = append(own, p), append(leaves, leave), tenant
		} else if h := r.histories[p.UID]; h != nil && h.tenant != tenant { // Relabeled, so no release will follow.
			delete(r.histories, p.UID)
		}
	}
	if err := r.load(ctx, own); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to restore checkpoints; their profiles are paused until this succeeds")
		own = slices.DeleteFunc(own, func(p *v1alpha1.WorkloadProfile) bool { return r.histories[p.UID] == nil })
	}
	for _, p := range own {
		h := r.history(p)
		h.tenant, h.profile = tenants[p.UID], client.ObjectKeyFromObject(p)
	}
	return own, func() {
		for _, leave := range leaves {
			leave()
		}
	}
}

// load restores the checkpoints of those profiles that have no history in memory.
func (r *Recommender) load(ctx context.Context, profiles []*v1alpha1.WorkloadProfile) error {
	missing := map[types.UID]client.ObjectKey{}
	for _, p := range profiles {
		if r.histories[p.UID] == nil {
			missing[p.UID] = client.ObjectKeyFromObject(p)
		}
	}
	if len(missing) > pageSize { // One list is cheaper than so many reads, as after a restart.
		r.evictionAttempts = 0
		return r.restore(ctx, func(uid types.UID) bool { return missing[uid].Name != "" })
	}
	for uid, key := range missing {
		r.heartbeat()
		c := &v1alpha1.WorkloadProfileCheckpoint{}
		bounded, cancel := context.WithTimeout(ctx, apiTimeout)
		err := r.Live.Get(bounded, key, c)
		cancel()
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading checkpoint %s: %w", key, err)
		}
		if profileOf(c) == uid {
			r.histories[uid] = r.decodeCheckpoint(ctx, c)
			r.evictionAttempts = 0 // a pod may have been evicted while no shard had the tenant
		}
	}
	return nil
}

// releaseRequest asks the loop to hand a tenant over to another shard.
type releaseRequest struct {
	tenant client.ObjectKey
	done   chan error
}

// requestRelease sends a releaseRequest to the loop, which owns the histories, and waits for the result.
func (r *Recommender) requestRelease(ctx context.Context, tenant client.ObjectKey) error {
	request := releaseRequest{tenant, make(chan error, 1)}
	select {
	case r.releases <- request:
		return <-request.done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// release saves and drops the histories of a tenant. After an error it keeps them all for the next attempt.
func (r *Recommender) release(ctx context.Context, tenant client.ObjectKey) error {
	var errs []error
	for uid, h := range r.histories {
		if h.tenant == tenant {
			errs = append(errs, r.saveForRelease(ctx, uid, h))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	maps.DeleteFunc(r.histories, func(_ types.UID, h *history) bool { return h.tenant == tenant })
	return nil
}

// saveForRelease saves one checkpoint. It returns an error if the release should be retried.
func (r *Recommender) saveForRelease(ctx context.Context, uid types.UID, h *history) error {
	r.heartbeat()
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	p := &v1alpha1.WorkloadProfile{}
	if err := r.Client.Get(ctx, h.profile, p); err != nil || p.UID != uid {
		return client.IgnoreNotFound(err)
	}
	c := &h.checkpoint
	r.save(ctx, p, h)
	if c.fault.reason != "NotSaved" { // A retry cannot fix the other faults.
		return nil
	}
	err := fmt.Errorf("WorkloadProfile %s: %s", h.profile, c.fault.message)
	c.retries++
	if c.retries <= maxReleaseRetries {
		return err
	}
	ctrl.LoggerFrom(ctx).Error(err, "Releasing a tenant without the samples since its last checkpoint")
	return nil
}
