package writeback

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// notAttempted are the errors of a call that a sandbox or a file system has rejected, or that a signal has interrupted.
var notAttempted = []unix.Errno{unix.ENOSYS, unix.EOPNOTSUPP, unix.EPERM, unix.EINVAL, unix.EINTR}

// step covers the file from offset to its end. It returns a failure of the disk, because the kernel reports that only
// once: a later fsync would succeed.
func step(file *os.File, offset int64) error {
	err := unix.SyncFileRange(int(file.Fd()), offset, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE)
	if errno, _ := errors.AsType[unix.Errno](err); err == nil || slices.Contains(notAttempted, errno) {
		return nil
	}
	return &fs.PathError{Op: "write", Path: file.Name(), Err: err}
}
