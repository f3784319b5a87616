package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

const waitTimeout = 10 * time.Minute

// workspace has the binaries and credentials that all sizes share.
type workspace struct {
	dir, etcd, agent string
	backupDir        string
	tlsDir, keyFile  string
	ca               []byte
	pair             pki.Pair
}

func newWorkspace(ctx context.Context, dir string) (*workspace, error) {
	w := &workspace{dir: dir, agent: filepath.Join(dir, "etcd-agent"), tlsDir: dir, keyFile: filepath.Join(dir, "age.key")}
	checkout, err := filepath.Abs("..")
	if err != nil {
		return nil, err
	}
	w.etcd = filepath.Join(checkout, "bin", "assets", "etcd")
	build := exec.CommandContext(ctx, "go", "build", "-o", w.agent, "./cmd/etcd-agent")
	build.Dir = checkout
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("building etcd-agent (run the benchmark in e2e): %w\n%s", err, out)
	}
	return w, w.writeCredentials()
}

func (w *workspace) writeCredentials() error {
	ca, err := pki.NewAuthority("bench", time.Now(), 24*time.Hour)
	if err != nil {
		return err
	}
	request := pki.Request{CommonName: "bench", Hosts: []string{agentapi.ServerName}, Client: true, Validity: 12 * time.Hour}
	if w.pair, err = ca.Issue(request, time.Now()); err != nil {
		return err
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	w.ca = ca.Cert
	return errors.Join(
		os.WriteFile(filepath.Join(w.tlsDir, agentapi.CAFile), ca.Cert, 0o600),
		os.WriteFile(filepath.Join(w.tlsDir, agentapi.CertFile), w.pair.Cert, 0o600),
		os.WriteFile(filepath.Join(w.tlsDir, agentapi.KeyFile), w.pair.Key, 0o600),
		os.WriteFile(w.keyFile, []byte(key.String()), 0o600),
	)
}

// newServer returns the options of an agent's API, and its client.
func (w *workspace) newServer() (agentapi.Server, *agentapi.Client, error) {
	address, err := freeAddress()
	if err != nil {
		return agentapi.Server{}, nil, err
	}
	client, err := agentapi.NewClient("https://"+address, w.ca, w.pair.Cert, w.pair.Key)
	return agentapi.Server{Listen: address, TLSDir: w.tlsDir}, client, err
}

func freeAddress() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer listener.Close()
	return listener.Addr().String(), nil
}

type process struct {
	cmd     *exec.Cmd
	logPath string
	exited  chan struct{}
}

func (w *workspace) start(binary string, args ...string) (*process, error) {
	log, err := os.CreateTemp(w.dir, "log-")
	if err != nil {
		return nil, err
	}
	defer log.Close()
	p := &process{exec.Command(binary, args...), log.Name(), make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = p.cmd.Wait() // The log has the cause.
		close(p.exited)
	}()
	return p, nil
}

func (p *process) kill() {
	p.cmd.Process.Kill()
	<-p.exited
}

// await polls until done, while the process runs.
func (p *process) await(ctx context.Context, what string, done func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for !done(ctx) {
		select {
		case <-time.After(25 * time.Millisecond):
			continue
		case <-ctx.Done():
		case <-p.exited:
		}
		log, _ := os.ReadFile(p.logPath)
		return fmt.Errorf("gave up waiting for %s; the end of the log:\n%s", what, log[max(0, len(log)-2000):])
	}
	return nil
}

// peakMiB returns the highest resident set size so far.
func (p *process) peakMiB() (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	_, rest, found := strings.Cut(string(status), "VmHWM:")
	if !found {
		return 0, errors.Join(errors.New("the agent has exited"), err)
	}
	kib, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	return kib / 1024, err
}

// member is a one-member cluster.
type member struct {
	*process
	client *clientv3.Client
	url    string
}

func (w *workspace) startEtcd(ctx context.Context, dataDir string) (*member, error) {
	address, err := freeAddress()
	if err != nil {
		return nil, err
	}
	m := &member{url: "http://" + address}
	m.process, err = w.start(w.etcd, "--data-dir="+dataDir, "--quota-backend-bytes=8589934592", "--log-level=warn",
		"--listen-client-urls="+m.url, "--advertise-client-urls="+m.url, "--listen-peer-urls=http://127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	if m.client, err = clientv3.New(clientv3.Config{Endpoints: []string{m.url}, Logger: zap.NewNop()}); err != nil {
		m.kill()
		return nil, err
	}
	err = m.await(ctx, "etcd", func(ctx context.Context) bool {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		_, err := m.client.Get(ctx, "health")
		return err == nil
	})
	if err != nil {
		m.stop()
	}
	return m, err
}

func (m *member) stop() {
	m.client.Close()
	m.kill()
}
