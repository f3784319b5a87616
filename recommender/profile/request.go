package profile

import (
	"context"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// pendingRequest returns the value of the reconcile.fluxcd.io/requestedAt annotation if it has not been handled yet.
func pendingRequest(p *v1alpha1.WorkloadProfile) (request string, pending bool) {
	request, ok := fluxmeta.ReconcileAnnotationValue(p.Annotations)
	return request, ok && request != p.Status.LastHandledReconcileAt
}

// enqueueRequest passes a profile with a pending request to the loop. If the queue is full, the next pass handles it.
func (r *Recommender) enqueueRequest(_, updated any) {
	p, ok := updated.(*v1alpha1.WorkloadProfile)
	if !ok {
		return
	}
	if _, pending := pendingRequest(p); pending {
		select {
		case r.requests <- client.ObjectKeyFromObject(p):
		default:
		}
	}
}

// handleRequest recomputes one profile from its current spec and history. It samples no usage and skips a profile
// without a history; both are left to the periodic pass.
func (r *Recommender) handleRequest(ctx context.Context, key client.ObjectKey) {
	ctx, cancel := context.WithTimeout(ctx, 2*apiTimeout)
	defer cancel()
	profiles, _, err := r.listProfiles(ctx, client.InNamespace(key.Namespace))
	profiles, leave := r.acquire(ctx, profiles)
	defer leave()
	for _, p := range profiles {
		if _, pending := pendingRequest(p); !pending || p.Name != key.Name || r.histories[p.UID] == nil {
			continue
		}
		var t target
		t, err = r.resolveTarget(ctx, p)
		if err == nil {
			err = r.report(ctx, p, t, r.histories[p.UID])
		}
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to reconcile on request; retrying in the next pass", "profile", key)
	}
}
