package tenant

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/console"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

type consoleOptions struct {
	*cli.Options
	port                      uint16
	contexts                  []string
	prometheusURLs, kvassURLs []string
	prometheus                promclient.Options
}

// ConsoleCommand returns metapilot console.
func ConsoleCommand(o *cli.Options) *cobra.Command {
	co := consoleOptions{Options: o}
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Serve a read-only web UI for the fleet on this machine",
		Long: `Serve a read-only web UI for the fleet on this machine, with your kubeconfig's permissions.

It listens on 127.0.0.1 and prints a link with a token that is valid for this run. It covers all
namespaces unless -n selects one. Each kubeconfig context in --contexts is one region.

Without --prometheus-url, charts show the usage stored in WorkloadProfiles and ScalingRecords.`,
		Example: `  metapilot console

  # Two regions, one of them with a Prometheus
  metapilot console --contexts eu-1,us-1 --prometheus-url eu-1=https://prometheus.eu-1.example.org`,
		Args: cobra.NoArgs,
		RunE: co.run,
	}
	f := cmd.Flags()
	f.Uint16Var(&co.port, "port", 8787, "Port on 127.0.0.1. 0 picks a free one.")
	f.StringSliceVar(&co.contexts, "contexts", nil, "Kubeconfig contexts to show as regions. Defaults to the current one.")
	f.StringArrayVar(&co.prometheusURLs, "prometheus-url", nil,
		"Prometheus with container usage, for charts: URL, or CONTEXT=URL once for each region.")
	f.StringArrayVar(&co.kvassURLs, "kvass-url", nil,
		"Status page of kvass, for a link: URL, or CONTEXT=URL once for each region.")
	co.prometheus.BindFlags(f)
	return cmd
}

func (co *consoleOptions) run(cmd *cobra.Command, _ []string) error {
	regions, err := co.regions()
	if err != nil {
		return err
	}
	token := rand.Text()
	c, err := console.NewLocal(cmd.Context(), token, regions...)
	if err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(cmd.Context(), "tcp", "127.0.0.1:"+strconv.Itoa(int(co.port)))
	if err != nil {
		return fmt.Errorf("%w; choose another --port", err)
	}
	// The token is in the fragment, which browsers never send.
	fmt.Fprintf(cmd.OutOrStdout(), "Open http://%s/#token=%s\nPress Ctrl+C to stop.\n", listener.Addr(), token)
	return c.Serve(cmd.Context(), listener)
}

func (co *consoleOptions) regionNames() ([]string, error) {
	if len(co.contexts) > 0 {
		if co.Context != "" || slices.Contains(co.contexts, "") {
			return nil, errors.New("--contexts takes the names of contexts, and cannot be used with --context")
		}
		return co.contexts, nil
	}
	raw, err := co.ClientConfig().RawConfig()
	if err != nil {
		return nil, cli.KubeconfigError(err)
	}
	return []string{cmp.Or(co.Context, raw.CurrentContext)}, nil
}

func (co *consoleOptions) regions() (regions []console.Region, err error) {
	names, err := co.regionNames()
	if err != nil {
		return nil, err
	}
	prometheus, prometheusErr := urlsByRegion("--prometheus-url", co.prometheusURLs, names)
	kvass, kvassErr := urlsByRegion("--kvass-url", co.kvassURLs, names)
	if err := errors.Join(prometheusErr, kvassErr); err != nil {
		return nil, err
	}
	for _, name := range names {
		region := console.Region{
			Name: cmp.Or(name, "default"), Namespace: co.Namespace, SystemNamespace: co.SystemNamespace, KvassURL: kvass[name],
		}
		if region.Config, err = (&cli.Options{Kubeconfig: co.Kubeconfig, Context: name}).ClientConfig().ClientConfig(); err != nil {
			return nil, cli.KubeconfigError(err)
		}
		if o := co.prometheus; prometheus[name] != "" {
			o.URL = prometheus[name]
			if region.Usage, err = fleetreport.Connect(o); err != nil {
				return nil, err
			}
		}
		regions = append(regions, region)
	}
	return regions, nil
}

// urlsByRegion parses values of the form [CONTEXT=]URL. Its errors omit the values, which may contain a password.
func urlsByRegion(flag string, values, names []string) (map[string]string, error) {
	urls := map[string]string{}
	for _, value := range values {
		i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(value, name+"=") })
		if i < 0 && len(names) > 1 {
			return nil, fmt.Errorf("invalid %s: with several regions, write CONTEXT=URL for one of %s",
				flag, strings.Join(names, ", "))
		}
		name := names[max(i, 0)]
		if urls[name] != "" {
			return nil, fmt.Errorf("%s is given twice for %s", flag, name)
		}
		urls[name] = strings.TrimPrefix(value, name+"=")
	}
	return urls, nil
}
