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
)

// Change of an object between two fleets.
type Change struct {
	Cell, Region, Kind, Namespace, Name string
	Old, New                            *unstructured.Unstructured // nil if it is not there; Secrets are masked
}

// Diff of two fleets by cells, kinds and names. Of a cell that is not rendered in one of them nothing is known, and nothing said: its Err has to be told.
func Diff(before, after *Fleet) (all []Change) {
	pairs, unknown := map[string]*[2]Cell{}, UnknownCells(before.Cells, after.Cells)
	for i, f := range []*Fleet{before, after} {
		for _, c := range f.Cells {
			if pairs[c.Name] == nil {
				pairs[c.Name] = &[2]Cell{}
			}
			pairs[c.Name][i] = c
		}
	}
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		if unknown[name] == nil {
			all = append(all, changes(pairs[name][0], pairs[name][1])...)
		}
	}
	all = withoutMoves(all, compareRegions(before.Cells, after.Cells))
	for i := range all {
		all[i].Old, all[i].New = mask(all[i].Old, all[i].New)
	}
	return all
}

// withoutMoves drops the objects that only move to another cell of their meta cluster, as when a folder is renamed.
func withoutMoves(all []Change, regions regionPlacements) (kept []Change) {
	removed, moved := map[string][]int{}, map[int]bool{}
	for i := range all {
		if c := &all[i]; c.New == nil {
			key := identity(c.Old, c.Namespace)
			removed[key] = append(removed[key], i)
		}
	}
	for i := range all {
		if c := &all[i]; c.Old == nil {
			from := removed[identity(c.New, c.Namespace)]
			j := slices.IndexFunc(from, func(j int) bool {
				return !moved[j] && !regions.separate(all[j].Region, c.Region) && reflect.DeepEqual(all[j].Old, c.New)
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

// changes of a cell.
func changes(before, after Cell) (all []Change) {
	byKey := map[string]*Change{}
	note := func(c Cell, set func(*Change, *unstructured.Unstructured)) {
		for _, o := range c.Objects {
			namespace := cmp.Or(o.GetNamespace(), c.Namespace)
			key := o.GroupVersionKind().GroupKind().String() + " " + namespace + "/" + nameOf(o)
			if byKey[key] == nil {
				byKey[key] = &Change{Cell: c.Name, Region: c.Region, Kind: o.GetKind(), Namespace: namespace, Name: nameOf(o)}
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

func text(o *unstructured.Unstructured) string {
	if o == nil {
		return ""
	}
	raw, err := yaml.Marshal(o.Object)
	if err != nil {
		return err.Error() // of what was read from YAML it cannot fail
	}
	return string(raw)
}

// mask what is secret, and leave to be seen whether it changes.
func mask(before, after *unstructured.Unstructured) (a, b *unstructured.Unstructured) {
	if before != nil && before.GetKind() != "Secret" || after != nil && after.GetKind() != "Secret" {
		return before, after
	}
	a, b = before.DeepCopy(), after.DeepCopy()
	for _, field := range []string{"data", "stringData"} {
		was, is := secrets(a, field), secrets(b, field)
		for key, value := range was {
			if now, still := is[key]; still && now == value {
				was[key], is[key] = "(secret)", "(secret)"
			} else {
				was[key] = "(secret before)"
			}
		}
		for key, value := range is {
			if value != "(secret)" {
				is[key] = "(secret after)"
			}
		}
	}
	return a, b
}

// secrets of a field, to be written over.
func secrets(o *unstructured.Unstructured, field string) map[string]any {
	if o == nil {
		return nil
	}
	m, _ := o.Object[field].(map[string]any)
	return m
}

// String is the change as a unified diff.
func (c *Change) String() string {
	name := fmt.Sprintf("%s %s/%s", c.Kind, c.Namespace, c.Name)
	from, to := name, name
	if c.Old == nil {
		from = "/dev/null"
	}
	if c.New == nil {
		to = "/dev/null"
		if Retained(c.Old) {
			to += " (kept in the cluster until deleted manually)"
		}
	}
	out, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: lines(text(c.Old)), B: lines(text(c.New)), FromFile: from, ToFile: to, Context: 3,
	})
	if err != nil {
		return err.Error() // it writes into memory
	}
	return out
}

func lines(text string) []string {
	return slices.Collect(strings.Lines(text))
}

// Retained reports whether an object is marked to stay in the cluster when it is removed from Git.
func Retained(o *unstructured.Unstructured) bool {
	const fluxPrune = "kustomize.toolkit.fluxcd.io/prune"
	annotations := o.GetAnnotations()
	return annotations["helm.sh/resource-policy"] == "keep" || annotations[fluxPrune] == "disabled" ||
		o.GetLabels()[fluxPrune] == "disabled" || strings.Contains(annotations["argocd.argoproj.io/sync-options"], "Prune=false")
}
