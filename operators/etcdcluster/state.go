package etcdcluster

import (
	"context"
	"fmt"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// workloadMaxAge is how long the nodes and ConfigMaps of a healthy, idle cluster are reused without a read.
const workloadMaxAge = 5 * time.Minute

// state is what the process remembers of a cluster to save requests. Nothing depends on it for safety. Only the cluster's
// reconciles and checks use it, which never overlap.
type state struct {
	uid     types.UID
	history plan.History
	// statusWritten is when the status was last written, or when this process first saw the cluster.
	statusWritten time.Time
	// inputs is a fingerprint of the last seen spec and reconcile request annotation.
	inputs  string
	digests digests

	workload plan.Workload
	// workloadRead is when the workload was read, and zero unless the cluster was healthy and idle then.
	workloadRead time.Time
}

func (r *Reconciler) stateOf(ec *v1alpha1.EtcdCluster) *state {
	key := client.ObjectKeyFromObject(ec)
	stored, _ := r.states.Load(key)
	if s, ok := stored.(*state); ok && s.uid == ec.UID {
		return s
	}
	r.forget(key)
	s := &state{uid: ec.UID, statusWritten: r.Clock.Now(), history: plan.History{Defragmented: map[uint64]time.Time{}}}
	r.states.Store(key, s)
	return s
}

func (r *Reconciler) forget(key client.ObjectKey) {
	if _, known := r.states.LoadAndDelete(key); known {
		forgetMetrics(key)
	}
}

// resetIfInputsChanged expires the cached workload and the volume expansion back-off on a new spec or reconcile request.
func (s *session) resetIfInputsChanged() {
	request, _ := fluxmeta.ReconcileAnnotationValue(s.cluster.Annotations)
	inputs := fmt.Sprint(s.target.Cluster, s.cluster.Generation, s.target.Members, s.target.Storage.Size.Value(), request)
	if inputs != s.state.inputs {
		s.state.inputs, s.state.workloadRead = inputs, time.Time{}
		s.state.history.ExpansionRefused, s.state.history.ExpansionError = time.Time{}, ""
	}
}

// hasSamePods reports whether the remembered workload is recent, and its pods still exist.
func (s *session) hasSamePods(ctx context.Context) bool {
	if s.Clock.Since(s.state.workloadRead) > workloadMaxAge {
		return false
	}
	for i, slot := range s.state.workload.Slots {
		if slot.Pod == nil {
			continue
		}
		pod := &corev1.Pod{}
		err := s.objectReader().Get(ctx, s.key(s.target.PodName(int32(i))), pod, client.UnsafeDisableDeepCopy)
		if err != nil || string(pod.UID) != slot.Pod.UID || !pod.DeletionTimestamp.IsZero() {
			return false
		}
	}
	return true
}

// hasSameClaims reports whether a workload is remembered, and its claims are unchanged.
func (s *session) hasSameClaims(ctx context.Context) bool {
	for i, slot := range s.state.workload.Slots {
		key, claim := s.key(s.target.ClaimName(int32(i))), &corev1.PersistentVolumeClaim{}
		err := s.objectReader().Get(ctx, key, claim, client.UnsafeDisableDeepCopy)
		if apierrors.IsNotFound(err) {
			if slot.Claim == nil {
				continue
			}
			err = s.Direct.Get(ctx, key, claim) // A claim that a user has created may lack the cache's label.
		}
		if err != nil || slot.Claim == nil || *claimOf(claim) != *slot.Claim {
			return false
		}
	}
	return !s.state.workloadRead.IsZero()
}
