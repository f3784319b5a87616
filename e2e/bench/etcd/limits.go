package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
)

const (
	// The default memory limits of the agents' pods.
	backupLimit  = 256 << 20
	restoreLimit = 1 << 30

	agentCgroups = "bench-etcd"
)

// startAgent runs the etcd agent under a memory limit. The limit includes the page cache, so the agent's files reach
// the disk as they do in a pod.
func (w *workspace) startAgent(limit int, args []string) (*process.Process, error) {
	name := filepath.Join(agentCgroups, args[0])
	if err := cgroup.Make(name); err != nil {
		return nil, err
	}
	dir, limitFile := filepath.Join(cgroup.Mount, "memory", cgroup.Root, name), "memory.limit_in_bytes"
	if cgroup.V2Only() {
		dir, limitFile = filepath.Join(cgroup.Mount, cgroup.Root, name), "memory.max"
	}
	p, err := w.start(w.agent, args...)
	if err != nil {
		return nil, err
	}
	write := func(file string, value int) error {
		return os.WriteFile(filepath.Join(dir, file), []byte(strconv.Itoa(value)), 0o644)
	}
	if err := errors.Join(write(limitFile, limit), write("cgroup.procs", p.PID())); err != nil {
		p.Kill()
		return nil, fmt.Errorf("limiting the agent's memory: %w", err)
	}
	return p, nil
}

// runAgent runs a command of a restore or a drill to its end.
func (w *workspace) runAgent(ctx context.Context, args []string) error {
	p, err := w.startAgent(restoreLimit, args)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, p.Kill)()
	if err := p.Wait(); err != nil {
		return fmt.Errorf("%s: %w\n%s", args[0], err, p.LogTail())
	}
	return nil
}
