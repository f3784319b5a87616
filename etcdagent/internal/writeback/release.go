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

// Release frees the space of a scratch file in small steps, and closes it. A file system that is mounted with discard
// passes every freed block on to the disk, and the fsync of every etcd on that disk waits meanwhile.
//
// Nothing may read or map the file any more. Errors do not matter, because closing an unlinked file frees the rest.
func Release(file *os.File) {
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return
	}
	for size := info.Size() - releaseBytes; size >= cachedBytes && file.Truncate(size) == nil; size -= releaseBytes {
		time.Sleep(releasePause) //nolint:forbidigo // The pause is the purpose, also during a shutdown.
	}
}

// RemoveAll is os.RemoveAll for scratch files, which it frees with Release. It unlinks a file first, so that a crash never
// leaves a truncated one.
func RemoveAll(path string) error {
	_ = filepath.WalkDir(path, func(name string, entry fs.DirEntry, err error) error { // os.RemoveAll reports what is left.
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		if os.Remove(name) != nil {
			return file.Close()
		}
		Release(file)
		return nil
	})
	return os.RemoveAll(path)
}
