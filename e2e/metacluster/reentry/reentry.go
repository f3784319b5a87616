// Package reentry lets a benchmark or test binary run commands inside the meta cluster's nodes.
//
// Import it for its side effect.
package reentry

import (
	"context"
	"os"

	"github.com/metapilot/metapilot/e2e/metacluster/command"
)

// To run a command in a node, package cluster re-executes the current binary with the arguments "enter --cgroup". init
// handles that invocation and exits. Otherwise the child would run the benchmark or test again, recursively.
func init() {
	if len(os.Args) < 3 || os.Args[1] != "enter" || os.Args[2] != "--cgroup" {
		return
	}
	if !command.Execute(context.Background(), os.Args[1:]) {
		os.Exit(1)
	}
	os.Exit(0)
}
