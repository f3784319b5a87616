package etcdrestore

import (
	"context"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// lock fails with a conflict if the EtcdCluster has changed since it was observed, and so does unlock.
func (r *Reconciler) lock(ctx context.Context, s *state) error {
	return status.Change(ctx, r.Client, s.Cluster, func() {
		s.Cluster.Status.Lock = &v1alpha1.EtcdLock{Kind: plan.LockKind, Name: s.Restore.Name, UID: string(s.Restore.UID)}
		s.Cluster.Status.Replicas = new(int32(0))
	})
}

// saveLock copies the lock to a claim whose data is about to change.
func (r *Reconciler) saveLock(ctx context.Context, s *state, claim *corev1.PersistentVolumeClaim) error {
	saved, err := json.Marshal(etcdset.SavedLock{Lock: s.Cluster.Status.Lock, Identity: s.Cluster.Status.Identity})
	if err != nil {
		return err
	}
	return r.patch(ctx, claim, func() {
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, etcdset.LockAnnotation, string(saved))
		delete(claim.Annotations, etcdset.LossAnnotation) // It would not apply to the new data.
	})
}

// unlock releases the lock in one write with a change of the status. The membership controller then starts the members.
// The copies go first, or it would take the lock from them again.
func (r *Reconciler) unlock(ctx context.Context, s *state, change func()) error {
	for _, claim := range s.claims {
		if claim == nil || etcdset.ReadSavedLock(claim) == nil {
			continue
		}
		if err := r.patch(ctx, claim, func() { delete(claim.Annotations, etcdset.LockAnnotation) }); err != nil {
			return err
		}
	}
	return status.Change(ctx, r.Client, s.Cluster, func() {
		change()
		s.Cluster.Status.Lock = nil
	})
}

func (r *Reconciler) handOver(ctx context.Context, s *state, identity v1alpha1.EtcdIdentity, ordinal int32) error {
	return r.unlock(ctx, s, func() {
		next := &s.Cluster.Status
		next.Identity, next.Replicas, next.DataLoss = &identity, new(ordinal+1), nil
		next.Members, next.Leader, next.Endpoints = nil, "", []string{s.Names.ClientURL(ordinal)}
	})
}
