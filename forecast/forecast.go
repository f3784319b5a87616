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

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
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

	// Review lists the parts of the change that could not be rendered. It is for use within this module only.
	Review rendered.Review
}

// Compare adds to the report the effects of changing the repository from the old cells to the next ones. A cell is what
// one region puts into one namespace.
func Compare(ctx context.Context, old, next []gitops.Cell, c *Config, r *report.Report) error {
	files, err := c.listSnapshots(regionNames(old, next))
	if err != nil {
		return err
	}
	shared := &forecast{
		Config: c, report: r, owners: rendered.Compare(gitops.DetailsOf(old), gitops.DetailsOf(next)),
		matches: snapshotMatches{}, tenants: tenantKeys(slices.Concat(old, next)), unrendered: map[string]string{},
		nodeGroups: map[string][]v1alpha1.ReportNodeGroup{},
	}
	moves := gitops.Moves(old, next)
	r.Warnings = append(r.Warnings, moveWarnings(moves)...)
	for _, group := range groupRegions(moves, old, next) {
		f := &comparison{
			forecast: shared, files: filesFor(files, group),
			sizes: map[objectKey]map[string]componentSize{}, inSnapshot: map[objectKey]bool{},
		}
		if err := f.compare(ctx, group.cells(old), group.cells(next)); err != nil {
			return err
		}
	}
	shared.addNodeGroups(files)
	shared.reportMismatches(files, slices.Concat(old, next))
	addFindings(r, c.Review.Findings, shared.unrendered)
	return nil
}

// forecast is the state of Compare that all groups of regions share.
type forecast struct {
	*Config
	report     *report.Report
	owners     *rendered.Comparison // Matches objects between the revisions, and knows which are deleted.
	matches    snapshotMatches
	tenants    map[objectKey]bool // The tenants of both revisions.
	unrendered map[string]string  // By namespace, a tenant that a snapshot has but neither revision.

	nodeGroups map[string][]v1alpha1.ReportNodeGroup // By the name of their snapshot.
}

// reportMismatches reports the snapshots that match no region. That is an error only if all tenants were rendered.
func (f *forecast) reportMismatches(files []snapshotFile, cells []gitops.Cell) {
	failed := regionNames(slices.DeleteFunc(cells, func(c gitops.Cell) bool { return c.Err == nil }))
	for _, file := range files {
		name, incomplete := path.Join(f.Folder, file.name), f.Review.Incomplete
		switch err := f.matches[file.name]; {
		case err == nil || slices.ContainsFunc(failed, file.covers):
		case incomplete != nil && incomplete():
			f.report.Unknown = append(f.report.Unknown, name+" is not replayed, because none of its ClusterScalers is rendered")
		default:
			f.report.Red = append(f.report.Red, fmt.Sprintf("%s: %v", name, err))
		}
	}
}

func (f *comparison) compare(ctx context.Context, old, next []gitops.Cell) error {
	if err := f.buildInventories(old, next); err != nil {
		return err
	}
	f.report.Warnings = append(f.report.Warnings, expiredProposals(f.after, f.At)...)
	f.regions, f.oldCells, f.newCells = regionsByNamespace(old, next), old, next
	if err := f.replaySnapshots(ctx); err != nil {
		return err
	}
	f.compareObjects()
	return nil
}

// comparison compares the two revisions for one group of regions, which share a meta cluster.
type comparison struct {
	*forecast
	files              []snapshotFile
	oldCells, newCells []gitops.Cell
	transitions        []*transition
	before, after      *inventory
	regions            map[string]string                      // By namespace.
	sizes              map[objectKey]map[string]componentSize // From snapshots, by tenant and component.
	inSnapshot         map[objectKey]bool                     // ClusterScalers that a snapshot contains.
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
