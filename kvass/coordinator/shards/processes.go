package shards

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Processes runs shards on the coordinator's host. Command starts one Prometheus and sidecar, which outlive the
// coordinator.
type Processes struct {
	Command []string
	// Folder is an absolute path. It holds the shard count and a directory for each shard, which survives a scale-down.
	Folder string
	Scheme string // of the sidecars: http or https
	Port   int
	Log    *slog.Logger
}

var _ Provider = (*Processes)(nil)

// List returns the shards. It also restarts those that have exited, as after a reboot, before the first plan.
func (p *Processes) List(context.Context) ([]Shard, error) {
	file, n, err := p.lockCountFile()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	all := make([]Shard, n)
	for i := range all {
		all[i] = Shard{Name: nameOf(i), Replicas: []string{fmt.Sprintf("%s://%s:%d", p.Scheme, addressOf(i), p.Port)}}
	}
	return all, p.ensureRunning(n)
}

// Scale starts or stops shards. It sends SIGTERM only once, because a second signal aborts a graceful shutdown.
func (p *Processes) Scale(_ context.Context, n int) error {
	file, before, err := p.lockCountFile()
	if err != nil {
		return err
	}
	defer file.Close()
	running, err := p.processGroups()
	if err != nil {
		return err
	}
	for i := n; i < before; i++ { // Stop them first, so that a crash cannot leave unlisted shards running.
		for _, group := range running[i] {
			terminateGroup(group)
		}
	}
	if _, err := file.WriteAt(fmt.Appendf(nil, "%d\n", n), 0); err != nil {
		return err
	}
	return errors.Join(file.Sync(), p.ensureRunning(n))
}

// lockCountFile reads the shard count, and locks out other coordinators until the returned file is closed.
func (p *Processes) lockCountFile() (*os.File, int, error) {
	if err := os.MkdirAll(p.Folder, 0o700); err != nil {
		return nil, 0, err
	}
	file, err := os.OpenFile(filepath.Join(p.Folder, "shards"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, 0, err
	}
	n := 0
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	if err == nil {
		_, err = fmt.Fscan(file, &n)
	}
	if err != nil && !errors.Is(err, io.EOF) { // a new file is empty
		file.Close()
		return nil, 0, fmt.Errorf("%s: %w; the file must contain the number of shards and be on a local disk", file.Name(), err)
	}
	return file, n, nil
}

// ensureRunning starts the first n shards. It first terminates orphaned children, which hold a shard's data and ports.
func (p *Processes) ensureRunning(n int) error {
	running, err := p.processGroups()
	if err != nil {
		return err
	}
	for i := range n {
		for _, group := range running[i] {
			if errors.Is(syscall.Kill(group, 0), syscall.ESRCH) {
				terminateGroup(group)
			}
		}
		if len(running[i]) == 0 {
			err = errors.Join(err, p.start(i))
		}
	}
	return err
}

func terminateGroup(group int) {
	_ = syscall.Kill(-group, syscall.SIGTERM) // It may have exited already.
}

// start runs a shard in its own session, so that signals to the coordinator do not reach it.
func (p *Processes) start(i int) error {
	folder := filepath.Join(p.Folder, nameOf(i))
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	path := filepath.Join(folder, "output.log")
	_ = os.Rename(path, path+".old") // It does not exist on the first start.
	output, err := os.Create(path)
	if err != nil {
		return err
	}
	defer output.Close()
	cmd := exec.Command(p.Command[0], p.Command[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = output, output, &syscall.SysProcAttr{Setsid: true}
	cmd.Env = append(os.Environ(), "KVASS_NUMBER="+strconv.Itoa(i), "KVASS_NAME="+nameOf(i), "KVASS_ADDRESS="+addressOf(i), folderEnv+folder)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting %s: %w; --shards.command must be an executable", nameOf(i), err)
	}
	p.Log.Info("Started shard", "shard", nameOf(i), "output", path)
	go func() {
		_ = cmd.Wait() // ProcessState has the result.
		p.Log.Info("Shard process exited", "shard", nameOf(i), "status", cmd.ProcessState, "output", path)
	}()
	return nil
}

// A shard's processes are recognized by this environment variable, whose value ends with the shard's name.
const (
	folderEnv  = "KVASS_FOLDER="
	namePrefix = "shard-"
)

// processGroups returns the process groups of each shard. It scans /proc, because a saved PID may have been reused.
func (p *Processes) processGroups() (map[int][]int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, fmt.Errorf("listing shard processes (requires Linux): %w", err)
	}
	all := map[int][]int{}
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		group, err := syscall.Getpgid(pid)
		if i := p.shardOf(pid); err == nil && i >= 0 && !slices.Contains(all[i], group) {
			all[i] = append(all[i], group)
		}
	}
	return all, nil
}

// shardOf returns the number of the shard that a process belongs to, or -1.
func (p *Processes) shardOf(pid int) int {
	env, _ := environment(pid) // This fails for other users' processes.
	for setting := range strings.SplitSeq(env, "\x00") {
		if number, ours := strings.CutPrefix(setting, folderEnv+filepath.Join(p.Folder, namePrefix)); ours {
			if i, err := strconv.Atoi(number); err == nil {
				return i
			}
		}
	}
	return -1
}

func nameOf(i int) string { return namePrefix + strconv.Itoa(i) }

// addressOf gives each shard its own loopback address, so that all can use the same ports.
func addressOf(i int) string { return fmt.Sprintf("127.0.%d.%d", (i+1)/256, (i+1)%256) }
