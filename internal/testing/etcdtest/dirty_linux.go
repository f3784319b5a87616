package etcdtest

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// DirtyMiB returns how much of a file has not been sent to the disk, or 0 if the kernel does not report that.
func DirtyMiB(t testing.TB, path string) int {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var stat unix.Cachestat_t
	if err := unix.Cachestat(uint(file.Fd()), &unix.CachestatRange{}, &stat, 0); err != nil {
		t.Logf("cannot count dirty pages, which needs Linux 6.5: %v", err)
	}
	return int(stat.Dirty) * os.Getpagesize() >> 20
}
