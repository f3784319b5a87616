// Package process builds, runs and measures the child processes of benchmarks and e2e tests.
package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// Build compiles commands of the checkout's cmd folder into dir.
func Build(ctx context.Context, dir string, commands ...string) error {
	checkout, err := component.Checkout()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-o", dir+"/")
	for _, name := range commands {
		cmd.Args = append(cmd.Args, "./cmd/"+name)
	}
	cmd.Dir, cmd.Env = checkout, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("building %v: %w\n%s", commands, err, out)
	}
	return nil
}

// BuildComponent builds a component, unless it is cached, and returns the path of its program. An empty version
// selects the default one.
func BuildComponent(ctx context.Context, name, version, logFile string) (string, error) {
	store, err := component.NewStore()
	if err != nil {
		return "", err
	}
	c, err := component.Find(name, version)
	if err != nil {
		return "", err
	}
	built, err := store.Build(ctx, c, logFile)
	return built.Path(name), err
}

// ModuleDir returns the source of a Go module, at the version that e2e/components/<folder> requires. It downloads the
// module, which may be missing even if the component is cached.
func ModuleDir(ctx context.Context, folder, path string) (string, error) {
	store, err := component.NewStore()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", path)
	cmd.Dir, cmd.Env = filepath.Join(store.Source, folder), append(os.Environ(), "GOFLAGS=", "GOWORK=off")
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("downloading %s: %w: %s", path, err, out)
	}
	var module struct{ Dir string }
	err = json.Unmarshal(out, &module)
	return module.Dir, err
}

// Process is a child process. It is killed when this process exits.
type Process struct {
	// Exited is closed when the process has exited.
	Exited chan struct{}

	cmd     *exec.Cmd
	logFile string
	err     error
}

// Start runs a command, and writes its output to logFile.
func Start(cmd *exec.Cmd, logFile string) (*Process, error) {
	log, err := os.Create(logFile)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{Exited: make(chan struct{}), cmd: cmd, logFile: logFile}
	go func() {
		p.err = cmd.Wait()
		close(p.Exited)
	}()
	return p, nil
}

// Wait returns the exit status. It can be called more than once.
func (p *Process) Wait() error {
	<-p.Exited
	return p.err
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Signal sends a signal, such as SIGSTOP.
func (p *Process) Signal(signal syscall.Signal) { p.cmd.Process.Signal(signal) }

// Kill sends SIGKILL, and waits for the exit.
func (p *Process) Kill() {
	p.cmd.Process.Kill()
	<-p.Exited
}

// Terminate sends SIGTERM, and SIGKILL after the grace period. It returns the exit status.
func (p *Process) Terminate(grace time.Duration) error {
	p.Signal(syscall.SIGTERM)
	defer time.AfterFunc(grace, p.Kill).Stop()
	return p.Wait()
}

// Log returns the output so far.
func (p *Process) Log() string {
	text, _ := os.ReadFile(p.logFile) // The caller's error is worth reporting without it.
	return string(text)
}

// LogTail returns the end of the log, for error messages.
func (p *Process) LogTail() string {
	text := p.Log()
	return text[max(0, len(text)-2000):]
}

// Usage is what a process has used until At, according to the kernel.
type Usage struct {
	At                          time.Time
	CPUSeconds, RSSMiB, PeakMiB float64
}

// Usage fails if the process has exited.
func (p *Process) Usage() (Usage, error) {
	u, err := UsageOf(p.cmd.Process.Pid)
	if err != nil {
		return u, fmt.Errorf("the process has exited: %w; its log ends with:\n%s", err, p.LogTail())
	}
	return u, nil
}

// PeakMiB returns the highest resident set size so far.
func (p *Process) PeakMiB() (float64, error) {
	u, err := p.Usage()
	return u.PeakMiB, err
}

// UsageOf reads the usage of any process.
func UsageOf(pid int) (Usage, error) {
	proc, err := procfs.NewProc(pid)
	if err != nil {
		return Usage{}, err
	}
	stat, statErr := proc.Stat()
	status, err := proc.NewStatus()
	const mib = 1 << 20
	return Usage{time.Now(), stat.CPUTime(), float64(status.VmRSS) / mib, float64(status.VmHWM) / mib}, errors.Join(statErr, err)
}
