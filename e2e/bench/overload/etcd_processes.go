package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

const etcdStartTimeout = 2 * time.Minute

// etcdBench runs an etcd member, with both the gateway and etcd grpc-proxy in front of it.
type etcdBench struct {
	process.Group
	period    time.Duration
	statusURL string
	trust     *tls.Config
	clients   []*clientv3.Client

	direct, gateway, proxy *clientv3.Client
}

func (b *etcdBench) close() {
	for _, c := range b.clients {
		c.Close()
	}
	b.Close()
}

func (b *etcdBench) start(ctx context.Context, assets, gatewayBinary string) (err error) {
	b.Group, err = process.NewGroup()
	if err != nil {
		return err
	}
	if err := b.writeFiles(); err != nil {
		return err
	}
	member, peer, proxy := process.FreeAddress(), process.FreeAddress(), process.FreeAddress()
	gateway, metrics := process.FreeAddress(), process.FreeAddress()
	b.statusURL = "http://" + metrics + "/status"
	etcd, ca, cert, key := filepath.Join(assets, "etcd"), b.Path("ca.crt"), b.Path("tls.crt"), b.Path("tls.key")
	serving := []string{"--trusted-ca-file=" + ca, "--cert-file=" + cert, "--key-file=" + key}
	b.direct, err = b.serve(ctx, "etcd", member, etcd, append(serving, "--client-cert-auth", "--data-dir="+b.Path("data"),
		"--listen-client-urls=https://"+member, "--advertise-client-urls=https://"+member, "--listen-peer-urls=http://"+peer,
		"--initial-advertise-peer-urls=http://"+peer, "--initial-cluster=default=http://"+peer)...)
	if err != nil {
		return err
	}
	b.gateway, err = b.serve(ctx, "gateway", gateway, gatewayBinary, "--listen="+gateway, "--endpoints=https://"+member,
		"--metrics-listen="+metrics, "--config="+b.Path("rules.yaml"), "--tls-dir="+b.Dir,
		"--etcd-credentials-dir="+b.Dir)
	if err != nil {
		return err
	}
	b.proxy, err = b.serve(ctx, "proxy", proxy, etcd, append([]string{"grpc-proxy", "start", "--listen-addr=" + proxy,
		"--endpoints=https://" + member, "--cacert=" + ca, "--cert=" + cert, "--key=" + key, "--data-dir=" + b.Path("proxy"),
		"--advertise-client-url=" + proxy}, serving...)...)
	if err != nil {
		return err
	}
	return b.writeEvents(ctx)
}

// writeFiles writes the gateway's rules, and one certificate for all servers and clients.
func (b *etcdBench) writeFiles() error {
	ca, pair, err := b.WriteTLS("127.0.0.1")
	if err != nil {
		return err
	}
	b.trust, err = etcdaccess.Credentials{CA: ca, Cert: pair.Cert, Key: pair.Key}.TLSConfig()
	return errors.Join(err, b.Write("rules.yaml", "presets: [Events]"))
}

// serve starts a server, and returns its client once it serves.
func (b *etcdBench) serve(ctx context.Context, name, address, binary string, args ...string) (*clientv3.Client, error) {
	if err := b.Run(name, binary, args...); err != nil {
		return nil, err
	}
	c, err := b.connect("https://" + address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, etcdStartTimeout)
	defer cancel()
	if _, err := c.Get(ctx, "health"); err != nil {
		return nil, fmt.Errorf("%s does not serve: %w\n%s", binary, err, b.Running[name].LogTail())
	}
	return c, nil
}

func (b *etcdBench) connect(url string) (*clientv3.Client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, TLS: b.trust, Logger: zap.NewNop()})
	if err == nil {
		b.clients = append(b.clients, c)
	}
	return c, err
}

func (b *etcdBench) writeEvents(ctx context.Context) error {
	const batch = 100
	for first := 0; first < etcdEvents; first += batch {
		var puts []clientv3.Op
		for i := range batch {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(etcdEventPrefix, "default/", first+i), strings.Repeat("e", etcdEventBytes)))
		}
		if _, err := b.direct.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// setRules replaces the gateway's rule file, and waits until its status contains the text applied.
func (b *etcdBench) setRules(ctx context.Context, rules, applied string) error {
	if err := b.Write("rules.yaml", rules); err != nil {
		return err
	}
	return wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, etcdStartTimeout, true, func(context.Context) (bool, error) {
		body, err := process.Get(ctx, http.DefaultClient, b.statusURL)
		return strings.Contains(string(body), applied), err
	})
}
