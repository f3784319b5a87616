package v1alpha1

// UsageKnownCondition is true on a ClusterScaler while the metrics API reports the usage of the target's pods.
const UsageKnownCondition = "UsageKnown"

// NodesFitCondition is true on a ClusterScaler while the nodes have capacity for the current and the proposed size of
// every pod of the target.
const NodesFitCondition = "NodesFit"

// Condition types. Ready, Reconciling and Stalled follow the kstatus conventions and are shared by all kinds with
// conditions; the others belong to TenantCluster.
const (
	// ReadyCondition is true while the object is usable, and neither Reconciling nor Stalled. A TenantCluster that
	// serves requests stays Ready during a rollout.
	ReadyCondition = "Ready"
	// ReconcilingCondition is true while the controller works toward the spec, and absent otherwise.
	ReconcilingCondition = "Reconciling"
	// StalledCondition is true while progress requires user action, and absent otherwise. Its message gives the cause
	// and the remedy.
	StalledCondition = "Stalled"
	// AvailableCondition is true if a canary ConfigMap was written, read and watched through the tenant's Service,
	// or if only the tenant's own admission kept it from being written.
	AvailableCondition = "Available"
	// EtcdClusterHealthyCondition is true if all etcd members are healthy. A tenant can be Ready without it while etcd
	// has quorum.
	EtcdClusterHealthyCondition = "EtcdClusterHealthy"
	// CertificatesAvailableCondition is true if all certificates exist and are valid.
	CertificatesAvailableCondition = "CertificatesAvailable"
	// ControlPlaneComponentsHealthyCondition is true if the controller manager and the scheduler are renewing their
	// Leases.
	ControlPlaneComponentsHealthyCondition = "ControlPlaneComponentsHealthy"
	// KubeconfigReadyCondition is true if the Secret with the admin kubeconfig is up to date.
	KubeconfigReadyCondition = "KubeconfigReady"
	// SizeAppliedCondition is true if all pods exist and have their desired size.
	SizeAppliedCondition = "SizeApplied"
	// ProberAdmittedCondition is true if the RBAC objects for the cluster-scaler's probe exist in the tenant. It is
	// absent until creating them has failed once.
	ProberAdmittedCondition = "ProberAdmitted"
	// RollingOutCondition is true while some pods have an outdated template.
	RollingOutCondition = "RollingOut"
	// PausedCondition is true while Cluster API has paused the tenant. It is from the control plane contract v1beta2.
	PausedCondition = "Paused"
)

// Reasons for which a TenantCluster is Stalled because pods cannot start.
const (
	// ImagePullFailedReason means that a node cannot pull an image.
	ImagePullFailedReason = "ImagePullFailed"
	// PullSecretInvalidReason means that an image pull secret is missing or has no registry credentials.
	PullSecretInvalidReason = "PullSecretInvalid"
	// FailedCreateReason means that admission rejects a pod or a PersistentVolumeClaim.
	FailedCreateReason = "FailedCreate"
	// ObjectRefusedReason means that admission rejects a workload or another object that the operator applies.
	ObjectRefusedReason = "ObjectRefused"
	// ContainerCreateFailedReason means that the kubelet cannot create a container.
	ContainerCreateFailedReason = "ContainerCreateFailed"
	// UnschedulableReason means that a pod cannot be scheduled.
	UnschedulableReason = "Unschedulable"
	// CrashLoopReason means that a container keeps exiting.
	CrashLoopReason = "CrashLoop"
	// PreflightFailedReason means that etcd's new image rejects its flags, so the members keep the old template.
	PreflightFailedReason = "PreflightFailed"
	// PreflightRefusedReason means that admission rejects the pod that would check etcd's new image and flags.
	PreflightRefusedReason = "PreflightRefused"
)
