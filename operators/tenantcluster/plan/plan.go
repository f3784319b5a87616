package plan

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
)

// Config holds the operator's flags.
type Config struct {
	Images Images
	// SizeInTemplate is set where the meta cluster serves no MutatingAdmissionPolicy v1: then a size reaches pods through their template.
	SizeInTemplate bool
	// PullSecrets are image pull secrets for every tenant.
	PullSecrets []types.NamespacedName
	// OmitUserIDs leaves runAsUser, runAsGroup and fsGroup to the platform, as OpenShift requires.
	OmitUserIDs bool
	// APIGatewayImage is the image of the API gateway.
	APIGatewayImage string
	// GuardSinglePods gives a single API server and a single etcd member a PodDisruptionBudget at all times.
	GuardSinglePods bool
	// NamespaceLabels and NamespaceQuota are the template of every tenant's namespace.
	NamespaceLabels map[string]string
	NamespaceQuota  corev1.ResourceList

	tunnelImage string // replaces the default image of the konnectivity server
}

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

	// Only Decide reads these, and Function.Members. PreflightRefusal is why admission refuses Plan.Preflight.
	EtcdPods         []etcdset.Pod
	BootstrapExists  bool
	Claims           *Claims
	PreflightRefusal string

	source          string // etcdset.SourceDigest of the stored tenant
	schedule        scheduleState
	hibernationWait string // why spec.hibernate does not apply yet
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

// Deployment is the state of a stateless component.
type Deployment struct {
	Version  string // of the template
	Replicas int32  // wanted
	Updated  int32
	Ready    int32
	Total    int32
	Current  bool // its controller has seen the newest spec

	Hash          string // of the template
	CreateFailure CreateFailure
	EtcdServers   int32  // number of members in the template's --etcd-servers
	GatewayImage  string // of the template's API gateway, if it has one
	// LastReady is the template of the pods that serve, while the tenant is to hibernate and none of the newest is ready.
	LastReady *corev1.PodTemplateSpec
}

// rolled is whether all pods are of the newest template.
func (d Deployment) rolled() bool {
	return d.Current && d.Replicas > 0 && d.Updated == d.Replicas && d.Total == d.Replicas && d.Ready == d.Replicas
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

// Plan is what to do.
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
	// EtcdClusters are to be created, or if they have a UID, to get their spec.tenant.workloadDigest. That follows Objects.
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

	etcds map[v1alpha1.DedicatedResource]etcdset.Spec // nil if the workloads were not observed
}
