// Package nodes implements metapilot nodes.
package nodes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

// Command returns metapilot nodes.
func Command(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "nodes",
		Short: "Drain nodes of the meta cluster without interrupting tenants",
		Example: `  metapilot nodes plan node-7
  metapilot nodes drain node-7`,
	}
	cmd.AddCommand(planCommand(o), drainCommand(o),
		nodeOperationCommand(o, "pause", "Start no further move of a NodeOperation", `{"paused":true}`, "is paused"),
		nodeOperationCommand(o, "resume", "Continue a paused NodeOperation", `{"paused":null}`, "continues"),
		nodeOperationCommand(o, "cancel", "End a NodeOperation, and uncordon its nodes", `{"cancel":true}`,
			"is being cancelled"))
	return cmd
}

func drainCommand(o *cli.Options) *cobra.Command {
	var selection drainOptions
	var waiting cli.WaitOptions
	var name string
	var limits v1alpha1.MoveLimits
	cmd := &cobra.Command{
		Use:   "drain [NODE...]",
		Short: "Cordon nodes, and move their pods by the plan",
		Long: `Cordon nodes, and move their pods by the plan that metapilot nodes plan shows.

This creates a NodeOperation in the namespace of Metapilot's controllers, unless a pod is blocked.
It goes on if the command is interrupted. The nodes stay cordoned at the end.`,
		Example: `  metapilot nodes drain node-7
  metapilot nodes drain -l topology.kubernetes.io/zone=a --max-per-zone 50`,
	}
	flags := cmd.Flags()
	selection.register(flags)
	waiting.Register(flags, time.Hour)
	flags.StringVar(&name, "name", "", "Name of the NodeOperation. Defaults to a generated one.")
	flags.Int32Var(&limits.Fleet.Concurrent, "max-concurrent", 0, "Moves at a time in the meta cluster. Defaults to 20.")
	flags.Int32Var(&limits.Zone.Concurrent, "max-per-zone", 0, "Moves at a time in one zone. Defaults to 10.")
	flags.Int32Var(&limits.Tenant.Concurrent, "max-per-tenant", 0, "Moves at a time for one tenant. Defaults to 1.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		c, plan, err := planDrain(cmd.Context(), o, selection, args)
		if err != nil {
			return cli.Result{}, err
		}
		if plan.Reason != "" {
			return cli.Result{}, fmt.Errorf("nothing was cordoned or evicted: %s: %s", plan.Reason, render.Sanitize(plan.Message))
		}
		op := plan.operation(o.SystemNamespace, name, limits)
		if err := c.Create(cmd.Context(), op); err != nil {
			return cli.Result{}, fmt.Errorf("creating the NodeOperation: %w", err)
		}
		line := fmt.Sprintf("NodeOperation %s/%s drains %s.", op.Namespace, op.Name, render.Count(len(plan.Nodes), "node"))
		if waiting.Wait {
			cli.Progress(cmd)(line)
			ctx, cancel := waiting.Context(cmd)
			defer cancel()
			if err := awaitDrain(ctx, c, op, cli.Progress(cmd)); err != nil {
				return cli.Result{}, err
			}
			line = fmt.Sprintf("Drained and cordoned: %s.", strings.Join(plan.nodeNames(), ", "))
		}
		return cli.Result{Data: cli.WithKind(op), Text: func(out *render.Text) { out.Linef("%s", line) }}, nil
	})
}

// awaitDrain keeps waiting while the operation is Stalled, because it resumes once the cause is gone.
func awaitDrain(ctx context.Context, c client.Reader, op *v1alpha1.NodeOperation, progress func(string)) error {
	last := "the master-operator has not reported on it"
	err := wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		line, current := last, &v1alpha1.NodeOperation{}
		switch err := c.Get(ctx, client.ObjectKeyFromObject(op), current); {
		case apierrors.IsNotFound(err), apierrors.IsForbidden(err), apierrors.IsUnauthorized(err):
			return false, err
		case err == nil:
			*op = *current
			if ready := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.ReadyCondition); ready != nil {
				line = render.Sanitize(explain.FormatCondition(ready))
			}
		case ctx.Err() == nil:
			line = "retrying: " + err.Error()
		}
		if line != last {
			last = line
			progress(line)
		}
		return op.Finished(), nil
	})
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return fmt.Errorf("stopped waiting for NodeOperation %s, which continues in the cluster (%s); end it with "+
			"metapilot nodes cancel %[1]s", op.Name, last)
	case err != nil:
		return fmt.Errorf("waiting for NodeOperation %s: %w", op.Name, err)
	case op.Status.Phase != v1alpha1.NodeOperationSucceeded:
		return fmt.Errorf("NodeOperation %s did not succeed: %s", op.Name, last)
	}
	return nil
}

func nodeOperationCommand(o *cli.Options, verb, short, spec, outcome string) *cobra.Command {
	cmd := &cobra.Command{
		Use: verb + " OPERATION", Short: short, Args: cli.ExactArgs("OPERATION"),
		Example: "  metapilot nodes " + verb + " drain-x7k2p",
	}
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		op := &v1alpha1.NodeOperation{Namespace: o.SystemNamespace, Name: key.Name}
		if err := c.Get(cmd.Context(), client.ObjectKeyFromObject(op), op); err != nil {
			return cli.Result{}, fmt.Errorf("reading the NodeOperation in namespace %s: %w", o.SystemNamespace, err)
		}
		if op.Finished() {
			return cli.Result{}, fmt.Errorf("NodeOperation %s has finished (%s); use kubectl uncordon for its nodes",
				op.Name, op.Status.Phase)
		}
		if err := c.Patch(cmd.Context(), op, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))); err != nil {
			return cli.Result{}, fmt.Errorf("changing NodeOperation %s: %w", op.Name, err)
		}
		return cli.Result{Data: cli.WithKind(op), Text: func(out *render.Text) { out.Linef("NodeOperation %s %s.", op.Name, outcome) }}, nil
	})
}
