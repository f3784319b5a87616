package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Encryption configures encryption at rest. Secrets are always encrypted. Existing objects are rewritten whenever the
// set of resources changes, and decrypted when this field is removed.
type Encryption struct {
	// Resources are encrypted in addition to Secrets. Each is a lowercase plural, followed by its API group unless that
	// is the core group, such as configmaps or widgets.example.com.
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	Resources []EncryptedResource `json:"resources,omitempty"`
	// KMS leaves the key to a key management service. If unset, it is kept in a Secret of the meta cluster.
	//
	// +optional
	KMS *KMS `json:"kms,omitempty"`
}

// EncryptedResource names a resource as plural.group.
//
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z][a-z0-9-]*([.][a-z0-9][a-z0-9-]*)*$')",message="must be a lowercase plural with its API group, such as configmaps or widgets.example.com; wildcards are not supported"
// +kubebuilder:validation:XValidation:rule="!(self in ['apiserveripinfo', 'serviceipallocations', 'servicenodeportallocations']) && !self.matches('^[^.]*[.](events[.]k8s[.]io|extensions)$')",message="kube-apiserver cannot encrypt a resource of this name; for Events, use events"
type EncryptedResource string

// Credential names a CA or a key of a tenant: ca, front-proxy-ca, etcd-client-ca, etcd-peer-ca, service-account or
// encryption-key.
//
// +kubebuilder:validation:Enum=ca;front-proxy-ca;etcd-client-ca;etcd-peer-ca;service-account;encryption-key
type Credential string

// Values of Credential.
const (
	CredentialCA             Credential = "ca"
	CredentialFrontProxyCA   Credential = "front-proxy-ca"
	CredentialEtcdClientCA   Credential = "etcd-client-ca"
	CredentialEtcdPeerCA     Credential = "etcd-peer-ca"
	CredentialServiceAccount Credential = "service-account"
	CredentialEncryptionKey  Credential = "encryption-key"
)

// Credentials lists the values of Credential.
func Credentials() []Credential {
	return []Credential{
		CredentialCA, CredentialFrontProxyCA, CredentialEtcdClientCA, CredentialEtcdPeerCA, CredentialServiceAccount,
		CredentialEncryptionKey,
	}
}

// Rotation requests rotations. One that has started runs to its end, even if its request is removed.
type Rotation struct {
	// Requests has the latest request for each CA or key.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=6
	Requests []RotationRequest `json:"requests,omitempty"`
	// ServiceAccountKeyOverlap is how long the old service account key stays valid after the last token was signed
	// with it. Defaults to 25h, because kubelets refresh projected tokens at least daily.
	//
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(s|m|h)){1,3}$') && duration(self) >= duration('1h')",message="must be a duration of at least 1h, such as 25h"
	ServiceAccountKeyOverlap *metav1.Duration `json:"serviceAccountKeyOverlap,omitempty"`
}

// RotationRequest requests the rotation of one CA or key.
//
// +kubebuilder:validation:XValidation:rule="!has(self.confirm) || !has(self.force) || self.confirm != self.force",message="set confirm or force to the rotation's id, not both"
type RotationRequest struct {
	// Name is the CA or key.
	Name Credential `json:"name"`
	// ID is any text, such as a date. A new value starts a rotation, after the running one has completed.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	ID string `json:"id"`
	// Confirm, set to the ID of the running rotation of ca, states that kubeconfigs and other client certificates have
	// been replaced. The old CA is then removed once every node has a certificate from the new one.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Confirm string `json:"confirm,omitempty"`
	// Force, set to the ID of the running rotation, skips the phase WaitingForClients. Nodes, kubeconfigs and tokens
	// that depend on the old CA or key stop working.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Force string `json:"force,omitempty"`
}

// RotationPhase is Pending, Preparing, Switching, WaitingForClients, Rewriting, Retiring or Completed.
type RotationPhase string

// Values of RotationPhase, in their order.
const (
	// RotationPending means that the request cannot be started yet.
	RotationPending RotationPhase = "Pending"
	// RotationPreparing makes every pod accept the new CA or key, while the old one still signs or encrypts.
	RotationPreparing RotationPhase = "Preparing"
	// RotationSwitching makes every pod use the new CA or key, while the old one is still accepted.
	RotationSwitching RotationPhase = "Switching"
	// RotationWaitingForClients waits for nodes and users to replace their certificates, or for pods to refresh their
	// tokens. Only ca and service-account have this phase.
	RotationWaitingForClients RotationPhase = "WaitingForClients"
	// RotationRewriting stores every object again. Only encryption-key has this phase.
	RotationRewriting RotationPhase = "Rewriting"
	// RotationRetiring removes the old CA or key from every pod.
	RotationRetiring RotationPhase = "Retiring"
	// RotationCompleted means that no pod accepts the old CA or key.
	RotationCompleted RotationPhase = "Completed"
)

// RotationStatus is the progress of the latest rotation of one CA or key. The entry encryption-key also covers
// switching encryption on or off, changing its resources, and encrypting restored data.
type RotationStatus struct {
	// Name is the CA or key.
	Name Credential `json:"name"`
	// ID is that of the request.
	//
	// +optional
	ID string `json:"id,omitempty"`
	// Phase is how far the rotation is.
	Phase RotationPhase `json:"phase"`
	// Since is when the phase began.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Message is what the phase waits for.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// EncryptedAtRestCondition is true while all resources of spec.encryption are stored encrypted. Only tenants that use
// encryption, or have used it, have this condition.
const EncryptedAtRestCondition = "EncryptedAtRest"

// Reasons of EncryptedAtRestCondition.
const (
	// EncryptedAtRestReason means that every object of the resources has been written with a key.
	EncryptedAtRestReason = "Encrypted"
	// EncryptingReason means that some objects may still be stored in clear.
	EncryptingReason = "Encrypting"
	// EncryptionDisabledReason means that spec.encryption has been removed.
	EncryptionDisabledReason = "Disabled"
)

// KeyringSecret is the Secret in a tenant's own namespace that holds all its encryption keys, and the state of its
// rotations. It exists once spec.encryption or spec.rotation has been used.
const KeyringSecret = "keyring"

// NodeClientCAAnnotation on a Node of a tenant is the digest of the rotated CA that has issued its kubelet a client
// certificate.
const NodeClientCAAnnotation = "metapilot.io/client-ca"

// RotationRequest returns the spec's request for a credential, which is empty if there is none.
func (t *TenantCluster) RotationRequest(name Credential) RotationRequest {
	if r := t.Spec.Rotation; r != nil {
		if i := slices.IndexFunc(r.Requests, func(r RotationRequest) bool { return r.Name == name }); i >= 0 {
			return r.Requests[i]
		}
	}
	return RotationRequest{}
}
