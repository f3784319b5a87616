package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

const etcdStartTimeout = 2 * time.Minute

// etcdBench is an etcd member, with the gateway and etcd grpc-proxy before it.
type etcdBench struct {
	period         time.Duration
	dir, statusURL string
	trust          *tls.Config
	cleanups       []func()

	gatewayProcess, proxyProcess *exec.Cmd
	direct, gateway, proxy       *clientv3.Client
}

func (b *etcdBench) path(name string) string { return filepath.Join(b.dir, name) }

func (b *etcdBench) close() {
	for i := len(b.cleanups) - 1; i >= 0; i-- {
		b.cleanups[i]()
	}
}

func (b *etcdBench) start(ctx context.Context, assets, gatewayBinary string) (err error) {
	if b.dir, err = os.MkdirTemp("", "bench-etcd-gateway-"); err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, func() { _ = os.RemoveAll(b.dir) }) // It is only a temporary directory.
	ports, err := freeLoopbackPorts(5)
	if err = errors.Join(err, b.writeFiles()); err != nil {
		return err
	}
	member, peer, gateway, proxy := "127.0.0.1:"+ports[0], "127.0.0.1:"+ports[1], "127.0.0.1:"+ports[2], "127.0.0.1:"+ports[3]
	b.statusURL = "http://127.0.0.1:" + ports[4] + "/status"
	etcd, ca, cert, key := filepath.Join(assets, "etcd"), b.path("ca.crt"), b.path("tls.crt"), b.path("tls.key")
	serving := []string{"--trusted-ca-file=" + ca, "--cert-file=" + cert, "--key-file=" + key}
	if _, b.direct, err = b.run(ctx, member, etcd, append(serving, "--client-cert-auth", "--data-dir="+b.path("data"),
		"--listen-client-urls=https://"+member, "--advertise-client-urls=https://"+member, "--listen-peer-urls=http://"+peer,
		"--initial-advertise-peer-urls=http://"+peer, "--initial-cluster=default=http://"+peer)...); err != nil {
		return err
	}
	if b.gatewayProcess, b.gateway, err = b.run(ctx, gateway, gatewayBinary, "--listen="+gateway, "--endpoints=https://"+member,
		"--metrics-listen=127.0.0.1:"+ports[4], "--config="+b.path("rules.yaml"), "--tls-dir="+b.dir,
		"--etcd-credentials-dir="+b.dir); err != nil {
		return err
	}
	b.proxyProcess, b.proxy, err = b.run(ctx, proxy, etcd, append([]string{"grpc-proxy", "start", "--listen-addr=" + proxy,
		"--endpoints=https://" + member, "--cacert=" + ca, "--cert=" + cert, "--key=" + key, "--data-dir=" + b.path("proxy"),
		"--advertise-client-url=" + proxy}, serving...)...)
	if err != nil {
		return err
	}
	return b.writeEvents(ctx)
}

// writeFiles makes one certificate for all ends. It has no common name, which etcd grpc-proxy requires.
func (b *etcdBench) writeFiles() error {
	ca, err := pki.NewAuthority("bench", time.Now(), 24*time.Hour)
	if err != nil {
		return err
	}
	request := pki.Request{Organizations: []string{"bench"}, Hosts: []string{"127.0.0.1"}, Client: true, Validity: time.Hour}
	pair, err := ca.Issue(request, time.Now())
	if err != nil {
		return err
	}
	b.trust, err = etcdaccess.Credentials{CA: ca.Cert, Cert: pair.Cert, Key: pair.Key}.TLSConfig()
	for name, data := range map[string][]byte{
		"ca.crt": ca.Cert, "tls.crt": pair.Cert, "tls.key": pair.Key, "rules.yaml": []byte("presets: [Events]"),
	} {
		err = errors.Join(err, os.WriteFile(b.path(name), data, 0o600))
	}
	return err
}

// run starts a server, and returns its client once it serves.
func (b *etcdBench) run(ctx context.Context, address, binary string, args ...string) (*exec.Cmd, *clientv3.Client, error) {
	log, err := os.CreateTemp(b.dir, "log-")
	if err != nil {
		return nil, nil, err
	}
	defer log.Close()
	cmd := exec.Command(binary, args...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}
	b.cleanups = append(b.cleanups, func() {
		cmd.Process.Kill()
		_ = cmd.Wait() // It was killed.
	})
	c, err := b.connect("https://" + address)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, etcdStartTimeout)
	defer cancel()
	if _, err := c.Get(ctx, "health"); err != nil {
		output, _ := os.ReadFile(log.Name()) // The error is worth returning without it.
		return nil, nil, fmt.Errorf("%s does not serve: %w\n%s", binary, err, output[max(0, len(output)-2000):])
	}
	return cmd, c, nil
}

func (b *etcdBench) connect(url string) (*clientv3.Client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, TLS: b.trust, Logger: zap.NewNop()})
	if err == nil {
		b.cleanups = append(b.cleanups, func() { c.Close() })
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

// setRules replaces the gateway's rule file, and waits until its status has a text.
func (b *etcdBench) setRules(ctx context.Context, rules, applied string) error {
	if err := os.WriteFile(b.path("rules.yaml"), []byte(rules), 0o600); err != nil {
		return err
	}
	return wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, etcdStartTimeout, true, func(context.Context) (bool, error) {
		response, err := http.Get(b.statusURL)
		if err != nil {
			return false, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return strings.Contains(string(body), applied), err
	})
}

func etcdPeakMiB(cmd *exec.Cmd) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
	if err != nil {
		return 0, err
	}
	var kib float64
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	_, err = fmt.Sscan(rest, &kib)
	return kib / 1024, err
}
