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

// isLastReference reports whether a file has no name and no other user. The kernel grants a write lease only to the sole
// user of a file.
func isLastReference(file *os.File) bool {
	var stat unix.Stat_t
	if unix.Fstat(int(file.Fd()), &stat) != nil || stat.Nlink > 0 {
		return false
	}
	_, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK)
	return err == nil
}

// isLocal reports whether a file is on a known local file system. On others, such as NFS or a mounted bucket, the lease
// misses the users on other hosts, and opening a file to truncate it may copy it.
func isLocal(path string) bool {
	var stat unix.Statfs_t
	local := []int64{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, unix.TMPFS_MAGIC}
	return unix.Statfs(path, &stat) == nil && slices.Contains(local, stat.Type)
}
