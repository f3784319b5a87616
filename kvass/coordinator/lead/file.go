package lead

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/metapilot/metapilot/internal/sleep"
)

// File elects a leader by locking a file, which also stores the epoch. The kernel releases the lock if the process
// dies.
type File struct{ Path string }

var _ Candidate = File{}

const lockRetryPeriod = time.Second

// Run acquires the lock, and then runs as the leader.
func (f File) Run(ctx context.Context, lead Lead) error {
	file, err := os.OpenFile(f.Path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	for {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			break
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return fmt.Errorf("locking %s: %w; put it on a local disk", f.Path, err)
		}
		if sleep.For(ctx, lockRetryPeriod) != nil {
			return nil
		}
	}
	epoch, err := nextEpoch(file)
	if err != nil {
		return err
	}
	lead(ctx, newTerm(epoch, func(_ context.Context, epoch int64) error { return writeEpoch(file, epoch) }))
	return nil
}

// nextEpoch increments the stored epoch.
func nextEpoch(file *os.File) (int64, error) {
	text := make([]byte, 32)
	n, _ := file.ReadAt(text, 0) // io.EOF is expected.
	last, err := strconv.ParseInt(cmp.Or(strings.TrimSpace(string(text[:n])), "0"), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s does not contain a valid leader epoch: %w; delete the file", file.Name(), err)
	}
	return last + 1, writeEpoch(file, last+1)
}

func writeEpoch(file *os.File, epoch int64) error {
	if _, err := file.WriteAt([]byte(fmt.Sprintf("%d\n", epoch)), 0); err != nil {
		return err
	}
	return file.Sync()
}
