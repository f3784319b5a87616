package forecast

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// Config holds the inputs of a forecast other than the repository.
type Config struct {
	// Snapshots contains <region>.snapshot files. A snapshot with any other name covers all regions that have none of
	// their own. It is nil if there are no snapshots.
	Snapshots fs.FS
	// Folder is the path of Snapshots, for messages.
	Folder string
	// At is the commit time of the change, or zero if it is not committed.
	At time.Time
	// Stale is how long before At a snapshot may end without being reported as stale.
	Stale      time.Duration
	Simulation simulate.Simulation
}

// Compare adds the effects of changing the old cells to the next ones to the report.
func Compare(ctx context.Context, old, next []gitops.Cell, c *Config, r *report.Report) error {
	files, err := c.listSnapshots(regionNames(old, next))
	if err != nil {
		return err
	}
	failed := regionNames(slices.DeleteFunc(slices.Concat(old, next), func(c gitops.Cell) bool { return c.Err == nil }))
	old, next = comparableCells(old, next, r)
	matches := snapshotMatches{}
	moves := gitops.Moves(old, next)
	r.Warnings = append(r.Warnings, moveWarnings(moves)...)
	for _, group := range groupRegions(moves, old, next) {
		f := &comparison{
			Config: c, report: r, files: filesFor(files, group), matches: matches,
			sizes: map[objectKey]map[string]componentSize{}, inSnapshot: map[objectKey]bool{},
		}
		if err := f.compare(ctx, group.cells(old), group.cells(next)); err != nil {
			return err
		}
	}
	for _, file := range files {
		// The tenants of a region that fails to render are unknown, so its snapshot cannot be expected to match.
		if err := matches[file.name]; err != nil && !slices.ContainsFunc(failed, file.covers) {
			r.Red = append(r.Red, fmt.Sprintf("%s: %v", path.Join(c.Folder, file.name), err))
		}
	}
	return nil
}

func (f *comparison) compare(ctx context.Context, old, next []gitops.Cell) error {
	r := f.report
	before, after, retained, rejected := buildInventories(old, next)
	if before == nil {
		return rejected
	}
	r.Red = append(r.Red, errorMessages(rejected)...)
	if len(retained) > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s removed from Git will keep running until deleted with kubectl: %s",
			render.Count(len(retained), "tenant"), abbreviate(retained)))
	}
	r.Warnings = append(r.Warnings, expiredProposals(after, f.At)...)
	f.before, f.after, f.regions = before, after, regionsByNamespace(old, next)
	if err := f.replaySnapshots(ctx); err != nil {
		return err
	}
	f.compareTenants()
	return nil
}

// comparison is the state for one group of regions.
type comparison struct {
	*Config
	report        *report.Report
	files         []snapshotFile
	matches       snapshotMatches
	before, after *inventory
	regions       map[string]string                      // By namespace.
	sizes         map[objectKey]map[string]componentSize // From snapshots, by tenant and component.
	inSnapshot    map[objectKey]bool                     // ClusterScalers that a snapshot contains.
}

// componentSize is the current size of a component.
type componentSize struct {
	podRequests report.Amounts
	pods        int
}

func expiredProposals(in *inventory, now time.Time) (warnings []string) {
	for i := range in.Policies {
		p := &in.Policies[i]
		if until, proposed := proposal.Until(p.Name); proposed && !now.Before(until) {
			warnings = append(warnings, fmt.Sprintf(
				"proposed ScalingPolicy %s/%s expired on %s but still applies; remove it, or rename it to keep its bounds",
				p.Namespace, p.Name, until.Format(time.DateOnly)))
		}
	}
	return warnings
}

// comparableCells treats a cell that fails to render in either revision as unchanged, because its effects are unknown.
func comparableCells(old, next []gitops.Cell, r *report.Report) (before, after []gitops.Cell) {
	unknown, rendered := gitops.UnknownCells(old, next), map[string]bool{}
	oldErrors := gitops.UnknownCells(old, slices.DeleteFunc(slices.Clone(next), func(c gitops.Cell) bool { return c.Err != nil }))
	for _, c := range old {
		if c.Err == nil && oldErrors[c.Name] == nil {
			before, rendered[c.Name] = append(before, c), true
			if unknown[c.Name] != nil {
				after = append(after, c)
			}
		}
	}
	for _, c := range next {
		if c.Err != nil || unknown[c.Name] != nil && rendered[c.Name] {
			continue
		}
		after = append(after, c)
		if err := oldErrors[c.Name]; err != nil {
			before = append(before, c)
			r.Unknown = append(r.Unknown, fmt.Sprintf("changes in cell %s are unknown, because its old revision fails to render: %s",
				c.Name, errorMessages(err)[0]))
		}
	}
	return before, after
}

// errorMessages returns one message for each of the joined errors.
func errorMessages(err error) (messages []string) {
	var joined interface{ Unwrap() []error }
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &joined):
		return []string{err.Error()}
	}
	for _, inner := range joined.Unwrap() {
		messages = append(messages, errorMessages(inner)...)
	}
	return messages
}

// abbreviate lists the first few names and counts the rest.
func abbreviate(names []string) string {
	const shown = 3
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " " + render.More(len(names)-shown)
	}
	return strings.Join(names, ", ")
}
