package shards_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/metapilot/metapilot/kvass/coordinator/shards"
)

// machine with a coordinator that starts shards. Each of them writes down the pid of its command whenever that starts, and has another process.
type machine struct {
	*testing.T
	*shards.Processes
}

func newMachine(t *testing.T, command ...string) *machine {
	m := &machine{t, &shards.Processes{Command: command, Folder: t.TempDir(), Scheme: "http", Port: 9095, Log: slog.New(slog.DiscardHandler)}}
	t.Cleanup(func() {
		if err := m.Scale(t.Context(), 0); err != nil {
			t.Error(err)
		}
	})
	return m
}

// started polls all shards as the coordinator does until one has started so many times, and returns its pid.
func (m *machine) started(shard string, times int) int {
	m.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if _, err := m.List(m.Context()); err != nil {
			m.Fatal(err)
		}
		text, _ := os.ReadFile(filepath.Join(m.Folder, shard, "pids"))
		if pids := strings.Fields(string(text)); len(pids) == times {
			pid, err := strconv.Atoi(pids[times-1])
			if err != nil {
				m.Fatal(err)
			}
			return pid
		} else if len(pids) > times || time.Now().After(end) {
			m.Fatalf("%s was started %d times, not %d", shard, len(pids), times)
		}
	}
}

// until waits for something.
func (m *machine) until(what string, is func() bool) {
	m.Helper()
	for end := time.Now().Add(time.Minute); !is(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			m.Fatalf("after a minute it is not so that %s", what)
		}
	}
}

func gone(pid int) bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }

func (m *machine) scale(n int) {
	m.Helper()
	if err := m.Scale(m.Context(), n); err != nil {
		m.Fatal(err)
	}
}

// TestProcessesAreShards that another coordinator finds, that are started again when they die, and that find their data when they come back.
func TestProcessesAreShards(t *testing.T) {
	m := newMachine(t, "sh", "-c", `sleep 1000 & echo $$ >> "$KVASS_FOLDER/pids"; exec sleep 1000`)
	m.scale(2)
	first, second := m.started("shard-0", 1), m.started("shard-1", 1)

	m.Processes = &shards.Processes{Command: m.Command, Folder: m.Folder, Scheme: "http", Port: 9095, Log: m.Log}
	want := []shards.Shard{{Name: "shard-0", Replicas: []string{"http://127.0.0.1:9095"}}, {Name: "shard-1", Replicas: []string{"http://127.0.0.2:9095"}}}
	if got, err := m.List(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("another coordinator finds %+v, %v", got, err)
	}

	syscall.Kill(second, syscall.SIGKILL) // and not what it has started
	second = m.started("shard-1", 2)

	m.scale(1)
	m.until("a shard that is not needed has ended", func() bool { return gone(second) })
	m.scale(2)
	m.started("shard-1", 3)
	if m.started("shard-0", 1) != first || syscall.Kill(first, 0) != nil {
		t.Error("the first shard did not stay")
	}
}

// A process has no readable environment during an execve, which must not make its shard look dead.
func TestShardIsFoundDuringExec(t *testing.T) {
	t.Setenv("AGAIN", `exec sh -c "$AGAIN"`)
	t.Setenv("PADDING", strings.Repeat("x", 20<<10)) // more than one buffer
	m := newMachine(t, "sh", "-c", `echo $$ >> "$KVASS_FOLDER/pids"; eval "$AGAIN"`)
	m.scale(1)
	pid := m.started("shard-0", 1)
	for range 100 {
		m.started("shard-0", 1)
	}
	m.scale(0)
	m.until("the shard has ended", func() bool { return gone(pid) })
}

// The coordinator repeats the desired number until its next poll. Some programs, like this one, abort on a second signal.
func TestShardsAreTerminatedOnce(t *testing.T) {
	m := newMachine(t, "sh", "-c", `
		cd "$KVASS_FOLDER"
		trap 'trap - TERM; touch asked; until [ -e work ]; do sleep 0.01; done; touch done; exit' TERM
		echo $$ >> pids
		while true; do sleep 0.01; done`)
	there := func(name string) bool {
		_, err := os.Stat(filepath.Join(m.Folder, "shard-0", name))
		return err == nil
	}
	m.scale(1)
	pid := m.started("shard-0", 1)
	m.scale(0)
	m.until("the shard was asked to end", func() bool { return there("asked") })
	m.scale(0)
	if err := os.WriteFile(filepath.Join(m.Folder, "shard-0", "work"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	m.until("the shard has ended", func() bool { return gone(pid) })
	if !there("done") {
		t.Error("the shard was asked again, and has left its work undone")
	}
}

// The error names the program that cannot run.
func TestProgramsThatCannotRun(t *testing.T) {
	err := newMachine(t, "/none/shard.sh").Scale(t.Context(), 1)
	if err == nil || !strings.Contains(err.Error(), "starting shard-0: fork/exec /none/shard.sh: no such file") {
		t.Error(err)
	}
}
