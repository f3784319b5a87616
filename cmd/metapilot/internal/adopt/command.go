// Package adopt turns a kubeadm cluster, or the export of a tenant, into a tenant.
package adopt

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

type options struct {
	exportDir, pkiDir, snapshot string
	encryptionConfig, overrides string
	etcd                        etcdSource
	dryRun, allowRunning        bool
	timeout                     time.Duration
}

// Command returns metapilot adopt.
func Command(o *cli.Options) *cobra.Command {
	var a options
	cmd := &cobra.Command{
		Use:   "adopt TENANT",
		Short: "Create a tenant from a kubeadm cluster, or from the export of a tenant",
		Long: `Create a tenant from a kubeadm cluster, or from the export of a tenant.

The tenant gets the source's data, CAs, service account key and networks, so nodes, kubeconfigs and
tokens work once the endpoint's name points to it. The source is only read. Stop its API servers
first, except for a dry run. If the command is interrupted, run it again.`,
		Example: `  metapilot adopt prod -n fleet --pki ./pki --etcd-endpoint https://10.0.0.5:2379 --dry-run -o yaml
  metapilot adopt prod -n fleet --pki ./pki --snapshot prod.db -f tenant.yaml
  metapilot adopt prod -n fleet --from ./prod-export`,
		Args:    cli.ExactArgs("TENANT"),
		PreRunE: func(*cobra.Command, []string) error { return checkOverrides(a.overrides) },
	}
	f := cmd.Flags()
	f.StringVar(&a.pkiDir, "pki", "", "Copy of the kubeadm cluster's /etc/kubernetes/pki.")
	f.StringVar(&a.snapshot, "snapshot", "", "File of etcdctl snapshot save.")
	a.etcd.register(f)
	f.StringVar(&a.encryptionConfig, "encryption-config", "", "The API servers' EncryptionConfiguration, if they have one.")
	f.StringVar(&a.exportDir, "from", "", "Directory that metapilot export has written, instead of a kubeadm cluster.")
	f.StringVarP(&a.overrides, "filename", "f", "", "TenantCluster manifest that is merged over what the source gives.")
	f.BoolVar(&a.dryRun, "dry-run", false, "Check the source and the TenantCluster, without creating anything.")
	f.BoolVar(&a.allowRunning, "allow-running", false, "Accept data that API servers were still writing. Later writes are lost.")
	cli.DurationVar(f, &a.timeout, "timeout", time.Hour, "How long to wait; 0s means forever.")
	cmd.MarkFlagsOneRequired("pki", "from")
	cmd.MarkFlagsMutuallyExclusive("snapshot", "etcd-endpoint")
	for _, name := range []string{"pki", "snapshot", "etcd-endpoint", "encryption-config", "allow-running"} {
		cmd.MarkFlagsMutuallyExclusive("from", name)
	}
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		return a.run(cmd, o, c, key)
	})
}

func (a *options) check(name string) error {
	if a.exportDir == "" && a.snapshot == "" && a.etcd.endpoint == "" {
		return errors.New("--pki needs --snapshot or --etcd-endpoint")
	}
	if problems := validation.IsDNS1123Subdomain(name); len(problems) > 0 {
		return fmt.Errorf("%q is not a valid name for a tenant: use lower-case letters, digits and hyphens", name)
	}
	return nil
}

func (a *options) run(cmd *cobra.Command, o *cli.Options, c client.Client, key client.ObjectKey) (cli.Result, error) {
	if err := a.check(key.Name); err != nil {
		return cli.Result{}, err
	}
	ctx, cancel := (&cli.WaitOptions{Timeout: a.timeout}).Context(cmd)
	defer cancel()
	scratch, err := os.MkdirTemp("", "metapilot-adopt-")
	if err != nil {
		return cli.Result{}, err
	}
	defer os.RemoveAll(scratch)
	read := a.readKubeadm
	if a.exportDir != "" {
		read = a.readExport
	}
	src := &source{key: key, scratchDir: scratch, progress: cli.Progress(cmd)}
	if err := read(ctx, src); err != nil {
		return cli.Result{}, fmt.Errorf("%w; nothing was created", err)
	}
	dial, err := o.PortForward()
	if err != nil {
		return cli.Result{}, err
	}
	target := &installer{source: src, client: c, dial: dial}
	tc, err := target.create(ctx, a.dryRun)
	if err == nil && !a.dryRun {
		tc, err = target.restoreAll(ctx, tc)
	}
	if err != nil {
		return cli.Result{}, err
	}
	return cli.Result{Data: src.manifest.Object, Text: func(out *render.Text) { writeResult(out, src, tc, a.dryRun) }}, nil
}

func writeResult(out *render.Text, s *source, tc *v1alpha1.TenantCluster, dryRun bool) {
	endpoint, network := tc.Spec.Expose.Hostname, tc.Spec.Network
	if e := tc.Spec.ControlPlaneEndpoint; e != nil {
		endpoint = e.HostPort()
	}
	out.Fields("", cli.Field("Tenant", s.key.String()), cli.Field("Version", tc.Spec.Version),
		cli.Field("Exposed by", string(tc.Spec.Expose.Type)), cli.Field("Endpoint", endpoint),
		cli.Field("Service ranges", v1alpha1.JoinCIDRs(network.ServiceCIDRs)), cli.Field("Pod ranges", v1alpha1.JoinCIDRs(network.PodCIDRs)),
		cli.Field("Revision", fmt.Sprint(s.snapshots[0].Revision)), cli.Field("Keys", render.Thousands(s.snapshots[0].Keys)))
	out.Blank()
	if dryRun {
		out.Linef("This was a dry run. Add -o yaml to see the TenantCluster.")
		return
	}
	out.Linef("The tenant serves. Make the old endpoint lead to it, and do not start the old API servers again.")
}
