package tenant

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

// RotateCommand returns metapilot rotate.
func RotateCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the CAs and keys of a tenant",
		Example: `  metapilot rotate start demo etcd-client-ca etcd-peer-ca -n fleet
  metapilot rotate status demo -n fleet --wait`,
	}
	cmd.AddCommand(rotateStartCommand(o), rotateStatusCommand(o), rotateNodeScriptCommand(o), rotateConfirmCommand(o))
	return cmd
}

func rotateStartCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "start TENANT NAME...",
		Short: "Start the rotation of CAs and keys",
		Long: "Start the rotation of CAs and keys. It replaces control plane pods, and cannot be aborted.\n\n" +
			"NAME is one of:\n" + credentialNames() + ".",
		Example: "  metapilot rotate start demo ca service-account -n fleet",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return fmt.Errorf("expected TENANT and one or more of %s; usage: %s", credentialNames(), cmd.UseLine())
			}
			return nil
		},
	}
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		id := time.Now().UTC().Format(time.RFC3339)
		return editRotation(cmd, o, args[0], "Requested the rotation of "+strings.Join(args[1:], ", "),
			func(tc *v1alpha1.TenantCluster) error { return requestRotations(tc, args[1:], id) })
	})
}

func credentialNames() string {
	var names []string
	for _, name := range v1alpha1.Credentials() {
		names = append(names, string(name))
	}
	return strings.Join(names, ", ")
}

func requestRotations(tc *v1alpha1.TenantCluster, names []string, id string) error {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(names))) {
		name := v1alpha1.Credential(text)
		switch s := rotationState(tc, name); {
		case !slices.Contains(v1alpha1.Credentials(), name):
			return fmt.Errorf("unknown CA or key %q: must be one of %s", text, credentialNames())
		case name == v1alpha1.CredentialEncryptionKey && tc.Spec.Encryption == nil:
			return fmt.Errorf("tenant %s has no encryption key; set spec.encryption to encrypt its Secrets", tc.Name)
		case s.Phase != "" && s.Phase != v1alpha1.RotationCompleted:
			return fmt.Errorf("the last rotation of %s is still in the phase %s; see metapilot rotate status %s", name, s.Phase, tc.Name)
		}
		setRequest(tc, v1alpha1.RotationRequest{Name: name, ID: id})
	}
	return nil
}

func rotateConfirmCommand(o *cli.Options) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "confirm TENANT NAME",
		Short: "Allow the old CA or service account key to be removed",
		Long: `Allow the old CA or service account key to be removed.

For ca, confirm after all kubeconfigs have been replaced. The old CA is removed once no node depends
on it. The old service account key is removed without confirmation when its overlap has ended, or
earlier with --force.`,
		Example: "  metapilot rotate confirm demo ca -n fleet",
		Args:    cli.ExactArgs("TENANT", "NAME"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "Do not wait for nodes or tokens. Those that depend on the old CA or key stop working.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		return editRotation(cmd, o, args[0], "Confirmed the rotation of "+args[1],
			func(tc *v1alpha1.TenantCluster) error {
				return confirmRotation(tc, v1alpha1.Credential(args[1]), force)
			})
	})
}

func confirmRotation(tc *v1alpha1.TenantCluster, name v1alpha1.Credential, force bool) error {
	s := rotationState(tc, name)
	switch {
	case name != v1alpha1.CredentialCA && name != v1alpha1.CredentialServiceAccount:
		return fmt.Errorf("cannot confirm %q: only ca and service-account wait for clients", name)
	case s.Phase != v1alpha1.RotationWaitingForClients:
		return fmt.Errorf("no rotation of %s is in the phase WaitingForClients; see metapilot rotate status %s", name, tc.Name)
	case name == v1alpha1.CredentialServiceAccount && !force:
		return fmt.Errorf("the rotation of %s needs no confirmation (%s); add --force to remove the old key now", name, s.Message)
	}
	queuedID := tc.RotationRequest(name).ID
	request := v1alpha1.RotationRequest{Name: name, ID: cmp.Or(queuedID, s.ID), Confirm: s.ID}
	if force {
		request.Confirm, request.Force = "", s.ID
	}
	setRequest(tc, request)
	return nil
}

func setRequest(tc *v1alpha1.TenantCluster, request v1alpha1.RotationRequest) {
	if tc.Spec.Rotation == nil {
		tc.Spec.Rotation = &v1alpha1.Rotation{}
	}
	others := slices.DeleteFunc(tc.Spec.Rotation.Requests, func(r v1alpha1.RotationRequest) bool { return r.Name == request.Name })
	tc.Spec.Rotation.Requests = slices.Concat(others, []v1alpha1.RotationRequest{request})
}

// editRotation applies edit to a TenantCluster and patches it. done is the message to print on success.
func editRotation(cmd *cobra.Command, o *cli.Options, tenant, done string, edit func(*v1alpha1.TenantCluster) error) (cli.Result, error) {
	var tc *v1alpha1.TenantCluster
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() (err error) {
		var c client.Client
		if c, tc, err = o.ConnectTenant(cmd.Context(), tenant); err != nil {
			return err
		}
		patch := client.MergeFromWithOptions(tc.DeepCopy(), client.MergeFromWithOptimisticLock{})
		if err := edit(tc); err != nil {
			return err
		}
		return c.Patch(cmd.Context(), tc, patch, client.FieldOwner("metapilot-cli"))
	})
	if err != nil {
		return cli.Result{}, err
	}
	return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) {
		out.Linef("%s. Follow it with: metapilot rotate status %s -n %s --wait", done, tc.Name, tc.Namespace)
	}}, nil
}
