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

// partChange pairs the old and the new revision of a part of the repository that is not rendered, such as a remote
// chart or an invalid file. old or next is nil if that revision renders the part or does not have it.
type partChange struct {
	old, next *rendered.UnrenderedPart
	// hidesMetapilot is true if the revision that renders the part finds Metapilot's objects in it.
	hidesMetapilot bool
	// deletion is why the change deletes the part's owner or namespace, even if the new revision still has them.
	deletion string
}

func (change *partChange) latest() *rendered.UnrenderedPart { return cmp.Or(change.next, change.old) }

// partChanges pairs the unrendered parts (Gaps) of two revisions, in a stable order.
func partChanges(comparison *rendered.Comparison, old, next []*rendered.Cell) (all []*partChange) {
	byKey := map[string]*partChange{}
	for _, c := range slices.Concat(next, old) {
		for _, part := range c.Gaps {
			if byKey[part.Key] == nil {
				byKey[part.Key] = &partChange{}
				byKey[part.Key].old, byKey[part.Key].next = comparison.PartsByKey(part.Key)
				all = append(all, byKey[part.Key])
			}
		}
	}
	markHiding := func(cells []*rendered.Cell, partHiding func(*rendered.Object) *rendered.UnrenderedPart) {
		for _, o := range rendered.Objects(cells) {
			if part := partHiding(o); part != nil && o.IsMetapilot() {
				byKey[part.Key].hidesMetapilot = true
			}
		}
	}
	markHiding(old, comparison.UnrenderedPartHiding) // Objects that the new revision no longer renders.
	markHiding(next, comparison.RevealedBy)          // Objects that the old revision did not render.
	return all
}

// checkUnrenderedParts adds a finding for each unrendered part that the change touches, and a caveat that lists the
// other parts. Files that the change makes invalid are an error instead, unless nothing is known to apply them
// (unapplied) or the change itself adds them to .metapilotignore or removes them from it.
func (v *reviewer) checkUnrenderedParts(old, next []*rendered.Cell, unapplied bool) {
	comparison, excludes := rendered.Compare(old, next), v.after.repo.Exclusions()
	exclusionChanges := func(file string) bool { return excludes(file, true) != v.after.repo.Excludes(file, true) }
	changes := partChanges(comparison, old, next)
	v.checkDeletions(comparison, old, changes)
	var untouched []string
	for _, change := range changes {
		switch latest := change.latest(); {
		case !unapplied && change.becomesInvalid() && !exclusionChanges(latest.File):
			v.Errors = append(v.Errors, fmt.Sprintf("cell %s fails to render: %v", latest.Cell, latest.Err))
		case v.touches(change):
			v.addFinding(v.findingOf(change, unapplied))
		case !unapplied && !latest.Partial && !v.after.repo.IsExcluded(latest.File): // A Partial object is rendered.
			untouched = append(untouched, latest.Subject)
		}
	}
	slices.Sort(untouched)
	if len(untouched) > 0 {
		untouched = slices.Compact(untouched)
		v.Caveats = append(v.Caveats, fmt.Sprintf("%s not rendered: %s; metapilot gitops render gives the reasons",
			format.Count(len(untouched), "unchanged part")+format.Plural(len(untouched), " is", " are"), units.Abridge(untouched, 3, ", ")))
	}
	v.checkOwners(comparison, rendered.Objects(old))
}

// checkDeletions marks the unrendered parts whose owner or namespace is deleted. It also adds a finding for a deleted
// Namespace without rendered tenants, because that may hold objects which are not in Git.
func (v *reviewer) checkDeletions(comparison *rendered.Comparison, old []*rendered.Cell, changes []*partChange) {
	for _, o := range rendered.Objects(old) {
		reason := comparison.DeletionReason(o)
		if reason == "" {
			continue
		}
		for _, change := range changes {
			if change.old != nil && isOwnerOrNamespace(o, change.old) {
				change.deletion = fmt.Sprintf("%s is deleted: %s", o, reason)
			}
		}
		if o.GetKind() == "Namespace" && !v.before.hasTenantsIn(o.GetName()) {
			v.addFinding(rendered.Finding{
				Subject: o.String(), Namespace: o.GetName(), FailsReview: o.GetLabels()[v1alpha1.FleetNamespaceLabel] == "true",
				File: o.File, Remedy: "protect it from pruning",
				Reason: "it is deleted, also with what is not in this repository: " + reason,
			})
		}
	}
}

// isOwnerOrNamespace reports whether an object applies an unrendered part, or is the Namespace of the part's objects.
func isOwnerOrNamespace(o *rendered.Object, part *rendered.UnrenderedPart) bool {
	return slices.Contains(part.Scopes, o.Scope) || o.GetKind() == "Namespace" && part.AppliesTo(o.GetName())
}

func (change *partChange) becomesInvalid() bool {
	return change.next != nil && change.next.Class == rendered.InvalidFiles && (change.old == nil || change.old.Class != rendered.InvalidFiles)
}

func (r Revision) hasTenantsIn(namespace string) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool { return o.GetKind() == "TenantCluster" && o.Namespace == namespace })
}

// touches reports whether the change may alter the objects that an unrendered part would produce.
func (v *reviewer) touches(change *partChange) bool {
	if change.old == nil || change.next == nil || change.deletion != "" {
		return !change.latest().Partial // A Partial object is rendered, so the diff shows its addition or removal.
	}
	return change.old.Inputs != change.next.Inputs || v.touchesFiles(v.before, change.old) || v.touchesFiles(v.after, change.next) ||
		change.next.Class != rendered.Skipped && v.argoChange(change.next.Owner) != "" || v.movesFrom(change.old)
}

// touchesFiles reports whether the change modifies a file that an unrendered part depends on.
func (v *reviewer) touchesFiles(r Revision, part *rendered.UnrenderedPart) bool {
	// Kustomizations are not followed, because the part already lists those of their files that matter.
	followed := slices.DeleteFunc(slices.Clone(part.Paths), source.IsKustomizationFile)
	return slices.ContainsFunc(slices.Concat(part.Paths, r.Inputs(followed...)), v.isChanged) ||
		slices.ContainsFunc(r.Inputs(part.Deploys...), func(name string) bool { return v.isChanged(name) && !r.needsNoReview(part, name) })
}

// needsNoReview reports whether a file that an unrendered part deploys needs no further review. That is so if the file
// is already rendered as the part's owner would render it, or if its chart or folder has none of Metapilot's objects.
func (r Revision) needsNoReview(part *rendered.UnrenderedPart, name string) bool {
	buildRoot, renderedAsWritten := name, r.hasRead(name)
	switch chart := r.repo.ChartOf(name); {
	case chart != "":
		buildRoot, renderedAsWritten = chart, renderedAsWritten && r.guessedOutput(chart) != ""
	case len(r.objectsIn(name)) == 0 && !source.IsKustomizationFile(name) && path.Dir(name) != ".": // A patch, or parameters.
		buildRoot = path.Dir(name)
	}
	return renderedAsWritten && !part.Transforms || !r.IncludesMetapilotObjects(buildRoot)
}

// findingOf describes an unrendered part that the change touches. If the part may hold Metapilot's objects, it sets
// FailsReview, which makes the finding an error, and explains the suspicion in FailureHint.
func (v *reviewer) findingOf(change *partChange, unapplied bool) rendered.Finding {
	latest := change.latest()
	f := rendered.Finding{
		Subject: latest.Subject, File: latest.File, Namespace: latest.Namespace, FailsReview: change.hidesMetapilot,
		Reason: build.Messages(latest.Err)[0], Remedy: cmp.Or(latest.Remedy, "correct that in a change of its own"),
	}
	revisions := []Revision{v.before, v.after}
	for i, part := range []*rendered.UnrenderedPart{change.old, change.next} {
		if !f.FailsReview && part != nil && revisions[i].MayHold(part) {
			f.FailsReview, f.FailureHint = true, revisions[i].metapilotHint(part)
		}
	}
	if !f.FailsReview && !unapplied && change.deletesRemote() {
		f.FailsReview, f.FailureHint = true, "it is deleted, and its content is unknown"
		f.Remedy += ", " + reviewByHand(f.File)
	}
	if cause := v.indirectCause(change); cause != "" {
		f.Reason = cause + "; " + f.Reason
	}
	if change.next == nil {
		f.Reason = "before this change: " + f.Reason
		f.FailsReview = f.FailsReview && !v.onlyRepairsInvalidFiles(change)
	}
	return f
}

// indirectCause returns how the change touches an unrendered part other than through its own manifest, or "".
func (v *reviewer) indirectCause(change *partChange) string {
	switch {
	case change.old == nil || change.next == nil:
		return ""
	case change.deletion == "" && v.movesFrom(change.old):
		return "objects move out of a directory that it may apply"
	}
	return cmp.Or(change.deletion, v.argoChange(change.next.Owner))
}

// deletesRemote reports whether the change deletes objects that come from outside the repository. A deletion cannot be
// reverted, so it is reported even if nothing suggests that tenants are among them.
func (change *partChange) deletesRemote() bool {
	return change.deletion != "" && change.old.Class == rendered.NotRenderable && change.old.Cascades() &&
		(change.old.Remedy == build.FetchRemote || slices.Contains(change.old.Evidence, build.UnownedTenantFiles))
}

// tenantKindOrVersion matches the kinds TenantCluster and EtcdCluster, and Kubernetes versions from v1.33 on.
var tenantKindOrVersion = regexp.MustCompile(`TenantCluster|EtcdCluster|\bv1\.(3[3-9]|[4-9]\d)\.\d+`)

// onlyRepairsInvalidFiles reports whether the change corrects invalid files and, judging by their text, keeps all
// tenants and their versions. Such a change must pass, or a broken branch could never be repaired.
func (v *reviewer) onlyRepairsInvalidFiles(change *partChange) bool {
	old, next := v.before, v.after
	losesTenants := func(name string) bool {
		before, after := old.repo.Text(name), next.repo.Text(name)
		noLongerRead := old.hasRead(name) && !next.hasRead(name)
		return old.repo.Exists(name) && !next.repo.Exists(name) || slices.ContainsFunc(tenantKindOrVersion.FindAll(before, -1), func(match []byte) bool {
			return noLongerRead || bytes.Count(after, match) < bytes.Count(before, match)
		})
	}
	return change.old.Class == rendered.InvalidFiles && next.rendersMetapilotIn(change.old.Scopes[0]) &&
		!slices.ContainsFunc(old.Inputs(append([]string{change.old.File}, change.old.Paths...)...), losesTenants)
}

// rendersMetapilotIn reports whether the root folder, owner or cell with an ID has any of Metapilot's objects.
func (r Revision) rendersMetapilotIn(id string) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool { return o.IsMetapilot() && slices.Contains(o.Scopes, id) })
}
