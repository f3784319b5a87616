// Command metapilot inspects and operates tenants and their autoscaling. Installed as kubectl-metapilot, it is also a
// kubectl plugin.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // Schedules use time zones, and container images have no zone files.

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // A second signal ends the process at once.
	root := command()
	root.SetOut(cli.DetectTerminal(os.Stdout))
	if err := root.ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "metapilot:", err)
		stop()
		code := cli.ExitError{Code: 1}
		errors.As(err, &code)
		os.Exit(code.Code)
	}
}
