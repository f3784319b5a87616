package etcd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// corruptFollower changes a value of a follower and restarts it. etcd's initial check then finds the difference.
func (r faultRun) corruptFollower() {
	value, _ := r.settledWrite()
	follower := (r.leader() + 1 + r.random.IntN(2)) % 3
	r.replacingOnly(follower, func() { r.changeValue(follower, value, syscall.SIGKILL) })
}

// corruptLeader changes a value of the leader, which goes on leading. etcd finds the difference when it compares the
// hashes of the next compaction, within a minute of it.
func (r faultRun) corruptLeader() {
	value, revision := r.settledWrite()
	r.awaitBackedUp(revision + 1) // Compacting changes that the agent lacks would be another fault.
	leader := r.leader()
	r.replacingOnly(leader, func() {
		r.changeValue(leader, value, syscall.SIGCONT)
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		if _, err := r.members[leader].Compact(ctx, revision); err != nil {
			r.Fatal(err)
		}
	})
}

// settledWrite returns an acknowledged write that all members have in their database files, on a page that later
// writes no longer copy. If a changed copy of it survives, the checks for lost writes fail.
func (r faultRun) settledWrite() (value []byte, revision int64) {
	r.Helper()
	acked := r.writer.Acked()
	write := acked[len(acked)-1]
	r.awaitWrites(r.writer, 100)
	r.mustHaveEveryWrite(r.writer, r.members)
	r.Eventually("the value of "+write.Key+" is read", limit, func(ctx context.Context) (bool, string) {
		response, err := r.members[0].Get(ctx, write.Key)
		if err != nil || len(response.Kvs) == 0 {
			return false, fmt.Sprint(response, err)
		}
		value = response.Kvs[0].Value
		return true, ""
	})
	return value, write.Revision
}

// leader returns the ordinal of the member that leads.
func (r faultRun) leader() (ordinal int) {
	r.Helper()
	r.Eventually("a member leads", limit, func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		for i, member := range r.members {
			if status, err := member.Status(ctx, member.Endpoints()[0]); err == nil && status.Leader == status.Header.MemberId {
				ordinal = i
				return true, ""
			}
		}
		return false, "none does"
	})
	return ordinal
}

// replacingOnly is like replacing, and also requires that the other members stay.
func (e etcd) replacingOnly(member int, lose func()) {
	e.Helper()
	e.Logf("%s must be replaced", e.podName(member))
	ids := func(status v1alpha1.EtcdClusterStatus) map[string]string {
		byName := map[string]string{}
		for _, m := range status.Members {
			byName[m.Name] = m.ID
		}
		return byName
	}
	before := ids(e.awaitHealthy(3))
	e.replacing(member, lose)
	for name, id := range ids(e.awaitHealthy(3)) {
		if name != e.podName(member) && id != before[name] {
			e.Fatalf("%s was replaced, although its data was intact", name)
		}
	}
}

// changeValue stops a member, changes every copy of a value in its database file, and then sends it a signal.
func (e etcd) changeValue(ordinal int, value []byte, then syscall.Signal) {
	e.Helper()
	pid := e.pid(ordinal)
	path, err := databaseOf(pid)
	if err != nil {
		e.Fatal(err)
	}
	e.signal(pid, syscall.SIGSTOP)
	defer e.signal(pid, then)
	if err := flipBit(path, value); err != nil {
		e.Fatalf("%s: %v", e.podName(ordinal), err)
	}
}

// databaseOf returns a path to the bbolt file that a member has open. After fillDisk, that is not the one in the
// volume's folder on this machine.
func databaseOf(pid int) (string, error) {
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, path := range descriptors {
		if target, _ := os.Readlink(path); strings.HasSuffix(target, "/member/snap/db") {
			return path, nil
		}
	}
	return "", fmt.Errorf("process %d has no database open", pid)
}

// flipBit changes one bit in each occurrence of a value. The file stays a valid database.
func flipBit(path string, value []byte) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if !bytes.Contains(data, value) {
		return fmt.Errorf("the database does not contain %s", value)
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	for at := bytes.Index(data, value); at >= 0; at = bytes.Index(data, value) {
		data[at] ^= 1
		if _, err := file.WriteAt(data[at:at+1], int64(at)); err != nil {
			return err
		}
	}
	return nil
}
