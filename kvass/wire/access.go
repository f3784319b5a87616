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

// Access says how two sides know each other: by certificates, by a token, or by both. Each file is read again when it is needed, so that it can be replaced
// at any time. The zero value is no protection, which only addresses of the machine itself are served with.
type Access struct {
	CertFile  string // own certificate, PEM; a server with one speaks TLS
	KeyFile   string
	CAFile    string // that signs the other side's certificates, PEM
	TokenFile string // what both sides know
}

// Check that the files can be used, and that a server at the address is not open to everybody.
func (a Access) Check(address string) error {
	if (a.CertFile == "") != (a.KeyFile == "") {
		return errors.New("--access.cert-file and --access.key-file must be set together")
	}
	if a.TokenFile == "" && (a.CertFile == "" || a.CAFile == "") && !local(address) {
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
	_, err := a.server(nil)
	return err
}

func local(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}

// Client that shows who it is, and knows servers by the CA.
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

// server is the TLS configuration of a connection that begins.
func (a Access) server(*tls.ClientHelloInfo) (*tls.Config, error) {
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

// Guard lets those through who know the token, if there is one.
func (a Access) Guard(next http.Handler) http.Handler {
	if a.TokenFile == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, err := a.token()
		if given := r.Header.Get("Authorization"); err != nil || subtle.ConstantTimeCompare([]byte(given), []byte("Bearer "+token)) != 1 {
			answer(w, nil, &Problem{Reason: Unauthorized, Message: "missing or invalid bearer token: " +
				"use the same --access.token-file on both sides; " +
				"an updated Secret takes up to two minutes to reach all pods"})
			return
		}
		next.ServeHTTP(w, r)
	})
}
