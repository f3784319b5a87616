// Command metapilot is for people: what tenants there are, how they are, and how to reach them. Named kubectl-metapilot it is a plugin of
// kubectl.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // schedules have time zones, and images no files of them

	"github.com/metapilot/metapilot/internal/version"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	root := command()
	root.Version = version.String()
	root.AddCommand(doctorCommand())
	if err := root.ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "metapilot:", err)
		stop()
		code := coded{code: 1}
		errors.As(err, &code)
		os.Exit(code.code)
	}
}
