package main

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

func etcdCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "etcd",
		Short: "Inspect, back up and restore etcd clusters",
		Long: `Inspect, back up and restore etcd clusters.

CLUSTER is the name of an EtcdCluster. A tenant's has the name of its TenantCluster.`,
		Example: `  metapilot etcd status -A
  metapilot etcd inspect demo -n fleet`,
	}
	cmd.AddCommand(etcdStatusCommand(o), etcdInspectCommand(o), etcdBackupCommand(o), etcdRestoreCommand(o),
		etcdMigrateCommand(o), etcdSplitCommand(o),
		etcdKeysCommand(o), etcdGetCommand(o), etcdExportCommand(o), etcdQoSCommand(o), etcdKeygenCommand())
	cmd.AddCommand(etcdPromoteCommand(o))
	return cmd
}

// etcdCluster connects to the meta cluster and reads the named EtcdCluster.
func (o *options) etcdCluster(cmd *cobra.Command, name string) (client.Client, *v1alpha1.EtcdCluster, error) {
	if o.allNamespaces || flagGiven(cmd.Flags(), "selector") {
		return nil, nil, fmt.Errorf("the name %s cannot be combined with --all-namespaces or --selector", name)
	}
	c, namespace, err := o.connect()
	if err != nil {
		return nil, nil, err
	}
	ec, err := etcdops.GetCluster(cmd.Context(), c, client.ObjectKey{Namespace: namespace, Name: name})
	return c, ec, err
}

func addDirectFlag(flags *pflag.FlagSet, direct *bool) {
	flags.BoolVar(direct, "direct", false,
		"Connect to the members' DNS names instead of port-forwarding. Imported clusters are always reached directly.")
}

// etcdDialer returns the dialer for a cluster's members, which is nil for a direct connection.
func (o *options) etcdDialer(ec *v1alpha1.EtcdCluster, direct bool) (etcdaccess.Dialer, error) {
	if direct || ec.Spec.Imported != nil {
		return nil, nil
	}
	config, err := o.clientConfig().ClientConfig()
	if err != nil {
		return nil, kubeconfigError(err)
	}
	return etcdops.PortForward(config)
}

// etcdProgress prints to stderr, so that stdout has only the result.
func etcdProgress(cmd *cobra.Command) etcdops.Progress {
	return func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), render.Sanitize(line)) }
}
