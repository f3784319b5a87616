package database

import (
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// releasePages removes the pages that have been read from the resident set. They are mapped again on access.
func releasePages(tx *bolt.Tx) {
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), syscall.MADV_DONTNEED) // A hint.
}
