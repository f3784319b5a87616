package etcdset

import (
	"encoding/json"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// LockAnnotation holds a SavedLock. It is on the claim that a restore writes to, for as long as the volumes may hold the
// data of different clusters. Claims can outlive their EtcdCluster, and its successor must not start on them.
const LockAnnotation = "metapilot.io/restore-lock"

// LossAnnotation is on the claims of a cluster that reports DataLost, so that recreating the EtcdCluster does not accept
// the loss.
const LossAnnotation = "metapilot.io/data-loss"

// SavedLock is a copy of status.lock, with the identity from before the restore.
type SavedLock struct {
	Lock     *v1alpha1.EtcdLock     `json:"lock"`
	Identity *v1alpha1.EtcdIdentity `json:"identity,omitempty"`
}

// ReadSavedLock returns the lock on a claim. It is nil if there is none, or if the claim's data is being deleted.
func ReadSavedLock(claim *corev1.PersistentVolumeClaim) *SavedLock {
	var saved SavedLock
	err := json.Unmarshal([]byte(claim.Annotations[LockAnnotation]), &saved)
	if err != nil || saved.Lock == nil || claim.DeletionTimestamp != nil {
		return nil
	}
	return &saved
}
