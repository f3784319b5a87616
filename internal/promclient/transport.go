package promclient

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/prometheus/common/config"
)

// newTransport returns a transport that authenticates. It fails if a credential file cannot be used.
func newTransport(o Options, urlPassword string) (http.RoundTripper, error) {
	if o.Transport != nil {
		return o.Transport, nil
	}
	for _, file := range []string{o.TokenFile, o.PasswordFile} {
		if _, err := readSecret(file); err != nil {
			return nil, err
		}
	}
	c := config.HTTPClientConfig{
		BearerTokenFile:      o.TokenFile,
		TLSConfig:            config.TLSConfig{CAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile},
		ProxyFromEnvironment: true,
		EnableHTTP2:          true,
	}
	if o.Username != "" {
		c.BasicAuth = &config.BasicAuth{
			Username: o.Username, PasswordFile: o.PasswordFile, Password: config.Secret(urlPassword),
		}
	}
	return config.NewRoundTripperFromConfig(c, "prometheus-query")
}

// readSecret returns the content of a credential file, or "" if no file is configured.
func readSecret(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	secret := strings.TrimSpace(string(content))
	if secret == "" {
		return "", fmt.Errorf("%s is empty", file)
	}
	return secret, nil
}

// limitedTransport decompresses responses and limits their size. The transport of prometheus/common leaves
// decompression to its caller.
type limitedTransport struct {
	next     http.RoundTripper
	maxBytes int64
}

func (t limitedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	body := &limitedBody{Closer: response.Body, reader: response.Body, remaining: t.maxBytes}
	if response.Header.Get("Content-Encoding") == "gzip" {
		if body.reader, err = gzip.NewReader(response.Body); err != nil {
			response.Body.Close()
			return nil, fmt.Errorf("decompressing the response: %w", err)
		}
	}
	response.Body = body
	return response, nil
}

type limitedBody struct {
	io.Closer
	reader    io.Reader
	remaining int64
}

// Read reads one byte beyond the limit, to distinguish a response of exactly that size from a larger one.
func (b *limitedBody) Read(p []byte) (int, error) {
	n, err := b.reader.Read(p[:min(int64(len(p)), b.remaining+1)])
	b.remaining -= int64(n)
	if b.remaining < 0 {
		return 0, ErrTooLarge
	}
	return n, err
}
