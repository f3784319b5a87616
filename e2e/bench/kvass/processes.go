package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"k8s.io/apimachinery/pkg/util/wait"
)

// processes run in one directory, which also has their logs.
type processes struct {
	dir     string
	running map[string]*exec.Cmd
}

func newProcesses() (*processes, error) {
	dir, err := os.MkdirTemp("", "bench-kvass-")
	return &processes{dir: dir, running: map[string]*exec.Cmd{}}, err
}

func (p *processes) write(name, text string) error {
	return os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600)
}

func (p *processes) start(name, path string, args ...string) error {
	log, err := os.Create(filepath.Join(p.dir, name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(path, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	p.running[name] = cmd
	return nil
}

// stop ends the processes. After an error, it keeps their logs.
func (p *processes) stop(err *error) {
	for _, cmd := range p.running {
		cmd.Process.Kill()
		_ = cmd.Wait() // It was killed.
	}
	if *err != nil {
		*err = fmt.Errorf("%w; the logs are in %s", *err, p.dir)
		return
	}
	*err = os.RemoveAll(p.dir)
}

// usage is the CPU time of a process so far, and its peak resident memory.
type usage struct{ seconds, mib float64 }

func (p *processes) usage() (map[string]usage, error) {
	all := map[string]usage{}
	for name, cmd := range p.running {
		proc, err := procfs.NewProc(cmd.Process.Pid)
		if err != nil {
			return nil, err
		}
		stat, statErr := proc.Stat()
		status, err := proc.NewStatus()
		if err := errors.Join(statErr, err); err != nil {
			return nil, err
		}
		all[name] = usage{stat.CPUTime(), float64(status.VmHWM >> 20)}
	}
	return all, nil
}

// freeAddress returns an unused port on the loopback interface.
func freeAddress() string {
	s := httptest.NewUnstartedServer(nil)
	defer s.Close()
	return s.Listener.Addr().String()
}

// awaitBody polls a URL until its body contains the text.
func awaitBody(client *http.Client, url, text string) (body []byte, err error) {
	err = wait.PollUntilContextTimeout(context.Background(), time.Second, 5*time.Minute, true, func(context.Context) (bool, error) {
		response, err := client.Get(url)
		if err != nil {
			return false, nil
		}
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
		return err == nil && bytes.Contains(body, []byte(text)), nil
	})
	if err != nil {
		return nil, fmt.Errorf("waiting for %q at %s: %w", text, url, err)
	}
	return body, nil
}
