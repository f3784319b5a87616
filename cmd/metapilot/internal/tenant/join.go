package tenant

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/jointoken"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	workersplan "github.com/metapilot/metapilot/operators/tenantworkers/plan"
	"github.com/metapilot/metapilot/scaler/explain"
)

// joinTimeout bounds the requests to the tenant.
const joinTimeout = 30 * time.Second

// joinInfo is the output of join-command.
type joinInfo struct {
	Command      string    `json:"command"`
	Args         []string  `json:"args"`
	Endpoint     string    `json:"endpoint"`
	Token        string    `json:"token"`
	CACertHashes []string  `json:"caCertHashes"`
	Expires      time.Time `json:"expires"`
	Warnings     []string  `json:"warnings,omitempty"`
}

var joinFormats = map[string]func(*cobra.Command, joinInfo) error{
	"text": func(cmd *cobra.Command, info joinInfo) error {
		_, err := fmt.Fprintln(cmd.OutOrStdout(), info.Command)
		return err
	},
	"json": func(cmd *cobra.Command, info joinInfo) error { return render.JSON(cmd.OutOrStdout(), info) },
	"yaml": func(cmd *cobra.Command, info joinInfo) error { return render.YAML(cmd.OutOrStdout(), info) },
}

// JoinCommand returns metapilot join-command.
func JoinCommand(o *cli.Options) *cobra.Command {
	var output string
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "join-command TENANT",
		Short: "Print the kubeadm command that joins a worker node to a tenant",
		Long: `Create a bootstrap token in a tenant, and print the kubeadm command that joins a worker node
with it.

It reads the tenant's admin kubeconfig and connects to the tenant's endpoint. Warnings go to
standard error.`,
		Example: `  metapilot join-command demo -n fleet
  ssh worker-1 sudo "$(metapilot join-command demo -n fleet --ttl 10m)"`,
		Args: cli.ExactArgs("TENANT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.CheckFormat(output, joinFormats); err != nil {
				return err
			}
			if ttl < time.Minute {
				return fmt.Errorf("invalid --ttl %s: must be at least 1m", ttl)
			}
			info, err := prepareJoin(cmd.Context(), o, args[0], ttl)
			if err != nil {
				return err
			}
			for _, warning := range info.Warnings {
				fmt.Fprintln(cmd.ErrOrStderr(), "Warning:", warning)
			}
			return joinFormats[output](cmd, info)
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "text", "Output format: "+cli.FormatNames(joinFormats)+".")
	cli.DurationVar(cmd.Flags(), &ttl, "ttl", 24*time.Hour, "How long the token can be used to join nodes.")
	return cmd
}

func prepareJoin(ctx context.Context, o *cli.Options, name string, ttl time.Duration) (joinInfo, error) {
	c, tc, err := o.ConnectTenant(ctx, name)
	if err != nil {
		return joinInfo{}, err
	}
	if err := checkJoinable(tc); err != nil {
		return joinInfo{}, err
	}
	kubeconfig, err := readKubeconfig(ctx, c, tc.Namespace, tc.Name)
	if err != nil {
		return joinInfo{}, err
	}
	endpoint := tc.Spec.ControlPlaneEndpoint.HostPort()
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	token, err := jointoken.Create(ctx, kubeconfig, endpoint, time.Now().Add(ttl))
	if err != nil {
		return joinInfo{}, fmt.Errorf("cannot create a bootstrap token in tenant %s at %s: %w", tc.Name, endpoint, err)
	}
	args := []string{"kubeadm", "join", endpoint, "--token", token.Value}
	for _, hash := range token.CACertHashes {
		args = append(args, "--discovery-token-ca-cert-hash", hash)
	}
	return joinInfo{
		Command: shellCommand(args), Args: args, Endpoint: endpoint, Token: token.Value, CACertHashes: token.CACertHashes,
		Expires: token.Expires, Warnings: joinWarnings(tc),
	}, nil
}

func checkJoinable(tc *v1alpha1.TenantCluster) error {
	switch {
	case !tc.DeletionTimestamp.IsZero():
		return fmt.Errorf("tenant %s is being deleted", tc.Name)
	case !plan.IsExposed(tc):
		return fmt.Errorf("tenant %s has expose.type ClusterIP, which workers outside the meta cluster cannot reach; "+
			"create a tenant with NodePort, LoadBalancer, TLSRoute or OpenShiftRoute", tc.Name)
	case staysAsleep(tc):
		return fmt.Errorf("tenant %s is hibernated; run metapilot wake %s -n %s", tc.Name, tc.Name, tc.Namespace)
	case tc.Status.Hibernation != nil:
		return fmt.Errorf("tenant %s is waking from hibernation; try again when it is Ready", tc.Name)
	case !plan.Serving(tc.Status.Conditions) || tc.Spec.ControlPlaneEndpoint == nil:
		return fmt.Errorf("tenant %s is not ready: %s", tc.Name, explain.TenantMessage(tc))
	}
	return nil
}

// joinWarnings lists what will not work on the new node.
func joinWarnings(tc *v1alpha1.TenantCluster) []string {
	warnings := disabledAddonWarnings(tc.Spec.Workers)
	if tc.Status.Workers == nil {
		return warnings
	}
	for _, addon := range tc.Status.Workers.Addons {
		forJoining := addon.Name == workersplan.Endpoint || addon.Name == workersplan.Bootstrap
		if addon.State == v1alpha1.AddonFailed || addon.State == v1alpha1.AddonUnmanaged && forJoining {
			warnings = append(warnings, fmt.Sprintf("add-on %s is %s: %s", addon.Name, addon.State, addon.Message))
		}
	}
	return warnings
}

func disabledAddonWarnings(w *v1alpha1.Workers) (warnings []string) {
	const noTunnel = "logs, exec, webhooks and aggregated APIs work only if the API servers have a route to nodes and pods"
	if w == nil {
		return []string{"spec.workers is not set, so the tenant has no konnectivity tunnel, CoreDNS or kube-proxy, and " +
			noTunnel + "; set workers: {} to enable them"}
	}
	if w.Konnectivity.Disabled {
		warnings = append(warnings, "konnectivity is disabled, so "+noTunnel)
	}
	if w.CoreDNS.Disabled {
		warnings = append(warnings, "CoreDNS is disabled, so pods need another cluster DNS")
	}
	if w.KubeProxy.Disabled {
		warnings = append(warnings, "kube-proxy is disabled, so Services need a replacement for it")
	}
	return warnings
}

var shellSafe = regexp.MustCompile(`^[a-zA-Z0-9_.:/-]+$`)

// shellCommand quotes and joins arguments for a POSIX shell. An endpoint may contain brackets or any other text.
func shellCommand(args []string) string {
	words := make([]string, 0, len(args))
	for _, arg := range args {
		if !shellSafe.MatchString(arg) {
			arg = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
		words = append(words, arg)
	}
	return strings.Join(words, " ")
}
