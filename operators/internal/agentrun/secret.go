package agentrun

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

// tlsValidity outlasts any agent or gateway. The certificate grants access to that one only, and is deleted with it.
const tlsValidity = 20 * 365 * 24 * time.Hour

// agentCertificate is renewed daily, which lets it outlast an outage of the operator.
var agentCertificate = ClientCertificate{CommonName: Name, Validity: 7 * 24 * time.Hour, RenewBefore: 6 * 24 * time.Hour}

// Prefixes of the files for the two clusters of a migration or a mirror.
const (
	SourcePrefix = "source-"
	TargetPrefix = "target-"
)

// TLSFiles are the files of NewTLS.
var TLSFiles = []string{agentapi.CAFile, agentapi.CertFile, agentapi.KeyFile}

// Files is the data of an agent's Secret. Each section, for the agent's own API or for a cluster, has a prefix.
type Files map[string][]byte

// Stored returns the data of a Secret, which may be nil.
func Stored(secret *corev1.Secret) Files {
	if secret == nil {
		return nil
	}
	return secret.Data
}

// NewTLS returns the Secret data for mutual TLS with one agent or gateway. Its certificate serves both ends, and the key
// of its CA is discarded.
func NewTLS(commonName, host string, now time.Time) (Files, error) {
	ca, err := pki.NewAuthority(commonName+"-ca", now, tlsValidity)
	if err != nil {
		return nil, err
	}
	pair, err := ca.Issue(pki.Request{CommonName: commonName, Hosts: []string{host}, Client: true, Validity: tlsValidity}, now)
	return Files{agentapi.CAFile: ca.Cert, agentapi.CertFile: pair.Cert, agentapi.KeyFile: pair.Key}, err
}

// NewFiles returns the section for the agent's own API: the stored one, or else a new one.
func NewFiles(stored Files, prefix string, now time.Time) (f Files, err error) {
	tls := stored.Section(prefix)
	if slices.ContainsFunc(TLSFiles, func(name string) bool { return len(tls[name]) == 0 }) {
		tls, err = NewTLS(Name, agentapi.ServerName, now)
	}
	f = Files{}
	for _, name := range TLSFiles {
		f[prefix+name] = tls[name]
	}
	return f, err
}

// Section returns the files whose names start with prefix, with the prefix removed from the names.
func (f Files) Section(prefix string) Files {
	section := Files{}
	for key, content := range f {
		if name, found := strings.CutPrefix(key, prefix); found {
			section[name] = content
		}
	}
	return section
}

// Add adds the files of a section that are not empty.
func (f Files) Add(prefix string, section Files) {
	for name, content := range section {
		if len(content) > 0 {
			f[prefix+name] = content
		}
	}
}

// AddCluster adds an agent's credentials for a cluster. After an error it adds nothing.
func (f Files) AddCluster(ctx context.Context, r client.Reader, prefix string, t etcdaccess.Target, stored Files, now time.Time) error {
	section, err := agentCertificate.Credentials(ctx, r, t, stored.Section(prefix), now)
	f.Add(prefix, section)
	return err
}

// ClientCertificate describes the certificate that a pod gets from the CA of a cluster that Metapilot runs.
type ClientCertificate struct {
	CommonName            string
	Validity, RenewBefore time.Duration
}

// Credentials returns the section for a cluster. The certificate of the old section is kept while it is fresh. The
// errors are those of etcdaccess.LoadCredentials.
func (cc ClientCertificate) Credentials(
	ctx context.Context, r client.Reader, t etcdaccess.Target, old Files, now time.Time,
) (Files, error) {
	c, err := etcdaccess.LoadCredentials(ctx, r, t, cc.CommonName, cc.Validity)
	if err != nil {
		return nil, err
	}
	certs, err := cert.ParseCertsPEM(old[agentapi.CertFile])
	fresh := err == nil && len(old[agentapi.KeyFile]) > 0 && certs[0].NotAfter.Sub(now) > cc.RenewBefore
	if fresh && !t.Imported && bytes.Equal(c.CA, old[agentapi.CAFile]) {
		c.Cert, c.Key = old[agentapi.CertFile], old[agentapi.KeyFile]
	}
	return Files{
		agentapi.CAFile: c.CA, agentapi.CertFile: c.Cert, agentapi.KeyFile: c.Key,
		agentapi.UsernameFile: []byte(c.Username), agentapi.PasswordFile: []byte(c.Password),
	}, nil
}

// WithoutCertificates leaves out the client certificates of sections, which the agents reload without a restart.
func (f Files) WithoutCertificates(prefixes ...string) Files {
	rest := maps.Clone(f)
	for _, prefix := range prefixes {
		delete(rest, prefix+agentapi.CertFile)
		delete(rest, prefix+agentapi.KeyFile)
	}
	return rest
}

// MountCluster mounts the credentials for a cluster from the agent's Secret, and returns the matching flags.
func (p *Pod) MountCluster(secret string, f Files, prefix string, endpoints []string) agentapi.Etcd {
	var items []corev1.KeyToPath
	for _, name := range append([]string{agentapi.UsernameFile, agentapi.PasswordFile}, TLSFiles...) {
		if f[prefix+name] != nil {
			items = append(items, corev1.KeyToPath{Key: prefix + name, Path: name})
		}
	}
	if len(items) == 0 {
		return agentapi.Etcd{Endpoints: endpoints}
	}
	return agentapi.Etcd{Endpoints: endpoints, CredentialsDir: p.MountSecret(strings.TrimSuffix(prefix, "-"), secret, items...)}
}
