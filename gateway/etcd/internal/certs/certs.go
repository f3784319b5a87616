// Package certs provides TLS configurations from files that may be replaced at any time.
package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

// Credentials are the contents of one set of files. Each file is optional.
type Credentials struct {
	Pool               *x509.CertPool
	Certificates       []tls.Certificate
	Username, Password string
	Digest             string
}

// CommonName returns the name under which etcd knows the certificate's holder.
func (c *Credentials) CommonName() string {
	if len(c.Certificates) == 0 {
		return ""
	}
	return c.Certificates[0].Leaf.Subject.CommonName
}

// Files reads ca.crt, tls.crt, tls.key, username and password. A nil *Files has no credentials.
type Files struct {
	// Prefix precedes each file name. It is usually a directory with a trailing slash.
	Prefix string

	mu       sync.Mutex
	contents [][]byte
	current  *Credentials
}

// Load returns the current credentials. While the files are invalid, it returns the last valid ones.
func (f *Files) Load() (*Credentials, error) {
	if f == nil {
		return &Credentials{}, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.reload(); err != nil {
		if f.current == nil {
			return nil, fmt.Errorf("loading credentials from %s: %w", f.Prefix, err)
		}
		slog.Warn("Keeping the previous credentials", "path", f.Prefix, "error", err)
	}
	return f.current, nil
}

func (f *Files) reload() error {
	var contents [][]byte
	for _, name := range []string{"ca.crt", "tls.crt", "tls.key", "username", "password"} {
		data, err := os.ReadFile(f.Prefix + name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		contents = append(contents, data)
	}
	if f.current != nil && slices.EqualFunc(contents, f.contents, bytes.Equal) {
		return nil
	}
	f.contents = contents
	next, err := parse(contents)
	if err != nil {
		return err
	}
	// Without this, a CA file that vanishes would turn off the verification of clients.
	if c := f.current; c != nil && (c.Pool != nil && next.Pool == nil || len(c.Certificates) > len(next.Certificates)) {
		return errors.New("ca.crt or tls.crt has disappeared")
	}
	f.current = next
	return nil
}

func parse(contents [][]byte) (*Credentials, error) {
	if len(slices.Concat(contents...)) == 0 {
		return nil, errors.New("there is none of the files ca.crt, tls.crt, tls.key, username and password")
	}
	ca, cert, key := contents[0], contents[1], contents[2]
	line := func(data []byte) string { return strings.TrimRight(string(data), "\r\n") }
	c := &Credentials{
		Username: line(contents[3]), Password: line(contents[4]), Digest: etcdgatewayapi.CredentialsDigest(ca, cert),
	}
	if len(ca) > 0 {
		c.Pool = x509.NewCertPool()
		if !c.Pool.AppendCertsFromPEM(ca) {
			return nil, errors.New("ca.crt holds no PEM certificate")
		}
	}
	if len(cert)+len(key) > 0 {
		pair, err := tls.X509KeyPair(cert, key)
		if err != nil {
			return nil, fmt.Errorf("tls.crt and tls.key are not a key pair: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// Server returns a configuration that reads the files for each connection, and requires a client certificate unless
// anonymous is set.
func (f *Files) Server(anonymous bool, protocols ...string) (*tls.Config, error) {
	c, err := f.Load()
	if err != nil {
		return nil, err
	}
	if len(c.Certificates) == 0 || c.Pool == nil && !anonymous {
		return nil, fmt.Errorf("%s must have tls.crt, tls.key and the clients' ca.crt", f.Prefix)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		c, err := f.Load()
		if err != nil {
			return nil, err
		}
		config := &tls.Config{
			MinVersion: tls.VersionTLS12, Certificates: c.Certificates, NextProtos: protocols,
			SessionTicketsDisabled: true, // A resumed session would outlast the CA that verified it.
		}
		if !anonymous {
			config.ClientCAs, config.ClientAuth = c.Pool, tls.RequireAndVerifyClientCert
		}
		return config, nil
	}}, nil
}
