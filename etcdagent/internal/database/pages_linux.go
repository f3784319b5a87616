package database

import (
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// releasePages removes the pages that have been read from the resident set. They are mapped again on access.
// It also turns on read-ahead, which bbolt has turned off, for the pages that are not prefetched.
func releasePages(tx *bolt.Tx) {
	advise(tx, 0, tx.Size(), syscall.MADV_DONTNEED)
	advise(tx, 0, tx.Size(), syscall.MADV_NORMAL)
}

// requestPages starts to read an extent, and does not wait for it.
func requestPages(tx *bolt.Tx, e extent) {
	pageSize := int64(tx.DB().Info().PageSize)
	for at, end := int64(e.page)*pageSize, int64(e.page+e.pages)*pageSize; at < end; at += maxRequestBytes {
		advise(tx, at, min(at+maxRequestBytes, end), syscall.MADV_WILLNEED)
	}
}

func advise(tx *bolt.Tx, from, to int64, advice uintptr) {
	from, to = from-from%int64(syscall.Getpagesize()), min(to, tx.Size())
	if from < to {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, tx.DB().Info().Data+uintptr(from), uintptr(to-from), advice) // A hint.
	}
}
