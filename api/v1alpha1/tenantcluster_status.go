package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// TenantClusterStatus is the observed state of a TenantCluster.
type TenantClusterStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes. While an initialized tenant rolls out a
	// new spec, it stays at the previous generation until the rollout finishes or stalls.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled. Change the annotation to request a reconcile.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Namespace is the namespace of the meta cluster in which the control plane runs.
	//
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Identity is a copy of spec.identity, from which that is restored if the spec is replaced.
	//
	// +optional
	Identity *TenantIdentity `json:"identity,omitempty"`
	// Version is the Kubernetes version that all API servers run.
	//
	// +optional
	Version string `json:"version,omitempty"`
	// Versions lists the versions that API servers run, oldest first.
	//
	// +listType=map
	// +listMapKey=version
	// +optional
	Versions []VersionReplicas `json:"versions,omitempty"`
	// Replicas is the number of API servers.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// ReadyReplicas is the number of ready API servers.
	//
	// +optional
	ReadyReplicas int32 `json:"readyReplicas,omitempty"`
	// AvailableReplicas equals readyReplicas. It is part of the Cluster API control plane contract.
	//
	// +optional
	AvailableReplicas *int32 `json:"availableReplicas,omitempty"`
	// UpToDateReplicas is the number of API servers that have the desired version and pod template.
	//
	// +optional
	UpToDateReplicas *int32 `json:"upToDateReplicas,omitempty"`
	// Selector is the label selector of the API server pods, for the scale subresource.
	//
	// +optional
	Selector string `json:"selector,omitempty"`
	// Etcd is the state of the etcd cluster.
	//
	// +optional
	Etcd EtcdStatus `json:"etcd,omitempty"`
	// Initialization follows the Cluster API control plane contract.
	//
	// +optional
	Initialization Initialization `json:"initialization,omitempty"`
	// ExternalManagedControlPlane is always true: the control plane does not run on the tenant's machines. It is part
	// of the Cluster API control plane contract.
	//
	// +optional
	ExternalManagedControlPlane bool `json:"externalManagedControlPlane,omitempty"`
	// KubeconfigSecretRef refers to the Secret with the admin kubeconfig (key "value") in the TenantCluster's
	// namespace.
	//
	// +optional
	KubeconfigSecretRef *SecretRef `json:"kubeconfigSecretRef,omitempty"`
	// Sizes lists the desired size of each component: the preset, overridden by spec.sizing.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Sizes []ComponentSize `json:"sizes,omitempty"`
	// Certificates lists, for each CA, the leaf certificate that expires first.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Certificates []CertificateStatus `json:"certificates,omitempty"`
	// Workers is the state of the tenant's nodes and add-ons.
	//
	// +optional
	Workers *WorkersStatus `json:"workers,omitempty"`
	// Upgrade is the progress of a change of version.
	//
	// +optional
	Upgrade *UpgradeStatus `json:"upgrade,omitempty"`
	// UpgradeCheck is the result of the last "metapilot upgrade check".
	//
	// +optional
	UpgradeCheck *UpgradeCheckStatus `json:"upgradeCheck,omitempty"`
	// OutdatedTemplates lists the components and add-ons that keep the pod template or the image of an earlier release
	// of Metapilot. See spec.upgrade.podTemplates.
	//
	// +listType=atomic
	// +optional
	OutdatedTemplates []string `json:"outdatedTemplates,omitempty"`
	// Rotations is the progress of each rotation of CAs and keys.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Rotations []RotationStatus `json:"rotations,omitempty"`
	// Hibernation is the progress of hibernating or waking.
	//
	// +optional
	Hibernation *HibernationStatus `json:"hibernation,omitempty"`
	// HibernationSchedule is the state of spec.hibernationSchedule.
	//
	// +optional
	HibernationSchedule *HibernationScheduleStatus `json:"hibernationSchedule,omitempty"`
	// Idle is the state of spec.hibernationSchedule.idleAfter.
	//
	// +optional
	Idle *IdleStatus `json:"idle,omitempty"`
	// DedicatedEtcds is the state of the etcd clusters that hold one resource each.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	DedicatedEtcds []DedicatedEtcdStatus `json:"dedicatedEtcds,omitempty"`
	// APIGateway is the state of the API gateways.
	//
	// +optional
	APIGateway *APIGatewayStatus `json:"apiGateway,omitempty"`
	// Conditions report the health of the control plane. Ready is true while the tenant is usable, also during a
	// rollout, and false while Stalled is true; Available then shows whether it still serves requests. Reconciling
	// and Stalled are present only while true.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// EtcdStatus is the state of a tenant's etcd cluster.
type EtcdStatus struct {
	// Version is the etcd version that the members run or are being updated to.
	//
	// +optional
	Version string `json:"version,omitempty"`
	// Members is the desired number of members.
	//
	// +optional
	Members int32 `json:"members,omitempty"`
	// ReadyMembers is the number of healthy and desired members, such as "3/3". If servedBy is set, it is that cluster's.
	//
	// +optional
	ReadyMembers string `json:"readyMembers,omitempty"`
	// RollingOut is true while members have an outdated pod template.
	//
	// +optional
	RollingOut bool `json:"rollingOut,omitempty"`
	// ServedBy is the EtcdCluster that has the data in place of this etcd, after a migration.
	//
	// +optional
	ServedBy string `json:"servedBy,omitempty"`
	// MembersInUse is the number of members that API servers connect to. A scale-down waits for it to drop.
	//
	// +optional
	MembersInUse int32 `json:"membersInUse,omitempty"`
	// Identity is a copy of the EtcdCluster's status.identity, so that the loss of either object does not lose it. Its
	// revision may lag.
	//
	// +optional
	Identity *EtcdIdentity `json:"identity,omitempty"`
	// Leader is the name of the leader's pod. If servedBy is set, it is that cluster's.
	//
	// +optional
	Leader string `json:"leader,omitempty"`
}

// Initialization reports whether the control plane has been initialized.
type Initialization struct {
	// ControlPlaneInitialized is true once the control plane has been usable. It never returns to false.
	//
	// +optional
	ControlPlaneInitialized bool `json:"controlPlaneInitialized,omitempty"`
}

// SecretRef refers to a Secret in the same namespace.
type SecretRef struct {
	// Name is the name of the Secret.
	Name string `json:"name"`
}

// ComponentSize is the desired size of one component.
type ComponentSize struct {
	// Name is the name of the component.
	Name string `json:"name"`
	// Replicas is the number of pods.
	Replicas int32 `json:"replicas"`
	// Size is the size of the component's container in each pod.
	Size Size `json:"size"`
	// Initial is the size without spec.sizing.
	//
	// +optional
	Initial Size `json:"initial,omitzero"`
}

// CertificateStatus is the expiry of a certificate.
type CertificateStatus struct {
	// Name identifies the certificate.
	Name string `json:"name"`
	// NotAfter is when the certificate expires.
	NotAfter metav1.Time `json:"notAfter"`
}

// GetConditions returns the conditions.
func (t *TenantCluster) GetConditions() []metav1.Condition { return t.Status.Conditions }

// SetConditions replaces the conditions.
func (t *TenantCluster) SetConditions(c []metav1.Condition) { t.Status.Conditions = c }
