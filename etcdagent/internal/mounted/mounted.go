// Package mounted reads credentials from mounted Secrets. Nothing is cached, so that renewals take effect.
package mounted

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Decode converts text that starts with a byte order mark, as Windows tools write it, to plain UTF-8.
func Decode(data []byte) []byte {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return data
	}
	return decoded
}

// Text returns a file's text without its final line break. It is empty if dir is empty or has no such file.
func Text(dir, name string) (string, error) {
	if dir == "" {
		return "", nil
	}
	data, err := os.ReadFile(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(dir)
	}
	if err != nil {
		return "", agentapi.Refuse(agentapi.ReasonInvalidConfig, "cannot read credentials: %v", err)
	}
	return string(bytes.TrimRight(Decode(data), "\r\n")), nil
}

// TLS returns a configuration with the CA and the key pair in dir. Each is optional.
func TLS(dir string) (*tls.Config, error) {
	ca, caErr := Text(dir, agentapi.CAFile)
	cert, certErr := Text(dir, agentapi.CertFile)
	key, keyErr := Text(dir, agentapi.KeyFile)
	if err := errors.Join(caErr, certErr, keyErr); err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if strings.TrimSpace(ca) != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "%s has no PEM certificate",
				filepath.Join(dir, agentapi.CAFile))
		}
	}
	if cert != "" || key != "" {
		pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
		if err != nil {
			return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "cannot load tls.crt and tls.key in %s: %v", dir, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
