package jointoken

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/credentials/pki"
)

func TestEveryCAOfABundleIsPinned(t *testing.T) {
	var bundle []byte
	var want []string
	for _, name := range []string{"old", "new"} {
		ca, err := pki.NewAuthority(name, time.Now(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.X509KeyPair(ca.Cert, ca.Key)
		if err != nil {
			t.Fatal(err)
		}
		key, err := x509.MarshalPKIXPublicKey(pair.Leaf.PublicKey)
		if err != nil {
			t.Fatal(err)
		}
		bundle, want = append(bundle, ca.Cert...), append(want, fmt.Sprintf("sha256:%x", sha256.Sum256(key)))
	}
	if got, err := publicKeyHashes(bundle); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestUnusableKubeconfigsAreRejected(t *testing.T) {
	const withoutCA = `{current-context: x, contexts: [{name: x, context: {cluster: c, user: u}}],
  clusters: [{name: c, cluster: {certificate-authority: ca.crt}}], users: [{name: u, user: {token: t}}]}`
	for kubeconfig, want := range map[string]string{
		"":        "invalid admin kubeconfig: its current context, cluster or user is missing",
		withoutCA: "invalid CA bundle in the admin kubeconfig: data does not contain any valid RSA or ECDSA certificates",
	} {
		if _, err := Create(t.Context(), []byte(kubeconfig), "", time.Now()); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
