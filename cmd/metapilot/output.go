package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/term"

	"github.com/metapilot/metapilot/internal/render"
)

// detectTerminal adds the width to a file that is a terminal, so that output is fitted to it.
func detectTerminal(file *os.File) io.Writer {
	if width, _, err := term.GetSize(int(file.Fd())); err == nil {
		return render.Terminal{Writer: file, Width: width}
	}
	return file
}

// writeOutput writes to stdout if the name is "-". Otherwise it replaces the named file, but only on success.
func writeOutput(stdout io.Writer, name string, write func(io.Writer) error) error {
	if name == "-" {
		return write(stdout)
	}
	file, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+"-*")
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", name, err)
	}
	if err = errors.Join(write(file), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// newProgress returns a callback that prints the number of processed ClusterScalers, at most every five seconds.
func newProgress(out io.Writer, verb string) func(int) {
	last := time.Now()
	return func(n int) {
		if now := time.Now(); now.Sub(last) >= 5*time.Second {
			fmt.Fprintln(out, verb, render.Count(n, "ClusterScaler"))
			last = now
		}
	}
}

// exitError is an error with a specific exit code.
type exitError struct {
	code int
	error
}

func (e exitError) Unwrap() error { return e.error }
