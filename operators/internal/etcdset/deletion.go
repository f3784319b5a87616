package etcdset

import (
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// DataFinalizer carries out a standalone cluster's deletionPolicy. It is there with Retain too, because the policy may
// change just before the deletion.
const DataFinalizer = "metapilot.io/delete-etcd-data"

// Reasons of WorkloadReady for a deleted cluster with deletionPolicy Delete.
const (
	// InUseReason means that the deletion waits, because the cluster is a migration's target.
	InUseReason = "InUse"
	// DeletingReason is stored before any object is deleted.
	DeletingReason = "Deleting"
)

// IsBeingRemoved reports whether a cluster's deletion is under way. One whose deletion waits still has clients, and is
// run like any other.
func IsBeingRemoved(ec *v1alpha1.EtcdCluster) bool {
	workload := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	started := workload != nil && workload.Reason == DeletingReason
	retains := ec.Spec.Managed != nil && ec.Spec.Managed.DeletionPolicy != v1alpha1.DeletionPolicyDelete
	return ec.DeletionTimestamp != nil && (started || retains || !slices.Contains(ec.Finalizers, DataFinalizer))
}
