package wire

import (
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"

	"github.com/prometheus/common/config"
)

// Access configures authentication by mutual TLS, a bearer token, or both. Files are read on each use, so they can be
// rotated. The zero value has no authentication, and is allowed only on loopback addresses.
type Access struct {
	CertFile  string // PEM; enables TLS on a server
	KeyFile   string
	CAFile    string // PEM; verifies the peer
	TokenFile string // the shared bearer token
}

// Check validates the files, and requires authentication unless address is a loopback address.
func (a Access) Check(address string) error {
	if (a.CertFile == "") != (a.KeyFile == "") {
		return errors.New("--access.cert-file and --access.key-file must be set together")
	}
	if a.TokenFile == "" && (a.CertFile == "" || a.CAFile == "") && !isLoopback(address) {
		return fmt.Errorf("refusing to listen on %s without authentication: set --access.token-file, "+
			"or --access.cert-file, --access.key-file and --access.ca-file, "+
			"or listen on 127.0.0.1", address)
	}
	if _, err := a.token(); a.TokenFile != "" && err != nil {
		return err
	}
	if a.CertFile == "" {
		return nil
	}
	_, err := a.serverTLSConfig(nil)
	return err
}

func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}

// Client returns an HTTP client that presents the credentials.
func (a Access) Client() (*http.Client, error) {
	c := config.DefaultHTTPClientConfig
	c.TLSConfig = config.TLSConfig{CAFile: a.CAFile, CertFile: a.CertFile, KeyFile: a.KeyFile}
	if a.TokenFile != "" {
		c.Authorization = &config.Authorization{Type: "Bearer", CredentialsFile: a.TokenFile}
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return config.NewClientFromConfig(c, "kvass")
}

// serverTLSConfig loads the certificates for each new connection.
func (a Access) serverTLSConfig(*tls.ClientHelloInfo) (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(a.CertFile, a.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate %s and its key: %w", a.CertFile, err)
	}
	c := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	if a.CAFile == "" {
		return c, nil
	}
	pem, err := os.ReadFile(a.CAFile)
	if err != nil {
		return nil, err
	}
	c.ClientCAs, c.ClientAuth = x509.NewCertPool(), tls.RequireAndVerifyClientCert
	if !c.ClientCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no certificate: expected the client CA in PEM format", a.CAFile)
	}
	return c, nil
}

func (a Access) token() (string, error) {
	raw, err := os.ReadFile(a.TokenFile)
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(raw))
	if token == "" {
		return "", fmt.Errorf("%s is empty: expected the shared bearer token", a.TokenFile)
	}
	return token, nil
}

// Guard requires the bearer token, if one is configured.
func (a Access) Guard(next http.Handler) http.Handler {
	if a.TokenFile == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, err := a.token()
		if given := r.Header.Get("Authorization"); err != nil || subtle.ConstantTimeCompare([]byte(given), []byte("Bearer "+token)) != 1 {
			respond(w, nil, &Problem{Reason: Unauthorized, Message: "missing or invalid bearer token: " +
				"use the same --access.token-file on both sides; " +
				"an updated Secret takes up to two minutes to reach all pods"})
			return
		}
		next.ServeHTTP(w, r)
	})
}
