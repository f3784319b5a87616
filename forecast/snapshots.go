package forecast

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

const snapshotExtension = ".snapshot"

// snapshotFile is a snapshot and the regions that it is used for.
type snapshotFile struct {
	name   string
	region string // Empty for a snapshot that covers all regions without their own.
	covers func(region string) bool
}

// listSnapshots assigns each snapshot to regions by its file name.
func (c *Config) listSnapshots(regions []string) (files []snapshotFile, err error) {
	if c.Snapshots == nil {
		return nil, nil
	}
	names, err := fs.Glob(c.Snapshots, "*"+snapshotExtension)
	for _, name := range names {
		file := snapshotFile{name: name, covers: func(r string) bool { return !slices.Contains(names, r+snapshotExtension) }}
		if region := strings.TrimSuffix(name, snapshotExtension); slices.Contains(regions, region) {
			file.region, file.covers = region, func(r string) bool { return r == region }
		}
		files = append(files, file)
	}
	return files, err
}

// filesFor returns the snapshots that are not specific to a region outside the group.
func filesFor(files []snapshotFile, group regionGroup) []snapshotFile {
	return slices.DeleteFunc(slices.Clone(files), func(f snapshotFile) bool { return f.region != "" && !slices.Contains(group, f.region) })
}

// SampleUsage is the value of snapshot.Header.Usage for a snapshot with generated sample data.
const SampleUsage = "sample"

const sampleWarning = "this is sample data, not recorded usage; replace it with the output of metapilot snapshot"

// mismatchError explains that a snapshot has no ClusterScaler of its regions. example is one that it has instead.
func (s *snapshotFile) mismatchError(example string) error {
	if example == "" {
		return errors.New("the snapshot contains no ClusterScalers; take it in a cluster that has some")
	}
	return fmt.Errorf("the snapshot contains %s but no ClusterScaler of %s; take it in the right cluster, or rename it",
		example, cmp.Or(s.region, "this repository"))
}

// checkAge returns an error if the snapshot is stale.
func (c *Config) checkAge(h *snapshot.Header) error {
	age := c.At.Sub(h.To)
	if c.At.IsZero() || age <= c.Stale {
		return nil
	}
	return fmt.Errorf("the snapshot is stale: it ends at %s, %s before the change; take a new one",
		h.To.UTC().Format("2006-01-02 15:04 UTC"), render.Count(int(age/(24*time.Hour)), "day"))
}

// replaySnapshots replays every snapshot under both revisions. An unusable snapshot is an error (Report.Red).
func (f *comparison) replaySnapshots(ctx context.Context) error {
	for _, file := range f.files {
		replay := snapshotReplay{comparison: f, file: file, path: path.Join(f.Folder, file.name), noUsage: map[string]int{}}
		if err := replay.run(ctx); err != nil {
			if ctx.Err() != nil {
				return err
			}
			f.report.Red = append(f.report.Red, fmt.Sprintf("%s: %v", replay.path, err))
		}
	}
	f.reportMissingSnapshots()
	return nil
}

// reportMissingSnapshots lists the ClusterScalers that the change affects but no snapshot contains.
func (f *comparison) reportMissingSnapshots() {
	changed := namespacesWithPolicyChanges(f.before, f.after)
	missing := map[string][]string{} // By region.
	for i := range f.before.Scalers {
		key := objectKey{f.before.Scalers[i].Namespace, f.before.Scalers[i].Name}
		if !f.inSnapshot[key] && (changed[""] || changed[key.namespace]) {
			region := f.regions[key.namespace]
			missing[region] = append(missing[region], key.String())
		}
	}
	for region, names := range missing {
		note := fmt.Sprintf("sizes in region %s are not forecast, because it has no snapshot; run metapilot snapshot -o %s",
			region, path.Join(f.Folder, region+snapshotExtension))
		if slices.ContainsFunc(f.files, func(s snapshotFile) bool { return s.covers(region) }) {
			note = fmt.Sprintf("sizes are not forecast for %s in region %s that no snapshot contains: %s",
				render.Count(len(names), "ClusterScaler"), region, abbreviate(names))
		}
		f.report.Unknown = append(f.report.Unknown, note)
	}
}

// snapshotReplay collects the results of one snapshot. They reach the report only if the whole file can be read.
type snapshotReplay struct {
	*comparison
	file      snapshotFile
	path      string
	matched   int    // ClusterScalers that are in Git, in a region that the snapshot covers.
	unmatched string // An example of any other ClusterScaler.
	partial   int    // ClusterScalers whose usage came from a partial Prometheus response.
	effects   []report.Effect
	fleet     report.Fleet
	noUsage   map[string]int // Components without usage data, by reason.
}

func (p *snapshotReplay) run(ctx context.Context) error {
	in, err := p.Snapshots.Open(p.file.name)
	if err != nil {
		return err
	}
	defer in.Close()
	r, err := readSnapshot(in)
	if err != nil {
		return err
	}
	simulation := p.Simulation
	if progress, done := simulation.Progress, p.report.Fleet.Scalers; progress != nil {
		simulation.Progress = func(n int) { progress(done + n) }
	}
	findings, err := simulation.CompareRevisions(ctx, r, &p.before.Revision, &p.after.Revision, p.addScaler)
	switch {
	case err != nil:
		return err
	case p.matched == 0:
		p.matches.record(p.file.name, p.file.mismatchError(p.unmatched))
		return nil
	}
	if mismatch, seen := p.matches[p.file.name]; seen && mismatch == nil { // Another group has counted its pods.
		p.fleet = report.Fleet{}
	}
	p.matches.record(p.file.name, nil)
	p.addToReport(&r.Header, findings)
	return nil
}

func readSnapshot(in io.Reader) (*snapshot.Reader, error) {
	const lfsPointer = "version https://git-lfs"
	buffered := bufio.NewReader(in)
	if start, _ := buffered.Peek(len(lfsPointer)); string(start) == lfsPointer {
		return nil, errors.New("the file is a Git LFS pointer; run git lfs pull, and name its directory with --snapshots")
	}
	return snapshot.NewReader(buffered)
}

func (p *snapshotReplay) addScaler(replayed *simulate.ScalerDifference) {
	key := objectKey{replayed.Of.Namespace, replayed.Of.Name}
	if tenant := replayed.Of.Tenant; tenant != "" && !p.tenants[objectKey{key.namespace, tenant}] {
		p.unrendered[key.namespace] = tenant
	}
	region, inGit := p.regions[key.namespace]
	switch {
	case !inGit:
		p.unmatched = key.String()
	case !p.file.covers(region):
		p.unmatched = fmt.Sprintf("%s of region %s", key, region)
		return
	default:
		p.matched++
	}
	p.inSnapshot[key] = true
	if replayed.Of.Partial {
		p.partial++
	}
	for _, reason := range replayed.Unknown {
		p.noUsage[reason]++
	}
	for _, e := range scalerEffects(replayed, p.addSizes(replayed.Of)) {
		e.Region, e.Namespace, e.Name = region, key.namespace, key.name
		p.effects = append(p.effects, e)
	}
}

// addSizes counts the current sizes of a ClusterScaler's components in the fleet's totals, and returns them.
func (p *snapshotReplay) addSizes(s *snapshot.Scaler) map[string]componentSize {
	p.fleet.Scalers++
	sizes := map[string]componentSize{}
	for i := range s.Components {
		c := &s.Components[i]
		requests := plan.SizeOf(c.Size).Requests
		size := componentSize{report.Amounts{MilliCPU: requests.CPU, Bytes: requests.Memory}, int(c.Replicas)}
		sizes[c.Name] = size
		p.fleet.Pods += size.pods
		p.fleet.Requested = p.fleet.Requested.Plus(size.podRequests.Times(int64(size.pods)))
	}
	if s.Tenant != "" {
		p.sizes[objectKey{s.Namespace, s.Tenant}] = sizes
	}
	return sizes
}

func (p *snapshotReplay) addToReport(h *snapshot.Header, findings *simulate.Findings) {
	r := p.report
	if h.NodeGroups != nil {
		p.nodeGroups[p.file.name] = *h.NodeGroups
	}
	r.Effects = append(r.Effects, p.effects...)
	r.Fleet.Scalers += p.fleet.Scalers
	r.Fleet.Pods += p.fleet.Pods
	r.Fleet.Requested = r.Fleet.Requested.Plus(p.fleet.Requested)
	for _, problem := range findings.Wrong {
		r.Warnings = append(r.Warnings, "new policy problem: "+problem)
	}
	if err := p.checkAge(h); err != nil && h.Usage != SampleUsage {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s: %v", p.path, err))
	}
	if p.partial > 0 {
		r.Warnings = append(r.Warnings, p.path+": "+snapshot.PartialWarning(p.partial))
	}
	r.Unknown = append(r.Unknown, findings.Unplayed...) // settings that the replay does not simulate
	for reason, n := range p.noUsage {
		r.Unknown = append(r.Unknown, fmt.Sprintf("no forecast for %s in %s: %s", render.Count(n, "component"), p.path, reason))
	}
	switch {
	case len(p.effects) == 0:
	case h.Usage == SampleUsage:
		r.Unknown = append(r.Unknown, p.path+": "+sampleWarning)
	case p.At.IsZero():
		r.Unknown = append(r.Unknown, "the age of snapshots was not checked, because the change is not committed")
	}
}
