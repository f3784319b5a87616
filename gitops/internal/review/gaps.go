package review

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	format "github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// gapChange is one gap (a part that is not rendered) in the old and the new revision. Either side may be nil.
type gapChange struct {
	old, next *rendered.Gap
	// hides is true if the revision without the gap renders Metapilot's objects in its place.
	hides bool
	// deletion is why the change deletes the gap's owner or namespace, even if the new revision still has them.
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
					byKey[g.Key].hides = true
				}
			}
		}
	}
	return all
}

// judgeCells adds a finding for each gap that the change touches, and a caveat that lists the other gaps. A new mistake
// is an error instead, unless it is in a stray (see [Revision]) or in a file that the change excludes.
func (v *review) judgeCells(cells [2][]*rendered.Cell, strays bool) {
	comparison, excludes := rendered.Compare(cells[0], cells[1]), v.sides[1].repo.Exclusions()
	changes := gapChanges(comparison, cells)
	v.judgeDeletions(comparison, cells[0], changes)
	var untouched []string
	for _, g := range changes {
		switch latest := g.latest(); {
		case !strays && isNewMistake(g) && excludes(latest.File, true) == v.sides[1].repo.Excludes(latest.File, true):
			v.Errors = append(v.Errors, fmt.Sprintf("cell %s fails to render: %v", latest.Cell, latest.Err))
		case v.touches(g):
			v.addFinding(v.findingOf(g, strays))
		case !strays && !latest.Partial && !v.sides[1].repo.IsExcluded(latest.File):
			untouched = append(untouched, latest.Subject)
		}
	}
	slices.Sort(untouched)
	if len(untouched) > 0 {
		untouched = slices.Compact(untouched)
		v.Caveats = append(v.Caveats, fmt.Sprintf("%s not rendered: %s; metapilot gitops render gives the reasons",
			format.Count(len(untouched), "unchanged part")+format.Plural(len(untouched), " is", " are"), units.Abridge(untouched, 3, ", ")))
	}
	v.judgeOwners(comparison, cells)
}

// judgeDeletions marks the gaps whose owner or namespace is deleted. It also adds a finding for a deleted Namespace
// without rendered tenants, because that may hold objects which are not in Git.
func (v *review) judgeDeletions(comparison *rendered.Comparison, old []*rendered.Cell, gaps []*gapChange) {
	for _, c := range old {
		for _, o := range c.Objects {
			reason, isNamespace := comparison.Deletion(o), o.GetKind() == "Namespace"
			if reason == "" {
				continue
			}
			for _, g := range gaps {
				if g.old != nil && (slices.Contains(g.old.Scopes, o.Scope) || isNamespace && g.old.AppliesTo(o.GetName())) {
					g.deletion = fmt.Sprintf("%s is deleted: %s", o, reason)
				}
			}
			if isNamespace && !v.sides[0].hasTenantsIn(o.GetName()) {
				v.addFinding(rendered.Finding{
					Subject: o.String(), Namespace: o.GetName(), Suspect: o.GetLabels()[v1alpha1.FleetNamespaceLabel] == "true",
					File: o.File, Remedy: "protect it from pruning",
					Reason: "it is deleted, also with what is not in this repository: " + reason,
				})
			}
		}
	}
}

func isNewMistake(g *gapChange) bool {
	return g.next != nil && g.next.Class == rendered.Mistake && (g.old == nil || g.old.Class != rendered.Mistake)
}

func (r Revision) hasTenantsIn(namespace string) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool { return o.GetKind() == "TenantCluster" && o.Namespace == namespace })
}

// touches reports whether the change may alter what a gap holds.
func (v *review) touches(g *gapChange) bool {
	if g.old == nil || g.next == nil || g.deletion != "" {
		return !g.latest().Partial
	}
	return g.old.Inputs != g.next.Inputs || v.touchesFiles(v.sides[0], g.old) || v.touchesFiles(v.sides[1], g.next) ||
		g.next.Class != rendered.Skipped && v.argoChange(g.next.Owner) != "" || v.movesFrom(g.old)
}

// touchesFiles reports whether the change modifies a file that a gap depends on.
func (v *review) touchesFiles(r Revision, g *rendered.Gap) bool {
	// Kustomizations are not followed, because the gap already lists those of their files that matter.
	followed := slices.DeleteFunc(slices.Clone(g.Paths), source.IsKustomizationFile)
	return slices.ContainsFunc(slices.Concat(g.Paths, r.Inputs(followed...)), v.isChanged) ||
		slices.ContainsFunc(r.Inputs(g.Deploys...), func(name string) bool { return v.isChanged(name) && !r.needsNoReview(g, name) })
}

// needsNoReview reports whether a file that a gap deploys needs no further review. That is so if the file is already
// rendered as the gap's owner would render it, or if its chart or folder has none of Metapilot's objects.
func (r Revision) needsNoReview(g *rendered.Gap, name string) bool {
	unit, asWritten := name, r.hasRead(name)
	switch chart := r.repo.ChartOf(name); {
	case chart != "":
		unit, asWritten = chart, asWritten && r.guessedOutput(chart) != ""
	case len(r.objectsIn(name)) == 0 && !source.IsKustomizationFile(name) && path.Dir(name) != ".": // A patch, or parameters.
		unit = path.Dir(name)
	}
	return asWritten && !g.Transforms || !r.LeadsToMetapilot(unit)
}

// findingOf describes a gap that the change touches, and decides whether it is suspected of holding tenants.
func (v *review) findingOf(g *gapChange, stray bool) rendered.Finding {
	latest := g.latest()
	f := rendered.Finding{
		Subject: latest.Subject, File: latest.File, Namespace: latest.Namespace, Suspect: g.hides,
		Reason: build.Messages(latest.Err)[0], Remedy: cmp.Or(latest.Remedy, "correct that in a change of its own"),
	}
	for i, gap := range []*rendered.Gap{g.old, g.next} {
		if !f.Suspect && gap != nil && v.sides[i].MayHold(gap) {
			f.Suspect, f.Sign = true, v.sides[i].suspicionReason(gap)
		}
	}
	if !f.Suspect && !stray && g.deletesRemote() {
		f.Suspect, f.Sign, f.Remedy = true, "it is deleted, and its content is unknown", f.Remedy+", "+reviewByHand(f.File)
	}
	if cause := v.indirectCause(g); cause != "" {
		f.Reason = cause + "; " + f.Reason
	}
	if g.next == nil {
		f.Reason = "before this change: " + f.Reason
		f.Suspect = f.Suspect && !v.repairs(g)
	}
	return f
}

// indirectCause returns how the change touches a gap other than through its own manifest, or the empty string.
func (v *review) indirectCause(g *gapChange) string {
	switch {
	case g.old == nil || g.next == nil:
		return ""
	case g.deletion == "" && v.movesFrom(g.old):
		return "objects move out of a directory that it may apply"
	}
	return cmp.Or(g.deletion, v.argoChange(g.next.Owner))
}

// deletesRemote reports whether the change deletes objects that come from outside the repository. A deletion cannot be
// reverted, so it is reported even if nothing suggests that tenants are among them.
func (g *gapChange) deletesRemote() bool {
	return g.deletion != "" && g.old.Class == rendered.Opaque && g.old.Cascades() &&
		(g.old.Remedy == build.FetchRemote || slices.Contains(g.old.Evidence, build.Unowned))
}

var tenantMark = regexp.MustCompile(`TenantCluster|EtcdCluster|\bv1\.(3[3-9]|[4-9]\d)\.\d+`)

// repairs reports whether the change corrects a mistake and, judging by the text of its files, keeps all tenants and
// their versions. Such a change must pass, or a broken branch could never be repaired.
func (v *review) repairs(g *gapChange) bool {
	old, next := v.sides[0], v.sides[1]
	loses := func(name string) bool {
		before, after := old.repo.Text(name), next.repo.Text(name)
		dropped := old.hasRead(name) && !next.hasRead(name)
		return old.repo.Exists(name) && !next.repo.Exists(name) || slices.ContainsFunc(tenantMark.FindAll(before, -1), func(mark []byte) bool {
			return dropped || bytes.Count(after, mark) < bytes.Count(before, mark)
		})
	}
	return g.old.Class == rendered.Mistake && next.hasScope(g.old.Scopes[0]) &&
		!slices.ContainsFunc(old.Inputs(append([]string{g.old.File}, g.old.Paths...)...), loses)
}

// hasScope reports whether any of Metapilot's objects is rendered in a scope.
func (r Revision) hasScope(scope string) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool { return o.IsMetapilot() && slices.Contains(o.Scopes, scope) })
}
