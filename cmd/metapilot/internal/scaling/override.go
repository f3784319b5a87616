package scaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// overrideManager is the field manager of overrides. Flux removes the fields of managers named kubectl*.
const overrideManager = "metapilot-override"

type overrideFlags struct {
	cpu, memory, reason string
	duration            time.Duration
	clear, direct       bool
}

// OverrideCommand returns metapilot override.
func OverrideCommand(o *cli.Options) *cobra.Command {
	var f overrideFlags
	var output string
	cmd := &cobra.Command{
		Use:   "override TENANT COMPONENT",
		Short: "Set or clear a manual minimum size for a component",
		Long: `Raise a component's memory limit or CPU request now, and keep it from being scaled below that.
The memory request may rise with the limit. Automatic scale-up, including OOM recovery, stays on.

An override applies regardless of mode, pause, freeze and bounds, and is capped to what nodes and
admission allow. It replaces the component's previous override. When it ends, the size stays until
a scale-down lowers it.`,
		Example: `  # Give etcd at least 4Gi for 12 hours
  metapilot override demo etcd -n fleet --memory 4Gi --duration 12h --reason 'bulk import'

  # End the override early
  metapilot override demo etcd -n fleet --clear`,
		Args: cli.ExactArgs("TENANT", "COMPONENT"),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, o, output, args[0], args[1]) },
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "Print the changed ClusterScaler as json or yaml, and messages to stderr.")
	cmd.Flags().StringVar(&f.memory, "memory", "", "Minimum memory limit, such as 4Gi. Without a limit, it is the request.")
	cmd.Flags().StringVar(&f.cpu, "cpu", "", "Minimum CPU request, such as 500m.")
	cmd.Flags().StringVar(&f.reason, "reason", "", "Reason for the override, shown by explain and in records. Required.")
	cli.DurationVar(cmd.Flags(), &f.duration, "duration", 0, "Time until the override expires, such as 12h. By default it does not.")
	cli.AliasFlag(cmd.Flags(), "for", "duration")
	cmd.Flags().BoolVar(&f.clear, "clear", false, "Remove the override.")
	cmd.Flags().BoolVar(&f.direct, "direct", false, "Also write the size to the TenantCluster, for when the cluster-scaler is down.")
	return cmd
}

func (f overrideFlags) run(cmd *cobra.Command, o *cli.Options, output, tenant, component string) error {
	messages := cmd.OutOrStdout()
	if output == "json" || output == "yaml" {
		messages = cmd.ErrOrStderr()
	} else if output != "" {
		return fmt.Errorf("invalid --output %q: must be one of json, yaml", output)
	}
	cs, err := f.apply(cmd.Context(), messages, o, tenant, component)
	if err != nil || output == "" {
		return err
	}
	return cli.ResultFormats[output](cmd.OutOrStdout(), cli.Result{Data: cli.WithKind(cs)})
}

// apply sets or clears the override, and returns the changed ClusterScaler.
func (f overrideFlags) apply(
	ctx context.Context, out io.Writer, o *cli.Options, tenant, component string,
) (*v1alpha1.ClusterScaler, error) {
	wanted, err := f.parse(component, time.Now())
	if err != nil {
		return nil, err
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, err
	}
	cs, err := cli.FindScaler(ctx, c, namespace, tenant)
	if err != nil {
		return nil, err
	}
	if f.clear {
		return cs, clearOverride(ctx, out, c, cs, component)
	}
	return cs, f.set(ctx, out, c, cs, wanted, o.SystemNamespace)
}

// parse checks the flags and returns the override that they describe.
func (f overrideFlags) parse(component string, now time.Time) (o v1alpha1.SizeOverride, err error) {
	switch {
	case f.clear && f != overrideFlags{clear: true}:
		return o, errors.New("--clear cannot be used with --cpu, --memory, --reason, --duration or --direct")
	case f.clear:
		return o, nil
	case f.cpu == "" && f.memory == "":
		return o, errors.New("one of --memory, --cpu or --clear is required")
	case strings.TrimSpace(f.reason) == "":
		return o, errors.New("--reason is required, so that others know why the override exists")
	case f.duration < 0:
		return o, fmt.Errorf("invalid --duration %s: must be positive", f.duration)
	}
	o.Name, o.Reason = component, f.reason
	if f.duration > 0 {
		o.Until = new(metav1.NewTime(now.Add(f.duration)))
	}
	var cpuErr error
	o.CPU, cpuErr = quantityFlag("cpu", f.cpu, "500m")
	o.Memory, err = quantityFlag("memory", f.memory, "4Gi")
	return o, errors.Join(cpuErr, err)
}

func quantityFlag(name, text, example string) (*resource.Quantity, error) {
	if text == "" {
		return nil, nil
	}
	q, err := resource.ParseQuantity(text)
	if err != nil {
		return nil, fmt.Errorf("invalid --%s %s: must be a quantity such as %s", name, text, example)
	}
	return &q, nil
}

func (f overrideFlags) set(
	ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, o v1alpha1.SizeOverride, system string,
) error {
	if known := componentNames(cs); !slices.Contains(known, o.Name) {
		return fmt.Errorf("%s has no component %q; use one of %s", explain.TargetName(cs), o.Name, strings.Join(known, ", "))
	}
	if f.direct && scaler.TenantOf(cs) == "" {
		return errors.New("--direct only works for tenants; resize a plain workload with kubectl set resources")
	}
	if _, err := replaceOverride(ctx, c, cs, o.Name, o); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s/%s %s: %s\n", cs.Namespace, explain.TargetName(cs), o.Name, explain.FormatOverrideOf(cs, &o, time.Now()))
	fmt.Fprint(out, overrideNotes(cs, &o))
	if f.direct {
		return writeDirectly(ctx, out, c, cs, &o)
	}
	if scalerIsDown(ctx, c, cs, system) {
		fmt.Fprintln(out, "Warning: the cluster-scaler is down, so the override is not applied; for a tenant, add --direct")
	}
	fmt.Fprintf(out, "Check progress with: metapilot -n %s explain %s\n", cs.Namespace, explain.TargetName(cs))
	return nil
}

// scalerIsDown reports whether the cluster-scaler shard that manages a ClusterScaler is known to have no leader.
func scalerIsDown(ctx context.Context, c client.Client, cs *v1alpha1.ClusterScaler, system string) bool {
	var tenant v1alpha1.TenantCluster
	if name := scaler.TenantOf(cs); name != "" {
		_ = c.Get(ctx, client.ObjectKey{Namespace: cs.Namespace, Name: name}, &tenant) // If that fails, assume the default shard.
	}
	downtime, err := shardlease.ScalerDowntime(ctx, c, system, shardlease.ShardOf(&tenant))
	return err == nil && downtime > 0
}

func clearOverride(ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, component string) error {
	existed, err := replaceOverride(ctx, c, cs, component)
	switch known := componentNames(cs); {
	case err != nil:
		return err
	case existed:
		fmt.Fprintf(out, "%s/%s %s: override cleared; the size stays until a scale-down lowers it\n",
			cs.Namespace, explain.TargetName(cs), component)
	case slices.Contains(known, component):
		fmt.Fprintf(out, "%s/%s %s: no override is set\n", cs.Namespace, explain.TargetName(cs), component)
	default:
		return fmt.Errorf("%s has no component %q; use one of %s", explain.TargetName(cs), component, strings.Join(known, ", "))
	}
	return nil
}

// replaceOverride removes a component's override, whoever wrote it, and adds the given one, if any. That one also replaces
// the expired ones, which would count against the list's maximum length.
func replaceOverride(
	ctx context.Context, c client.Client, cs *v1alpha1.ClusterScaler, component string, next ...v1alpha1.SizeOverride,
) (existed bool, err error) {
	err = retry.RetryOnConflict(retry.DefaultRetry, func() error {
		var live v1alpha1.ClusterScaler
		if err := c.Get(ctx, client.ObjectKeyFromObject(cs), &live); err != nil {
			return err
		}
		live.DeepCopyInto(cs)
		others := slices.DeleteFunc(cs.Spec.Overrides, func(o v1alpha1.SizeOverride) bool { return o.Name == component })
		existed = len(others) < len(live.Spec.Overrides)
		others = slices.DeleteFunc(others, func(o v1alpha1.SizeOverride) bool { return len(next) > 0 && !o.Active(time.Now()) })
		cs.Spec.Overrides = append(others, next...)
		patch := client.MergeFromWithOptions(&live, client.MergeFromWithOptimisticLock{})
		// Strict, because a CRD of an earlier release would drop the field silently.
		return c.Patch(ctx, cs, patch, client.FieldOwner(overrideManager), client.FieldValidation(metav1.FieldValidationStrict))
	})
	if err != nil {
		return false, fmt.Errorf("writing spec.overrides of ClusterScaler %s/%s: %w", cs.Namespace, cs.Name, err)
	}
	return existed, nil
}

func componentNames(cs *v1alpha1.ClusterScaler) (names []string) {
	if scaler.TenantOf(cs) != "" {
		names = slices.Clone(scaler.Components)
		for _, c := range cs.Status.Components { // A tenant may have dedicated etcds, gateways and backup agents.
			if !slices.Contains(names, c.Name) {
				names = append(names, c.Name)
			}
		}
	}
	for _, w := range cs.Spec.WorkloadComponents() {
		names = append(names, w.Name)
	}
	return names
}

// overrideNotes returns notes for the cases in which an override does less than the user may expect.
func overrideNotes(cs *v1alpha1.ClusterScaler, o *v1alpha1.SizeOverride) (notes string) {
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		if c.Name == o.Name && c.DryRunReason != "" {
			notes += "Note: the override is not applied: " + c.DryRunReason + "\n"
		}
		memory := cmp.Or(c.Size.Limits.Memory, c.Size.Requests.Memory)
		if c.Name == o.Name && (exceeds(memory, o.Memory) || exceeds(c.Size.Requests.CPU, o.CPU)) {
			notes += fmt.Sprintf("Note: an override never lowers a size; the current size is %s\n", explain.FormatSize(c.Size))
		}
	}
	if c := explain.TrueCondition(cs.Status.Conditions, v1alpha1.StalledCondition); c != nil && c.Reason == "ForeignWriter" {
		notes += "Warning: an override has no effect on a size that another field manager owns: " +
			render.Sanitize(c.Message) + "\n"
	}
	if up := cs.Status.Mode.Up; up != "" && up != v1alpha1.ModeAuto {
		notes += fmt.Sprintf("Note: the override applies, but mode.up is %s, so there is no automatic scale-up\n", up)
	}
	return notes
}

func exceeds(have, floor *resource.Quantity) bool {
	return have != nil && floor != nil && have.Cmp(*floor) > 0
}

// writeDirectly raises the tenant's spec.sizing to the override. It uses the cluster-scaler's field manager, so that
// the cluster-scaler later continues from this size instead of treating the field as owned by someone else.
func writeDirectly(ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, o *v1alpha1.SizeOverride) error {
	key := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
	tenant := actuator.Tenant{Client: c, Live: c}
	read := tenant.Read(ctx, key) // Apply fails if the spec changes after this read, so it cannot undo a scale-up.
	var tc v1alpha1.TenantCluster
	live, err := read()
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &tc)
	}
	if err != nil {
		return err
	}
	if target := tc.MigrationTargetOf(o.Name); target != "" {
		return fmt.Errorf("the override is saved for the cluster-scaler, but %s was migrated to EtcdCluster %s, which --direct "+
			"cannot resize; if that cluster is a managed one, raise its spec.managed.resources", o.Name, target)
	}
	i := slices.IndexFunc(tc.Status.Sizes, func(s v1alpha1.ComponentSize) bool { return s.Name == o.Name })
	if i < 0 || !sizesAreCurrent(&tc) {
		return fmt.Errorf("the master-operator has not reported the current size of %s yet; retry, or run metapilot doctor", o.Name)
	}
	size := plan.SizeOf(tc.Status.Sizes[i].Size)
	floor := plan.SizeOf(v1alpha1.Size{Requests: v1alpha1.Quantities{CPU: o.CPU, Memory: o.Memory}}).Requests
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		if floor.Of(r) > size.Amount(r) {
			size = size.With(r, floor.Of(r), 0)
		}
	}
	change := actuator.Change{Resources: new(plan.ResourcesOf(size))}
	if _, err := tenant.Apply(ctx, read, o.Name, change); err != nil {
		return err
	}
	fmt.Fprintf(out, "Written to the TenantCluster, without a ScalingRecord or a quota check: %s\n", explain.FormatSize(plan.SizeToAPI(size)))
	return nil
}

// sizesAreCurrent reports whether status.sizes reflects the current spec. During a rollout, status.observedGeneration
// lags behind, but the SizeApplied condition does not.
func sizesAreCurrent(tc *v1alpha1.TenantCluster) bool {
	applied := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.SizeAppliedCondition)
	return tc.Status.ObservedGeneration == tc.Generation || applied != nil && applied.ObservedGeneration == tc.Generation
}
