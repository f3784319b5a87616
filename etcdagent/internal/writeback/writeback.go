// Package writeback sends a large file to the disk in small steps while it is written, and frees it in steps too.
//
// Left alone, the kernel collects dirty pages until the pod reaches its memory limit, and then queues them all at once.
// The fsync of every etcd on the same disk waits behind that queue. Nothing here makes a file durable.
package writeback

import (
	"io"
	"os"
)

// StepBytes is how much to write between two steps.
const StepBytes = 1 << 20

// cachedBytes at the start of a file are left to the kernel, so that a small scratch file need not reach the disk.
const cachedBytes = 32 << 20

// Step waits for the previous step to finish, and starts to write what has changed in the file since.
func Step(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return step(file, cachedBytes)
}

// NewWriter returns a writer for the file that takes a step after every StepBytes.
func NewWriter(file *os.File) io.Writer { return &writer{file: file} }

type writer struct {
	file    *os.File
	pending int
}

func (w *writer) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	w.pending += n
	if err != nil || w.pending < StepBytes {
		return n, err
	}
	w.pending = 0
	return n, step(w.file, cachedBytes)
}
