package gitops

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/redact"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Change is the difference in one object between two fleets.
type Change struct {
	Cell, Region, Kind, Namespace, Name string
	Old, New                            *unstructured.Unstructured // nil if the object is absent; Secrets are masked

	kept bool // The object is removed from Git, but stays in the cluster.
}

// Diff compares two fleets by cell (region and namespace), kind and name. It omits an object that may be missing from
// one fleet only because something fails to render there.
func Diff(before, after *Fleet) (all []Change) {
	aligned := after.CompareWith(before)
	before, after = aligned.Before, aligned.After
	comparison := rendered.Compare(DetailsOf(before.Cells), DetailsOf(after.Cells))
	old, next := map[string]Cell{}, map[string]Cell{}
	for _, c := range before.Cells {
		old[c.Name] = c
	}
	for _, c := range after.Cells {
		next[c.Name] = c
	}
	for _, name := range slices.Sorted(maps.Keys(build.Merged(old, next))) {
		all = append(all, knownChanges(comparison, old[name], next[name])...)
	}
	all = withoutMoves(all, compareRegions(before.Cells, after.Cells))
	mask := redact.New(before.secrets(false), after.secrets(false))
	for i := range all {
		all[i].Old, all[i].New = mask.Objects(all[i].Old, all[i].New)
	}
	return all
}

// knownChanges returns a cell's changes, except for objects that are invalid or unrendered in the other revision.
func knownChanges(comparison *rendered.Comparison, before, after Cell) (known []Change) {
	old, next := byManifest(&before), byManifest(&after)
	for _, c := range changes(before, after) {
		unknown := false
		if o := old[c.Old]; c.New == nil && o != nil {
			successor := comparison.Successor(o)
			unknown = comparison.UnrenderedPartHiding(o) != nil || isInvalid(successor)
			c.kept = successor == nil && comparison.DeletionReason(o) == ""
		} else if o := next[c.New]; c.Old == nil && o != nil {
			predecessor := comparison.Predecessor(o)
			unknown = comparison.RevealedBy(o) != nil || isInvalid(predecessor)
		}
		if !unknown {
			known = append(known, c)
		}
	}
	return known
}

func isInvalid(o *rendered.Object) bool { return o != nil && o.Invalid }

func byManifest(c *Cell) map[*unstructured.Unstructured]*rendered.Object {
	objects := map[*unstructured.Unstructured]*rendered.Object{}
	for _, o := range c.Details().Objects {
		objects[o.Unstructured] = o
	}
	return objects
}

// secrets returns the values of all Secrets, or only of those that rendering has copied values from.
func (f *Fleet) secrets(onlyUsed bool) redact.Secrets {
	secrets := redact.Secrets{}
	for i := range f.Cells {
		for _, o := range f.Cells[i].Details().Objects {
			if o.GetKind() == "Secret" && !onlyUsed {
				secrets.Add(o.Unstructured, false)
			}
		}
	}
	if f.repo != nil {
		f.repo.ValueSources.Range(func(key, _ any) bool {
			if o := key.(*unstructured.Unstructured); o.GetKind() == "Secret" {
				secrets.Add(o, true)
			}
			return true
		})
	}
	return secrets
}

// withoutMoves drops the objects that only move to another cell of their meta cluster, as when a folder is renamed.
func withoutMoves(all []Change, regions regionPlacements) (kept []Change) {
	removed, moved := map[string][]int{}, map[int]bool{}
	for i := range all {
		if c := &all[i]; c.New == nil {
			key := build.Identity(c.Old, c.Namespace)
			removed[key] = append(removed[key], i)
		}
	}
	for i := range all {
		if c := &all[i]; c.Old == nil {
			from := removed[build.Identity(c.New, c.Namespace)]
			j := slices.IndexFunc(from, func(j int) bool {
				return !moved[j] && !regions.areDifferentClusters(all[j].Region, c.Region) && reflect.DeepEqual(all[j].Old, c.New)
			})
			if j >= 0 {
				moved[i], moved[from[j]] = true, true
			}
		}
	}
	for i := range all {
		if !moved[i] {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// changes returns the objects that differ between two revisions of a cell.
func changes(before, after Cell) (all []Change) {
	byKey := map[string]*Change{}
	note := func(c Cell, set func(*Change, *unstructured.Unstructured)) {
		for _, o := range c.Objects {
			namespace := cmp.Or(o.GetNamespace(), c.Namespace)
			key := o.GroupVersionKind().GroupKind().String() + " " + namespace + "/" + build.NameOf(o)
			if byKey[key] == nil {
				byKey[key] = &Change{Cell: c.Name, Region: c.Region, Kind: o.GetKind(), Namespace: namespace, Name: build.NameOf(o)}
			}
			set(byKey[key], o)
		}
	}
	note(before, func(c *Change, o *unstructured.Unstructured) { c.Old = o })
	note(after, func(c *Change, o *unstructured.Unstructured) { c.New = o })
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		c := byKey[key]
		if !reflect.DeepEqual(c.Old, c.New) {
			all = append(all, *c)
		}
	}
	return all
}

func toYAML(o *unstructured.Unstructured) string {
	if o == nil {
		return ""
	}
	raw, err := yaml.Marshal(o.Object)
	if err != nil {
		return err.Error() // Unreachable: it was decoded from YAML.
	}
	return string(raw)
}

// String returns the change as a unified diff.
func (c *Change) String() string {
	name := fmt.Sprintf("%s %s/%s", c.Kind, c.Namespace, c.Name)
	from, to := name, name
	if c.Old == nil {
		from = "/dev/null"
	}
	if c.New == nil {
		to = "/dev/null"
		if c.kept {
			to += " (kept in the cluster until deleted manually)"
		}
	}
	out, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: lines(toYAML(c.Old)), B: lines(toYAML(c.New)), FromFile: from, ToFile: to, Context: 3,
	})
	if err != nil {
		return err.Error() // Unreachable: it writes to memory.
	}
	return out
}

func lines(text string) []string {
	return slices.Collect(strings.Lines(text))
}

// Retained reports whether a label or annotation keeps an object in the cluster when it is removed from Git. Helm, Flux
// and Argo CD each honour only their own marker.
func Retained(o *unstructured.Unstructured) bool {
	const fluxPrune = "kustomize.toolkit.fluxcd.io/prune"
	annotations := o.GetAnnotations()
	return annotations["helm.sh/resource-policy"] == "keep" || annotations[fluxPrune] == "disabled" ||
		o.GetLabels()[fluxPrune] == "disabled" || strings.Contains(annotations["argocd.argoproj.io/sync-options"], "Prune=false")
}
