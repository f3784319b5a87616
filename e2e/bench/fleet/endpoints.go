package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// tlsData is the base64 data of a TLS Secret.
type tlsData struct{ Cert, Key, CA string }

func newTLSData(cert, key, ca []byte) tlsData {
	text := base64.StdEncoding.EncodeToString
	return tlsData{text(cert), text(key), text(ca)}
}

// endpoints holds the addresses and credentials with which the scaler reaches tenants. All probes go to the benchmark's
// own API server.
type endpoints struct {
	Host    string
	Port    int
	PodIP   string  // of all pods
	Probes  tlsData // credentials for probes
	Scrapes tlsData // credentials for scraping components
}

// componentMetrics serves /metrics for all tenants' API servers and etcd members. It replays one scrape of the benchmark's
// own control plane.
type componentMetrics struct {
	ca        *pki.Authority
	apiServer []byte // response bodies
	etcd      []byte
}

// The ports that the master-operator gives the components.
const (
	apiServerPort = 6443
	etcdPort      = 2381
)

// serveTenants serves the scaler's probes and scrapes until the context ends. It uses a random loopback address, because
// the ports are fixed.
func (p *metaCluster) serveTenants(ctx context.Context) (endpoints, error) {
	access := endpoints{PodIP: fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+rand.N(250))}
	s, err := p.captureMetrics(ctx)
	if err != nil {
		return access, err
	}
	clientPair, err := s.ca.Issue(pki.Request{CommonName: "cluster-scaler", Client: true, Validity: 24 * time.Hour}, time.Now())
	if err != nil {
		return access, err
	}
	access.Scrapes = newTLSData(clientPair.Cert, clientPair.Key, s.ca.Cert)
	err = errors.Join(s.start(ctx, access.PodIP), p.allowProbes(ctx, &access))
	return access, err
}

// captureMetrics scrapes the benchmark's control plane once, to replay the responses as those of every tenant.
func (p *metaCluster) captureMetrics(ctx context.Context) (*componentMetrics, error) {
	ca, err := pki.NewAuthority("tenants", time.Now(), 24*time.Hour)
	if err != nil {
		return nil, err
	}
	s := &componentMetrics{ca: ca}
	s.apiServer, s.etcd, err = p.Scrape(ctx)
	return s, err
}

func (s *componentMetrics) start(ctx context.Context, address string) error {
	clientCAs := x509.NewCertPool()
	clientCAs.AppendCertsFromPEM(s.ca.Cert)
	secure, err := tls.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(apiServerPort)), &tls.Config{
		MinVersion: tls.VersionTLS12, ClientCAs: clientCAs, ClientAuth: tls.RequireAndVerifyClientCert, GetCertificate: s.certificate,
	})
	if err != nil {
		return err
	}
	plain, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(etcdPort)))
	if err != nil {
		return errors.Join(err, secure.Close())
	}
	for listener, body := range map[net.Listener][]byte{secure: s.apiServer, plain: s.etcd} {
		serve(ctx, listener, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(body) }))
	}
	return nil
}

// serve handles requests in the background until the context ends.
func serve(ctx context.Context, listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	context.AfterFunc(ctx, func() { server.Close() })
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			panic(err) // The results would be invalid.
		}
	}()
}

// certificate issues a serving certificate for the requested name, which differs for each tenant.
func (s *componentMetrics) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := s.ca.Issue(pki.Request{CommonName: "kube-apiserver", Hosts: []string{hello.ServerName}, Validity: time.Hour}, time.Now())
	if err != nil {
		return nil, err
	}
	cert, err := tls.X509KeyPair(pair.Cert, pair.Key)
	return &cert, err
}

// allowProbes gives the prober the RBAC that the master-operator gives it in each tenant.
func (p *metaCluster) allowProbes(ctx context.Context, access *endpoints) error {
	serverURL, err := url.Parse(p.Env.Config.Host)
	if err != nil {
		return err
	}
	access.Host = serverURL.Hostname()
	access.Port, err = strconv.Atoi(serverURL.Port())
	if err != nil {
		return err
	}
	prober, err := p.Env.AddUser(envtest.User{Name: v1alpha1.ProbesUser}, nil)
	if err != nil {
		return err
	}
	c := prober.Config()
	access.Probes = newTLSData(c.CertData, c.KeyData, c.CAData)
	metadata := "{namespace: " + v1alpha1.ProbesNamespace + ", name: probes}"
	return errors.Join(
		p.CreateManifests(ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+v1alpha1.ProbesNamespace+"}"),
		p.CreateManifests(ctx, "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: "+metadata+"\nrules: [{apiGroups: [''], resources: [configmaps], verbs: [create, list, watch]}]"),
		p.CreateManifests(ctx, "apiVersion: rbac.authorization.k8s.io/v1\nkind: RoleBinding\nmetadata: "+metadata+"\nroleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: probes}\n"+
			"subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: '"+v1alpha1.ProbesUser+"'}]"))
}
