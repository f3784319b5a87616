package lead

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// File leads while it has a lock on a file, which holds the epoch. The kernel gives the lock back when the process dies, however that happens.
type File struct{ Path string }

var _ Candidate = File{}

// again is how often others look whether the leader is gone.
const again = time.Second

// Run waits for the lock and leads.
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
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(again):
		}
	}
	epoch, err := next(file)
	if err != nil {
		return err
	}
	lead(ctx, newTerm(epoch, func(_ context.Context, epoch int64) error { return write(file, epoch) }))
	return nil
}

// next epoch, written down before it is used.
func next(file *os.File) (int64, error) {
	text := make([]byte, 32)
	n, _ := file.ReadAt(text, 0) // shorter than the buffer: the end of the file is no fault
	last := int64(0)
	if said := strings.TrimSpace(string(text[:n])); said != "" {
		var err error
		if last, err = strconv.ParseInt(said, 10, 64); err != nil {
			return 0, fmt.Errorf("%s does not contain a valid leader epoch: %w; delete the file", file.Name(), err)
		}
	}
	return last + 1, write(file, last+1)
}

func write(file *os.File, epoch int64) error {
	if _, err := file.WriteAt([]byte(fmt.Sprintf("%d\n", epoch)), 0); err != nil {
		return err
	}
	return file.Sync()
}
