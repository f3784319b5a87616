package review

import (
	"context"
	"slices"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Revision is the old or the new side of a change.
type Revision struct {
	*Reach
	Applied []*rendered.Cell
	// Strays are the cells rendered from changed files that nothing is known to apply.
	Strays     []*rendered.Cell
	StrayFiles *build.Repository
}

func (r Revision) objects() []*rendered.Object {
	return rendered.Objects(slices.Concat(r.Applied, r.Strays))
}

func (r Revision) hasRead(name string) bool {
	return r.repo.IsBuilt(name) || r.StrayFiles.IsBuilt(name)
}

// guessedOutput returns the output of a chart that nothing installs, or the empty string.
func (r Revision) guessedOutput(chart string) string {
	return r.repo.GuessedCharts[chart] + r.StrayFiles.GuessedCharts[chart]
}

// Verdict is the result of a review: the findings, errors and warnings that a report adds to the rendered objects.
type Verdict struct {
	rendered.Review
	// Errors are the rendering errors that the change introduces.
	Errors            []string
	Warnings, Caveats []string
}

type review struct {
	Verdict
	sides   [2]Revision
	changed []string        // Sorted.
	moved   map[string]bool // See findMoved.
	argo    func() [2]*argocd.Config
}

// Judge assesses the parts of a change that are not rendered. sides is the old and the new revision; changed is sorted.
func Judge(ctx context.Context, sides [2]Revision, changed []string) Verdict {
	v := &review{sides: sides, changed: changed}
	old, next := sides[0], sides[1]
	v.moved, v.argo = v.findMoved(), sync.OnceValue(v.argoConfigs)
	v.Incomplete = func() bool {
		return slices.ContainsFunc(next.Applied, func(c *rendered.Cell) bool { return len(c.Gaps) > 0 }) ||
			slices.ContainsFunc(next.unowned(), func(name string) bool { return !next.isRendered(name) })
	}
	v.judgeCells([2][]*rendered.Cell{old.Applied, next.Applied}, false)
	v.judgeCells([2][]*rendered.Cell{old.Strays, next.Strays}, true)
	v.judgeChartVersions(ctx)
	submodules := slices.Concat(old.repo.Submodules(), next.repo.Submodules())
	for _, name := range changed {
		if slices.Contains(submodules, name) {
			v.judgeSubmodule(name)
		} else {
			v.judgeFile(name)
		}
	}
	return v.Verdict
}

func (v *review) isChanged(name string) bool {
	_, found := slices.BinarySearch(v.changed, name)
	return found
}

func (v *review) inEither(holds func(Revision) bool) bool {
	return slices.ContainsFunc(v.sides[:], holds)
}

// addFinding records a finding, unless it is a duplicate or the user has excluded its file.
func (v *review) addFinding(f rendered.Finding) {
	if !v.sides[1].repo.IsExcluded(f.File) && !slices.Contains(v.Findings, f) {
		v.Findings = append(v.Findings, f)
	}
}

// reviewByHand is the remedy for a change that cannot be rendered.
func reviewByHand(file string) rendered.Remedy {
	return rendered.Remedy("review it by hand and run with --accept " + file)
}
