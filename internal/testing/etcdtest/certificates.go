package etcdtest

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// IssueDir issues a client certificate that is also a server certificate for any hosts given, and writes ca.crt,
// tls.crt and tls.key to a new directory.
func IssueDir(t testing.TB, ca *pki.Authority, hosts ...string) (string, pki.Pair) {
	t.Helper()
	pair, err := ca.Issue(pki.Request{CommonName: "root", Hosts: hosts, Client: true, Validity: 12 * time.Hour}, time.Now())
	require.NoError(t, err)
	dir := t.TempDir()
	for name, data := range map[string][]byte{"ca.crt": ca.Cert, "tls.crt": pair.Cert, "tls.key": pair.Key} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	return dir, pair
}

func clientTLS(t testing.TB, ca *pki.Authority, pair pki.Pair) *tls.Config {
	t.Helper()
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.Cert)
	return &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: roots}
}
