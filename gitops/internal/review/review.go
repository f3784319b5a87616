package review

import (
	"context"
	"slices"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Revision is the old or the new side of a change. Its objects are grouped into cells, by region and namespace.
type Revision struct {
	*DependencyGraph
	Applied []*rendered.Cell
	// Unapplied are the cells rendered from changed files that nothing is known to apply.
	Unapplied     []*rendered.Cell
	UnappliedRepo *build.Repository // Records which files were read for Unapplied.
}

func (r Revision) objects() []*rendered.Object {
	return rendered.Objects(slices.Concat(r.Applied, r.Unapplied))
}

func (r Revision) hasRead(name string) bool {
	return r.repo.IsBuilt(name) || r.UnappliedRepo.IsBuilt(name)
}

// guessedOutput returns the output of a chart that nothing installs, or the empty string.
func (r Revision) guessedOutput(chart string) string {
	return r.repo.GuessedCharts[chart] + r.UnappliedRepo.GuessedCharts[chart]
}

// Verdict is the result of a review: the findings, errors and warnings that a report adds to the rendered objects.
type Verdict struct {
	rendered.Review
	// Errors are the rendering errors that the change introduces.
	Errors            []string
	Warnings, Caveats []string
}

// reviewer collects the Verdict on one change.
type reviewer struct {
	Verdict
	before, after Revision
	changed       []string        // Sorted.
	moved         map[string]bool // The files from which Metapilot's objects move to another folder.
	argoConfigs   func() (before, after *argocd.Config)
}

// Assess reviews the parts of a change that are not rendered. changed lists the changed files, sorted.
func Assess(ctx context.Context, old, next Revision, changed []string) Verdict {
	v := &reviewer{before: old, after: next, changed: changed}
	v.moved = v.findMoved()
	v.argoConfigs = sync.OnceValues(func() (_, _ *argocd.Config) { return old.argoConfig(changed), next.argoConfig(changed) })
	v.Incomplete = func() bool {
		return slices.ContainsFunc(next.Applied, func(c *rendered.Cell) bool { return len(c.Gaps) > 0 }) ||
			slices.ContainsFunc(next.unownedTenantFiles(), func(name string) bool { return !next.isRendered(name) })
	}
	v.checkUnrenderedParts(old.Applied, next.Applied, false)
	v.checkUnrenderedParts(old.Unapplied, next.Unapplied, true)
	v.checkChartVersions(ctx)
	submodules := slices.Concat(old.repo.Submodules(), next.repo.Submodules())
	for _, name := range changed {
		if slices.Contains(submodules, name) {
			v.checkSubmodule(name)
		} else {
			v.checkFile(name)
		}
	}
	return v.Verdict
}

func (v *reviewer) isChanged(name string) bool {
	_, found := slices.BinarySearch(v.changed, name)
	return found
}

func (v *reviewer) inEitherRevision(predicate func(Revision) bool) bool {
	return predicate(v.before) || predicate(v.after)
}

// addFinding records a finding, unless it is a duplicate or the user has excluded its file.
func (v *reviewer) addFinding(f rendered.Finding) {
	if !v.after.repo.IsExcluded(f.File) && !slices.Contains(v.Findings, f) {
		v.Findings = append(v.Findings, f)
	}
}

// reviewByHand is the remedy for a change that cannot be rendered.
func reviewByHand(file string) rendered.Remedy {
	return rendered.Remedy("review it by hand and run with --accept " + file)
}
