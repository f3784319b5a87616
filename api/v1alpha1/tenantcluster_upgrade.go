package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// UpgradeCheckAnnotation on a TenantCluster requests the preflight checks for a version without upgrading. Its value is
// the version, optionally followed by a space and any text that makes the request new. See status.upgradeCheck.
const UpgradeCheckAnnotation = "metapilot.io/upgrade-check"

// Reasons of a TenantCluster's conditions during an upgrade.
const (
	// UpgradingReason is that of Reconciling while an upgrade makes progress.
	UpgradingReason = "Upgrading"
	// UpgradeWaitingReason is that of Reconciling while an upgrade waits for an UpgradePolicy or another operation.
	UpgradeWaitingReason = "UpgradeWaiting"
	// UpgradePausedReason is that of Reconciling while spec.upgrade.paused stops an upgrade.
	UpgradePausedReason = "UpgradePaused"
	// UpgradeBlockedReason is that of Stalled while a preflight check or the backup fails.
	UpgradeBlockedReason = "UpgradeBlocked"
)

// TenantUpgrade controls how a change of spec.version or spec.etcd.version is rolled out.
type TenantUpgrade struct {
	// Paused keeps an upgrade from entering its next phase. A component that is being rolled out finishes.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// SkipChecks lists the checks whose failure does not block an upgrade.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	SkipChecks []UpgradeCheck `json:"skipChecks,omitempty"`
	// RequireBackup blocks upgrades while an etcd with the tenant's data has no active EtcdBackup. If unset, such an etcd is
	// upgraded without a backup.
	//
	// +optional
	RequireBackup bool `json:"requireBackup,omitempty"`
	// PodTemplates is Latest to roll out pod templates that a new release of Metapilot has changed, in the same phases
	// as an upgrade. If unset, the tenant's UpgradePolicies decide.
	//
	// +optional
	PodTemplates PodTemplateUpdates `json:"podTemplates,omitempty"`
}

// PodTemplateUpdates is when a pod template that a new release of Metapilot has changed reaches a tenant.
//
// +kubebuilder:validation:Enum=Keep;Latest
type PodTemplateUpdates string

const (
	// PodTemplatesKeep leaves a component's template until another change replaces its pods.
	PodTemplatesKeep PodTemplateUpdates = "Keep"
	// PodTemplatesLatest rolls out outdated templates.
	PodTemplatesLatest PodTemplateUpdates = "Latest"
)

// UpgradeCheck names a precondition of an upgrade.
//
// +kubebuilder:validation:Enum=NodeSkew;RemovedAPIs;Webhooks;ControlPlaneHealth;EtcdHealth;EtcdAlarms;EtcdQuota;Flags;Images;SurgePod;Restore;Rotation;Hibernation;Backup;Migration
type UpgradeCheck string

const (
	// CheckNodeSkew fails if a kubelet would be more than three minor versions older than the API servers, or newer.
	CheckNodeSkew UpgradeCheck = "NodeSkew"
	// CheckRemovedAPIs fails if an API that the new version removes has been requested.
	CheckRemovedAPIs UpgradeCheck = "RemovedAPIs"
	// CheckWebhooks fails if an admission webhook with failurePolicy Fail does not answer.
	CheckWebhooks UpgradeCheck = "Webhooks"
	// CheckControlPlaneHealth fails if the tenant does not serve requests.
	CheckControlPlaneHealth UpgradeCheck = "ControlPlaneHealth"
	// CheckEtcdHealth fails if an etcd member is unhealthy, or the number of members is changing.
	CheckEtcdHealth UpgradeCheck = "EtcdHealth"
	// CheckEtcdAlarms fails if etcd has an active alarm.
	CheckEtcdAlarms UpgradeCheck = "EtcdAlarms"
	// CheckEtcdQuota fails if etcd's database uses more than 90% of its quota.
	CheckEtcdQuota UpgradeCheck = "EtcdQuota"
	// CheckFlags fails if the new version does not accept a component's flags.
	CheckFlags UpgradeCheck = "Flags"
	// CheckImages fails if an image of the new version is not configured or cannot be pulled.
	CheckImages UpgradeCheck = "Images"
	// CheckMigration fails while a migration or a split moves the tenant's data, until its soak has ended.
	CheckMigration UpgradeCheck = "Migration"
	// CheckSurgePod fails if admission rejects the additional pod that a rollout needs.
	CheckSurgePod UpgradeCheck = "SurgePod"
	// CheckRestore fails while etcd's data is being replaced.
	CheckRestore UpgradeCheck = "Restore"
	// CheckRotation fails while a CA or key is being rotated.
	CheckRotation UpgradeCheck = "Rotation"
	// CheckHibernation fails while the tenant is hibernated.
	CheckHibernation UpgradeCheck = "Hibernation"
	// CheckBackup fails if the snapshot before the upgrade cannot be stored.
	CheckBackup UpgradeCheck = "Backup"
)

// UpgradePhase is a step of an upgrade.
type UpgradePhase string

// The phases of an upgrade, in order. Phases with nothing to do are left out.
const (
	// UpgradePreflight runs the checks.
	UpgradePreflight UpgradePhase = "Preflight"
	// UpgradeQueued waits for the tenant's UpgradePolicies.
	UpgradeQueued UpgradePhase = "Queued"
	// UpgradeBackup waits for a snapshot of each active EtcdBackup.
	UpgradeBackup UpgradePhase = "Backup"
	// UpgradeEtcd restarts etcd's members, one at a time.
	UpgradeEtcd UpgradePhase = "Etcd"
	// UpgradeAPIServers replaces the API servers.
	UpgradeAPIServers UpgradePhase = "APIServers"
	// UpgradeControllers replaces the controller manager and the scheduler.
	UpgradeControllers UpgradePhase = "Controllers"
	// UpgradeAddons waits for the add-ons in the tenant.
	UpgradeAddons UpgradePhase = "Addons"
	// UpgradeCompleted ends an upgrade.
	UpgradeCompleted UpgradePhase = "Completed"
	// UpgradeCanceled ends an upgrade that was withdrawn before it changed anything.
	UpgradeCanceled UpgradePhase = "Canceled"
)

// UpgradeStatus is the progress of the current upgrade, or the result of the last.
type UpgradeStatus struct {
	// Phase is Preflight, Queued, Backup, Etcd, APIServers, Controllers, Addons, Completed or Canceled.
	Phase UpgradePhase `json:"phase"`
	// Message describes what the phase does or waits for.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// From are the versions before the upgrade.
	From UpgradeVersions `json:"from"`
	// To are the versions after it. If spec.version is more than one minor version ahead, further upgrades follow.
	To UpgradeVersions `json:"to"`
	// PodTemplates is true if the upgrade also replaces outdated pod templates.
	//
	// +optional
	PodTemplates bool `json:"podTemplates,omitempty"`
	// Attempt grows each time the tenant enters Preflight. An UpgradePolicy admits one attempt.
	Attempt int64 `json:"attempt"`
	// BlockedBy lists the failed checks that block the upgrade.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	BlockedBy []UpgradeBlocker `json:"blockedBy,omitempty"`
	// Skipped lists the failed checks that spec.upgrade.skipChecks overrides, and checks that could not run.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Skipped []UpgradeBlocker `json:"skipped,omitempty"`
	// Backup names the snapshots that were stored before the upgrade, or why there is none.
	//
	// +optional
	Backup string `json:"backup,omitempty"`
	// CheckedAt is when the tenant's nodes, API usage and webhooks were last checked.
	//
	// +optional
	CheckedAt *metav1.Time `json:"checkedAt,omitempty"`
	// PhaseStartedAt is when the phase began: for Completed, when the upgrade ended.
	PhaseStartedAt metav1.Time `json:"phaseStartedAt"`
	// StartedAt is when the upgrade had passed the checks and was admitted.
	//
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
}

// Pending reports whether an upgrade has been requested and has not ended. The receiver may be nil.
func (s *UpgradeStatus) Pending() bool {
	return s != nil && s.Phase != UpgradeCompleted && s.Phase != UpgradeCanceled
}

// InProgress reports whether an upgrade has started and has not ended. The receiver may be nil.
func (s *UpgradeStatus) InProgress() bool {
	return s.Pending() && s.Phase != UpgradePreflight && s.Phase != UpgradeQueued
}

// AddonVersion is the Kubernetes version that add-ons such as kube-proxy should run. They are upgraded last.
func (t *TenantCluster) AddonVersion() string {
	if u := t.Status.Upgrade; u.InProgress() && u.Phase != UpgradeAddons {
		return u.From.Kubernetes
	}
	return t.Status.Version
}

// UpgradeVersions are the versions of a control plane.
type UpgradeVersions struct {
	// Kubernetes is the version of the API servers, the controller manager and the scheduler.
	Kubernetes string `json:"kubernetes"`
	// Etcd is the version of etcd.
	//
	// +optional
	Etcd string `json:"etcd,omitempty"`
}

// UpgradeBlocker is a failed check.
type UpgradeBlocker struct {
	// Name is the name of the check, as spec.upgrade.skipChecks takes it.
	Name UpgradeCheck `json:"name"`
	// Message gives the cause and the remedy.
	Message string `json:"message"`
}

// UpgradeCheckStatus is the result of preflight checks that were requested without an upgrade.
type UpgradeCheckStatus struct {
	// Request is the value of the metapilot.io/upgrade-check annotation that was handled.
	Request string `json:"request"`
	// Error is why the request is invalid.
	//
	// +optional
	Error string `json:"error,omitempty"`
	// BlockedBy lists the failed checks that would block the upgrade.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	BlockedBy []UpgradeBlocker `json:"blockedBy,omitempty"`
	// Skipped lists the failed checks that spec.upgrade.skipChecks overrides, and checks that could not run.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Skipped []UpgradeBlocker `json:"skipped,omitempty"`
	// CheckedAt is when the checks ran.
	CheckedAt metav1.Time `json:"checkedAt"`
}

// VersionReplicas is the number of API servers that run one version.
type VersionReplicas struct {
	// Version is the Kubernetes version.
	Version string `json:"version"`
	// Replicas is the number of API servers.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
}
