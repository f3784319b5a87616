// Package secrets reads, validates, issues and protects a tenant's Secrets. Package credential decides which it needs.
package secrets

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// Data keys of the tenant's Secrets. Certificates use the keys of the type kubernetes.io/tls.
const (
	certKey       = corev1.TLSCertKey
	keyKey        = corev1.TLSPrivateKeyKey
	caKey         = corev1.ServiceAccountRootCAKey
	publicKey     = tenantbundle.PublicKey
	privateKey    = tenantbundle.PrivateKey
	kubeconfigKey = "value" // required by Cluster API
)

const (
	// requestAnnotation holds the Key of the request that a credential was issued for.
	requestAnnotation = "metapilot.io/request"
	// keepFinalizer protects CAs and signing keys from deletion, because they cannot be regenerated.
	keepFinalizer = "metapilot.io/keep"
	// keptSuffix names the temporary copy from which a deleted Secret is recreated.
	keptSuffix = "-kept"
)

// Vault holds one tenant's Secrets and parsed CAs during one reconcile.
type Vault struct {
	client metacluster.Client
	clock  clock.PassiveClock
	tenant *v1alpha1.TenantCluster

	secrets       map[string]*corev1.Secret
	authorities   map[string]*pki.Authority
	copies        map[string]tenantbundle.Secrets // by the source of the copies
	parsedKeyring *keyring.Keyring
}

// Open reads the Secrets of the tenant from the cache.
func Open(ctx context.Context, c metacluster.Client, clock clock.PassiveClock, tc *v1alpha1.TenantCluster) (*Vault, error) {
	v := &Vault{
		client: c, clock: clock, tenant: tc,
		secrets: map[string]*corev1.Secret{}, authorities: map[string]*pki.Authority{}, copies: map[string]tenantbundle.Secrets{},
	}
	var list corev1.SecretList
	if err := c.ListShared(ctx, plan.Namespace(tc), &list); err != nil {
		return nil, err
	}
	for i := range list.Items {
		v.secrets[list.Items[i].Name] = &list.Items[i]
	}
	admin := &corev1.Secret{}
	err := c.Get(ctx, AdminSecret(tc), admin)
	if err == nil {
		v.secrets[plan.Admin] = admin
	}
	return v, client.IgnoreNotFound(err)
}

// AdminSecret names the Secret with the admin kubeconfig, which is next to the TenantCluster.
func AdminSecret(tc *v1alpha1.TenantCluster) client.ObjectKey {
	return client.ObjectKey{Namespace: tc.Namespace, Name: plan.KubeconfigSecret(tc.Name)}
}

// Secret returns nil if the Secret is missing. The caller must not modify it.
func (v *Vault) Secret(name string) *corev1.Secret { return v.secrets[name] }

// Labeled returns the values of a label, by the names of the Secrets that have it.
func (v *Vault) Labeled(label string) map[string]string {
	values := map[string]string{}
	for name, s := range v.secrets {
		if value, has := s.Labels[label]; has {
			values[name] = value
		}
	}
	return values
}

// Credentials validates the existing Secrets. It identifies them by name, because labels and annotations can be edited.
func (v *Vault) Credentials(now time.Time) map[string]plan.Credential {
	all := map[string]plan.Credential{}
	for _, name := range bundledNames(true) { // The keyring counts even if the TenantCluster does not know of it.
		if s := v.secrets[name]; s != nil {
			all[name] = validateProtected(name, s.Data)
		}
	}
	for _, request := range plan.Requests(v.tenant) {
		if s := v.secrets[request.Name]; s != nil && request.Kind == plan.Leaf {
			c := v.validateLeaf(request, s, now)
			at := v.tenant.Spec.ControlPlaneEndpoint
			if request.Name == plan.Admin && at != nil && !userconfig.IsUnedited(s.Data[kubeconfigKey], serverURL(at)) {
				c.Fault = cmp.Or(c.Fault, "the kubeconfig was edited")
			}
			c.Request = s.Annotations[requestAnnotation]
			all[request.Name] = c
		}
	}
	return all
}

// KindLabel on a Secret is the kind of credential that it holds.
const KindLabel = "metapilot.io/credential"

// validateProtected validates the keyring, the signing key or a CA.
func validateProtected(name string, data map[string][]byte) plan.Credential {
	switch name {
	case v1alpha1.KeyringSecret:
		k, err := keyring.Parse(data)
		if err != nil {
			return plan.Credential{Fault: err.Error()}
		}
		return plan.Credential{Digest: k.ID} // The content changes with every rotation phase.
	case plan.ServiceAccount:
		if _, err := keyutil.ParsePrivateKeyPEM(data[privateKey]); err != nil {
			return plan.Credential{Fault: fmt.Sprintf("invalid private key: %v", err)}
		}
		return plan.Credential{Digest: keyring.Digest(data[publicKey])}
	}
	a, err := pki.ParseAuthority(pki.Pair{Cert: data[certKey], Key: data[keyKey]})
	if err != nil {
		return plan.Credential{Fault: err.Error()}
	}
	from, to := a.Validity()
	return plan.Credential{NotBefore: from, NotAfter: to, Digest: keyring.Digest(data[certKey])}
}

func (v *Vault) validateLeaf(request plan.Request, s *corev1.Secret, now time.Time) plan.Credential {
	pair, ca, err := leafOf(s)
	if err != nil {
		return plan.Credential{Fault: err.Error()}
	}
	authority, err := v.authority(request.Signer)
	if err != nil {
		return plan.Credential{Fault: "its CA is missing or invalid"}
	}
	certs, err := cert.ParseCertsPEM(pair.Cert)
	if err != nil {
		return plan.Credential{Fault: fmt.Sprintf("invalid certificate: %v", err)}
	}
	c := plan.Credential{NotBefore: certs[0].NotBefore, NotAfter: certs[0].NotAfter, Digest: keyring.Digest(pair.Cert)}
	if _, err := tls.X509KeyPair(pair.Cert, pair.Key); err != nil {
		c.Fault = fmt.Sprintf("the private key does not match the certificate: %v", err)
		return c
	}
	rotation := v.rotation(request.Signer)
	c.Fault = issuerMismatch(pair.Cert, ca, authority, rotation, now)
	if c.Fault != "" && rotation.Running() && pki.Verify(pair.Cert, rotation.Trust(authority.Cert), now) == nil {
		c.Fault = plan.OutdatedFault
	}
	return c
}

// issuerMismatch returns how a certificate and its CA bundle differ from what would be issued now; "" if they do not.
func issuerMismatch(chain, ca []byte, authority *pki.Authority, rotation keyring.Rotation, now time.Time) string {
	if err := authority.Check(chain, now); err != nil {
		return err.Error()
	}
	if !bytes.Equal(ca, rotation.Trust(authority.Cert)) {
		return "its CA bundle does not match its issuer"
	}
	if rotation.Newest() != "" && !slices.EqualFunc(pki.Split(chain)[1:], rotation.Chain(authority.Cert), bytes.Equal) {
		return "its chain does not match its issuer"
	}
	return ""
}

// leafOf reads a certificate and its CA from a TLS Secret or a kubeconfig. Only a kubeconfig's inline data is read: users
// can edit it, and could point it at the operator's files.
func leafOf(s *corev1.Secret) (pair pki.Pair, ca []byte, err error) {
	raw, isKubeconfig := s.Data[kubeconfigKey]
	if !isKubeconfig {
		return pki.Pair{Cert: s.Data[certKey], Key: s.Data[keyKey]}, s.Data[caKey], nil
	}
	admin, err := userconfig.ReadAdmin(raw)
	return pki.Pair{Cert: admin.Cert, Key: admin.Key}, admin.CA, err
}

func (v *Vault) authority(name string) (*pki.Authority, error) {
	if a := v.authorities[name]; a != nil {
		return a, nil
	}
	s := v.secrets[name]
	if s == nil {
		return nil, fmt.Errorf("CA Secret %s not found", name)
	}
	a, err := pki.ParseAuthority(pki.Pair{Cert: s.Data[certKey], Key: s.Data[keyKey]})
	if err == nil {
		v.authorities[name] = a
	}
	return a, err
}

// Data is the content of a Secret; nil if it is missing.
func (v *Vault) Data(name string) map[string][]byte {
	return agentrun.Stored(v.secrets[name])
}

// Keyring is the tenant's keyring; nil if it is missing or invalid.
func (v *Vault) Keyring() *keyring.Keyring {
	if v.parsedKeyring == nil && v.secrets[v1alpha1.KeyringSecret] != nil {
		if k, err := keyring.Parse(v.Data(v1alpha1.KeyringSecret)); err == nil {
			v.parsedKeyring = k
		}
	}
	return v.parsedKeyring
}

func (v *Vault) rotation(name string) keyring.Rotation {
	return v.Keyring().Rotation(v1alpha1.Credential(name))
}

func serverURL(e *v1alpha1.Endpoint) string { return "https://" + e.HostPort() }
