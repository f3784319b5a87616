package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/internal/doctor"
)

var doctorFormats = map[string]func(doctor.Report, io.Writer) error{
	"text": doctor.Report.WriteText,
	"json": doctor.Report.WriteJSON,
}

// doctorCommand must be added to the root command, whose --kubeconfig and --system-namespace it reads.
func doctorCommand() *cobra.Command {
	var output string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check a cluster's prerequisites and the health of the installation",
		Long: "Check a cluster's prerequisites and the health of the installation, before or after installing.\n" +
			"It changes nothing. The exit code is 1 if a check fails; warnings do not affect it.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			write, known := doctorFormats[output]
			if !known {
				return fmt.Errorf("invalid --output %q: use text or json", output)
			}
			if timeout <= 0 {
				return fmt.Errorf("invalid --request-timeout %s: it must be positive", timeout)
			}
			report := runDoctor(cmd, timeout)
			if err := write(report, cmd.OutOrStdout()); err != nil {
				return err
			}
			if failed := report.Count(doctor.Fail); failed > 0 {
				return fmt.Errorf("%d check(s) failed", failed)
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "text", "output format: text or json")
	cmd.Flags().DurationVar(&timeout, "request-timeout", 15*time.Second, "timeout of each request to the API server")
	return cmd
}

func runDoctor(cmd *cobra.Command, timeout time.Duration) doctor.Report {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = cmd.Flag("kubeconfig").Value.String()
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{}).ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		err = errors.New("none was found, or it has no current context")
	}
	if err != nil {
		return doctor.Unreachable(fmt.Errorf("cannot load a kubeconfig: %w", err))
	}
	config.Timeout = timeout
	return doctor.Run(cmd.Context(), config, cmd.Flag("system-namespace").Value.String())
}
