// Command api-gateway is a reverse proxy that protects a kube-apiserver from expensive list requests.
package main

import (
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/gateway/apiserver"
	"github.com/metapilot/metapilot/internal/process"
	"github.com/metapilot/metapilot/internal/sizing/softlimit"
	"github.com/metapilot/metapilot/internal/version"
)

func main() { process.Main("api-gateway", command().ExecuteContext) }

func command() *cobra.Command {
	var o apiserver.Options
	cmd := &cobra.Command{
		Use: "api-gateway", Short: "Protect a kube-apiserver from expensive list requests", Args: cobra.NoArgs,
		Long: `Protect a kube-apiserver from expensive list requests.

Rules are the union of --rules-file, the environment variables TKE_READ_CACHE_RULE and
TKE_SKIP_LIMIT_RULE, and the ConfigMap kube-system/tke-request-match-config.`,
		Version: version.String(), SilenceUsage: true, SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			gateway, err := apiserver.New(o, slog.New(slog.NewJSONHandler(cmd.ErrOrStderr(), nil)))
			if err != nil {
				return err
			}
			go softlimit.Rule{}.Follow(cmd.Context())
			return gateway.Run(cmd.Context())
		},
	}
	o.Register(cmd.Flags())
	return cmd
}
