package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const apiServerPort, kubeletPort = 6443, 10250

// simulator serves the endpoints of all tenants' API servers, etcd members and backup agents, of the kubelets and of
// metrics-server. The address and port that a client has connected to determine which of them it imitates.
type simulator struct {
	apiReader, cache client.Reader
	tenants          []tenant
	started          time.Time
	// Every tenant serves the same metrics, which come from the meta cluster.
	apiServerMetrics, etcdMetrics []byte
	// nodeCA signs the certificate of the kubelets.
	nodeCA  *pki.Authority
	servers []io.Closer
	// unhandled holds the method and path of each unimplemented request, so that it is logged only once.
	unhandled sync.Map
}

// tenant is the state of one simulated tenant.
type tenant struct {
	unreachable                                 atomic.Bool
	inspected, probedByOperator, probedByScaler atomic.Bool
	pressure                                    atomic.Pointer[pressure]
	// canaryWatches is a set of channels, one for each open watch of the operator's canary ConfigMap.
	canaryWatches sync.Map

	apiServer, etcd, agent atomic.Pointer[identity]
}

// identity is the TLS material of a simulated server. It is read from the server's Secret at the first connection.
type identity struct {
	certificate                 tls.Certificate
	namespace, ca, bundleDigest string
}

func (s *simulator) tenantOf(ctx context.Context) *tenant { return &s.tenants[localIndex(ctx)] }

func (s *simulator) start() error {
	dns, err := net.ListenPacket("udp4", dnsHost+":53")
	if err != nil {
		return err
	}
	s.servers = append(s.servers, dns)
	go serveDNS(dns)
	nodeTLS, err := s.nodeTLS()
	if err != nil {
		return err
	}
	return errors.Join(
		s.serve(apiServerPort, s.tenantTLS(s.apiServerIdentity), s.apiServerHandler()),
		s.serve(etcdnames.ClientPort, s.tenantTLS(s.etcdIdentity), s.etcdHandler()),
		s.serve(etcdnames.MetricsPort, nil, staticHandler(s.etcdMetrics)),
		s.serve(agentapi.Port, s.tenantTLS(s.agentIdentity), http.HandlerFunc(s.serveAgentStatus)),
		s.serve(kubeletPort, nodeTLS, http.HandlerFunc(s.serveCAdvisor)),
	)
}

func (s *simulator) stop() {
	for _, server := range s.servers {
		server.Close()
	}
}

// serve listens on all addresses of the network namespace, which has only loopback.
func (s *simulator) serve(port int, config *tls.Config, handler http.Handler) error {
	listener, err := net.Listen("tcp4", fmt.Sprint(":", port))
	if err != nil {
		return err
	}
	if port != kubeletPort {
		listener = tenantListener{listener, s.tenants}
	}
	// No timeouts: closing a connection would tell the client that an unreachable tenant is gone.
	server := &http.Server{Handler: handler, TLSConfig: config, ErrorLog: log.New(io.Discard, "", 0)} //nolint:gosec // see above
	s.servers = append(s.servers, server)
	go func() { // A server that fails shows as tenants that are not Ready.
		if config == nil {
			_ = server.Serve(listener)
		} else {
			_ = server.ServeTLS(listener, "", "")
		}
	}()
	return nil
}

func (s *simulator) nodeTLS() (_ *tls.Config, err error) {
	const validity = 7 * 24 * time.Hour
	s.nodeCA, err = pki.NewAuthority("nodes", s.started, validity)
	if err != nil {
		return nil, err
	}
	request := pki.Request{CommonName: "kubelet", Validity: validity}
	for i := range nodeCount(len(s.tenants)) {
		request.Hosts = append(request.Hosts, address(nodeNetwork, i).String())
	}
	pair, err := s.nodeCA.Issue(request, s.started)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{certificate}}, err
}

// tenantTLS requires a client certificate, so that clients do their usual work, but does not verify it.
func (s *simulator) tenantTLS(identityOf func(context.Context, int) (*identity, error)) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, ClientAuth: tls.RequireAnyClientCert,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			_, i := splitAddress(hello.Conn.LocalAddr())
			id, err := identityOf(hello.Context(), i)
			if err != nil {
				return nil, err
			}
			return &id.certificate, nil
		},
	}
}

func (s *simulator) apiServerIdentity(ctx context.Context, i int) (*identity, error) {
	return s.componentIdentity(ctx, &s.tenants[i].apiServer, i, apiServerComponent)
}

func (s *simulator) etcdIdentity(ctx context.Context, i int) (*identity, error) {
	return s.componentIdentity(ctx, &s.tenants[i].etcd, i, etcdnames.ForTenant("").ServerSecret())
}

func (s *simulator) agentIdentity(ctx context.Context, i int) (*identity, error) {
	return s.loadIdentity(ctx, &s.tenants[i].agent, client.ObjectKey{Namespace: fleetNamespace, Name: tenantName(i) + "-backup-agent"}, "api-")
}

func (s *simulator) componentIdentity(ctx context.Context, loaded *atomic.Pointer[identity], i int, secret string) (*identity, error) {
	if id := loaded.Load(); id != nil {
		return id, nil
	}
	var tc v1alpha1.TenantCluster
	if err := s.apiReader.Get(ctx, tenantKey(i), &tc); err != nil {
		return nil, err
	}
	return s.loadIdentity(ctx, loaded, client.ObjectKey{Namespace: tc.Status.Namespace, Name: secret}, "")
}

func (s *simulator) loadIdentity(ctx context.Context, loaded *atomic.Pointer[identity], key client.ObjectKey, prefix string) (*identity, error) {
	if id := loaded.Load(); id != nil {
		return id, nil
	}
	var secret corev1.Secret
	if err := s.apiReader.Get(ctx, key, &secret); err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(secret.Data[prefix+corev1.TLSCertKey], secret.Data[prefix+corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, err
	}
	id := &identity{
		certificate: certificate, namespace: key.Namespace, ca: string(secret.Data[corev1.ServiceAccountRootCAKey]),
		bundleDigest: v1alpha1.CredentialsDigest(secret.Data[v1alpha1.CredentialsBundleKey]),
	}
	loaded.Store(id)
	return id, nil
}

// serveAgentStatus reports a backup that is current.
func (s *simulator) serveAgentStatus(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != agentapi.StatusPath {
		s.serveUnhandled(w, r)
		return
	}
	header := s.etcdHeader(r.Context())
	writeJSON(w, agentapi.BackupStatus{
		ClusterID: fmt.Sprintf("%x", header.ClusterId), Revision: header.Revision, OldestRevision: 1, BackedUpUntil: time.Now(),
		LastSnapshot:        &agentapi.Snapshot{Time: s.started, Revision: 1, SizeBytes: databaseBytes},
		IncludesCredentials: true, CredentialsDigest: s.tenantOf(r.Context()).agent.Load().bundleDigest,
	})
}

func (s *simulator) serveUnhandled(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + r.URL.Path
	if _, reported := s.unhandled.LoadOrStore(request, true); !reported {
		log.Printf("warning: the simulated tenants do not implement %s", request)
	}
	http.NotFound(w, r)
}

func staticHandler(body []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(body) }
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // The client may be gone.
}
