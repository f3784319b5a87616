package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/etcd/kmscheck"
)

// kmsTimeout limits the check-kms command, including the time that the KMS plugins need to start.
const kmsTimeout = time.Minute

func checkKMSCommand() *cobra.Command {
	var samples, socketDir, resultFile string
	register := func(flags *pflag.FlagSet) {
		flags.StringVar(&samples, "samples", "", "The kmsSamples in the result of prepare.")
		flags.StringVar(&socketDir, "socket-dir", kmsplugin.SocketDir, "The directory of the plugins' sockets.")
		flags.StringVar(&resultFile, "result-file", "", "The file for the result. Defaults to "+terminationLog+", if that exists.")
	}
	return command("check-kms", "Check that KMS plugins can decrypt a backup", register, func(cmd *cobra.Command) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), kmsTimeout)
		defer cancel()
		err := kmscheck.Decrypt(ctx, socketDir, samples)
		if err != nil {
			err = agentapi.Refuse(agentapi.ReasonKMSDecryptFailed, "%v; give the plugin access to that key, and restore again", err)
		}
		return report(cmd, resultFile, agentapi.Result{}, err)
	})
}
