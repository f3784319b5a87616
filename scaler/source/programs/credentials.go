package programs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/scaler/source/exposition"
)

// secretName is the Secret in each tenant's namespace whose certificate can only read metrics.
const secretName = "cluster-scaler"

const (
	credentialsCacheSize = 512
	credentialsTTL       = 10 * time.Minute
)

// credentials loads and caches the TLS configuration for scraping each tenant's API server.
type credentials struct {
	reader     client.Reader
	cache      *cache.LRUExpireCache
	serverName func(target) string
}

func newCredentials(reader client.Reader) *credentials {
	return &credentials{reader: reader, cache: cache.NewLRUExpireCache(credentialsCacheSize), serverName: serviceName}
}

// serviceName returns the name to verify, because the pod IP that we connect to is not in the certificate.
func serviceName(t target) string { return t.component + "." + t.namespace + ".svc" }

// tlsConfig returns the target's CA and our client certificate.
func (c *credentials) tlsConfig(ctx context.Context, t target) (*tls.Config, error) {
	if cached, ok := c.cache.Get(t.namespace); ok {
		return cached.(*tls.Config), nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var secret corev1.Secret
	key := client.ObjectKey{Namespace: t.namespace, Name: secretName}
	if err := c.reader.Get(ctx, key, &secret); apierrors.IsNotFound(err) {
		return nil, exposition.Faultf(exposition.NotConfigured, "Secret %s with the scrape credentials does not exist yet", key)
	} else if err != nil {
		return nil, exposition.Faultf(exposition.NotConfigured, "reading Secret %s: %v", key, err)
	}
	config, err := tlsConfigFrom(&secret)
	if err != nil {
		return nil, exposition.Faultf(exposition.NotConfigured, "Secret %s is invalid: %v", key, err)
	}
	config.ServerName = c.serverName(t)
	c.cache.Add(t.namespace, config, credentialsTTL)
	return config, nil
}

func (c *credentials) invalidate(t target) { c.cache.Remove(t.namespace) }

func tlsConfigFrom(s *corev1.Secret) (*tls.Config, error) {
	pair, err := tls.X509KeyPair(s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(s.Data[corev1.ServiceAccountRootCAKey]) {
		return nil, exposition.Faultf(exposition.NotConfigured, "%s is missing or holds no CA certificate",
			corev1.ServiceAccountRootCAKey)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, nil
}
