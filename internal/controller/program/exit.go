package program

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/version"
)

// errVersionRequested ends flag parsing for --version, as pflag.ErrHelp does for --help.
var errVersionRequested = errors.New("version requested")

// ExitCode prints the outcome of parsing flags and running the named controller, and returns its exit code.
func ExitCode(name string, err error, stdout, stderr io.Writer) int {
	switch {
	case errors.Is(err, errVersionRequested):
		fmt.Fprintln(stdout, name, "version", version.String())
	case err != nil && !errors.Is(err, pflag.ErrHelp):
		fmt.Fprintf(stderr, "%s: %v\n", name, err)
		return 1
	}
	return 0
}
