package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/version"
)

// DetectTerminal adds the width to a file that is a terminal, so that output is fitted to it.
func DetectTerminal(file *os.File) io.Writer {
	if width, _, err := term.GetSize(int(file.Fd())); err == nil {
		return render.Terminal{Writer: file, Width: width}
	}
	return file
}

// WriteOutput writes to stdout if the name is "-". Otherwise it replaces the named file, but only on success.
func WriteOutput(stdout io.Writer, name string, write func(io.Writer) error) error {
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

// ScalerProgress returns a callback that prints the number of processed ClusterScalers, at most every five seconds.
func ScalerProgress(out io.Writer, verb string) func(int) {
	last := time.Now()
	return func(n int) {
		if now := time.Now(); now.Sub(last) >= 5*time.Second {
			fmt.Fprintln(out, verb, render.Count(n, "ClusterScaler"))
			last = now
		}
	}
}

// ExitError is an error with a specific exit code.
type ExitError struct {
	Code int
	Err  error
}

func (e ExitError) Error() string { return e.Err.Error() }
func (e ExitError) Unwrap() error { return e.Err }

// Progress prints to stderr, so that stdout has only the result.
func Progress(cmd *cobra.Command) etcdops.Progress {
	return func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), render.Sanitize(line)) }
}

// VersionCommand returns metapilot version.
func VersionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this binary",
		Example: "  metapilot version -o json",
		Args:    cobra.NoArgs,
	}
	return RunWithOutput(cmd, func(*cobra.Command, []string) (Result, error) {
		return Result{
			Data: map[string]string{"version": version.String()},
			Text: func(out *render.Text) { out.Linef("metapilot version %s", version.String()) },
		}, nil
	})
}
