package cgroup

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Unlimited is the MemoryLimit of a cgroup that has no limit.
const Unlimited = math.MaxInt64

// v1Unlimited is a lower bound of what cgroup v1 reports for no limit; the exact value depends on the page size.
const v1Unlimited = 1 << 60

// PodDirs returns the directories of a pod's memory cgroup, on any node and in any QoS class. The cgroups of the pod's
// containers are its subdirectories, named by container ID.
func PodDirs(uid string) ([]string, error) {
	hierarchy := filepath.Join(Mount, "memory")
	if V2Only() {
		hierarchy = Mount
	}
	var dirs []string
	for _, qos := range []string{"", "burstable", "besteffort"} { // Guaranteed pods are directly below kubepods
		found, err := filepath.Glob(filepath.Join(hierarchy, Root, "*", "kubepods", qos, "pod"+uid))
		if err != nil {
			return nil, err
		}
		dirs = append(dirs, found...)
	}
	return dirs, nil
}

// MemoryLimit returns the memory limit in bytes of the cgroup v1 or v2 directory, or Unlimited.
func MemoryLimit(dir string) (int64, error) {
	raw, err := os.ReadFile(filepath.Join(dir, "memory.max"))
	if os.IsNotExist(err) {
		raw, err = os.ReadFile(filepath.Join(dir, "memory.limit_in_bytes"))
	}
	if err != nil {
		return 0, err
	}
	text := strings.TrimSpace(string(raw))
	if text == "max" {
		return Unlimited, nil
	}
	limit, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("reading the memory limit of %s: %w", dir, err)
	}
	if limit >= v1Unlimited {
		return Unlimited, nil
	}
	return limit, nil
}
