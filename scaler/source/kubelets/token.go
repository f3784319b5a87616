package kubelets

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// tokenLifetime is the minimum that the TokenRequest API allows.
const (
	tokenLifetime = 10 * time.Minute
	renewAfter    = 7 * time.Minute
)

// Token caches a token of a ServiceAccount that can only read node metrics, so that a rogue kubelet gains little.
type Token struct {
	client  client.Client
	account types.NamespacedName

	mu       sync.Mutex
	bearer   string
	issuedAt time.Time
}

// TokenOf returns a Token that is requested on first use and renewed as needed.
func TokenOf(c client.Client, account types.NamespacedName) *Token {
	return &Token{client: c, account: account}
}

func (t *Token) get(ctx context.Context, now time.Time) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.bearer != "" && now.Sub(t.issuedAt) < renewAfter {
		return t.bearer, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	seconds := int64(tokenLifetime / time.Second)
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: &seconds}}
	account := &corev1.ServiceAccount{}
	account.Namespace, account.Name = t.account.Namespace, t.account.Name
	if err := t.client.SubResource("token").Create(ctx, account, request); err != nil {
		return "", fmt.Errorf("requesting a token for ServiceAccount %s: %w", t.account, err)
	}
	t.bearer, t.issuedAt = request.Status.Token, now
	return t.bearer, nil
}

// Account parses a ServiceAccount reference of the form NAMESPACE/NAME.
func Account(text string) (types.NamespacedName, error) {
	namespace, name, both := strings.Cut(text, "/")
	if !both || len(validation.IsDNS1123Label(namespace)) > 0 || len(validation.IsDNS1123Subdomain(name)) > 0 {
		return types.NamespacedName{}, fmt.Errorf("invalid ServiceAccount %q: use NAMESPACE/NAME", text)
	}
	return types.NamespacedName{Namespace: namespace, Name: name}, nil
}

// Trust returns a TLS configuration that verifies kubelets with the CA in file, or else the cluster's. Verification cannot
// be disabled, because forged metrics would cause scale-ups.
func Trust(file string, cluster *rest.Config) (*tls.Config, error) {
	caPEM := cluster.CAData
	file = cmp.Or(file, cluster.CAFile)
	if file != "" {
		read, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		caPEM = read
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(caPEM) {
		return nil, errors.New("no CA certificate found to verify kubelets with")
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}, nil
}
