package agentapi

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const (
	requestTimeout   = 10 * time.Second
	maxResponseBytes = 4 << 20
)

// Client calls one agent. It keeps no idle connections, so it needs no closing.
type Client struct {
	url  string
	http *http.Client
}

// NewClient returns a client for https://HOST:PORT. The CA, certificate and key are PEM.
func NewClient(baseURL string, ca, cert, key []byte) (*Client, error) {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("loading the client certificate for the agent: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, errors.New("the agent's CA has no PEM certificate")
	}
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{
			Certificates: []tls.Certificate{pair}, RootCAs: roots, ServerName: ServerName, MinVersion: tls.VersionTLS13,
		},
		DialContext:           (&net.Dialer{Timeout: requestTimeout}).DialContext,
		TLSHandshakeTimeout:   requestTimeout,
		ResponseHeaderTimeout: requestTimeout,
		DisableKeepAlives:     true,
	}
	return &Client{url: strings.TrimSuffix(baseURL, "/"), http: &http.Client{Transport: transport}}, nil
}

// SetDialer replaces the network dialer, such as by a port-forward.
func (c *Client) SetDialer(dial func(ctx context.Context, address string) (net.Conn, error)) {
	c.http.Transport.(*http.Transport).DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		return dial(ctx, address)
	}
}

// Upload sends a credentials bundle, which may be empty, and a snapshot to a prepare agent that awaits them.
func (c *Client) Upload(ctx context.Context, bundle []byte, snapshot io.Reader) error {
	for _, part := range []struct {
		path    string
		content io.Reader
	}{{BundlePath, bytes.NewReader(bundle)}, {UploadPath, snapshot}} {
		body, err := c.send(ctx, http.MethodPut, part.path, part.content)
		if err != nil {
			return err
		}
		body.Close()
	}
	return nil
}

// Status returns the status of a backup agent.
func (c *Client) Status(ctx context.Context) (status BackupStatus, err error) {
	err = c.getJSON(ctx, StatusPath, &status)
	return status, err
}

// RequestSnapshot makes a backup agent take a snapshot, and returns at once. BackupStatus.HandledRequest becomes
// request when it is stored. Repeating a request has no effect, so repeat it until then.
func (c *Client) RequestSnapshot(ctx context.Context, request string) error {
	_, err := c.read(ctx, http.MethodPost, SnapshotPath+"?request="+url.QueryEscape(request))
	return err
}

// Result returns the progress or result of a prepare agent. A failed agent exits instead: see ParseResult.
func (c *Client) Result(ctx context.Context) (result Result, err error) {
	err = c.getJSON(ctx, ResultPath, &result)
	return result, err
}

// Bundle returns the credentials bundle from a prepare agent whose Result has HasBundle.
func (c *Client) Bundle(ctx context.Context) ([]byte, error) {
	return c.read(ctx, http.MethodGet, BundlePath)
}

// Database streams the restored database from a prepare agent.
func (c *Client) Database(ctx context.Context) (io.ReadCloser, error) {
	return c.send(ctx, http.MethodGet, SnapshotPath, nil)
}

// ParseResult parses a termination message.
func ParseResult(message string) (Result, error) {
	var result Result
	if err := json.Unmarshal([]byte(message), &result); err != nil {
		return Result{}, fmt.Errorf("the agent's termination message is not a result: %w", err)
	}
	return result, nil
}

func (c *Client) getJSON(ctx context.Context, path string, into any) error {
	body, err := c.read(ctx, http.MethodGet, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

func (c *Client) read(ctx context.Context, method, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := c.send(ctx, method, path, nil)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(io.LimitReader(body, maxResponseBytes))
}

func (c *Client) send(ctx context.Context, method, path string, content io.Reader) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+path, content)
	if err != nil {
		return nil, err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 != 2 {
		defer response.Body.Close()
		text, _ := io.ReadAll(io.LimitReader(response.Body, 512))
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, strings.TrimSpace(string(text)))
	}
	return response.Body, nil
}
