// Package credential decides which CAs, keys and certificates a tenant needs, and from where lost ones are restored.
package credential

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// CAs and the signing key. Each is a Secret in the tenant's namespace.
const (
	CA             = "ca" // signs the API servers' serving certificates and the certificates of all clients of the API
	FrontProxyCA   = "front-proxy-ca"
	EtcdClientCA   = "etcd-client-ca" // signs both ends of connections between API servers and etcd
	EtcdPeerCA     = "etcd-peer-ca"
	ServiceAccount = "service-account"
)

// Certificates, each a Secret.
const (
	APIServerServing   = "kube-apiserver"
	APIServerKubelet   = "kube-apiserver-kubelet-client"
	APIServerEtcd      = "kube-apiserver-etcd-client"
	FrontProxyClient   = "front-proxy-client"
	EtcdServer         = "etcd-server"
	EtcdPeer           = "etcd-peer"
	ControllerIdentity = "kube-controller-manager"
	SchedulerIdentity  = "kube-scheduler"
	ScalerIdentity     = "cluster-scaler" // reads metrics of the tenant's API servers
	Admin              = "admin"          // goes into the kubeconfig; not in a Secret of the tenant's namespace
)

// Groups and users that the operator binds to roles in the tenant.
const (
	AdminUser   = "metapilot:admin"
	AdminGroup  = "metapilot:cluster-admins"
	KubeletUser = "metapilot:kube-apiserver"
)

// The identity of an extra component is ExtraUserPrefix and its name. The operator binds it to no role.
const (
	ExtraUserPrefix = "metapilot:component:"
	ExtraGroup      = "metapilot:components"
)

// monitoringGroup may read metrics and health in every cluster, and nothing else, by a role that API servers make
// (k8s.io/kubernetes/plugin/pkg/auth/authorizer/rbac/bootstrappolicy).
const monitoringGroup = "system:monitoring"

// AuthorityValidity is the lifetime of a CA, as in kubeadm and Cluster API.
const AuthorityValidity = 10 * 365 * 24 * time.Hour

// OutdatedFault marks a certificate that still works, but has the issuer, chain or CA bundle of another phase.
const OutdatedFault = "a rotation has entered another phase"

// Kind of a credential.
type Kind string

// Kinds of credentials.
const (
	Authority  Kind = "Authority"
	SigningKey Kind = "SigningKey"
	Leaf       Kind = "Leaf"
	Keyring    Kind = "Keyring"
)

// Request describes a credential that the tenant needs. The fields of a certificate are those of pki.Request.
type Request struct {
	Name          string
	Kind          Kind
	Signer        string // the CA of a leaf certificate
	CommonName    string
	Organizations []string
	Hosts         []string
	Client        bool
	Server        string // host and port for the kubeconfig that contains it
	Validity      time.Duration
	Why           string // why it has to be issued
	Renewal       bool   // the existing one still works, or the tenant does not depend on it
	Beside        bool   // optional: no pod mounts it, and the tenant is ready without it
	From          string // the Source of the copy from which a CA or signing key is restored; empty to generate it
}

// Key identifies what is requested, without the reason for the request.
func (r Request) Key() string {
	return fmt.Sprintf("%s|%s|%s|%s|%s|%t|%s|%s", r.Kind, r.Signer, r.CommonName, strings.Join(r.Organizations, ","), strings.Join(r.Hosts, ","), r.Client, r.Server, r.Validity)
}

// Input is what decides a tenant's CAs, keys and certificates.
type Input struct {
	Now    time.Time
	Tenant *v1alpha1.TenantCluster
	// Initialized is true once clients may have written to the tenant.
	Initialized bool
	// Credentials are the existing ones, by name.
	Credentials map[string]Credential
	// Copies are where a missing CA or signing key can be restored from, in the order of preference.
	Copies []Copy
	// Keyring is nil if the Secret is missing or invalid.
	Keyring *keyring.Keyring
	// Signers is the data of the Secrets of the cluster CA and of the service account key.
	Signers map[string]map[string][]byte
	// OtherNamespaces are further namespaces that are labeled as the tenant's.
	OtherNamespaces []string
	// Endpoint and APIHosts are nil until the API servers have their address.
	Endpoint *v1alpha1.Endpoint
	APIHosts []string
	// ExtraRequests are the requests for the certificates of the konnectivity server and of extra components.
	ExtraRequests []Request
}

// Requests lists the tenant's credentials, CAs first. The API servers' certificates need their address.
func Requests(in Input) []Request {
	t := in.Tenant
	all := []Request{
		authority(t, CA), authority(t, FrontProxyCA), authority(t, EtcdClientCA), authority(t, EtcdPeerCA),
		{Name: ServiceAccount, Kind: SigningKey},
		server(t, EtcdServer, EtcdClientCA, etcdHosts(t)),
		server(t, EtcdPeer, EtcdPeerCA, etcdHosts(t)),
		Client(t, APIServerEtcd, EtcdClientCA, "kube-apiserver"),
		Client(t, APIServerKubelet, CA, KubeletUser),
		Client(t, FrontProxyClient, FrontProxyCA, "front-proxy-client"),
		controller(t, ControllerIdentity),
		controller(t, SchedulerIdentity),
		optional(Client(t, ScalerIdentity, CA, "cluster-scaler", monitoringGroup)),
		optional(Client(t, v1alpha1.ProbesSecret, CA, v1alpha1.ProbesUser)),
	}
	if expectsKeyring(in) {
		all = slices.Insert(all, 0, optional(Request{Name: v1alpha1.KeyringSecret, Kind: Keyring}))
	}
	if e := in.Endpoint; e != nil {
		admin := Client(t, Admin, CA, AdminUser, AdminGroup)
		admin.Server = fmt.Sprintf("%s:%d", e.Host, e.Port)
		all = append(all, admin)
	}
	if in.APIHosts != nil {
		all = append(all, server(t, APIServerServing, CA, in.APIHosts))
	}
	return append(all, in.ExtraRequests...)
}

func authority(t *v1alpha1.TenantCluster, name string) Request {
	return Request{Name: name, Kind: Authority, CommonName: t.Name + " " + name, Validity: AuthorityValidity}
}

// server requests a serving certificate that is also a client certificate: etcd uses its certificates in both roles.
func server(t *v1alpha1.TenantCluster, name, signer string, hosts []string) Request {
	r := Client(t, name, signer, name)
	r.Hosts = hosts
	return r
}

// controller is the client certificate of the controller manager or the scheduler, which also serves its probes and
// metrics. It must not name localhost, under which sidecars verify their API server.
func controller(t *v1alpha1.TenantCluster, name string) Request {
	r := Client(t, name, CA, "system:"+name)
	r.Hosts = []string{tenant.ServiceHost(t, name)}
	return r
}

// Client requests a client certificate.
func Client(t *v1alpha1.TenantCluster, name, signer, user string, groups ...string) Request {
	return Request{
		Name: name, Kind: Leaf, Signer: signer, CommonName: user, Organizations: groups, Client: true,
		Validity: t.Spec.Certificates.LeafValidity.Duration,
	}
}

func optional(r Request) Request {
	r.Beside = true
	return r
}

// etcdHosts covers the largest cluster, so that a new member never waits for a certificate.
func etcdHosts(t *v1alpha1.TenantCluster) []string {
	hosts := []string{"localhost", "127.0.0.1"}
	for i := range int32(etcdnames.MaxMembers) {
		hosts = append(hosts, etcdnames.ForTenant(tenant.Namespace(t)).Host(i))
	}
	for _, dedicated := range t.Status.DedicatedEtcds {
		hosts = append(hosts, "*."+tenant.ServiceHost(t, dedicated.Name))
	}
	return hosts
}

// ToIssue returns the requests whose credential is missing, invalid, outdated or about to expire. A new CA's certificates
// are reissued with it. Certificates are left alone while their CA is lost, invalid or being restored.
func ToIssue(in Input) []Request {
	generated := map[string]bool{}
	var all []Request
	for _, r := range Requests(in) {
		r.Why, r.Renewal = whyIssue(in, r)
		if r.Why == "" && generated[r.Signer] {
			r.Why = "its CA " + r.Signer + " is new"
		}
		r.Renewal = r.Renewal || r.Beside // Beside marks an optional credential, which must not block readiness.
		possible := false
		switch {
		case r.Why == "": // The credential is up to date.
		case r.Kind == Leaf:
			possible = generated[r.Signer] || canReissue(in, r)
		default:
			r.From, possible = sourceOf(in, r.Name)
			generated[r.Name] = possible && r.From == ""
		}
		if possible {
			all = append(all, r)
		}
	}
	return all
}

// canReissue reports whether a certificate can be issued now, which needs its signing CA and the CA bundle to be known.
func canReissue(in Input, r Request) bool {
	return Usable(in, r.Signer) && !WrongSigner(in, r.Signer) && !LacksKeyring(in) && !keepsKubeconfig(in, r)
}

// keepsKubeconfig reports whether an invalid admin kubeconfig stays, as it may belong to the tenant's other namespace.
func keepsKubeconfig(in Input, r Request) bool {
	return r.Name == Admin && len(in.OtherNamespaces) > 0 && in.Credentials[Admin].Fault != ""
}

func whyIssue(in Input, r Request) (why string, renewal bool) {
	have, exists := in.Credentials[r.Name]
	switch {
	case have.Fault == OutdatedFault, WrongSigner(in, r.Name) && have.Fault == "":
		return OutdatedFault, true
	case !exists:
		return "it is missing", false
	case r.Kind != Leaf: // only a rotation may replace a CA or key; see Fault
		return "", false
	case have.Fault != "":
		return have.Fault, false
	case have.Request != r.Key():
		return "its subject, hosts or validity changed", true
	}
	if left := have.NotAfter.Sub(in.Now); left <= renewBefore(in.Tenant, have) {
		return fmt.Sprintf("it expires in %s", left.Round(time.Second)), true
	}
	return "", false
}

// SignersKnown reports whether the CAs and signing keys behind the given Secrets all have a digest.
func SignersKnown(in Input, secrets []string) bool {
	return !slices.ContainsFunc(signersOf(in, secrets), func(name string) bool {
		return slices.Contains(AuthorityNames(), name) && in.Credentials[name].Digest == ""
	})
}

// StartupDigests identifies the CAs and signing keys behind the Secrets, which a component reads only at startup.
func StartupDigests(in Input, secrets []string) (digests string) {
	for _, name := range signersOf(in, secrets) {
		digests += in.Credentials[name].Digest
	}
	return digests
}

// signersOf replaces each certificate among the Secrets by its CA.
func signersOf(in Input, secrets []string) []string {
	signers := slices.Clone(secrets)
	for _, r := range Requests(in) {
		if i := slices.Index(secrets, r.Name); i >= 0 && r.Kind == Leaf {
			signers[i] = r.Signer
		}
	}
	return signers
}

// renewBefore defaults to a third of the certificate's actual lifetime, which may be shorter than requested.
func renewBefore(t *v1alpha1.TenantCluster, have Credential) time.Duration {
	if r := t.Spec.Certificates.RenewBefore; r != nil {
		return r.Duration
	}
	return have.NotAfter.Sub(have.NotBefore) / 3
}

// NextRenewal is how long until the first certificate has to be replaced.
func NextRenewal(in Input) time.Duration {
	wait := in.Tenant.Spec.Certificates.LeafValidity.Duration
	for _, r := range Requests(in) {
		if have, ok := in.Credentials[r.Name]; ok && r.Kind == Leaf {
			wait = min(wait, have.NotAfter.Sub(in.Now)-renewBefore(in.Tenant, have))
		}
	}
	return max(wait, time.Second)
}

// CertificateStatus returns, for each CA, the certificate that expires first.
func CertificateStatus(in Input) []v1alpha1.CertificateStatus {
	first := map[string]v1alpha1.CertificateStatus{}
	for _, r := range Requests(in) {
		have, ok := in.Credentials[r.Name]
		if !ok || r.Kind != Leaf || have.NotAfter.IsZero() {
			continue
		}
		if f, ok := first[r.Signer]; !ok || have.NotAfter.Before(f.NotAfter.Time) {
			first[r.Signer] = v1alpha1.CertificateStatus{Name: r.Name, NotAfter: tenant.TimeOf(have.NotAfter)}
		}
	}
	return slices.SortedFunc(maps.Values(first), func(a, b v1alpha1.CertificateStatus) int { return cmp.Compare(a.Name, b.Name) })
}

// Credential is the result of validating one of the tenant's Secrets.
type Credential struct {
	Fault     string    // why it cannot be used; empty if it can
	NotBefore time.Time // zero if it does not expire, as for a signing key
	NotAfter  time.Time
	Digest    string // of its public part
	Request   string // Request.Key of the request that it was issued for
}
