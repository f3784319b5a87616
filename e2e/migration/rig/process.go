// Package rig runs migrations between real etcd, etcd-agent and etcd-gateway processes on loopback. It takes the
// operator's steps itself, so that tests can inject a fault after each.
package rig

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// Must fails the test on an error.
var Must = require.NoError

// Checkout returns the root of the repository.
func Checkout(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	Must(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "etcd-agent")); err == nil {
			return dir
		}
	}
	t.Fatal("the working directory is not in a checkout")
	return ""
}

var (
	building sync.Mutex
	built    = map[string]bool{}
)

// Build builds a command of the repository into bin, once per run, and returns its path.
func Build(t testing.TB, command string) string {
	t.Helper()
	building.Lock()
	defer building.Unlock()
	path := filepath.Join(Checkout(t), "bin", command)
	if !built[command] {
		build := exec.CommandContext(t.Context(), "go", "build", "-o", path, "./cmd/"+command)
		build.Dir = Checkout(t)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("building %s: %v\n%s", command, err, out)
		}
		built[command] = true
	}
	return path
}

// Process is a program that can be killed and started again. It is killed when the test ends.
type Process struct {
	t               testing.TB
	binary, logPath string
	args            []string
	cmd             *exec.Cmd
	exited          chan struct{}
}

// Start starts a program.
func Start(t testing.TB, binary string, args ...string) *Process {
	t.Helper()
	p := &Process{t: t, binary: binary, args: args, logPath: filepath.Join(t.TempDir(), "log")}
	p.Start()
	t.Cleanup(func() {
		p.Kill()
		if log := p.Log(); t.Failed() {
			t.Logf("end of the log of %s %s:\n%s", filepath.Base(binary), args[0], log[max(0, len(log)-2500):])
		}
	})
	return p
}

// Start starts the program again.
func (p *Process) Start() {
	p.t.Helper()
	log, err := os.OpenFile(p.logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	Must(p.t, err)
	defer log.Close()
	cmd, exited := exec.Command(p.binary, p.args...), make(chan struct{})
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	Must(p.t, cmd.Start())
	p.cmd, p.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // Wait reports it.
		close(exited)
	}()
}

// Kill ends the program with SIGKILL.
func (p *Process) Kill() {
	p.cmd.Process.Kill()
	<-p.exited
}

// Signal sends a signal, such as SIGSTOP.
func (p *Process) Signal(signal syscall.Signal) { p.cmd.Process.Signal(signal) }

// Wait waits for the end of the program, and returns an error with its log if it has failed.
func (p *Process) Wait() error {
	<-p.exited
	if !p.cmd.ProcessState.Success() {
		return fmt.Errorf("%s: %s: %s", filepath.Base(p.binary), p.cmd.ProcessState, p.Log())
	}
	return nil
}

// Log returns the output of all runs.
func (p *Process) Log() string {
	log, _ := os.ReadFile(p.logPath)
	return string(log)
}

// PeakMiB returns the highest resident set size of the running program.
func (p *Process) PeakMiB() float64 {
	p.t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	_, rest, found := strings.Cut(string(status), "VmHWM:")
	if !found {
		p.t.Fatalf("%s has exited: %v", p.binary, err)
	}
	kib, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	Must(p.t, err)
	return kib / 1024
}
