package gitops

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/redact"
	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/rendered"
)

// review judges the parts of a change that rendering does not cover. What a change leaves alone never fails it.
type review struct {
	// Before and After are the two revisions with the strays that the change touches.
	Before, After *Fleet
	// Errors are the mistakes that the change makes.
	Errors []string
	rendered.Review
	Warnings, Caveats []string
	// Mask hides the values that rendering has taken from Secrets.
	Mask func(string) string

	repos   [2]*repository
	changed []string // Sorted.
	first   bool     // The change adds the first manifests, which may bring their exclusions with them.
}

func (f *Fleet) review(ctx context.Context, before *Fleet) (*review, error) {
	v := &review{repos: [2]*repository{cmp.Or(before.repo, newRepository(newSource(vfs.NewIndex()))), f.repo}}
	v.first = len(before.Cells) == 0
	if err := v.listChanges(ctx); err != nil {
		return nil, err
	}
	applied := [2]*Fleet{before, f}
	strays := v.renderStrays(losesNamespace(before, f))
	narrowStrays(strays, applied)
	v.Before = &Fleet{Cells: mergeCells(before.Cells, strays[0].Cells), repo: before.repo}
	v.After = &Fleet{Cells: mergeCells(f.Cells, strays[1].Cells), repo: f.repo}
	v.Mask, v.Warnings = redact.New(before.secrets(true), f.secrets(true)).Text, f.repo.unsetWarning()
	v.Incomplete = func() bool {
		return slices.ContainsFunc(describeAll(f.Cells), func(c *rendered.Cell) bool { return len(c.Gaps) > 0 }) || len(f.repo.unaccounted()) > 0
	}
	v.judgeGaps(applied, false)
	v.judgeGaps(strays, true)
	v.judgeFiles(strays)
	return v, v.judgeExclusions(before, f)
}

func (v *review) listChanges(ctx context.Context) error {
	next, since := v.repos[1], ""
	if next.git == nil {
		return errors.New("a review needs revisions of a Git repository")
	}
	if old := v.repos[0].git; old != nil {
		since = old.commit
	}
	names, err := next.git.changedSince(ctx, since)
	for _, name := range names {
		v.changed = append(v.changed, next.relative(name))
	}
	slices.Sort(v.changed)
	return err
}

// isChanged reports whether a file is, or one below a folder.
func (v *review) isChanged(name string) bool { return len(v.changedIn(name)) > 0 }

func (v *review) changedIn(name string) (files []string) {
	name = v.repos[1].resolve(name)
	for _, file := range v.changed {
		if within(file, name) && !isDocumentation(file) {
			files = append(files, file)
		}
	}
	return files
}

func losesNamespace(before, after *Fleet) bool {
	old := describeAll(before.Cells)
	comparison := rendered.Compare(old, describeAll(after.Cells))
	return slices.ContainsFunc(old, func(c *rendered.Cell) bool {
		return slices.ContainsFunc(c.Objects, func(o *rendered.Object) bool { return o.GetKind() == "Namespace" && comparison.Deletion(o) != "" })
	})
}

// mergeCells adds the cells of strays. One whose name is taken gets a suffix.
func mergeCells(applied, strays []Cell) []Cell {
	all := slices.Clone(applied)
	for _, c := range strays {
		if slices.ContainsFunc(applied, func(other Cell) bool { return other.Name == c.Name }) {
			c.Name += " (not applied)"
		}
		all = append(all, c)
	}
	return all
}

func (v *review) addFinding(f rendered.Finding) {
	if !slices.Contains(v.Findings, f) {
		v.Findings = append(v.Findings, f)
	}
}
