// Package machine looks at the machine and judges whether a meta cluster can run on it, and installs what Debian packages lack.
//
// Facts gathers (the only reader), Check judges (pure) and says in one sentence each what is wrong and what to do. It never changes
// anything but through InstallPackages.
package machine

import (
	"fmt"
	"slices"
	"strings"
)

// Limits below which a meta cluster is not begun.
const (
	minDiskBytes   = 6 << 30
	minMemoryBytes = 4 << 30
)

// needed are the cgroup v1 controllers without which a kubelet does not start.
var needed = []string{"cpu", "cpuacct", "cpuset", "memory", "pids", "devices", "freezer"}

// neededV2 are their counterparts in cgroup v2, where devices and the freezer need no controller.
var neededV2 = []string{"cpu", "cpuset", "memory", "pids"}

// Facts is what Check judges.
type Facts struct {
	UserID         int
	Controllers    []string // cgroup v1 controllers that are mounted, or the available ones if CgroupV2Only
	CgroupReadOnly bool
	CgroupV2Only   bool
	CgroupTopBusy  bool // the top v2 cgroup is not the kernel's root and holds processes
	Overlay        bool // the kernel has overlayfs
	DiskPath       string
	DiskFree       int64
	Memory         int64  // bytes of the machine
	Containerd     string // version, empty if it is not installed
	SubnetTakenBy  string // link through which the node subnet is routed already
	Subnet         string
	MountsInState  []string // foreign mounts below the state folder
	State          string
	PackageManager bool // apt-get is there
	Missing        []string
}

// Existing tells how to go on without a meta cluster of our own; it ends every refusal.
const Existing = "To use a cluster that you have instead, set METAPILOT_KUBECONFIG=<its kubeconfig> (docs/development/testing.md)."

// Check returns one sentence for each reason why a meta cluster cannot start; none means go.
func Check(f Facts) []string {
	var problems []string
	no := func(wrong bool, format string, args ...any) {
		if wrong {
			problems = append(problems, fmt.Sprintf(format, args...))
		}
	}
	no(f.UserID != 0, "Root is required to create namespaces, mounts and cgroups, but this is user %d: run it with sudo.", f.UserID)
	if f.CgroupV2Only {
		missing := without(neededV2, f.Controllers)
		no(len(missing) > 0, "These cgroup v2 controllers are not in /sys/fs/cgroup/cgroup.controllers: %s; "+
			"enable them on the kernel command line, or run on the machine itself instead of in a container.", strings.Join(missing, ", "))
		no(f.CgroupTopBusy, "/sys/fs/cgroup is a container's cgroup and contains processes, "+
			"so cgroup v2 allows no controllers below it: "+
			"move them into a child cgroup, or run on the machine itself.")
	} else {
		missing := without(needed, f.Controllers)
		no(len(missing) > 0, "These cgroup v1 controllers are not mounted below /sys/fs/cgroup: %s; mount them, or run on the machine itself instead of in a container.",
			strings.Join(missing, ", "))
	}
	no(f.CgroupReadOnly, "The cgroups below /sys/fs/cgroup are mounted read-only: remount them read-write, or run on the machine itself instead of in a container.")
	no(!f.Overlay, "The kernel has no overlayfs (it is not in /proc/filesystems), which containers need: run modprobe overlay.")
	no(f.DiskFree < minDiskBytes, "%s has only %s free and %s are needed: free some space, "+
		"or set METAPILOT_STATE to another directory.",
		f.DiskPath, gib(f.DiskFree), gib(minDiskBytes))
	no(f.Memory < minMemoryBytes, "The machine has %s of memory and %s are needed.", gib(f.Memory), gib(minMemoryBytes))
	no(f.Containerd != "" && !knownContainerd(f.Containerd),
		"/usr/bin/containerd is version %s, but only 1.6, 1.7 and 2.x are supported: "+
			"install Debian's containerd package instead.", f.Containerd)
	no(f.SubnetTakenBy != "", "The node subnet %s overlaps a route through %s: take that link down.",
		f.Subnet, f.SubnetTakenBy)
	no(len(f.MountsInState) > 0, "The state directory %s contains foreign mounts: %s; "+
		"unmount them so that their contents are not deleted.",
		f.State, strings.Join(f.MountsInState, ", "))
	no(len(f.Missing) > 0 && !f.PackageManager,
		"These programs are missing and apt-get is not available: %s; install them manually.",
		strings.Join(f.Missing, ", "))
	return problems
}

func knownContainerd(version string) bool {
	return strings.HasPrefix(version, "1.6.") || strings.HasPrefix(version, "1.7.") || strings.HasPrefix(version, "2.")
}

// without returns the elements of all that are not in some, in order.
func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}

func gib(bytes int64) string { return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30)) }
