package tenant

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

func rotateStatusCommand(o *cli.Options) *cobra.Command {
	var waiting cli.WaitOptions
	cmd := &cobra.Command{
		Use:     "status TENANT",
		Short:   "Show the phase of each rotation, and what it waits for",
		Example: "  metapilot rotate status demo -n fleet --wait",
		Args:    cli.ExactArgs("TENANT"),
	}
	cmd.Flags().BoolVar(&waiting.Wait, "wait", false, "Wait until every rotation has completed, or waits for clients.")
	cli.DurationVar(cmd.Flags(), &waiting.Timeout, "timeout", time.Hour, "How long to wait; 0s means forever.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		c, tc, err := o.ConnectTenant(cmd.Context(), args[0])
		if err == nil && waiting.Wait {
			ctx, cancel := waiting.Context(cmd)
			defer cancel()
			tc, err = awaitRotations(ctx, c, tc, cli.Progress(cmd))
		}
		if err != nil {
			return cli.Result{}, err
		}
		return rotationsResult(tc), nil
	})
}

// rotationState is the status of a rotation. It is Pending until the master-operator has seen the request.
func rotationState(tc *v1alpha1.TenantCluster, name v1alpha1.Credential) (s v1alpha1.RotationStatus) {
	for _, stored := range tc.Status.Rotations {
		if stored.Name == name {
			s = stored
		}
	}
	id, idle := tc.RotationRequest(name).ID, s.Phase == "" || s.Phase == v1alpha1.RotationCompleted
	awaitsFirstKey := name == v1alpha1.CredentialEncryptionKey && tc.Spec.Encryption != nil && s.Phase == ""
	if awaitsFirstKey || idle && id != "" && id != s.ID {
		return v1alpha1.RotationStatus{Name: name, ID: id, Phase: v1alpha1.RotationPending, Message: "waiting for the master-operator"}
	}
	return s
}

func rotationStates(tc *v1alpha1.TenantCluster) (all []v1alpha1.RotationStatus) {
	for _, name := range v1alpha1.Credentials() {
		if s := rotationState(tc, name); s.Phase != "" {
			all = append(all, s)
		}
	}
	return all
}

// isProgressing reports whether a rotation is expected to leave its current phase without any action by the user.
func isProgressing(tc *v1alpha1.TenantCluster, s v1alpha1.RotationStatus) bool {
	request := tc.RotationRequest(s.Name)
	switch {
	case s.Phase == v1alpha1.RotationWaitingForClients:
		return request.Force == s.ID || request.Confirm == s.ID && s.Name == v1alpha1.CredentialCA
	case s.Phase == v1alpha1.RotationPending && s.Name == v1alpha1.CredentialEncryptionKey:
		return tc.Spec.Encryption != nil || request.ID == ""
	}
	return s.Phase != v1alpha1.RotationCompleted
}

func awaitRotations(
	ctx context.Context, c client.Client, tc *v1alpha1.TenantCluster, progress func(string),
) (*v1alpha1.TenantCluster, error) {
	printed := map[v1alpha1.Credential]string{}
	err := wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		current, err := cli.GetTenant(ctx, c, client.ObjectKeyFromObject(tc))
		if err != nil {
			return false, err
		}
		tc = current
		progressing := slices.DeleteFunc(rotationStates(tc), func(s v1alpha1.RotationStatus) bool { return !isProgressing(tc, s) })
		for _, s := range progressing {
			if line := fmt.Sprintf("%s: %s: %s", s.Name, s.Phase, s.Message); printed[s.Name] != line {
				printed[s.Name] = line
				progress(line)
			}
		}
		return len(progressing) == 0, nil
	})
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("stopped waiting, but the rotation continues; see metapilot rotate status %s: %w", tc.Name, ctx.Err())
	}
	return tc, err
}

func rotationsResult(tc *v1alpha1.TenantCluster) cli.Result {
	table := render.Table{
		Empty: "Tenant " + tc.Name + " has had no rotation.",
		Columns: []render.Column{
			{Name: "Name"}, {Name: "Phase"}, {Name: "Since"}, {Name: "ID", Layout: render.WideOnly},
			{Name: "Message", Layout: render.Below},
		},
	}
	states := rotationStates(tc)
	for _, s := range states {
		since := "-"
		if s.Since != nil {
			since = s.Since.UTC().Format(time.RFC3339)
		}
		table.Add(string(s.Name), string(s.Phase), since, render.OrDash(s.ID), s.Message)
	}
	return cli.Result{Data: cli.NewList(states), Text: func(out *render.Text) { out.Table("", &table) }}
}
