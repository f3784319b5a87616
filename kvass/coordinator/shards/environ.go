package shards

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// execTimeout bounds the wait for one process to finish an execve.
const execTimeout = 5 * time.Second

// environment returns the NUL-separated environment of a process. During an execve the kernel reports an empty one, and
// a shard that is missed for that reason would be started twice or never stopped, so this waits for the execve to end.
func environment(pid int) (string, error) {
	for deadline := time.Now().Add(execTimeout); ; <-time.After(time.Millisecond) {
		text, err := readEnviron(pid)
		if err != nil || text != "" || hasNoEnvironment(pid) || time.Now().After(deadline) {
			return text, err
		}
	}
}

// readEnviron uses a single read call, because an execve between two calls would truncate the result.
func readEnviron(pid int) (string, error) {
	file, err := os.Open(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return "", err
	}
	defer file.Close()
	for size := 16 << 10; ; size *= 4 {
		buffer := make([]byte, size)
		n, err := file.Read(buffer)
		if errors.Is(err, io.EOF) {
			return "", nil
		}
		if err != nil || n < size {
			return string(buffer[:n]), err
		}
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return "", err
		}
	}
}

// hasNoEnvironment reports whether an empty environment is final: the process is gone, has no address space (a zombie
// or a kernel thread), or was started without variables.
func hasNoEnvironment(pid int) bool {
	// Field numbers of proc_pid_stat(5). The ELF loader sets startcode after it has laid out the environment.
	const state, vsize, startCode, envStart, envEnd = 3, 23, 26, 50, 51
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	stat := string(raw)
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:]) // the command name may contain spaces
	if err != nil || len(fields) <= envEnd-state {
		return true
	}
	return fields[vsize-state] == "0" || fields[startCode-state] != "0" && fields[envStart-state] == fields[envEnd-state]
}
