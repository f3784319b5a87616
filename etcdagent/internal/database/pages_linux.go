package database

import (
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// releasePages removes the pages that have been read from the resident set. They are mapped again on access.
// It also turns on read-ahead, which bbolt has turned off: without it, a scan of a file that is larger than the page
// cache waits for the disk at every page.
func releasePages(tx *bolt.Tx) {
	for _, advice := range []uintptr{syscall.MADV_DONTNEED, syscall.MADV_NORMAL} {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), advice) // A hint.
	}
}
