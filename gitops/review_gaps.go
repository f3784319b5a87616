package gitops

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	format "github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/internal/rendered"
	"github.com/metapilot/metapilot/internal/units"
)

// gapChange is a gap in two revisions, of which one may lack it.
type gapChange struct {
	old, next *rendered.Gap
	// hidden are Metapilot's objects that only the revision without the gap renders.
	hidden []string
	// deletion is why the change deletes its owner or its namespace, even if the new revision has them.
	deletion string
}

func (g *gapChange) latest() *rendered.Gap { return cmp.Or(g.next, g.old) }

// gapChanges pairs the gaps of two revisions, in a stable order.
func gapChanges(comparison *rendered.Comparison, cells [2][]*rendered.Cell) (all []*gapChange) {
	byKey := map[string]*gapChange{}
	for _, c := range slices.Concat(cells[1], cells[0]) {
		for _, g := range c.Gaps {
			if byKey[g.Key] == nil {
				byKey[g.Key] = &gapChange{}
				byKey[g.Key].old, byKey[g.Key].next = comparison.Gaps(g.Key)
				all = append(all, byKey[g.Key])
			}
		}
	}
	for i, gapFor := range []func(*rendered.Object) *rendered.Gap{comparison.HiddenBy, comparison.RevealedBy} {
		for _, c := range cells[i] {
			for _, o := range c.Objects {
				if g := gapFor(o); g != nil && o.IsMetapilot() {
					byKey[g.Key].hidden = append(byKey[g.Key].hidden, o.String())
				}
			}
		}
	}
	return all
}

// judgeGaps reports the gaps that the change touches, and counts the others. Nothing is known to apply a stray, so a
// mistake in one is only a gap.
func (v *review) judgeGaps(fleets [2]*Fleet, strays bool) {
	cells := [2][]*rendered.Cell{describeAll(fleets[0].Cells), describeAll(fleets[1].Cells)}
	comparison := rendered.Compare(cells[0], cells[1])
	changes := gapChanges(comparison, cells)
	v.judgeDeletions(comparison, cells[0], changes)
	var untouched []string
	for _, g := range changes {
		if !v.judgeGap(g, strays) && g.next != nil && !g.next.Partial && !strays {
			untouched = append(untouched, g.next.Subject)
		}
	}
	if slices.Sort(untouched); len(untouched) > 0 {
		untouched = slices.Compact(untouched)
		v.Caveats = append(v.Caveats, fmt.Sprintf("%s not rendered: %s; metapilot gitops render gives the reasons",
			format.Count(len(untouched), "unchanged part")+format.Plural(len(untouched), " is", " are"), units.Abridge(untouched, 3, ", ")))
	}
	v.judgeBranches(comparison, cells[0])
}

// judgeGap reports whether the change or an exclusion concerns a gap.
func (v *review) judgeGap(g *gapChange, stray bool) bool {
	latest := g.latest()
	switch excluded := v.repos[1].isExcluded(latest.File); {
	case !stray && isNewMistake(g):
		v.Errors = append(v.Errors, fmt.Sprintf("cell %s fails to render: %v", latest.Cell, latest.Err))
	case excluded && v.repos[0].isExcluded(latest.File):
	case (!excluded || g.next != nil && g.next.Class != rendered.Skipped) && v.touches(g):
		v.addFinding(v.findingOf(g))
	case len(g.hidden) > 0 && g.next != nil, excluded && v.touches(g):
		v.noteExclusion(latest.Subject, g.hidden, latest.Err)
	default:
		return false
	}
	return true
}

// judgeDeletions finds the gaps whose owner or namespace is deleted. A Namespace may also hold what is in no repository.
func (v *review) judgeDeletions(comparison *rendered.Comparison, old []*rendered.Cell, gaps []*gapChange) {
	for _, c := range old {
		for _, o := range c.Objects {
			reason, isNamespace := comparison.Deletion(o), o.GetKind() == "Namespace"
			if reason == "" {
				continue
			}
			for _, g := range gaps {
				if g.old != nil && (slices.Contains(g.old.Scopes, o.Scope) || isNamespace && g.old.Namespace == o.GetName()) {
					g.deletion = fmt.Sprintf("%s is deleted: %s", o, reason)
				}
			}
			if isNamespace && !v.Before.hasTenantsIn(o.GetName()) {
				v.addFinding(rendered.Finding{
					Subject: o.String(), Namespace: o.GetName(), Suspect: o.GetLabels()[v1alpha1.FleetNamespaceLabel] == "true",
					Reason: "it is deleted, also with what is not in this repository: " + reason,
				})
			}
		}
	}
}

func isNewMistake(g *gapChange) bool {
	return g.next != nil && g.next.Class == rendered.Mistake && (g.old == nil || g.old.Class != rendered.Mistake)
}

// noteExclusion reports a part that this change takes out of review.
func (v *review) noteExclusion(subject string, hidden []string, cause error) {
	v.addFinding(rendered.Finding{Subject: subject, Reason: "this change excludes it from review", Inert: true})
	if len(hidden) > 0 {
		v.Warnings = append(v.Warnings, fmt.Sprintf("no longer reviewed: %s; %v", units.Abridge(hidden, 3, ", "), cause))
	}
}

// touches reports whether the change may alter what a gap holds.
func (v *review) touches(g *gapChange) bool {
	latest := g.latest()
	switch {
	case g.deletion != "" && !latest.Partial:
		return true
	case g.old != nil && g.next != nil:
		return g.old.Inputs != g.next.Inputs || slices.ContainsFunc(slices.Concat(g.old.Paths, g.next.Paths), v.isChanged)
	case latest.Partial:
		return false
	case latest.Class != rendered.Skipped:
		return true
	}
	// Adding or removing the annotation changes nothing else.
	return v.repos[0].inputsAt(latest.Scopes[0]) != v.repos[1].inputsAt(latest.Scopes[0]) ||
		slices.ContainsFunc(latest.Evidence, func(name string) bool {
			return slices.ContainsFunc(v.changedIn(name), func(file string) bool { return file != latest.File })
		})
}

func (r *repository) inputsAt(scope string) string {
	if describe, found := r.inputs.Load(scope); found {
		return describe.(func() string)()
	}
	return ""
}

func (v *review) findingOf(g *gapChange) rendered.Finding {
	latest := g.latest()
	f := rendered.Finding{Subject: latest.Subject, Reason: messages(latest.Err)[0], Namespace: latest.Namespace, Suspect: len(g.hidden) > 0}
	for i, gap := range []*rendered.Gap{g.old, g.next} {
		f.Suspect = f.Suspect || gap != nil && v.repos[i].mayHold(gap)
	}
	if g.deletion != "" && g.next != nil {
		f.Reason = g.deletion + "; " + f.Reason
	}
	if g.next == nil {
		f.Reason = "before this change: " + f.Reason
		f.Suspect = f.Suspect && !v.repairs(g)
	}
	return f
}

var tenantKind = regexp.MustCompile(`TenantCluster|EtcdCluster`)

// repairs reports whether the change corrects a mistake and, as far as the text of its files shows, drops no tenant.
// Otherwise a broken branch could not be repaired.
func (v *review) repairs(g *gapChange) bool {
	if g.old.Class != rendered.Mistake {
		return false
	}
	lost := 0
	for _, name := range append([]string{g.old.File}, g.old.Paths...) {
		for _, file := range v.changedIn(cmp.Or(name, exclusionFile)) {
			if !v.repos[1].exists(file) {
				return false
			}
			lost += len(tenantKind.FindAll(v.repos[0].text(file), -1)) - len(tenantKind.FindAll(v.repos[1].text(file), -1))
		}
	}
	return lost <= 0 && v.After.hasScope(g.old.Scopes[0])
}

// hasScope reports whether any of Metapilot's objects is rendered in a scope.
func (f *Fleet) hasScope(scope string) bool {
	return f.anyObject(func(o *rendered.Object) bool { return o.IsMetapilot() && slices.Contains(o.Scopes, scope) })
}

func (f *Fleet) hasTenantsIn(namespace string) bool {
	return f.anyObject(func(o *rendered.Object) bool { return o.GetKind() == "TenantCluster" && o.Namespace == namespace })
}

func (f *Fleet) anyObject(matches func(*rendered.Object) bool) bool {
	return slices.ContainsFunc(describeAll(f.Cells), func(c *rendered.Cell) bool { return slices.ContainsFunc(c.Objects, matches) })
}

// judgeBranches finds Metapilot's objects whose source follows another branch, which both revisions render alike.
func (v *review) judgeBranches(comparison *rendered.Comparison, old []*rendered.Cell) {
	for _, c := range old {
		for _, o := range c.Objects {
			for at := o; o.IsMetapilot() && at.Owner != nil; at = at.Owner {
				if next := comparison.Successor(at); next != nil && next.Owner != nil && next.Branch != at.Branch {
					v.addFinding(rendered.Finding{Subject: next.Owner.String(), Suspect: true, Reason: fmt.Sprintf(
						"its source changes to %s, whose files are not compared", cmp.Or(next.Branch, "the default branch"))})
				}
			}
		}
	}
}
