package apiserver

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpguts"
	"k8s.io/apimachinery/pkg/apis/asn1"
)

const (
	identityPrefix     = "X-Remote-"
	credentialIDHeader = identityPrefix + "Extra-Authentication.kubernetes.io%2fcredential-id"
	// websocketToken marks a bearer token among the subprotocols of a WebSocket request.
	websocketToken = "base64url.bearer.authorization.k8s.io."
)

// identity is the user of a verified client certificate, as kube-apiserver derives it.
type identity struct {
	user, uid, credentialID string
	groups                  []string
}

// setHeaders sets the identity headers, which the API server trusts on a connection with the front-proxy certificate.
func (id *identity) setHeaders(h http.Header) {
	h.Set(identityPrefix+"User", id.user)
	h[identityPrefix+"Group"] = id.groups
	if id.uid != "" {
		h.Set(identityPrefix+"Uid", id.uid)
	}
	if id.credentialID != "" {
		h.Set(credentialIDHeader, id.credentialID)
	}
}

// stripIdentity removes the identity headers that a client has sent.
func (g *Gateway) stripIdentity(h http.Header) {
	for name := range h {
		isPrefix := func(prefix string) bool {
			return len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix)
		}
		if isPrefix(identityPrefix) || slices.ContainsFunc(g.options.IdentityHeaderPrefixes, isPrefix) {
			delete(h, name)
		}
	}
}

// verification is the result of verifying a connection's certificate. It holds until a CA changes or the chain expires.
type verification struct {
	identity *identity
	against  *x509.CertPool
	expires  time.Time
}

type verificationKey struct{}

func withVerificationCache(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, verificationKey{}, &atomic.Pointer[verification]{})
}

// authenticate returns the identity of the client certificate, or nil if the API server is to authenticate the request.
// As in kube-apiserver, an invalid certificate falls back to a token, and never to the anonymous user.
func (g *Gateway) authenticate(r *http.Request) (*identity, error) {
	if len(r.TLS.PeerCertificates) == 0 {
		return nil, nil
	}
	cache := r.Context().Value(verificationKey{}).(*atomic.Pointer[verification])
	roots := g.credentials.Load().clientCAs
	if v := cache.Load(); v != nil && v.against == roots && time.Now().Before(v.expires) {
		return v.identity, nil
	}
	v, err := verify(r.TLS.PeerCertificates, roots)
	switch {
	case err == nil:
		cache.Store(v)
		return v.identity, nil
	case hasToken(r):
		return nil, nil
	}
	return nil, err
}

func verify(presented []*x509.Certificate, roots *x509.CertPool) (*verification, error) {
	options := x509.VerifyOptions{
		Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, intermediate := range presented[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	chains, err := presented[0].Verify(options)
	if err != nil {
		return nil, err
	}
	first := slices.MinFunc(chains[0], func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	id, err := identityOf(presented[0])
	return &verification{identity: id, against: roots, expires: first.NotAfter}, err
}

// identityOf returns nil for a certificate without a common name, which kube-apiserver ignores.
func identityOf(cert *x509.Certificate) (*identity, error) {
	if cert.Subject.CommonName == "" {
		return nil, nil
	}
	sum := sha256.Sum256(cert.Raw)
	id := &identity{
		user: cert.Subject.CommonName, groups: cert.Subject.Organization,
		credentialID: "X509SHA256=" + hex.EncodeToString(sum[:]),
	}
	for _, name := range cert.Subject.Names {
		if !name.Type.Equal(asn1.X509UID()) {
			continue
		}
		uid, _ := name.Value.(string)
		if uid == "" || id.uid != "" {
			return nil, errors.New("the certificate's UID is empty or repeated")
		}
		id.uid = uid
	}
	// HTTP trims header values, which would turn the harmless group " system:masters" into the real one.
	for _, value := range append([]string{id.user, id.uid}, id.groups...) {
		if value != strings.Trim(value, " \t") || !httpguts.ValidHeaderFieldValue(value) {
			return nil, fmt.Errorf("%q in the certificate's subject has surrounding spaces or control characters", value)
		}
	}
	return id, nil
}

// bearerToken extracts a token the way kube-apiserver does.
func bearerToken(r *http.Request) string {
	parts := strings.SplitN(strings.TrimSpace(r.Header.Get("Authorization")), " ", 3)
	if len(parts) < 2 || !strings.EqualFold(parts[0], "bearer") {
		return ""
	}
	return parts[1]
}

func hasToken(r *http.Request) bool {
	if bearerToken(r) != "" {
		return true
	}
	if !isUpgrade(r) || !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return false
	}
	for protocol := range strings.SplitSeq(strings.Join(r.Header.Values("Sec-Websocket-Protocol"), ","), ",") {
		if token, found := strings.CutPrefix(strings.TrimSpace(protocol), websocketToken); found && token != "" {
			return true
		}
	}
	return false
}
