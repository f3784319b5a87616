// Package tenantaccess connects controllers to the API of a tenant, with a certificate that exists only in memory. It
// bounds the bytes, requests and time of every connection (bounds.go).
package tenantaccess

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	certificateValidity = 10 * time.Minute
	dialTimeout         = 10 * time.Second
)

// Identity is a user of a tenant.
type Identity struct {
	User   string
	Groups []string
}

// Admin is cluster-admin through a binding that can be revoked. The binding exists once the tenant is Available.
var Admin = Identity{User: "metapilot:controller", Groups: []string{plan.AdminGroup}}

// Dialer opens a network connection.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// Option changes how a connection is made.
type Option func(*boundedTransport)

// WithDialer replaces the network dialer. A nil dialer keeps the default.
func WithDialer(dial Dialer) Option {
	return func(b *boundedTransport) {
		if dial != nil {
			b.next.DialContext = dial
		}
	}
}

// Bulk raises the limits, to read all objects of a resource. Use it only for work that a tenant's admin cannot start.
func Bulk(b *boundedTransport) { b.factor = bulkFactor }

// Connection reaches a tenant's API for ten minutes. Build further clients from both Config and HTTPClient: Config
// alone has no credentials.
type Connection struct {
	Config     *rest.Config
	HTTPClient *http.Client
	Metadata   metadata.Interface
	// CABundle has the CAs that clients of the tenant must trust, in PEM. There are two during a rotation.
	CABundle []byte

	transport *boundedTransport
}

// Clientset builds the typed clients.
func (c *Connection) Clientset() *kubernetes.Clientset {
	api, _ := kubernetes.NewForConfigAndClient(c.Config, c.HTTPClient) // Open has built a client from the same arguments.
	return api
}

// Close ends the idle network connections.
func (c *Connection) Close() {
	c.transport.releaseSlots()
	c.transport.next.CloseIdleConnections()
}

// Open is Connect for a caller that has the credentials. It leaves CABundle empty.
func Open(tc *v1alpha1.TenantCluster, tlsConfig *tls.Config, options ...Option) (_ *Connection, err error) {
	b := &boundedTransport{factor: 1, next: &http.Transport{
		TLSClientConfig: tlsConfig, ForceAttemptHTTP2: true, MaxResponseHeaderBytes: maxHeaderBytes,
		DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, TLSHandshakeTimeout: dialTimeout, IdleConnTimeout: requestTimeout,
	}}
	for _, option := range options {
		option(b)
	}
	c := &Connection{
		Config: &rest.Config{Host: "https://" + plan.ServiceEndpoint(tc).HostPort(), QPS: -1, WarningHandler: rest.NoWarnings{}},
		HTTPClient: &http.Client{
			Transport: transport.NewUserAgentRoundTripper("master-operator", b),
			// A tenant's pods answer proxied requests, and must not send the operator elsewhere.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		transport: b,
	}
	c.Metadata, err = metadata.NewForConfigAndClient(c.Config, c.HTTPClient)
	return c, err
}

// Connect prepares a connection to the tenant's Service. It sends no request to the tenant.
func Connect(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster, who Identity, options ...Option,
) (*Connection, error) {
	if err := checkNamespace(ctx, reader, tc); err != nil {
		return nil, err
	}
	signer, serving := &corev1.Secret{}, &corev1.Secret{}
	for name, secret := range map[string]*corev1.Secret{plan.CA: signer, plan.APIServer: serving} {
		if err := get(ctx, reader, "Secret", client.ObjectKey{Namespace: tc.Status.Namespace, Name: name}, secret); err != nil {
			return nil, err
		}
	}
	pair, err := issue(signer, who)
	if err != nil {
		return nil, fmt.Errorf("the Secret %s is invalid: %w", client.ObjectKeyFromObject(signer), err)
	}
	bundle := serving.Data[corev1.ServiceAccountRootCAKey]
	if len(bundle) == 0 {
		return nil, fmt.Errorf("the Secret %s is invalid: it has no ca.crt", client.ObjectKeyFromObject(serving))
	}
	tlsConfig, err := rest.TLSConfigFor(&rest.Config{
		CAData: bundle, CertData: pair.Cert, KeyData: pair.Key,
	})
	if err != nil {
		return nil, fmt.Errorf("the Secret %s is invalid: %w", client.ObjectKeyFromObject(serving), err)
	}
	connection, err := Open(tc, tlsConfig, options...)
	connection.CABundle = bundle
	return connection, err
}

func issue(signer *corev1.Secret, who Identity) (pki.Pair, error) {
	authority, err := pki.ParseAuthority(pki.Pair{
		Cert: signer.Data[corev1.TLSCertKey], Key: signer.Data[corev1.TLSPrivateKeyKey],
	})
	if err != nil {
		return pki.Pair{}, err
	}
	request := pki.Request{CommonName: who.User, Organizations: who.Groups, Client: true, Validity: certificateValidity}
	return authority.Issue(request, time.Now())
}

// checkNamespace keeps a TenantCluster from reaching another tenant through its status.
func checkNamespace(ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster) error {
	if tc.Status.Namespace == "" {
		return fmt.Errorf("the namespace of TenantCluster %s is not available yet", tc.Name)
	}
	namespace := &corev1.Namespace{}
	if err := get(ctx, reader, "Namespace", client.ObjectKey{Name: tc.Status.Namespace}, namespace); err != nil {
		return err
	}
	if err := tenanttrust.CheckNamespace(tc, namespace); err != nil {
		return fmt.Errorf("status.namespace of TenantCluster %s is invalid: %w", tc.Name, err)
	}
	return nil
}

func get(ctx context.Context, reader client.Reader, kind string, key client.ObjectKey, into client.Object) error {
	err := reader.Get(ctx, key, into)
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("%s %s is not available: not found", kind, key.Name)
	}
	if err != nil {
		return fmt.Errorf("reading %s %s: %w", kind, key.Name, err)
	}
	return nil
}
