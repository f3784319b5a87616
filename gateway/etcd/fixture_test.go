package etcd

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// fixture is a gateway in the test's process, before real etcd members.
type fixture struct {
	Options
	*clientv3.Client
	t       *testing.T
	etcd    *etcdtest.Cluster
	admin   *tls.Config
	version int64
	stop    func()
}

var must = require.NoError

// done checks the error of a call whose result does not matter.
func (f *fixture) done(_ any, err error) {
	f.t.Helper()
	must(f.t, err)
}

func newCA(t *testing.T) *pki.Authority {
	ca, err := pki.NewAuthority("test", time.Now(), 24*time.Hour)
	must(t, err)
	return ca
}

func trustOf(t *testing.T, ca *pki.Authority, pair pki.Pair) *tls.Config {
	tlsConfig, err := etcdaccess.Credentials{CA: ca.Cert, Cert: pair.Cert, Key: pair.Key}.TLSConfig()
	must(t, err)
	return tlsConfig
}

func newFixture(t *testing.T, cluster *etcdtest.Cluster) *fixture {
	f := &fixture{t: t, etcd: cluster, Options: Options{
		Listen: etcdtest.Address(t), MetricsListen: etcdtest.Address(t), AdminListen: etcdtest.Address(t),
		Endpoints: cluster.Endpoints(), StateDir: t.TempDir(), ConfigFile: filepath.Join(t.TempDir(), "rules.yaml"),
	}}
	ca := newCA(t)
	dir, pair := etcdtest.IssueDir(t, ca, etcdgatewayapi.ServerName)
	f.AdminTLSDir, f.admin = dir, trustOf(t, ca, pair)
	if cluster.CA != nil {
		f.TLSDir, _ = etcdtest.IssueDir(t, cluster.CA, "127.0.0.1")
		f.EtcdCredentialsDir = cluster.CredentialsDir
	}
	f.writeFile("{}")
	t.Cleanup(func() { f.stop() })
	f.start()
	f.Client = f.connect(clientv3.Config{TLS: cluster.TLSConfig()})
	return f
}

func (f *fixture) url() string {
	if f.TLSDir != "" {
		return "https://" + f.Listen
	}
	return "http://" + f.Listen
}

func (f *fixture) connect(config clientv3.Config) *clientv3.Client {
	config.Endpoints, config.Logger = []string{f.url()}, zap.NewNop()
	c, err := clientv3.New(config)
	must(f.t, err)
	f.t.Cleanup(func() { c.Close() })
	return c
}

func (f *fixture) start() {
	ctx, cancel := context.WithCancel(context.WithoutCancel(f.t.Context()))
	stopped := make(chan error, 1)
	go func() { stopped <- Run(ctx, f.Options) }()
	f.stop = sync.OnceFunc(func() {
		cancel()
		must(f.t, <-stopped)
	})
	f.awaitPage("/readyz", "ok")
}

func (f *fixture) writeFile(text string) { must(f.t, os.WriteFile(f.ConfigFile, []byte(text), 0o600)) }

func (f *fixture) ctx() context.Context {
	ctx, cancel := context.WithTimeout(f.t.Context(), etcdtest.Timeout)
	f.t.Cleanup(cancel)
	return ctx
}

func (f *fixture) awaitPage(path, want string) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(context.Context) error {
		response, err := http.Get("http://" + f.MetricsListen + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), want) {
			return fmt.Errorf("%s lacks %q: %.2000s", path, want, body)
		}
		return nil
	})
}

// push sends a configuration as the operator does.
func (f *fixture) push(format string, args ...any) etcdgatewayapi.Status {
	f.t.Helper()
	var c etcdgatewayapi.Config
	must(f.t, yaml.UnmarshalStrict(fmt.Appendf(nil, format, args...), &c))
	f.version++
	c.Version = f.version
	status, err := etcdgatewayapi.Push(f.ctx(), f.admin, f.AdminListen, c)
	if must(f.t, err); status.Version != c.Version {
		f.t.Fatalf("the configuration was not applied: %+v", status)
	}
	return status
}

// limitedBy repeats a request until it is rejected, and returns the rule; "" if it passes 20 times at once.
func limitedBy(t *testing.T, request func() error) string {
	t.Helper()
	errs := make(chan error, 20)
	for range cap(errs) {
		go func() { errs <- request() }()
	}
	rule := ""
	for range cap(errs) {
		if err := <-errs; err != nil {
			_, rest, found := strings.Cut(err.Error(), "code = ResourceExhausted desc = etcd gateway: too many requests: rule ")
			if !found {
				t.Fatal(err)
			}
			rule, _, _ = strings.Cut(rest, " ")
		}
	}
	return rule
}

func (f *fixture) op(op clientv3.Op) func() error {
	ctx := f.ctx()
	return func() error {
		_, err := f.Do(ctx, op)
		return err
	}
}

func (f *fixture) awaitEvent(watch clientv3.WatchChan, key string) {
	f.t.Helper()
	for response := range watch {
		must(f.t, response.Err())
		for _, event := range response.Events {
			if string(event.Kv.Key) != key {
				f.t.Fatalf("got an event for %s, want one for %s", event.Kv.Key, key)
			}
			return
		}
	}
	f.t.Fatalf("the watch ended before the event for %s", key)
}
