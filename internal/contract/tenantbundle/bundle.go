// Package tenantbundle is the format in which a tenant's CAs and keys travel with its backups and exports.
package tenantbundle

import "github.com/metapilot/metapilot/api/v1alpha1"

// Version is that of the format. Backups keep bundles, so every version must stay readable.
const Version = 1

// Keys of the Secret with the service account key.
const (
	PublicKey  = "sa.pub"
	PrivateKey = "sa.key"
)

// Secrets is the data of Secrets, by name.
type Secrets map[string]map[string][]byte

// Bundle is a tenant's identity, CAs and signing key in one value, which backups copy without reading it.
type Bundle struct {
	Version   int     `json:"version"`
	Fleet     string  `json:"fleet"`
	Tenant    string  `json:"tenant"`
	Namespace string  `json:"namespace"`
	Secrets   Secrets `json:"secrets"`
	// DedicatedEtcds tell a rebuilt tenant which resources the backup of its main etcd lacks.
	DedicatedEtcds []v1alpha1.DedicatedEtcd `json:"dedicatedEtcds,omitempty"`
	// KubernetesVersion and ServiceCIDRs, joined by commas, let a restore refuse data that does not suit its tenant.
	KubernetesVersion string `json:"kubernetesVersion,omitempty"`
	ServiceCIDRs      string `json:"serviceCIDRs,omitempty"`
}
