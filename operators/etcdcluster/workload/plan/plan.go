// Package plan decides what the workload of a standalone etcd cluster needs. It does no I/O.
package plan

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Config holds the operator's settings.
type Config struct {
	Images tenantplan.Images
	// PullSecrets are copied to each cluster's namespace.
	PullSecrets []types.NamespacedName
	// OmitUserIDs leaves user and group IDs to the platform.
	OmitUserIDs bool
	// GuardSinglePods gives a single member a PodDisruptionBudget at all times.
	GuardSinglePods bool
}

// Observed is the state of a cluster's objects. It must not come from a cache: a stale view could bootstrap a cluster
// twice, or restart two members at once.
type Observed struct {
	Cluster *v1alpha1.EtcdCluster
	Now     time.Time
	// RetryToken is the value of the reconcile request annotation.
	RetryToken string
	// Conflicts are the objects, as "Kind name", that have a name that the cluster needs, but another owner.
	Conflicts []string
	// Certificates are the existing CAs and certificates, by the name of their Secret.
	Certificates map[string]Certificate
	// PullSecrets are the sources of Config.PullSecrets that exist.
	PullSecrets map[types.NamespacedName]*corev1.Secret
	StatefulSet *appsv1.StatefulSet
	// SavedHistory is the copy of the StatefulSet's history on the headless Service.
	SavedHistory etcdset.History
	Pods         []etcdset.Pod
	// Preflight is the pod that tries a new image, flags or placement, or nil.
	Preflight *corev1.Pod
	// Claims are the ordinals that have a PersistentVolumeClaim, in ascending order.
	Claims []int32
	// ClaimTimes has the creation time of each, by ordinal.
	ClaimTimes [etcdnames.MaxMembers]time.Time
	// ClaimLocked is true if a restore has left its lock on one of them.
	ClaimLocked bool
	// DeletedClaims are the pods whose claim is being deleted. Its data is lost when the pod ends.
	DeletedClaims []string
	// Bootstrap and Budget report whether the bootstrap ConfigMap and the PodDisruptionBudget exist.
	Bootstrap, Budget bool
	// ClusterToken is the same for all members of a new cluster, and differs from that of any earlier cluster.
	ClusterToken string
	// Backup is the name of an EtcdBackup that has stored data of a cluster with this name.
	Backup string
	// RoutedFrom is the tenant or the gateway's ConfigMap that expects migrated data in a cluster with this name.
	RoutedFrom string
	// Members has each member's health and leadership, by name. It takes precedence over Pods.
	Members map[string]Member
	// Refusal is why a missing pod is not created, or else why admission would reject the replacement of an outdated one.
	Refusal string
}

// Certificate is the content of a Secret with a CA or a certificate.
type Certificate struct {
	// Invalid is why it cannot be used.
	Invalid             string
	NotBefore, NotAfter time.Time
	// Uninitialized is true for a CA that has UninitializedAnnotation.
	Uninitialized bool
}

// Member is the state of an etcd member.
type Member struct {
	Healthy, Leader bool
}

// Plan lists actions in the order in which the controller takes them.
type Plan struct {
	// MarkInitialized are the CA Secrets from which to remove UninitializedAnnotation.
	MarkInitialized []string
	Remove          []metav1.Object
	Issue           []Issue
	Apply           []metav1.Object
	Restart         disruption.Step
	// Bootstrapped is the new status.bootstrapped. Store it only once the objects in Remove are deleted.
	Bootstrapped bool
	// HistoryDigest is the new status.templateHistoryDigest.
	HistoryDigest string
	// Condition is WorkloadReady.
	Condition metav1.Condition
	// Recheck is when to reconcile again if nothing changes.
	Recheck time.Duration
}

// Reasons of WorkloadReady, besides those in v1alpha1. docs/reference/conditions.md explains them.
const (
	UpToDateReason                 = etcdset.UpToDateReason
	ProgressingReason              = etcdset.ProgressingReason
	RollingOutReason               = etcdset.RollingOutReason
	WaitingForRestoreReason        = "WaitingForRestore"
	NameConflictReason             = "NameConflict"
	CAUnavailableReason            = "CAUnavailable"
	InvalidExtraArgsReason         = "InvalidExtraArgs"
	UnsupportedVersionChangeReason = "UnsupportedVersionChange"
	ImageUnknownReason             = "ImageUnknown"
	RolledBackReason               = "RolledBack"
	StartFailedReason              = etcdset.StartFailedReason
)

type problem = etcdset.Problem
