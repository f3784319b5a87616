package seed

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const markerName = "restore.json"

// volume names the directories on an etcd member's volume that a restore works with. The restore builds the new data in
// staging, writes a marker file into it, and renames it to data. A directory counts as complete only if it has the marker
// of this restore, so an interrupted restore can be run again.
type volume struct {
	restoreID string
	// data is etcd's data directory, and staging its replacement. old is the previous data, which is kept if it fits.
	// discarded is previous data that is being deleted to make space.
	data, staging, old, discarded string
}

type marker struct {
	RestoreID string `json:"restoreID"`
	Result    Result `json:"result"`
}

func newVolume(dataDir, restoreID string) volume {
	dir := filepath.Clean(dataDir)
	return volume{restoreID, dir, dir + ".staging", dir + ".old", dir + ".discarded"}
}

func (v volume) readMarker(dir string) (Result, bool) {
	var m marker
	data, err := os.ReadFile(filepath.Join(dir, markerName))
	found := err == nil && json.Unmarshal(data, &m) == nil && m.RestoreID == v.restoreID
	return m.Result, found
}

// writeMarker makes the staging directory durable, and then marks it as complete.
func (v volume) writeMarker(result Result) error {
	err := filepath.WalkDir(v.staging, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, blob.Sync(path))
	})
	if err != nil {
		return err
	}
	data, err := json.Marshal(marker{v.restoreID, result})
	if err != nil {
		return err
	}
	path := filepath.Join(v.staging, markerName)
	return errors.Join(os.WriteFile(path, data, 0o600), blob.Sync(path), blob.Sync(v.staging))
}

// isLocked reports whether a running etcd holds the lock on a database.
func isLocked(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}

// swap makes the staging directory the data directory, and keeps the previous one as old.
func (v volume) swap() error {
	if exists(v.data) {
		if err := writeback.RemoveAll(v.old); err != nil {
			return err
		}
		if err := os.Rename(v.data, v.old); err != nil {
			return err
		}
	}
	return os.Rename(v.staging, v.data)
}

// finish cleans up after swap. It keeps the old data only if etcd still has the space to defragment.
func (v volume) finish(result Result) (Result, error) {
	if err := errors.Join(blob.Sync(filepath.Dir(v.data)), writeback.RemoveAll(v.discarded)); err != nil {
		return Result{}, err
	}
	if v.free() < size(datadir.ToBackendFileName(v.data))+2*etcdnames.MinWALBytes {
		if err := writeback.RemoveAll(v.old); err != nil {
			return Result{}, err
		}
	}
	result.KeptOldData = exists(v.old)
	return result, nil
}

// makeSpace frees space for a database of the given size. It deletes the old directory first, and the current data only
// if the database then fits. Otherwise it fails with NoSpace, and leaves the current data alone.
func (v volume) makeSpace(databaseBytes int64) error {
	need := databaseBytes + etcdnames.MinWALBytes
	if err := v.removeOldIfShort(need); err != nil || v.free() >= need {
		return err
	}
	if available := v.free() + size(v.data) + size(v.discarded); available < need {
		return v.noSpace(need, available)
	}
	if exists(v.data) { // Renaming first means that etcd never starts on a part of it.
		if err := errors.Join(writeback.RemoveAll(v.discarded), os.Rename(v.data, v.discarded)); err != nil {
			return err
		}
	}
	// The directory itself remains, so that changed can tell that the data was deleted.
	return errors.Join(writeback.RemoveAll(datadir.ToMemberDir(v.discarded)), blob.Sync(filepath.Dir(v.data)))
}

// copyBytes is the space for a new data directory with a copy of the member's database.
func (v volume) copyBytes() int64 { return size(datadir.ToSnapDir(v.data)) + etcdnames.MinWALBytes }

// checkSpaceForCopy fails if a copy of the member's database does not fit. Leftovers of earlier restores count as free
// space, because they can be deleted.
func (v volume) checkSpaceForCopy() error {
	if available := v.free() + size(v.old) + size(v.staging); available < v.copyBytes() {
		return v.noSpace(v.copyBytes(), available)
	}
	return nil
}

func (v volume) removeOldIfShort(need int64) error {
	if v.free() >= need {
		return nil
	}
	return writeback.RemoveAll(v.old)
}

func (v volume) noSpace(need, available int64) error {
	return agentapi.Refuse(agentapi.ReasonNoSpace, "the restore needs %d MiB on the volume of %s, which has %d MiB; "+
		"expand the volume", need>>20, v.data, available>>20)
}

// changed reports whether this restore has already moved or deleted the member's previous data.
func (v volume) changed() bool {
	_, swapped := v.readMarker(v.data)
	_, staged := v.readMarker(v.staging)
	return swapped || !exists(v.data) && (staged || exists(v.discarded))
}

// freeBytes is replaced in tests, which cannot mount a small volume.
var freeBytes = func(dir string) int64 {
	var stat syscall.Statfs_t
	if syscall.Statfs(dir, &stat) != nil || stat.Blocks == 0 {
		return 1 << 60 // If the free space is unknown, do not remove data.
	}
	return int64(stat.Bavail) * int64(stat.Bsize)
}

func (v volume) free() int64 { return freeBytes(filepath.Dir(v.data)) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// size returns the size of a file or directory, as far as it is readable.
func size(path string) (total int64) {
	_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			total += info.Size()
		}
		return nil
	})
	return total
}
