package v1alpha1

// UsageKnownCondition of a ClusterScaler: the metrics API tells what the target's pods use.
const UsageKnownCondition = "UsageKnown"

// NodesFitCondition of a ClusterScaler: every pod of the target has a node with room for its size, decided and wanted.
const NodesFitCondition = "NodesFit"

// Conditions of a TenantCluster, and the first three of a ClusterScaler. Ready, Reconciling and Stalled are kstatus's words.
const (
	// ReadyCondition: a user can use the tenant.
	ReadyCondition = "Ready"
	// ReconcilingCondition: the tenant is on its way to what its spec says.
	ReconcilingCondition = "Reconciling"
	// StalledCondition: it will not get there until somebody changes something; the message says what.
	StalledCondition = "Stalled"
	// AvailableCondition: a canary was written, read and watched through the tenant's Service.
	AvailableCondition = "Available"
	// EtcdClusterHealthyCondition: all members answer. The tenant may be Ready without: a quorum serves.
	EtcdClusterHealthyCondition = "EtcdClusterHealthy"
	// CertificatesAvailableCondition: all certificates are there and hold.
	CertificatesAvailableCondition = "CertificatesAvailable"
	// ControlPlaneComponentsHealthyCondition: the leases of the controller manager and the scheduler are fresh.
	ControlPlaneComponentsHealthyCondition = "ControlPlaneComponentsHealthy"
	// KubeconfigReadyCondition: the Secret with the administrator's kubeconfig is written.
	KubeconfigReadyCondition = "KubeconfigReady"
	// SizeAppliedCondition: no pod is missing, and each has the size that was decided for it.
	SizeAppliedCondition = "SizeApplied"
	// ProberAdmittedCondition: the cluster-scaler's probe may ask the tenant. It is told once that has failed.
	ProberAdmittedCondition = "ProberAdmitted"
	// RollingOutCondition: some pods are of an older template.
	RollingOutCondition = "RollingOut"
)

// Reasons for which a TenantCluster is Stalled because pods cannot start.
const (
	// ImagePullFailedReason means that a node cannot pull an image.
	ImagePullFailedReason = "ImagePullFailed"
	// PullSecretInvalidReason means that an image pull secret is missing or holds no registry credentials.
	PullSecretInvalidReason = "PullSecretInvalid"
	// FailedCreateReason means that admission refuses a pod or a volume claim.
	FailedCreateReason = "FailedCreate"
	// ObjectRefusedReason means that admission refuses a workload or another object that the operator writes.
	ObjectRefusedReason = "ObjectRefused"
	// ContainerCreateFailedReason means that the kubelet cannot create a container.
	ContainerCreateFailedReason = "ContainerCreateFailed"
	// UnschedulableReason means that a pod finds no node.
	UnschedulableReason = "Unschedulable"
	// CrashLoopReason means that a container keeps exiting.
	CrashLoopReason = "CrashLoop"
	// PreflightFailedReason means that etcd's new image rejects its flags, so the members keep the old template.
	PreflightFailedReason = "PreflightFailed"
	// PreflightRefusedReason means that admission refuses the pod that would check etcd's new image and flags.
	PreflightRefusedReason = "PreflightRefused"
)
package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// GetConditions returns the status conditions.
func (s *ClusterScaler) GetConditions() []metav1.Condition { return s.Status.Conditions }

// SetConditions replaces the status conditions.
func (s *ClusterScaler) SetConditions(c []metav1.Condition) { s.Status.Conditions = c }

// GetConditions returns the status conditions.
func (p *ScalingPolicy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the status conditions.
func (p *ScalingPolicy) SetConditions(c []metav1.Condition) { p.Status.Conditions = c }

// GetConditions returns the status conditions.
func (p *WorkloadProfile) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the status conditions.
func (p *WorkloadProfile) SetConditions(c []metav1.Condition) { p.Status.Conditions = c }
