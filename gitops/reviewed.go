package gitops

import (
	"cmp"
	"context"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/redact"
	"github.com/metapilot/metapilot/gitops/internal/review"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/format/units"
)

// ReviewedChange is a change, with an assessment of the parts that could not be rendered.
type ReviewedChange struct {
	review.Verdict
	// Before and After are the two revisions, including the changed files that nothing is known to apply.
	Before, After *Fleet
	// Mask hides the values that rendering has taken from Secrets.
	Mask func(string) string
}

// Review assesses whether the parts of the change that are not rendered may affect Metapilot's objects.
func (c *Comparison) Review(ctx context.Context) (*ReviewedChange, error) {
	before, after := c.Before, c.After
	if before.repo == nil { // There is no earlier revision, so compare with an empty repository.
		before = newRenderer(build.NewRepository(source.New(vfs.NewIndex()), after.repo.BuildCache), assumptions{}).buildFleet(nil)
	}
	changed, err := after.repo.ChangedFrom(ctx, &before.repo.Files)
	if err = cmp.Or(c.err, err); err != nil {
		return nil, err
	}
	unapplied := renderUnapplied([2]*Fleet{before, after}, changed) // Changed files that nothing is known to apply.
	revisionOf := func(applied, unapplied *Fleet) review.Revision {
		return review.Revision{
			DependencyGraph: applied.graph, Applied: DetailsOf(applied.Cells),
			Unapplied: DetailsOf(unapplied.Cells), UnappliedRepo: unapplied.repo.Repository,
		}
	}
	v := &ReviewedChange{
		Verdict: review.Assess(ctx, revisionOf(before, unapplied[oldSide]), revisionOf(after, unapplied[newSide]), changed),
		Before:  &Fleet{Cells: mergeCells(before.Cells, unapplied[oldSide].Cells), repo: before.repo},
		After:   &Fleet{Cells: mergeCells(after.Cells, unapplied[newSide].Cells), repo: after.repo},
		Mask:    redact.New(before.secrets(true), after.secrets(true)).Text,
	}
	inferOwners(unapplied[oldSide], before)
	inferOwners(unapplied[newSide], after)
	v.Warnings = append(after.repo.unsetVariablesWarning(), v.Warnings...)
	if len(c.excluded) > 0 {
		v.Warnings = append(v.Warnings, "no longer reviewed after this change, which excludes them: "+units.Abridge(c.excluded, 3, ", "))
	}
	return v, nil
}
