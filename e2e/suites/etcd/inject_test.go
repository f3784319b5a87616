package etcd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/part"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// inNode runs a shell script with arguments in the namespaces of a node.
func inNode(s *scenario.Scenario, node, script string, args ...string) {
	s.Helper()
	argv := append([]string{"/bin/sh", "-ec", script, "sh"}, args...)
	cmd, err := s.Cluster.InNode(context.WithoutCancel(s.Context()), node, argv...)
	if err != nil {
		s.Fatal(err)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		s.Fatalf("in %s: %s: %v\n%s", node, script, err, out)
	}
}

// pid finds the process of a member by its peer URL, which includes the scenario's own namespace.
func (e etcd) pid(ordinal int) int {
	e.Helper()
	flag := fmt.Appendf(nil, "--initial-advertise-peer-urls=https://%s.%s.%s.svc", e.podName(ordinal), e.statefulSet, e.home)
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if cmdline, err := os.ReadFile(file); err == nil && bytes.Contains(cmdline, flag) {
			pid, _ := strconv.Atoi(strings.Split(file, "/")[2])
			return pid
		}
	}
	e.Fatalf("%s has no process", e.podName(ordinal))
	return 0
}

func (e etcd) signal(pid int, signal syscall.Signal) {
	e.Helper()
	if err := syscall.Kill(pid, signal); err != nil {
		e.Fatal(err)
	}
}

// volume returns the node and the name of a member's PersistentVolume.
func (e etcd) volume(ordinal int) (node, name string) {
	e.Helper()
	claim, err := e.Client.CoreV1().PersistentVolumeClaims(e.home).Get(e.Context(), "data-"+e.podName(ordinal), metav1.GetOptions{})
	if err != nil {
		e.Fatal(err)
	}
	return e.pod(ordinal).Spec.NodeName, claim.Spec.VolumeName
}

// killMembers ends the processes as a power failure would, and has their pods created anew.
func (e etcd) killMembers(ordinals ...int) {
	e.Helper()
	var pods []string
	for _, ordinal := range ordinals {
		e.signal(e.pid(ordinal), syscall.SIGKILL)
		pods = append(pods, e.podName(ordinal))
	}
	e.deletePods(pods...)
}

func (e etcd) deletePods(pods ...string) {
	e.Helper()
	e.Kubectl(append([]string{"--namespace", e.home, "delete", "pods", "--grace-period=1", "--ignore-not-found"}, pods...)...)
}

// deleteVolumes deletes the claims and the pods of members. It stops their processes first, because the operator would
// otherwise begin to replace a healthy member as soon as its claim is deleted.
func (e etcd) deleteVolumes(ordinals ...int) {
	e.Helper()
	var pids []int
	var pods []string
	claims := []string{"--namespace", e.home, "delete", "pvc", "--wait=false"}
	for _, ordinal := range ordinals {
		pids, pods, claims = append(pids, e.pid(ordinal)), append(pods, e.podName(ordinal)), append(claims, "data-"+e.podName(ordinal))
	}
	for _, pid := range pids {
		e.signal(pid, syscall.SIGSTOP)
	}
	e.Kubectl(claims...)
	for _, pid := range pids {
		e.signal(pid, syscall.SIGKILL)
	}
	e.deletePods(pods...)
}

// damageVolume changes a member's files while it is stopped. The container then restarts in the same pod.
func (e etcd) damageVolume(ordinal int, damage func(dataDir string) error) {
	e.Helper()
	node, volume := e.volume(ordinal)
	pid := e.pid(ordinal)
	e.signal(pid, syscall.SIGSTOP)
	defer e.signal(pid, syscall.SIGKILL)
	if err := damage(filepath.Join(e.Cluster.VolumeFolder(node), volume, "data")); err != nil {
		e.Fatal(err)
	}
}

// overwriteWAL damages the start of every WAL segment.
func overwriteWAL(dataDir string) error {
	segments, _ := filepath.Glob(filepath.Join(dataDir, "member", "wal", "*.wal"))
	if len(segments) == 0 {
		return fmt.Errorf("no WAL in %s", dataDir)
	}
	for _, segment := range segments {
		f, err := os.OpenFile(segment, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = f.WriteAt(bytes.Repeat([]byte{0xa5}, 64), 40)
		_ = f.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// partition drops all packets between a member and its peers. Clients still reach it.
func (e etcd) partition(ordinal int) (heal func()) {
	e.Helper()
	node := e.pod(ordinal).Spec.NodeName
	netns, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", e.pid(ordinal)))
	if err != nil {
		e.Fatal(err)
	}
	// The node has its own process IDs, so the pod is found again by its network namespace.
	const script = `for p in /proc/[0-9]*; do
		[ "$(readlink $p/ns/net)" = "$1" ] || continue
		for port in --dport --sport; do nsenter --net=$p/ns/net iptables -w $2 INPUT -p tcp $port 2380 -j DROP; done
		exit 0
	done
	[ $2 = -D ]`
	inNode(e.Scenario, node, script, netns, "-A")
	return func() { inNode(e.Scenario, node, script, netns, "-D") }
}

// fillDisk moves a member's data to a file system without free space, and restarts the member on it.
func (e etcd) fillDisk(ordinal int) (grow func()) {
	e.Helper()
	node, volume := e.volume(ordinal)
	path := filepath.Join(part.VolumeRoot, volume)
	pid := e.pid(ordinal)
	e.signal(pid, syscall.SIGSTOP)
	// The provisioner removes the folder from another mount namespace, which also frees the tmpfs.
	inNode(e.Scenario, node, `mkdir "$1.full"; mount -t tmpfs -o size=512m,mode=0777 full "$1.full"
		cp -a "$1/." "$1.full"; cat /dev/zero >"$1.full/filler" 2>/dev/null || true
		mount --bind "$1.full" "$1"; umount "$1.full"; rmdir "$1.full"`, path)
	e.signal(pid, syscall.SIGKILL)
	e.deletePods(e.podName(ordinal))
	return func() { inNode(e.Scenario, node, `rm -f "$1/filler"`, path) }
}
