package tenant

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// hibernateManager is the field manager of hibernate and wake. Flux removes the fields of managers named kubectl*.
const hibernateManager = "metapilot-hibernate"

// HibernateCommand returns metapilot hibernate.
func HibernateCommand(o *cli.Options) *cobra.Command {
	return hibernationCommand(o, true, hibernatePatch, &cobra.Command{
		Use:   "hibernate TENANT",
		Short: "Stop all pods of a tenant, and keep its data, endpoint and size",
		Long: `Stop all pods of a tenant, and keep its data, endpoint and size. This sets spec.hibernate.

The tenant's API is unavailable until metapilot wake. Its worker nodes and their pods keep running.`,
		Example: "  metapilot hibernate demo -n fleet",
	})
}

// WakeCommand returns metapilot wake.
func WakeCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "wake TENANT",
		Short: "Start a hibernated tenant at its last size",
		Long: `Start a hibernated tenant at its last size. This unsets spec.hibernate.

If spec.hibernationSchedule has hibernated the tenant, it stays awake for the rest of that window,
or as long as --for says. A tenant that was idle stays awake until it has been idle again.`,
		Example: "  metapilot wake demo -n fleet\n  metapilot wake demo -n fleet --for 3h",
	}
	duration := cmd.Flags().Duration("for", 0, "Suspend the hibernation schedule for this long, also if no window is open yet.")
	patch := func(tc *v1alpha1.TenantCluster) (map[string]any, error) { return wakePatch(tc, *duration) }
	return hibernationCommand(o, false, patch, cmd)
}

// specPatch returns the fields of a tenant's spec to merge.
type specPatch func(*v1alpha1.TenantCluster) (map[string]any, error)

func hibernatePatch(*v1alpha1.TenantCluster) (map[string]any, error) {
	return map[string]any{"hibernate": true}, nil
}

func wakePatch(tc *v1alpha1.TenantCluster, duration time.Duration) (map[string]any, error) {
	spec, schedule := map[string]any{"hibernate": nil}, tc.Spec.HibernationSchedule
	switch {
	case duration < 0:
		return nil, errors.New("--for must not be negative")
	case duration > 0 && (schedule == nil || len(schedule.Windows) == 0 && schedule.IdleAfter == nil):
		return nil, fmt.Errorf("tenant %s has no spec.hibernationSchedule that would hibernate it again; omit --for", tc.Name)
	}
	if until := resumeTime(tc, duration); schedule != nil && !until.IsZero() {
		spec["hibernationSchedule"] = v1alpha1.HibernationSchedule{ResumeTime: new(metav1.NewTime(until))}
	}
	return spec, nil
}

// resumeTime returns the time until which the hibernation schedule must be suspended, or zero if that is not needed.
func resumeTime(tc *v1alpha1.TenantCluster, duration time.Duration) (until time.Time) {
	switch state := tc.Status.HibernationSchedule; {
	case duration > 0:
		until = time.Now().Add(duration)
	case state != nil && state.InWindow:
		until = state.NextTransitionTime.Time
	}
	if idle := tc.Status.Idle; idle.Hibernates(tc.Spec.HibernationSchedule) { // The tenant is hibernated as idle.
		until = timeutil.Later(until, idle.HibernationTime.Add(time.Second)) // Not time.Now: this clock may be behind.
	}
	return until
}

func hibernationCommand(o *cli.Options, hibernate bool, patch specPatch, cmd *cobra.Command) *cobra.Command {
	var waiting cli.WaitOptions
	cmd.Args = cli.ExactArgs("TENANT")
	waiting.Register(cmd.Flags(), 15*time.Minute)
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		tc, err := patchSpec(cmd.Context(), c, key, patch)
		if err != nil {
			return cli.Result{}, err
		}
		requested, reached := "wake", "awake"
		if hibernate {
			requested, reached = "hibernate", "hibernated"
		}
		line := fmt.Sprintf("Tenant %s will %s.", tc.Name, requested)
		if waiting.Wait {
			ctx, cancel := waiting.Context(cmd)
			defer cancel()
			if tc, err = etcdops.AwaitHibernation(ctx, c, tc, cli.Progress(cmd)); err != nil {
				return cli.Result{}, err
			}
			line = fmt.Sprintf("Tenant %s is %s.", tc.Name, reached)
		}
		return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) { out.Linef("%s", line) }}, nil
	})
}

func patchSpec(ctx context.Context, c client.Client, key client.ObjectKey, patch specPatch) (*v1alpha1.TenantCluster, error) {
	tc, err := cli.GetTenant(ctx, c, key)
	if err != nil {
		return nil, err
	}
	spec, err := patch(tc)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		return nil, err
	}
	// Decode into a new object, because the old one would keep the fields that the patch removes.
	tc = &v1alpha1.TenantCluster{Namespace: key.Namespace, Name: key.Name}
	// Strict, because a CRD of an earlier release would drop the field silently.
	if err := c.Patch(ctx, tc, client.RawPatch(types.MergePatchType, body),
		client.FieldOwner(hibernateManager), client.FieldValidation(metav1.FieldValidationStrict)); err != nil {
		return nil, fmt.Errorf("writing the spec of TenantCluster %s: %w", key, err)
	}
	return tc, nil
}
