package etcdinspect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
)

// collectCertificates reads the certificates that the members serve, and those in the cluster's Secrets. The peer
// certificates of an imported cluster are out of reach.
func (c *collection) collectCertificates(ctx context.Context, d *check.Data) {
	eachMember(c.members, func(m *member) { m.chain, m.chainError = c.servedChain(ctx, m) })
	for _, m := range c.members {
		if m.chainError != nil {
			d.CertificateErrors = append(d.CertificateErrors, fmt.Sprintf("the certificate of %s: %v", m.Name, m.chainError))
		}
		for i, certificate := range m.chain {
			if i == 0 {
				addCertificate(d, m.Name+" server certificate", certificate)
			} else if c.target.Imported {
				addCertificate(d, "CA "+shorten(certificate.Subject.CommonName, maxResourceBytes), certificate)
			}
		}
	}
	if c.target.Imported {
		if len(c.credentials.Cert) > 0 {
			addPEM(d, "client certificate", c.credentials.Cert)
		}
		return
	}
	for _, name := range []string{c.target.ClientCASecret(), c.target.PeerCASecret(), c.target.PeerSecret()} {
		var secret corev1.Secret
		if err := c.Reader.Get(ctx, client.ObjectKey{Namespace: c.target.Namespace, Name: name}, &secret); err != nil {
			d.CertificateErrors = append(d.CertificateErrors, err.Error())
			continue
		}
		addPEM(d, "Secret "+name, secret.Data[corev1.TLSCertKey])
	}
}

// servedChain returns a member's certificate and its CAs, or none without TLS. It also returns a certificate that fails
// verification, because it may have expired.
func (c *collection) servedChain(ctx context.Context, m *member) ([]*x509.Certificate, error) {
	if m.endpoint == "" {
		return nil, errors.New(m.Error)
	}
	endpoint, err := url.Parse(m.endpoint)
	if err != nil || endpoint.Scheme != "https" {
		return nil, err
	}
	config, err := c.credentials.TLSConfig()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := c.dial(ctx, "tcp", endpoint.Host)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	config.ServerName, config.NextProtos = endpoint.Hostname(), []string{"h2", "http/1.1"}
	secured := tls.Client(conn, config)
	err = secured.HandshakeContext(ctx)
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return invalid.UnverifiedCertificates, invalid.Err
	}
	if err != nil {
		return nil, err
	}
	return secured.ConnectionState().VerifiedChains[0], nil
}

func addPEM(d *check.Data, name string, text []byte) {
	chain, err := cert.ParseCertsPEM(text)
	if err != nil {
		d.CertificateErrors = append(d.CertificateErrors, name+": "+err.Error())
		return
	}
	addCertificate(d, name, chain[0])
}

func addCertificate(d *check.Data, name string, c *x509.Certificate) {
	if !slices.ContainsFunc(d.Certificates, func(known check.Certificate) bool { return known.Name == name }) {
		d.Certificates = append(d.Certificates, check.Certificate{Name: name, NotBefore: c.NotBefore, NotAfter: c.NotAfter})
	}
}
