package main

import (
	"context"
	"log/slog"
	"net"
	"os"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/kvass/sidecar"
	"github.com/metapilot/metapilot/kvass/wire"
)

func sidecarCommand() *cobra.Command {
	var o sidecar.Options
	var access wire.Access
	var listen string
	c := &cobra.Command{
		Use: "sidecar", Short: "Run next to Prometheus, Prometheus Agent or vmagent to make it a shard", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := access.Check(listen); err != nil {
				return err
			}
			return serveShard(c.Context(), o, access, listen)
		},
	}
	host, _ := os.Hostname() // The name is optional.
	f := c.Flags()
	f.StringVar(&o.Name, "name", host, "Name of the shard; the host name if unset.")
	f.StringVar(&o.Config, "config.file", "prometheus.yml",
		"Prometheus configuration file, the same as the coordinator's. Reloaded on change.")
	o.Loader = loaderFlags(f)
	f.StringVar(&o.Folder, "output-dir", "shard", "Directory for the generated configuration, target files and state. "+
		"Start Prometheus with --config.file=<dir>/prometheus.yml --web.enable-lifecycle.")
	f.StringVar(&o.Server, "prometheus.url", "http://127.0.0.1:9090", "URL of Prometheus, Prometheus Agent or vmagent.")
	f.StringVar(&o.Data, "tsdb.path", "", "Data directory of Prometheus. Set it if a Thanos sidecar uploads blocks: "+
		"the shard is then not removed until all are uploaded.")
	f.StringVar(&listen, "web.listen-address", "127.0.0.1:9095",
		"Address of the sidecar API. A non-loopback address requires a token or mTLS.")
	addAliases(f, map[string]string{"folder": "output-dir", "server": "prometheus.url", "data": "tsdb.path"})
	accessFlags(f, &access)
	return c
}

// serveShard starts listening only after the configuration is written, so an open port means that Prometheus can start.
func serveShard(ctx context.Context, o sidecar.Options, access wire.Access, listen string) error {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	s, err := sidecar.New(o, log)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	log.Info("Listening", "address", listener.Addr())
	go s.Run(ctx)
	return access.Serve(ctx, listener, access.Guard(wire.Handler(s)))
}
