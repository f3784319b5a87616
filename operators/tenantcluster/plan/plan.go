package plan

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// DefaultEtcdVersion is what kubeadm 1.36.3 installs.
//
// Deprecated: new tenants get a later patch release, because this one can serve stale reads.
const DefaultEtcdVersion = "v3.6.8"

// StartQueuedReason is the reason of Ready and Reconciling while a new or waking tenant waits for others to start.
const StartQueuedReason = "StartQueued"

// Observed is the input of a decision.
type Observed struct {
	Now         time.Time
	Tenant      *v1alpha1.TenantCluster
	Address     string // cluster IP of the API servers' Service; empty before there is one
	NodePort    int32  // of the API servers' Service, if it has one
	Credentials map[string]Credential
	Deployments map[string]Deployment // by component
	EtcdHash    string                // of the template that the StatefulSet of etcd has
	Pods        []Pod
	Function    Function
	Sized       bool // the sizes for new pods are stored
	Terminating bool // the tenant's namespace is being deleted

	Sizing     SizingState // stored sizes and what admission refused
	Etcd       StatefulSet
	Preflights []Pod
	// PullSecrets are the source Secrets that exist, by the name of their copy.
	PullSecrets map[string]*corev1.Secret
	// UnusedPullSecrets are the copies that no pod refers to.
	UnusedPullSecrets []string

	// EtcdCluster is the EtcdCluster with the tenant's name, of whatever mode; nil if there is none.
	EtcdCluster *v1alpha1.EtcdCluster
	// Copies are the places from which a missing CA or signing key can be restored, in the order of preference.
	Copies []CredentialCopy
	// NamespaceMissing is true if Locate has placed the tenant in a namespace that does not exist yet.
	NamespaceMissing bool
	// OtherNamespaces are further namespaces that are labeled as this tenant's.
	OtherNamespaces []string
	// Backups are the tenant's EtcdBackups. They are read only while its deletion waits for them.
	Backups []v1alpha1.EtcdBackup

	// What was observed of the optional parts.
	StartQueue    StartQueueState
	DedicatedEtcd DedicatedEtcdState
	Split         SplitState
	Configuration ConfigurationState
	Rotation      RotationState
	Workers       WorkersState
	EtcdGateway   EtcdGatewayState
	APIGateway    APIGatewayState
	NetworkPolicy NetworkPolicyState
	Upgrade       UpgradeState
	Extra         ExtraState

	// Only Decide reads these and Function.Members; DecideTenant does not. PreflightRefusal is about Plan.Preflight.
	EtcdPods         []etcdset.Pod
	BootstrapExists  bool
	Claims           *Claims
	PreflightRefusal string

	source          string // etcdset.SourceDigest of the stored tenant
	schedule        hibernation.Schedule
	hibernationWait string                         // why spec.hibernate does not apply yet
	removing        []v1alpha1.DedicatedEtcdStatus // the etcds that status.dedicatedEtcds no longer shows

	// What an upgrade has changed; see upgrade.Planner and render.Input.
	requested          *v1alpha1.TenantCluster
	controllersVersion string
	latestTemplates    []string
}

// ObservedEtcd is for a dedicated etcd what Observed has for the main one.
type ObservedEtcd struct {
	// Found is true if an object shows that the tenant has had this etcd.
	Found bool

	StatefulSet StatefulSet
	Hash        string
	Cluster     *v1alpha1.EtcdCluster

	// Only Decide reads these.
	Pods            []etcdset.Pod
	BootstrapExists bool
	Claims          *Claims
	Members         []Member
}

// StatefulSet is the state of etcd's StatefulSet; the zero value if there is none.
type StatefulSet struct {
	Version       string        // of the template
	StartDigest   string        // of the template
	CreateFailure CreateFailure // only for Decide

	Spec    *appsv1.StatefulSetSpec
	History etcdset.History
}

// StartQueueState is a tenant's place in the queue. The zero value is that of a tenant that does not wait.
type StartQueueState struct {
	Position int // 1 for the next tenant
	Slots    int // tenants that may start at the same time
}

// SplitState is the observed state of splits, which move a resource to its own etcd, and of migrations of whole etcds.
type SplitState struct {
	// Migrations are those of the dedicated etcds, except the finished ones of routed etcds.
	Migrations map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration
	// Targets are the EtcdClusters to which a whole etcd of the tenant was migrated, by name. A missing one has no entry.
	Targets map[string]*v1alpha1.EtcdCluster
}

// Function is the result of probing the tenant through its Service.
type Function struct {
	Asked      bool          // whether the probe ran
	Fault      string        // why a canary could not be written, read and watched; empty if it could
	Controller string        // why the controller manager does not work; empty if its lease is fresh
	Scheduler  string        // why the scheduler does not work; empty if its lease is fresh
	Prober     string        // why granting the cluster-scaler's prober access failed, if it did
	Members    []Member      // only for Decide
	Took       time.Duration // of write, read and watch together

	NoDefaultRoles bool // the ClusterRoles that API servers create at their start are missing
	Findings       finding.Set
}

// Plan lists the actions of one reconcile, and the resulting status.
type Plan struct {
	Namespace string
	Release   bool            // the namespace is terminating, so finalizers in it are removed
	Issue     []Request       // credentials to create or replace, CAs first
	Objects   []metav1.Object // objects to apply, in order
	Unwanted  []metav1.Object // objects to delete
	Endpoint  *v1alpha1.Endpoint
	Status    v1alpha1.TenantClusterStatus
	Recheck   time.Duration // when to requeue

	// Record must be stored before anything else is done.
	Record *Record
	// CreateNamespace is true if the first of Objects, the namespace, is to be created and not only repaired.
	CreateNamespace bool
	// EtcdClusters are written after Objects: created, or if they have a UID, patched with spec.tenant.workloadDigest.
	EtcdClusters []*v1alpha1.EtcdCluster
	// WriteBundle is true if the CAs and the signing key are complete and may be copied to the credentials bundle.
	WriteBundle bool
	// DiscardRestored deletes the Secret with restored credentials, once Issue has succeeded.
	DiscardRestored bool
	// RestoreRoles replaces the API servers, unless it is the zero value.
	RestoreRoles finding.Restart

	// The actions for the optional parts.
	Split         SplitSteps
	Configuration ConfigurationSteps
	Rotation      RotationSteps
	Workers       WorkersSteps
	APIGateway    APIGatewaySteps
	Upgrade       UpgradeSteps
	Hibernation   HibernationSteps

	// Only Decide sets these: an EtcdCluster to create, the ConfigMap that lets a new etcd start empty or its deletion,
	// and the next step of a rollout. Unplaced also sets EtcdCluster.
	EtcdCluster   *v1alpha1.EtcdCluster
	Bootstrap     *corev1.ConfigMap
	EndBootstrap  bool
	Restart       *Restart
	Preflight     *Preflight
	DedicatedEtcd DedicatedEtcdSteps

	etcds   map[v1alpha1.DedicatedResource]etcdset.Spec // nil if the workloads were not observed
	pending map[string]bool                             // the components whose workloads change
}

// ConfigurationSteps scale the Deployments whose pod template must not change now.
type ConfigurationSteps struct {
	// Scale has the new replicas of Deployments that keep their pod template.
	Scale map[string]int32
}

// SplitSteps are the actions that move resources to their own etcds, or remove such etcds.
type SplitSteps struct {
	// Create is an EtcdMigration to create, and Update has those whose spec has changed.
	Create *v1alpha1.EtcdMigration
	Update []*v1alpha1.EtcdMigration
	// Remove are the etcds of which everything that is left has to be deleted, with their EtcdMigrations.
	Remove []v1alpha1.DedicatedResource

	// records are stored besides those of the etcds that this plan renders.
	records []v1alpha1.DedicatedEtcdStatus
	// wait is why a split does not start yet.
	wait string
}

// UpgradeSteps are the actions for an upgrade's preflight checks and backup.
type UpgradeSteps struct {
	// CheckPods are to be created.
	CheckPods []*corev1.Pod
	// RequestSnapshot names the EtcdBackups whose reconcile request annotation is to be set to SnapshotRequest.
	RequestSnapshot []string
	SnapshotRequest string

	decided *upgrade.Decision
}
