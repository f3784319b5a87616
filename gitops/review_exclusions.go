package gitops

import (
	"cmp"
	"errors"
	"reflect"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/redact"
	"github.com/metapilot/metapilot/internal/rendered"
)

const changedAndExcluded = "the same change excludes it from review"

// judgeExclusions reports what a change alters behind the exclusions that it adds. To find that, it renders the new
// revision again without them.
func (v *review) judgeExclusions(before, after *Fleet) error {
	if v.first {
		return nil
	}
	old, visible := describeAll(before.Cells), describeAll(after.Cells)
	shown := rendered.Compare(old, visible)
	r := newRepository(after.repo.source)
	r.excludes = func(name string, isDir bool) bool {
		return v.repos[0].excludes(name, isDir) && v.repos[1].excludes(name, isDir)
	}
	r.unskipped = newlySkipped(gapChanges(shown, [2][]*rendered.Cell{old, visible}))
	if len(r.unskipped) == 0 && !v.isChanged(exclusionFile) {
		return nil
	}
	fleet, err := r.renderAfter(before)
	if err != nil && !errors.Is(err, ErrNoManifests) {
		return err
	}
	v.Mask = redact.New(before.secrets(true), merged(after.secrets(true), fleet.secrets(true))).Text
	full := describeAll(fleet.Cells)
	v.judgeExcludedObjects(old, visible, full)
	for _, g := range gapChanges(rendered.Compare(old, full), [2][]*rendered.Cell{old, full}) {
		latest := g.latest()
		if _, next := shown.Gaps(latest.Key); next == nil && !r.isExcluded(latest.File) && v.touches(g) {
			v.addFinding(v.findingOf(g))
		}
	}
	return nil
}

// judgeExcludedObjects compares the objects that only the new exclusions hide. If Metapilot's are among them, any other
// may be their owner, their Namespace or one of their files.
func (v *review) judgeExcludedObjects(old, visible, full []*rendered.Cell) {
	var changed []*rendered.Object
	suspect := false
	for _, pair := range [][2][]*rendered.Cell{{old, full}, {full, old}} {
		shown, other := rendered.Compare(pair[0], visible), rendered.Compare(pair[0], pair[1])
		for _, c := range pair[0] {
			for _, o := range c.Objects {
				if !isBehindExclusion(shown, o, slices.Contains(full, c)) {
					continue
				}
				suspect = suspect || o.IsMetapilot()
				if counterpart := other.Successor(o); counterpart == nil || !reflect.DeepEqual(o.Object, counterpart.Object) {
					changed = append(changed, o)
				}
			}
		}
	}
	for _, o := range changed {
		v.addFinding(rendered.Finding{Subject: o.String(), Reason: changedAndExcluded, Namespace: o.Namespace, Suspect: suspect})
	}
}

// isBehindExclusion reports whether an exclusion is why an object is missing. Nothing else hides one that is known
// to exist in the new revision.
func isBehindExclusion(shown *rendered.Comparison, o *rendered.Object, exists bool) bool {
	return shown.Successor(o) == nil && (exists || cmp.Or(shown.HiddenBy(o), &rendered.Gap{}).Class == rendered.Skipped)
}

// newlyExcludedFile judges a changed file that no rendering reads.
func (v *review) newlyExcludedFile(name string) rendered.Finding {
	f := v.unreadFile(name)
	f.Reason = changedAndExcluded
	f.Suspect = f.Suspect || v.repos[0].anyText(name, definesMetapilot.Match) || v.repos[1].anyText(name, definesMetapilot.Match)
	return f
}

// newlySkipped returns the scopes that only the new revision skips.
func newlySkipped(changes []*gapChange) map[string]bool {
	scopes := map[string]bool{}
	for _, g := range changes {
		if g.next != nil && g.next.Class == rendered.Skipped && (g.old == nil || g.old.Class != rendered.Skipped) {
			scopes[g.next.Scopes[0]] = true
		}
	}
	return scopes
}
