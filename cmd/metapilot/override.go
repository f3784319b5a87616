package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
)

// overrideManager is the field manager of overrides. Flux removes the fields of managers named kubectl*.
const overrideManager = "metapilot-override"

// overrideFlags are the flags of metapilot override.
type overrideFlags struct {
	cpu, memory, reason string
	duration            time.Duration
	clear, direct       bool
}

func override(o *options) *cobra.Command {
	var f overrideFlags
	cmd := &cobra.Command{
		Use:   "override TENANT COMPONENT",
		Short: "Set or clear a manual floor for a component's size; OOM recovery stays on",
		Long: "Raise a component's memory limit or CPU request now, and keep it from being scaled down below that.\n" +
			"The override applies whatever mode, pause, freeze and bounds say, and is trimmed to what nodes and admission allow.\n" +
			"It replaces the component's earlier override. When it ends, the size stays until a scale-down lowers it.",
		Example: "  metapilot -n fleet override demo etcd --memory 4Gi --for 12h --reason 'bulk import'\n" +
			"  metapilot -n fleet override demo etcd --clear",
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			wanted, err := f.parse(args[1], time.Now())
			if err != nil {
				return err
			}
			c, namespace, err := o.connect()
			if err != nil {
				return err
			}
			cs, err := scalerOf(cmd.Context(), c, namespace, args[0])
			if err != nil {
				return err
			}
			if f.clear {
				return clearOverride(cmd.Context(), cmd.OutOrStdout(), c, cs, args[1])
			}
			return f.set(cmd.Context(), cmd.OutOrStdout(), c, cs, wanted, o.system)
		},
	}
	cmd.Flags().StringVar(&f.memory, "memory", "", "lowest memory limit, such as 4Gi")
	cmd.Flags().StringVar(&f.cpu, "cpu", "", "lowest CPU request, such as 500m")
	cmd.Flags().StringVar(&f.reason, "reason", "", "why; shown in records and by explain")
	cmd.Flags().DurationVar(&f.duration, "for", 0, "how long it lasts, such as 12h; until it is cleared if left out")
	cmd.Flags().BoolVar(&f.clear, "clear", false, "remove the override")
	cmd.Flags().BoolVar(&f.direct, "direct", false, "also write the size to the TenantCluster, for when the cluster-scaler is down")
	return cmd
}

// parse checks the flags and returns the override that they describe.
func (f overrideFlags) parse(component string, now time.Time) (o v1alpha1.SizeOverride, err error) {
	switch {
	case f.clear && f != overrideFlags{clear: true}:
		return o, errors.New("--clear takes none of --cpu, --memory, --reason, --for and --direct")
	case f.clear:
		return o, nil
	case f.cpu == "" && f.memory == "":
		return o, errors.New("give --memory, --cpu or both, or --clear")
	case strings.TrimSpace(f.reason) == "":
		return o, errors.New("give a --reason, so that others know why the override is there")
	case f.duration < 0:
		return o, fmt.Errorf("--for %s: give a positive duration", f.duration)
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
		return nil, fmt.Errorf("--%s %s: give a quantity such as %s", name, text, example)
	}
	return &q, nil
}

func (f overrideFlags) set(
	ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, o v1alpha1.SizeOverride, system string,
) error {
	if known := componentNames(cs); !slices.Contains(known, o.Name) {
		return fmt.Errorf("%s has no component %q: give one of %s", called(cs), o.Name, strings.Join(known, ", "))
	}
	if f.direct && scaler.TenantOf(cs) == "" {
		return errors.New("--direct is for tenants: change a plain workload with kubectl set resources")
	}
	if _, err := replaceOverride(ctx, c, cs, o.Name, o); err != nil {
		return err
	}
	now := time.Now()
	fmt.Fprintf(out, "%s/%s %s: %s\n", cs.Namespace, called(cs), o.Name, overrideWords(cs, o.Name, now))
	fmt.Fprint(out, overrideNotes(cs, &o))
	if f.direct {
		return writeDirectly(ctx, out, c, cs, &o)
	}
	if quiet, err := silence(ctx, c, system); err == nil && quiet > 0 {
		fmt.Fprintln(out, "warning: no cluster-scaler is running, so nothing applies the override; for a tenant, add --direct")
	}
	fmt.Fprintf(out, "follow it with: metapilot -n %s explain %s\n", cs.Namespace, called(cs))
	return nil
}

func clearOverride(ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, component string) error {
	existed, err := replaceOverride(ctx, c, cs, component)
	switch known := componentNames(cs); {
	case err != nil:
		return err
	case existed:
		fmt.Fprintf(out, "%s/%s %s: override cleared; the size stays until a scale-down lowers it\n", cs.Namespace, called(cs), component)
	case slices.Contains(known, component):
		fmt.Fprintf(out, "%s/%s %s: there is no override\n", cs.Namespace, called(cs), component)
	default:
		return fmt.Errorf("%s has no component %q: give one of %s", called(cs), component, strings.Join(known, ", "))
	}
	return nil
}

// replaceOverride removes a component's override, whoever wrote it, and adds the given one, if any.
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
		existed, cs.Spec.Overrides = len(others) < len(live.Spec.Overrides), append(others, next...)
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
		return scaler.Components
	}
	for _, w := range cs.Spec.Workloads {
		names = append(names, w.Name)
	}
	return names
}

// overrideNotes are lines about what a person might expect of the override in vain.
func overrideNotes(cs *v1alpha1.ClusterScaler, o *v1alpha1.SizeOverride) (notes string) {
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		if c.Name == o.Name && (exceeds(c.Size.Limits.Memory, o.Memory) || exceeds(c.Size.Requests.CPU, o.CPU)) {
			notes += fmt.Sprintf("note: an override lowers nothing, and the size is %s\n", sizeWords(c.Size))
		}
	}
	if up := cs.Status.Mode.Up; up != "" && up != v1alpha1.ModeAuto {
		notes += fmt.Sprintf("note: mode.up is %s, so the override is applied, but nothing grows automatically\n", up)
	}
	return notes
}

func exceeds(have, floor *resource.Quantity) bool {
	return have != nil && floor != nil && have.Cmp(*floor) > 0
}

// overrideWords describes a component's override; "" if it has none.
func overrideWords(cs *v1alpha1.ClusterScaler, component string, now time.Time) string {
	i := slices.IndexFunc(cs.Spec.Overrides, func(o v1alpha1.SizeOverride) bool { return o.Name == component })
	if i < 0 {
		return ""
	}
	o := &cs.Spec.Overrides[i]
	var floors []string
	if o.Memory != nil {
		floors = append(floors, "memory limit "+o.Memory.String())
	}
	if o.CPU != nil {
		floors = append(floors, "CPU request "+o.CPU.String())
	}
	end := "until it is cleared"
	switch {
	case !o.Active(now):
		end = "expired at " + o.Until.UTC().Format(time.RFC3339)
	case o.Until != nil:
		end = "until " + o.Until.UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("at least %s, %s: %s", strings.Join(floors, " and "), end, o.Reason)
}
