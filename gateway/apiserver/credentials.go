package apiserver

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"time"
)

// credentials is everything that is built from the certificate files. It is replaced as a whole when one changes.
type credentials struct {
	files     map[string][]byte // contents by path
	serving   *tls.Config
	clientCAs *x509.CertPool
	// Only requests with a verified client certificate use the front-proxy certificate. On such a connection, a request
	// without a user header would fail authentication instead of being anonymous.
	withProxyCert, withoutCert transports
}

// transports reach the API server. Most requests get an HTTP/1.1 connection of their own, so a slow reader holds up
// no other, and upgrades work. Watches are many and mostly idle, so they share HTTP/2 connections, and
// so do small writes.
type transports struct{ requests, watches, writes *http.Transport }

// watchWindow is the most that the gateway buffers for a watch whose client does not read.
const watchWindow = 128 << 10

func newTransports(config *tls.Config) transports {
	requests := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		TLSClientConfig:     config.Clone(),
		TLSHandshakeTimeout: 30 * time.Second,
		DisableCompression:  true, // the client's Accept-Encoding decides
		MaxIdleConnsPerHost: 64,
		IdleConnTimeout:     time.Minute, // the API server closes idle connections after 90 seconds
		Protocols:           &http.Protocols{},
	}
	watches := requests.Clone()
	requests.Protocols.SetHTTP1(true)
	watches.Protocols.SetHTTP1(true)
	watches.Protocols.SetHTTP2(true)
	watches.HTTP2 = &http.HTTP2Config{
		MaxReceiveBufferPerStream: watchWindow, SendPingTimeout: 30 * time.Second, PingTimeout: 30 * time.Second,
	}
	return transports{requests, watches, watches.Clone()}
}

func (c *credentials) closeIdleConnections() {
	for _, t := range []transports{c.withProxyCert, c.withoutCert} {
		t.requests.CloseIdleConnections()
		t.watches.CloseIdleConnections()
		t.writes.CloseIdleConnections()
	}
}

// reloadCredentials reads the files, and reports whether they have changed. On an error the old credentials stay.
func (g *Gateway) reloadCredentials() (changed bool, err error) {
	o := &g.options
	upstreamCA := cmp.Or(o.UpstreamCAFile, o.ClientCAFile)
	paths := []string{o.CertFile, o.KeyFile, o.ProxyCertFile, o.ProxyKeyFile, o.ClientCAFile, upstreamCA}
	files := map[string][]byte{}
	for _, path := range paths {
		if files[path], err = os.ReadFile(path); err != nil {
			return false, err
		}
	}
	old := g.credentials.Load()
	if old != nil && maps.EqualFunc(old.files, files, bytes.Equal) {
		return false, nil
	}
	next, err := g.parseCredentials(files, upstreamCA)
	if err != nil {
		return false, err
	}
	g.credentials.Store(next)
	if old != nil {
		old.closeIdleConnections()
	}
	return true, nil
}

func (g *Gateway) parseCredentials(files map[string][]byte, upstreamCAFile string) (*credentials, error) {
	o := &g.options
	serving, err := tls.X509KeyPair(files[o.CertFile], files[o.KeyFile])
	if err != nil {
		return nil, fmt.Errorf("loading %s and %s: %w", o.CertFile, o.KeyFile, err)
	}
	proxy, err := tls.X509KeyPair(files[o.ProxyCertFile], files[o.ProxyKeyFile])
	if err != nil {
		return nil, fmt.Errorf("loading %s and %s: %w", o.ProxyCertFile, o.ProxyKeyFile, err)
	}
	clientCAs, upstreamCAs := x509.NewCertPool(), x509.NewCertPool()
	for pool, path := range map[*x509.CertPool]string{clientCAs: o.ClientCAFile, upstreamCAs: upstreamCAFile} {
		if !pool.AppendCertsFromPEM(files[path]) {
			return nil, fmt.Errorf("%s holds no PEM certificate", path)
		}
	}
	// An API server that did not trust it as a front proxy would give every client this certificate's identity.
	if isClientCertificate(proxy, clientCAs) {
		return nil, fmt.Errorf("%s is signed by a CA in %s, so clients could gain its identity; "+
			"use a separate front-proxy CA", o.ProxyCertFile, o.ClientCAFile)
	}
	c := &credentials{files: files, serving: g.servingTLS.Clone(), clientCAs: clientCAs}
	c.serving.Certificates, c.serving.ClientCAs = []tls.Certificate{serving}, clientCAs
	upstream := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: upstreamCAs, ServerName: o.UpstreamServerName}
	c.withoutCert = newTransports(upstream)
	upstream.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &proxy, nil }
	c.withProxyCert = newTransports(upstream)
	return c, nil
}

func isClientCertificate(pair tls.Certificate, clientCAs *x509.CertPool) bool {
	chain, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err == nil {
		_, err = verify(chain, clientCAs)
	}
	return err == nil
}
