package tenant

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

// exitUpgradeBlocked is the exit code if a check fails.
const exitUpgradeBlocked = 2

func upgradeCheckCommand(o *cli.Options) *cobra.Command {
	var version string
	var waiting cli.WaitOptions
	var blocking int
	cmd := &cobra.Command{
		Use:   "check TENANT",
		Short: "Run the preflight checks for a version without upgrading",
		Long: `Run the preflight checks for a version without upgrading.

The master-operator runs them on request, so this needs permission to patch the TenantCluster and
no access to the tenant. The exit code is 2 if a check would block the upgrade.`,
		Example: "  metapilot upgrade check demo --to v1.36.3 -n fleet",
		Args:    cli.ExactArgs("TENANT"),
		PostRunE: func(*cobra.Command, []string) error {
			if blocking == 0 {
				return nil
			}
			return cli.ExitError{Code: exitUpgradeBlocked, Err: fmt.Errorf("%s would block the upgrade", render.Count(blocking, "check"))}
		},
	}
	cmd.Flags().StringVar(&version, "to", "", "Kubernetes version to check. Defaults to the tenant's spec.version.")
	cli.DurationVar(cmd.Flags(), &waiting.Timeout, "timeout", 6*time.Minute, "How long to wait for the result; 0s means forever.")
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		tc, err := cli.GetTenant(cmd.Context(), c, key)
		if err != nil {
			return cli.Result{}, err
		}
		target := cmp.Or(version, tc.Spec.Version)
		checked, err := requestUpgradeCheck(cmd, c, tc, target, waiting)
		if err != nil {
			return cli.Result{}, fmt.Errorf("cannot check the upgrade of %s: %w", tc.Name, err)
		}
		blocking = len(checked.BlockedBy)
		return cli.Result{Data: checked, Text: func(out *render.Text) {
			verdict := "can be upgraded"
			if blocking > 0 {
				verdict = "cannot be upgraded"
			}
			out.Linef("Tenant %s %s %s.", tc.Name, verdict, describeChange(tc, target))
			writeChecks(out, checked.BlockedBy, checked.Skipped)
		}}, nil
	})
}

// describeChange names the versions that were checked. Those include an etcd version of the spec that is not deployed yet.
func describeChange(tc *v1alpha1.TenantCluster, target string) string {
	kubernetes, running := "from "+tc.Status.Version+" to "+target, tc.Status.Etcd.Version
	etcd := "from etcd " + running + " to " + tc.Spec.Etcd.Version
	switch {
	case running == "" || running == tc.Spec.Etcd.Version:
		return kubernetes
	case target == tc.Status.Version:
		return etcd
	}
	return kubernetes + ", and " + etcd
}

func requestUpgradeCheck(
	cmd *cobra.Command, c client.Client, tc *v1alpha1.TenantCluster, version string, waiting cli.WaitOptions,
) (*v1alpha1.UpgradeCheckStatus, error) {
	request, patch := version+" "+time.Now().UTC().Format(time.RFC3339Nano), client.MergeFrom(tc.DeepCopy())
	metav1.SetMetaDataAnnotation(&tc.ObjectMeta, v1alpha1.UpgradeCheckAnnotation, request)
	if err := c.Patch(cmd.Context(), tc, patch, upgradeFieldManager); err != nil {
		return nil, err
	}
	ctx, cancel := waiting.Context(cmd)
	defer cancel()
	err := wait.PollUntilContextCancel(ctx, 500*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		current, err := cli.GetTenant(ctx, c, client.ObjectKeyFromObject(tc))
		if err != nil {
			return false, err
		}
		*tc = *current
		handled := tc.Status.UpgradeCheck != nil && tc.Status.UpgradeCheck.Request == request
		if !handled && tc.Annotations[v1alpha1.UpgradeCheckAnnotation] != request {
			return false, fmt.Errorf("the annotation %s was changed by another request; try again", v1alpha1.UpgradeCheckAnnotation)
		}
		return handled, nil
	})
	switch {
	case wait.Interrupted(err):
		return nil, fmt.Errorf("no result within %s; check that the master-operator is running (metapilot doctor)", waiting.Timeout)
	case err != nil:
		return nil, err
	case tc.Status.UpgradeCheck.Error != "":
		return nil, fmt.Errorf("invalid request: %s", render.Sanitize(tc.Status.UpgradeCheck.Error))
	}
	return tc.Status.UpgradeCheck, nil
}
