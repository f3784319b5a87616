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

// Processes are shards on the coordinator's own machine: a command runs the Prometheus and the sidecar of one, and goes on when the coordinator ends.
type Processes struct {
	Command []string
	// Folder, an absolute path, has the number of shards, and a folder for each. That stays when the shard goes, and is there when it comes back.
	Folder string
	Scheme string // of the sidecars: http or https
	Port   int
	Log    *slog.Logger
}

var _ Provider = (*Processes)(nil)

// List the shards, and start those again that have ended: when the machine has started, they are needed before there is a plan.
func (p *Processes) List(context.Context) ([]Shard, error) {
	file, n, err := p.open()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	all := make([]Shard, n)
	for i := range all {
		all[i] = Shard{Name: nameOf(i), Replicas: []string{fmt.Sprintf("%s://%s:%d", p.Scheme, addressOf(i), p.Port)}}
	}
	return all, p.keep(n)
}

// Scale to that many. What runs for the others is asked to end, once: some programs leave their work undone when they are asked again.
func (p *Processes) Scale(_ context.Context, n int) error {
	file, before, err := p.open()
	if err != nil {
		return err
	}
	defer file.Close()
	running, err := p.running()
	if err != nil {
		return err
	}
	for i := n; i < before; i++ { // before that is written down: what a crash in between left running would never be asked
		for _, group := range running[i] {
			end(group)
		}
	}
	if _, err := file.WriteAt(fmt.Appendf(nil, "%d\n", n), 0); err != nil {
		return err
	}
	return errors.Join(file.Sync(), p.keep(n))
}

// open the file that says how many shards there are. Until it is closed, other coordinators on the machine wait, so that none is started twice.
func (p *Processes) open() (*os.File, int, error) {
	if err := os.MkdirAll(p.Folder, 0o700); err != nil {
		return nil, 0, err
	}
	file, err := os.OpenFile(filepath.Join(p.Folder, "shards"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, 0, err
	}
	n := 0
	if err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err == nil {
		_, err = fmt.Fscan(file, &n)
	}
	if err != nil && !errors.Is(err, io.EOF) { // a new file is empty
		file.Close()
		return nil, 0, fmt.Errorf("%s: %w; the file must contain the number of shards and be on a local disk", file.Name(), err)
	}
	return file, n, nil
}

// keep the first shards running. If the command of one has ended and what it started has not, that has to go before: it has the shard's data and ports.
func (p *Processes) keep(n int) error {
	running, problem := p.running()
	if problem != nil {
		return problem
	}
	for i := range n {
		for _, group := range running[i] {
			if errors.Is(syscall.Kill(group, 0), syscall.ESRCH) {
				end(group)
			}
		}
		if len(running[i]) == 0 {
			problem = errors.Join(problem, p.start(i))
		}
	}
	return problem
}

func end(group int) {
	_ = syscall.Kill(-group, syscall.SIGTERM) // it may have ended by itself
}

// start a shard in a session of its own: what ends the coordinator does not reach it there.
func (p *Processes) start(i int) error {
	folder := filepath.Join(p.Folder, nameOf(i))
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	path := filepath.Join(folder, "output.log")
	_ = os.Rename(path, path+".old") // there is none at first
	output, err := os.Create(path)
	if err != nil {
		return err
	}
	defer output.Close()
	cmd := exec.Command(p.Command[0], p.Command[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = output, output, &syscall.SysProcAttr{Setsid: true}
	cmd.Env = append(os.Environ(), "KVASS_NUMBER="+strconv.Itoa(i), "KVASS_NAME="+nameOf(i), "KVASS_ADDRESS="+addressOf(i), mark+folder)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting %s: %w; --shards.command must be an executable", nameOf(i), err)
	}
	p.Log.Info("Started shard", "shard", nameOf(i), "output", path)
	go func() {
		_ = cmd.Wait() // what it returns is in the state, too
		p.Log.Info("Shard process exited", "shard", nameOf(i), "status", cmd.ProcessState, "output", path)
	}()
	return nil
}

// mark of a shard's processes in their environment, and how its folder is named.
const (
	mark  = "KVASS_FOLDER="
	named = "shard-"
)

// running are the groups of processes that run for shards, by the shard's number. They are looked for among all, as a pid that was written down may be another program's by now.
func (p *Processes) running() (map[int][]int, error) {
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

// shardOf a process; -1 if it runs for none.
func (p *Processes) shardOf(pid int) int {
	told, _ := environment(pid) // other users' programs do not tell
	for setting := range strings.SplitSeq(told, "\x00") {
		if number, ours := strings.CutPrefix(setting, mark+filepath.Join(p.Folder, named)); ours {
			if i, err := strconv.Atoi(number); err == nil {
				return i
			}
		}
	}
	return -1
}

func nameOf(i int) string { return named + strconv.Itoa(i) }

// addressOf a shard on the machine itself. Each has its own, so that all can use the same ports, and the first has the usual one.
func addressOf(i int) string { return fmt.Sprintf("127.0.%d.%d", (i+1)/256, (i+1)%256) }
