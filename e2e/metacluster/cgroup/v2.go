package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Mount is where the cgroup v2 hierarchy, or the directory of the v1 hierarchies, is mounted.
const Mount = "/sys/fs/cgroup"

// delegated are the v2 controllers that the kubelet and runc use. The kubelet does not start if its cgroup root lacks
// one of its controllers that the kernel has.
var delegated = []string{"cpu", "cpuset", "hugetlb", "io", "memory", "pids"}

// V2Only reports whether the machine mounts only the cgroup v2 hierarchy.
func V2Only() bool {
	_, err := os.Stat(filepath.Join(Mount, "cgroup.controllers"))
	return err == nil
}

// V2Controllers lists the controllers that are available at the top of a v2-only machine's hierarchy.
func V2Controllers() ([]string, error) {
	raw, err := os.ReadFile(filepath.Join(Mount, "cgroup.controllers"))
	if err != nil {
		return nil, fmt.Errorf("listing cgroup v2 controllers: %w", err)
	}
	return strings.Fields(string(raw)), nil
}

// V2TopHasProcesses reports whether the top of the hierarchy is an ordinary cgroup with processes, as in most
// containers. Only the kernel's real root cgroup may both hold processes and enable controllers for its children.
func V2TopHasProcesses() (bool, error) {
	if _, err := os.Stat(filepath.Join(Mount, "cgroup.type")); errors.Is(err, fs.ErrNotExist) {
		return false, nil // the real root has no type
	}
	raw, err := os.ReadFile(filepath.Join(Mount, "cgroup.procs"))
	return len(raw) > 0, err
}

// makeV2 creates a leaf cgroup and enables the controllers in all its ancestors, top down. Having them enabled in Root
// also keeps systemd from disabling them above it: the kernel refuses that while a child uses them.
func makeV2(path string) error {
	available, err := V2Controllers()
	if err != nil {
		return err
	}
	unused := func(controller string) bool { return !slices.Contains(delegated, controller) }
	enable := "+" + strings.Join(slices.DeleteFunc(available, unused), " +")
	dir := Mount
	for name := range strings.SplitSeq(strings.TrimPrefix(filepath.Join(Root, path), "/"), "/") {
		if err := os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte(enable), 0o644); err != nil {
			return fmt.Errorf("enabling cgroup controllers %s: %w", enable, err)
		}
		dir = filepath.Join(dir, name)
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("creating cgroup: %w", err)
		}
	}
	return nil
}

// killV2 sends SIGKILL to a whole subtree at once, including processes that are being forked. It does nothing where
// cgroup.kill does not exist: on cgroup v1, before Linux 5.14, and after the cgroup is gone.
func killV2(path string) error {
	f, err := os.OpenFile(filepath.Join(Mount, Root, path, "cgroup.kill"), os.O_WRONLY, 0)
	if err == nil {
		defer f.Close()
		_, err = f.WriteString("1")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("killing cgroup %s: %w", path, err)
	}
	return nil
}
