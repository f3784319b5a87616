package forecast

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// BlockingBounds returns the ScalingPolicy bounds that keep components from their desired sizes, by cell (one region's
// objects in one namespace). skipped explains the blocking bounds that a policy for the whole cell cannot change. If
// some usage snapshots are unusable, it returns the results of the others together with the error.
func BlockingBounds(ctx context.Context, cells []gitops.Cell, c *Config) (bounds map[string][]proposal.Bound, skipped []string, err error) {
	files, err := c.listSnapshots(regionNames(cells))
	if err != nil {
		return nil, nil, err
	}
	if len(files) == 0 {
		return nil, nil, fmt.Errorf("no snapshots found in %s; run metapilot snapshot -o %s",
			c.Folder, path.Join(c.Folder, "<region>"+snapshotExtension))
	}
	bounds, matches := map[string][]proposal.Bound{}, snapshotMatches{}
	for _, group := range groupRegions(nil, cells) {
		groupCells := group.cells(cells)
		current, invalid := inventoryOf(groupCells)
		if invalid != nil {
			return nil, nil, invalid
		}
		search := newBoundSearch(c, &current.Revision, groupCells)
		for _, file := range filesFor(files, group) {
			matches.record(file.name, search.replay(ctx, &file))
		}
		search.skipMixedBounds()
		maps.Copy(bounds, search.blocking)
		skipped = append(skipped, search.skipped...)
	}
	for _, file := range files {
		if fileErr := matches[file.name]; fileErr != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", path.Join(c.Folder, file.name), fileErr))
		}
	}
	return bounds, skipped, err
}

// boundSearch is the state of BlockingBounds for one group of regions.
type boundSearch struct {
	*Config
	revision      *simulate.Revision
	regions       map[string]string           // By namespace.
	cells         map[string]string           // Names of the cells that render, by namespace.
	brokenRegions []string                    // Regions with a cell that fails to render.
	values        map[boundKey]map[int64]bool // The distinct values that the cell's tenants have for each bound.
	blocking      map[string][]proposal.Bound // By cell.
	skipped       []string
}

// boundKey identifies one bound, such as the maximum memory of etcd, across the tenants of a cell.
type boundKey struct{ cell, component, minOrMax, resource string }

func newBoundSearch(c *Config, revision *simulate.Revision, cells []gitops.Cell) *boundSearch {
	s := &boundSearch{
		Config: c, revision: revision, regions: regionsByNamespace(cells),
		cells: map[string]string{}, values: map[boundKey]map[int64]bool{}, blocking: map[string][]proposal.Bound{},
	}
	for i := range cells {
		if cells[i].Err != nil {
			s.brokenRegions = append(s.brokenRegions, cells[i].Region)
		}
	}
	for namespace, cell := range cellsByNamespace(cells) {
		if cell.Err == nil {
			s.cells[namespace] = cell.Name
		}
	}
	return s
}

// replay collects the bounds of one snapshot. Proposals are made unattended, so a stale snapshot is an error here.
func (s *boundSearch) replay(ctx context.Context, file *snapshotFile) error {
	in, err := s.Snapshots.Open(file.name)
	if err != nil {
		return err
	}
	defer in.Close()
	r, err := readSnapshot(in)
	if err != nil {
		return err
	}
	if err := s.checkAge(&r.Header); err != nil {
		return err
	}
	if r.Header.Usage == SampleUsage {
		s.skipped = append(s.skipped, path.Join(s.Folder, file.name)+": "+sampleWarning)
	}
	matched, unmatched := false, ""
	err = s.Simulation.Bounds(ctx, r, s.revision, func(b *simulate.Bound) {
		if region, inGit := s.regions[b.Namespace]; inGit && file.covers(region) {
			matched = true
			s.add(b)
		} else {
			unmatched = b.Namespace + "/" + b.Scaler
		}
	})
	// The tenants of a broken region are unknown, so its snapshot cannot be expected to match.
	if err == nil && !matched && !slices.ContainsFunc(s.brokenRegions, file.covers) {
		return file.mismatchError(unmatched)
	}
	return err
}

// add records the value of one tenant's bound (Has), and the desired amount that it blocks (Wants), if any.
func (s *boundSearch) add(b *simulate.Bound) {
	cell, blocks := s.cells[b.Namespace], b.Wants != 0
	if cell == "" {
		return
	}
	if strings.HasPrefix(b.From, "ClusterScaler ") { // Its own spec takes precedence over any policy.
		if blocks {
			s.skipped = append(s.skipped, fmt.Sprintf("%s of %s/%s is blocked by bounds.%s.%s of its own ClusterScaler; change it there",
				b.Component, b.Namespace, b.Scaler, b.Which, b.Resource))
		}
		return
	}
	entries := []string{b.Component}
	if etcdnames.IsEtcd(b.Component) { // A proposal's entry for etcd also applies to the dedicated etcds.
		entries = append(entries, etcdnames.TenantName)
	}
	for _, entry := range entries {
		key := boundKey{cell, entry, b.Which, string(b.Resource)}
		if s.values[key] == nil {
			s.values[key] = map[int64]bool{}
		}
		s.values[key][b.Has] = true
	}
	if blocks {
		s.blocking[cell] = append(s.blocking[cell],
			proposal.Bound{Component: b.Component, Which: b.Which, Resource: string(b.Resource), Has: b.Has, Wants: b.Wants})
	}
}

// skipMixedBounds drops bounds whose value differs between the tenants of a cell. A proposal applies to all of them,
// so it would overwrite the differences.
func (s *boundSearch) skipMixedBounds() {
	for _, cell := range sortedKeys(s.blocking) {
		s.blocking[cell] = slices.DeleteFunc(s.blocking[cell], func(b proposal.Bound) bool {
			mixed := len(s.values[boundKey{cell, b.Component, b.Which, b.Resource}]) > 1
			if mixed {
				s.skipped = append(s.skipped, fmt.Sprintf(
					"%s: %s is blocked by bounds.%s.%s, which differs between the cell's tenants or their etcds; edit the policy that sets it",
					cell, b.Component, b.Which, b.Resource))
			}
			return mixed
		})
	}
}
