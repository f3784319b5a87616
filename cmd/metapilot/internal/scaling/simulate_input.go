package scaling

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	apiruntime "k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// maxProblems is the number of mistakes after which the remaining objects are not checked.
const maxProblems = 50

// changeReader collects the objects to simulate.
type changeReader struct {
	namespace string // For objects without one.
	change    simulate.Change
	seen      map[string]string // The position of each object.
	skipped   map[string]int    // Counts by kind.
}

// readChange reads the objects to simulate, and reports on info what it skipped.
func (so *simulateOptions) readChange(stdin io.Reader, info io.Writer, namespace string) (*simulate.Change, error) {
	input, err := manifest.Read(so.policies, so.recursive, stdin)
	r := changeReader{namespace: namespace, seen: map[string]string{}, skipped: map[string]int{}}
	if err := errors.Join(err, r.addAll(input.Objects)); err != nil {
		return nil, err
	}
	if len(input.Ignored) > 0 {
		fmt.Fprintf(info, "Ignored %s; use --recursive for subdirectories, and kubectl kustomize with -f - for a kustomization.\n",
			render.Sanitize(strings.Join(input.Ignored, ", ")))
	}
	if len(r.skipped) > 0 {
		fmt.Fprintf(info, "Skipped objects of other kinds: %s.\n", render.Sanitize(formatCounts(r.skipped)))
	}
	if len(r.seen) == 0 {
		return nil, fmt.Errorf("no ScalingPolicy or ClusterScaler found in %s", strings.Join(so.policies, ", "))
	}
	return &r.change, nil
}

func (r *changeReader) addAll(objects []manifest.Object) error {
	var errs []error
	for i, o := range objects {
		if len(errs) == maxProblems {
			errs = append(errs, fmt.Errorf("too many errors; not checked: %s", render.Count(len(objects)-i, "object")))
			break
		}
		if err := r.add(o); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (r *changeReader) add(o manifest.Object) error {
	simulated := o.GetKind() == "ScalingPolicy" || o.GetKind() == "ClusterScaler"
	if !simulated || o.GetAPIVersion() != v1alpha1.GroupVersion.String() {
		r.skipped[o.GetKind()]++
		return o.ValidateType() // Report a misspelled kind or version instead of skipping the object.
	}
	if err := errors.Join(o.Validate(nil), manifest.Default(o.Unstructured)); err != nil {
		return err
	}
	position := fmt.Sprintf("%s:%d", o.File, o.Line)
	o.SetNamespace(cmp.Or(o.GetNamespace(), r.namespace))
	if o.GetNamespace() == "" {
		return fmt.Errorf("%s: %s %s has no metadata.namespace; set it, or pass -n", position, o.GetKind(), o.GetName())
	}
	name := fmt.Sprintf("%s %s/%s", o.GetKind(), o.GetNamespace(), o.GetName())
	if first, found := r.seen[name]; found {
		return fmt.Errorf("%s: %s is already defined in %s; remove one definition", position, name, first)
	}
	r.seen[name] = position
	var typed any
	if c := &r.change; o.GetKind() == "ScalingPolicy" {
		c.Policies = append(c.Policies, v1alpha1.ScalingPolicy{})
		typed = &c.Policies[len(c.Policies)-1]
	} else {
		c.Scalers = append(c.Scalers, v1alpha1.ClusterScaler{})
		typed = &c.Scalers[len(c.Scalers)-1]
	}
	if err := apiruntime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed); err != nil {
		return fmt.Errorf("%s: %s: %w", position, name, err)
	}
	return nil
}

func formatCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, render.Thousands(counts[name])+" "+name)
	}
	return strings.Join(parts, ", ")
}
