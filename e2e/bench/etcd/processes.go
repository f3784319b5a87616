package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

const (
	waitTimeout = 10 * time.Minute
	quotaMiB    = 8192
)

// workspace has the binaries and credentials that all sizes share.
type workspace struct {
	process.Group
	etcd, agent        string
	backupDir, keyFile string
	ca                 []byte
	pair               pki.Pair
}

func newWorkspace(ctx context.Context, g process.Group) (*workspace, error) {
	w := &workspace{Group: g, agent: g.Path("etcd-agent"), keyFile: g.Path("age.key")}
	checkout, err := component.Checkout()
	if err != nil {
		return nil, err
	}
	w.etcd = filepath.Join(checkout, "bin", "assets", "etcd")
	if err := process.Build(ctx, g.Dir, "etcd-agent"); err != nil {
		return nil, err
	}
	return w, w.writeCredentials()
}

func (w *workspace) writeCredentials() error {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	w.ca, w.pair, err = w.WriteTLS(agentapi.ServerName)
	return errors.Join(err, os.WriteFile(w.keyFile, []byte(key.String()), 0o600))
}

// newServer returns the options of an agent's API, and its client.
func (w *workspace) newServer() (agentapi.Server, *agentapi.Client, error) {
	address := process.FreeAddress()
	client, err := agentapi.NewClient("https://"+address, w.ca, w.pair.Cert, w.pair.Key)
	return agentapi.Server{Listen: address, TLSDir: w.Dir}, client, err
}

func (w *workspace) start(binary string, args ...string) (*process.Process, error) {
	return process.Start(exec.Command(binary, args...), w.Path(fmt.Sprint("log-", time.Now().UnixNano())))
}

// awaitProcess polls until done, while the process runs.
func awaitProcess(ctx context.Context, p *process.Process, what string, done func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for !done(ctx) {
		select {
		case <-time.After(25 * time.Millisecond):
			continue
		case <-ctx.Done():
		case <-p.Exited:
		}
		return fmt.Errorf("gave up waiting for %s; the end of the log:\n%s", what, p.LogTail())
	}
	return nil
}

// member is a one-member cluster.
type member struct {
	*process.Process
	client *clientv3.Client
	url    string
}

func (w *workspace) startEtcd(ctx context.Context, dataDir string) (*member, error) {
	address := process.FreeAddress()
	m := &member{url: "http://" + address}
	var err error
	m.Process, err = w.start(w.etcd, "--data-dir="+dataDir, fmt.Sprint("--quota-backend-bytes=", quotaMiB<<20), "--log-level=warn",
		"--listen-client-urls="+m.url, "--advertise-client-urls="+m.url, "--listen-peer-urls=http://127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	m.client, err = clientv3.New(clientv3.Config{Endpoints: []string{m.url}, Logger: zap.NewNop()})
	if err != nil {
		m.Kill()
		return nil, err
	}
	err = awaitProcess(ctx, m.Process, "etcd", func(ctx context.Context) bool {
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
	m.Kill()
}
