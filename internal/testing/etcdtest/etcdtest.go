// Package etcdtest starts real etcd processes on loopback for tests. The binary comes from $KUBEBUILDER_ASSETS or from
// bin/assets.
package etcdtest

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// Timeout is how long the package waits for etcd. It is generous, for busy machines.
const Timeout = 2 * time.Minute

// Options configure a cluster.
type Options struct {
	// Members defaults to 1.
	Members int
	// TLS makes the client port require mutual TLS.
	TLS bool
	// Flags are added to each member's.
	Flags []string
	// Binary is the path of another etcd than the test asset.
	Binary string
}

// Cluster is a set of etcd processes, which are killed when the test ends.
type Cluster struct {
	Members []*Member
	// CA and ClientPair are set with Options.TLS. CredentialsDir has them as ca.crt, tls.crt and tls.key.
	CA             *pki.Authority
	ClientPair     pki.Pair
	CredentialsDir string

	t         testing.TB
	options   Options
	serverDir string
}

// New returns a cluster without members, for tests that prepare data directories. See NewMember.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, options: o}
	if o.TLS {
		var err error
		c.CA, err = pki.NewAuthority("etcd", time.Now(), 24*time.Hour)
		require.NoError(t, err)
		c.serverDir, _ = IssueDir(t, c.CA, "127.0.0.1", "localhost")
		c.CredentialsDir, c.ClientPair = IssueDir(t, c.CA)
	}
	return c
}

// Start starts a cluster whose members are named etcd-0, etcd-1 and so on, and waits until they serve.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := New(t, o)
	for i := range max(o.Members, 1) {
		c.NewMember(fmt.Sprint("etcd-", i))
	}
	for _, m := range c.Members {
		m.Start()
	}
	c.WaitReady()
	return c
}

// WaitReady waits until every running member serves linearizable reads.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	for _, m := range c.Members {
		if m.Running() {
			m.WaitReady()
		}
	}
}

// Endpoints returns the client URLs of all members.
func (c *Cluster) Endpoints() []string {
	var urls []string
	for _, m := range c.Members {
		urls = append(urls, m.ClientURL)
	}
	return urls
}

// InitialCluster returns the --initial-cluster value with all members.
func (c *Cluster) InitialCluster() string {
	var peers []string
	for _, m := range c.Members {
		peers = append(peers, m.Name+"="+m.PeerURL)
	}
	return strings.Join(peers, ",")
}

// TLSConfig returns the client's configuration, or nil without Options.TLS.
func (c *Cluster) TLSConfig() *tls.Config {
	c.t.Helper()
	if c.CA == nil {
		return nil
	}
	return clientTLS(c.t, c.CA, c.ClientPair)
}

// Client returns a client of the given endpoints, or of all members. It is closed when the test ends.
func (c *Cluster) Client(endpoints ...string) *clientv3.Client {
	c.t.Helper()
	if len(endpoints) == 0 {
		endpoints = c.Endpoints()
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: c.TLSConfig(), Logger: zap.NewNop()})
	require.NoError(c.t, err)
	c.t.Cleanup(func() { client.Close() })
	return client
}

// Eventually polls until check returns nil, and fails the test after Timeout.
func Eventually(t testing.TB, check func(context.Context) error) {
	t.Helper()
	require.Eventually(t, Timeout, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		return check(ctx)
	})
}

// Binary returns the path of a test asset, such as "etcd".
func Binary(t testing.TB, name string) string {
	t.Helper()
	if dir := os.Getenv("KUBEBUILDER_ASSETS"); dir != "" {
		return filepath.Join(dir, name)
	}
	start, err := os.Getwd()
	require.NoError(t, err)
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "bin", "assets", name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	t.Fatalf("no bin/assets/%s above %s: run make assets", name, start)
	return ""
}
