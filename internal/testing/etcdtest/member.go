package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// Member is one etcd process. It keeps its ports and data directory over restarts.
type Member struct {
	Name, DataDir                  string
	ClientURL, PeerURL, MetricsURL string

	cluster *Cluster
	logPath string
	process *os.Process
	exited  chan struct{}
}

// NewMember adds a member to Members without starting it or adding it to etcd's member list.
func (c *Cluster) NewMember(name string) *Member {
	c.t.Helper()
	dir, scheme := c.t.TempDir(), "http://"
	if c.options.TLS {
		scheme = "https://"
	}
	m := &Member{
		Name: name, DataDir: filepath.Join(dir, "data"), cluster: c, logPath: filepath.Join(dir, "log"),
		ClientURL: scheme + Address(c.t), PeerURL: "http://" + Address(c.t), MetricsURL: "http://" + Address(c.t),
	}
	c.Members = append(c.Members, m)
	c.t.Cleanup(func() {
		m.Kill()
		if log := m.Log(); c.t.Failed() {
			c.t.Logf("end of the log of %s:\n%s", name, log[max(0, len(log)-1500):])
		}
	})
	return m
}

// Start starts the process and does not wait for it. Flags override the defaults; a member that joins needs
// --initial-cluster-state=existing.
func (m *Member) Start(flags ...string) {
	t := m.cluster.t
	t.Helper()
	if m.Running() {
		t.Fatalf("%s is already running", m.Name)
	}
	log, err := os.OpenFile(m.logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer log.Close()
	cmd := exec.Command(cmp.Or(m.cluster.options.Binary, Etcd(t, Version(t))), append(m.flags(), flags...)...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	require.NoError(t, cmd.Start())
	exited := make(chan struct{})
	m.process, m.exited = cmd.Process, exited
	go func() {
		_ = cmd.Wait() // The log has the cause.
		close(exited)
	}()
}

func (m *Member) flags() []string {
	flags := []string{
		"--name=" + m.Name, "--data-dir=" + m.DataDir, "--log-level=warn",
		"--listen-client-urls=" + m.ClientURL, "--advertise-client-urls=" + m.ClientURL,
		"--listen-peer-urls=" + m.PeerURL, "--initial-advertise-peer-urls=" + m.PeerURL,
		"--listen-metrics-urls=" + m.MetricsURL, "--initial-cluster=" + m.cluster.InitialCluster(),
	}
	if len(m.cluster.Members) == 1 {
		flags = append(flags, "--heartbeat-interval=20", "--election-timeout=200")
	}
	if dir := m.cluster.serverDir; dir != "" {
		flags = append(flags, "--client-cert-auth", "--trusted-ca-file="+filepath.Join(dir, "ca.crt"),
			"--cert-file="+filepath.Join(dir, "tls.crt"), "--key-file="+filepath.Join(dir, "tls.key"))
	}
	return append(flags, m.cluster.options.Flags...)
}

// WaitReady waits until the member serves linearizable reads, which a learner does not.
func (m *Member) WaitReady() {
	t := m.cluster.t
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		if !m.Running() {
			t.Fatalf("%s is not running", m.Name)
		}
		if err := dial(ctx, m.ClientURL); err != nil {
			return err
		}
		client := m.cluster.Client(m.ClientURL)
		defer client.Close()
		_, err := client.Get(ctx, "health")
		return err
	})
}

// Running reports whether the process exists.
func (m *Member) Running() bool {
	select {
	case <-m.exited:
		return false
	default:
		return m.process != nil
	}
}

// Signal sends a signal to a running member. SIGSTOP and SIGCONT make it unresponsive for a time.
func (m *Member) Signal(signal syscall.Signal) {
	if m.Running() {
		m.process.Signal(signal)
	}
}

// Stop shuts the member down gracefully.
func (m *Member) Stop() { m.end(syscall.SIGTERM) }

// Kill ends the member with SIGKILL.
func (m *Member) Kill() { m.end(syscall.SIGKILL) }

func (m *Member) end(signal syscall.Signal) {
	if m.Running() {
		m.process.Signal(signal)
		<-m.exited
	}
}

// Wipe kills the member and deletes its data.
func (m *Member) Wipe() {
	m.Kill()
	require.NoError(m.cluster.t, os.RemoveAll(m.DataDir))
}

// Log returns the output of all runs.
func (m *Member) Log() string {
	log, _ := os.ReadFile(m.logPath)
	return string(log)
}

// Address reserves a loopback address until the test ends. The reserving socket is bound with SO_REUSEADDR and does
// not listen, so a Go server can listen there while Linux assigns the port to nothing else.
func Address(t testing.TB) string {
	t.Helper()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	t.Cleanup(func() { syscall.Close(socket) })
	var port int
	for range 100 { // Below the ephemeral range, from which envtest picks ports that it binds only later.
		port = 20000 + rand.IntN(10000)
		err = syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	// The option is set after the bind, which could otherwise share a port that another test has reserved.
	require.NoError(t, err, syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	return fmt.Sprint("127.0.0.1:", port)
}

// dial checks that the port is open, because a gRPC client that connects too early backs off for a second.
func dial(ctx context.Context, url string) error {
	_, address, _ := strings.Cut(url, "://")
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return connection.Close()
}
