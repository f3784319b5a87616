package writeback

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// A file is freed at about 1 GiB a second.
const (
	releaseBytes = 16 << 20
	releasePause = 10 * time.Millisecond
)

// Release frees the space of an unlinked file in small steps, and closes it. A file system that is mounted with discard
// passes every freed block on to the disk, and the fsync of every etcd on that disk waits meanwhile.
//
// A file that has another name, or that is open or mapped elsewhere, is only closed. Errors do not matter, because the
// last close frees the rest.
func Release(file *os.File) {
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() < cachedBytes+releaseBytes || !isLastReference(file) {
		return
	}
	for size := info.Size() - releaseBytes; size >= cachedBytes && file.Truncate(size) == nil; size -= releaseBytes {
		time.Sleep(releasePause) //nolint:forbidigo // The pause is the purpose, also during a shutdown.
	}
}

// Remove is os.Remove, but frees a large file with Release. It unlinks the file first, so that a crash never leaves a
// truncated one.
func Remove(path string) error {
	if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() && info.Size() > cachedBytes && isLocal(path) {
		if file, err := os.OpenFile(path, os.O_WRONLY, 0); err == nil {
			defer Release(file)
		}
	}
	return os.Remove(path)
}

// RemoveAll is os.RemoveAll, but frees large files with Release.
func RemoveAll(path string) error {
	_ = filepath.WalkDir(path, func(name string, entry fs.DirEntry, err error) error { // os.RemoveAll reports what is left.
		if err != nil || entry.IsDir() {
			return err
		}
		return Remove(name)
	})
	return os.RemoveAll(path)
}
