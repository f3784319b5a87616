package main

import (
	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/internal/version"
)

func versionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this binary",
		Example: "  metapilot version -o json",
		Args:    cobra.NoArgs,
	}
	return runWithOutput(cmd, func(*cobra.Command, []string) (result, error) {
		return result{
			data: map[string]string{"version": version.String()},
			text: func(out *render.Text) { out.Linef("metapilot version %s", version.String()) },
		}, nil
	})
}
