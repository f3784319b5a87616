package main

import (
	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/gateway/etcd"
	"github.com/metapilot/metapilot/internal/version"
)

func command() *cobra.Command {
	var o etcd.Options
	cmd := &cobra.Command{
		Use:   "etcd-gateway",
		Short: "Protect etcd with rate and concurrency limits",
		Example: `  etcd-gateway --endpoints=https://10.0.0.1:2379,https://10.0.0.2:2379 --config=rules.yaml \
    --listen=:2379 --tls-dir=/etc/gateway/server --etcd-credentials-dir=/etc/gateway/client`,
		Version: version.String(), Args: cobra.NoArgs, SilenceUsage: true, SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error { return etcd.Run(cmd.Context(), o) },
	}
	f := cmd.Flags()
	f.StringVar(&o.Listen, "listen", "127.0.0.1:23790", "Address for etcd clients.")
	f.StringVar(&o.MetricsListen, "metrics-listen", "", "Address for /metrics, /livez, /readyz and /status.")
	f.StringVar(&o.AdvertiseURL, "advertise-url", "",
		"Client URLs of all gateways, separated by commas, for member lists. Defaults to the address that the client has dialed.")
	f.StringSliceVar(&o.Endpoints, "endpoints", nil, "Client URLs of etcd's members.")
	f.StringVar(&o.ConfigFile, "config", "", "YAML or JSON file with presets, classes and rules. It is reloaded.")
	f.StringVar(&o.StateDir, "state-dir", "", "Directory that keeps the last valid configuration over restarts.")
	f.StringVar(&o.TLSDir, "tls-dir", "",
		"Directory with tls.crt and tls.key for serving, and the clients' ca.crt. Without it, clients use plain text.")
	f.BoolVar(&o.AnonymousClients, "anonymous-clients", false, "Accept clients that have no certificate.")
	f.StringVar(&o.EtcdCredentialsDir, "etcd-credentials-dir", "",
		"Directory with ca.crt, tls.crt and tls.key for etcd, and username and password for reading its status.")
	f.StringVar(&o.BackendCredentialsDir, "backend-credentials-dir", "",
		"Directory with the credentials of further etcd clusters, for the operator.")
	f.StringVar(&o.AdminListen, "admin-listen", "", "Address at which the operator pushes the configuration.")
	f.StringVar(&o.AdminTLSDir, "admin-tls-dir", "", "Directory with ca.crt, tls.crt and tls.key for --admin-listen.")
	f.DurationVar(&o.AwaitPush, "await-push", 0, "How long to wait for the operator's push before serving from --config.")
	f.DurationVar(&o.ShutdownDelay, "shutdown-delay", 0, "How long to accept connections after SIGTERM.")
	return cmd
}
