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
	"sync/atomic"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// papers are a certificate with its key and authority, as a Secret in YAML has them.
type papers struct{ Cert, Key, Authority string }

func inYAML(cert, key, authority []byte) papers {
	text := base64.StdEncoding.EncodeToString
	return papers{text(cert), text(key), text(authority)}
}

// outside is how tenants are reached: from outside all of them are the API server of this bench, and so their probes are answered by a real one.
type outside struct {
	Host     string
	Port     int
	PodIP    string // of all pods
	Probes   papers // for asking tenants
	Programs papers // for asking their programs
}

// programs answers for the API servers and etcd members of all tenants. They tell the same, which those of this bench have told of themselves once.
type programs struct {
	authority *pki.Authority
	apiServer []byte // what it tells
	etcd      []byte
	servers   []*http.Server
	asked     atomic.Int64
}

// Ports of the programs (operators/tenantcluster/plan).
const (
	apiServerPort = 6443
	etcdPort      = 2381
)

// open has tenants answer.
func (p *plane) open(ctx context.Context) (*programs, outside, error) {
	o := outside{PodIP: fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+rand.N(250))} //nolint:gosec // a loopback address that nobody else has
	s, err := p.programs(ctx)
	if err != nil {
		return nil, o, err
	}
	mine, err := s.authority.Issue(pki.Request{CommonName: "cluster-scaler", Client: true, Validity: 24 * time.Hour}, time.Now())
	if err != nil {
		return nil, o, err
	}
	o.Programs = inYAML(mine.Cert, mine.Key, s.authority.Cert)
	return s, o, errors.Join(s.serve(o.PodIP), p.letIn(ctx, &o))
}

// programs read what the API server and the etcd of this bench tell.
func (p *plane) programs(ctx context.Context) (*programs, error) {
	authority, err := pki.NewAuthority("tenants", time.Now(), 24*time.Hour)
	if err != nil {
		return nil, err
	}
	s := &programs{authority: authority}
	s.apiServer, s.etcd, err = p.Scrape(ctx)
	return s, err
}

func (s *programs) serve(address string) error {
	callers := x509.NewCertPool()
	callers.AppendCertsFromPEM(s.authority.Cert)
	secure, err := tls.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(apiServerPort)), &tls.Config{
		MinVersion: tls.VersionTLS12, ClientCAs: callers, ClientAuth: tls.RequireAndVerifyClientCert, GetCertificate: s.certificate,
	})
	if err != nil {
		return err
	}
	plain, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(etcdPort)))
	if err != nil {
		return errors.Join(err, secure.Close())
	}
	for listener, tells := range map[net.Listener][]byte{secure: s.apiServer, plain: s.etcd} {
		server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			s.asked.Add(1)
			_, _ = w.Write(tells)
		})}
		s.servers = append(s.servers, server)
		go func() {
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				panic(err) // nothing that is measured after that means anything
			}
		}()
	}
	return nil
}

// certificate of the API server that is asked for: each tenant's has another name.
func (s *programs) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := s.authority.Issue(pki.Request{CommonName: "kube-apiserver", Hosts: []string{hello.ServerName}, Validity: time.Hour}, time.Now())
	if err != nil {
		return nil, err
	}
	one, err := tls.X509KeyPair(pair.Cert, pair.Key)
	return &one, err
}

func (s *programs) stop() (problem error) {
	for _, server := range s.servers {
		problem = errors.Join(problem, server.Close())
	}
	return problem
}

// letIn has the API server answer probes, with the rights that the master-operator gives them in each tenant (operators/tenantcluster/prober.go).
func (p *plane) letIn(ctx context.Context, o *outside) error {
	at, err := url.Parse(p.Env.Config.Host)
	if err != nil {
		return err
	}
	o.Host = at.Hostname()
	if o.Port, err = strconv.Atoi(at.Port()); err != nil {
		return err
	}
	prober, err := p.Env.AddUser(envtest.User{Name: v1alpha1.ProbesUser}, nil)
	if err != nil {
		return err
	}
	c := prober.Config()
	o.Probes = inYAML(c.CertData, c.KeyData, c.CAData)
	where := "{namespace: " + v1alpha1.ProbesNamespace + ", name: probes}"
	return errors.Join(
		p.create(ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+v1alpha1.ProbesNamespace+"}"),
		p.create(ctx, "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: "+where+"\nrules: [{apiGroups: [''], resources: [configmaps], verbs: [create, list, watch]}]"),
		p.create(ctx, "apiVersion: rbac.authorization.k8s.io/v1\nkind: RoleBinding\nmetadata: "+where+"\nroleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: probes}\n"+
			"subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: '"+v1alpha1.ProbesUser+"'}]"))
}
