package rig

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// Etcd is a cluster of one member.
type Etcd struct {
	*etcdtest.Member
	// Client connects to the member directly.
	Client *clientv3.Client
	// Backend is its name in the gateways' configuration.
	Backend string
	// AgentURL and GatewayURL are the URLs at which agents and gateways reach the member, through a Link if there is
	// one.
	AgentURL, GatewayURL string
}

// Gateway is one replica of the etcd gateway.
type Gateway struct {
	*Process
	URL          string
	adminAddress string
}

// Rig runs the processes of a migration test: etcd clusters, and etcd gateways in front of the source cluster.
type Rig struct {
	Gateways []*Gateway
	// AgentLinks and GatewayLinks are the TCP proxies through which agents and gateways reach each cluster, so that a test
	// can cut the connection. They are empty unless New was asked for links.
	AgentLinks, GatewayLinks []*Link

	t      testing.TB
	links  bool
	tlsDir string
	ca     *pki.Authority
	pair   pki.Pair
	trust  *tls.Config
	config etcdgatewayapi.Config
	count  int
}

// New returns a rig. With links, agents and gateways reach the clusters through links that can fail.
func New(t testing.TB, links bool) *Rig {
	t.Helper()
	ca, err := pki.NewAuthority("rig", time.Now(), 24*time.Hour)
	Must(t, err)
	r := &Rig{t: t, links: links, ca: ca}
	r.tlsDir, r.pair = etcdtest.IssueDir(t, ca, agentapi.ServerName, etcdgatewayapi.ServerName)
	r.trust, err = etcdaccess.Credentials{CA: ca.Cert, Cert: r.pair.Cert, Key: r.pair.Key}.TLSConfig()
	Must(t, err)
	return r
}

// StartEtcd starts an empty cluster.
func (r *Rig) StartEtcd(o etcdtest.Options) *Etcd {
	r.t.Helper()
	cluster := etcdtest.Start(r.t, o)
	url := cluster.Endpoints()[0]
	e := &Etcd{cluster.Members[0], cluster.Client(), r.newName("etcd"), url, url}
	if r.links {
		agent, gateway := NewLink(r.t, url), NewLink(r.t, url)
		r.AgentLinks, r.GatewayLinks = append(r.AgentLinks, agent), append(r.GatewayLinks, gateway)
		e.AgentURL, e.GatewayURL = agent.URL, gateway.URL
	}
	return e
}

func (r *Rig) newName(kind string) string {
	r.count++
	return fmt.Sprint(kind, "-", r.count)
}

// StartGateways starts two gateway replicas in front of a cluster.
func (r *Rig) StartGateways(home *Etcd) {
	r.t.Helper()
	home.Backend = etcdgatewayapi.DefaultBackend
	for range 2 {
		listen, admin := etcdtest.Address(r.t), etcdtest.Address(r.t)
		process := Start(r.t, Build(r.t, "etcd-gateway"), "--listen="+listen, "--endpoints="+home.GatewayURL,
			"--state-dir="+r.t.TempDir(), "--admin-listen="+admin, "--admin-tls-dir="+r.tlsDir)
		r.Gateways = append(r.Gateways, &Gateway{process, "http://" + listen, admin})
	}
	r.configure(func(*etcdgatewayapi.Routing) {})
	r.mustPush(r.Gateways)
}

// GatewayURLs returns the client URLs of the gateways.
func (r *Rig) GatewayURLs() (urls []string) {
	for _, g := range r.Gateways {
		urls = append(urls, g.URL)
	}
	return urls
}

// Client returns an etcd client that balances its requests over the given gateways, by default all.
func (r *Rig) Client(urls ...string) *clientv3.Client {
	r.t.Helper()
	if len(urls) == 0 {
		urls = r.GatewayURLs()
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: urls, Logger: zap.NewNop()})
	Must(r.t, err)
	r.t.Cleanup(func() { client.Close() })
	return client
}

func (r *Rig) configure(change func(*etcdgatewayapi.Routing)) {
	r.config.Version++
	change(&r.config.Routing)
}

// addBackend adds a cluster to the gateways' configuration, and drops the backends that no route uses.
func (r *Rig) addBackend(e *Etcd) {
	r.configure(func(routing *etcdgatewayapi.Routing) {
		routing.Backends = slices.DeleteFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool {
			return !slices.ContainsFunc(routing.Routes, func(route etcdgatewayapi.Route) bool { return route.Backend == b.Name })
		})
		known := slices.ContainsFunc(routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.Name == e.Backend })
		if !known && e.Backend != etcdgatewayapi.DefaultBackend {
			routing.Backends = append(routing.Backends, etcdgatewayapi.Backend{Name: e.Backend, Endpoints: []string{e.GatewayURL}})
		}
	})
}

// push sends the configuration to replicas, and checks the status of each.
func (r *Rig) push(ctx context.Context, gateways []*Gateway, check func(etcdgatewayapi.Status) error) error {
	var group errgroup.Group
	for _, g := range gateways {
		group.Go(func() error {
			status, err := etcdgatewayapi.Push(ctx, r.trust, g.adminAddress, r.config)
			switch {
			case err != nil:
				return err
			case status.Version != r.config.Version:
				return errors.New("the configuration was not applied: " + status.Error)
			}
			return check(status)
		})
	}
	return group.Wait()
}

// mustPush waits until the replicas have the configuration and reach all of its backends.
func (r *Rig) mustPush(gateways []*Gateway) {
	r.t.Helper()
	etcdtest.Eventually(r.t, func(ctx context.Context) error {
		return r.push(ctx, gateways, func(status etcdgatewayapi.Status) error {
			for name, problem := range status.Unreachable {
				if name != etcdgatewayapi.DefaultBackend {
					return errors.New(problem)
				}
			}
			return nil
		})
	})
}

// Fill writes keys with random values.
func Fill(t testing.TB, client *clientv3.Client, prefix string, keys, valueBytes int) {
	t.Helper()
	var group errgroup.Group
	group.SetLimit(4)
	perTxn := min(100, max(1, 1<<20/valueBytes))
	for first := 0; first < keys; first += perTxn {
		group.Go(func() error {
			var puts []clientv3.Op
			for i := first; i < min(first+perTxn, keys); i++ {
				value := make([]byte, valueBytes)
				_, _ = rand.Read(value) // It never fails.
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%08d", prefix, i), string(value)))
			}
			_, err := client.Txn(t.Context()).Then(puts...).Commit()
			return err
		})
	}
	Must(t, group.Wait())
}
