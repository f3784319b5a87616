package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/replay"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Simulation replays the usage in a fleet's snapshot under different policies, and compares the results.
type Simulation struct {
	Lessons  func() OOMFloor // creates a component's OOMFloor, its minimum memory after OOM kills
	Workers  int             // ClusterScalers that are replayed at the same time
	Top      int             // how many of the differing components the report lists
	Progress func(scalers int)
	// Recommender recalculates recommendations for another target exceedance. Without it the recorded ones are used.
	Recommender snapshot.Recommender
}

// outcome is the result for one ClusterScaler, or the sum for several.
type outcome struct {
	applied       map[objectKey]bool
	old, new      replay.Totals
	components    int
	reconfigured  int
	replicaScaled int // components with replica autoscaling
	partial       int // ClusterScalers whose usage came from a partial response
	differences   []report.ComponentDifference
	missingUsage  []string // components without usage data, each with the reason
	notes
	scaleDowns map[time.Time]int // scale-downs under the new policy
}

// Run replays a snapshot with and without a change. The result is deterministic.
func (s *Simulation) Run(ctx context.Context, r *snapshot.Reader, c *Change) (*report.Difference, error) {
	if r.Steps() == 0 {
		return nil, errors.New("the snapshot covers no time; take one with a longer --since")
	}
	d := &report.Difference{From: r.From, To: r.To, Usage: r.Usage}
	before := policiesIn(r.Policies)
	after := c.apply(before)
	scalers := byName(c.Scalers)
	sum := outcome{applied: map[objectKey]bool{}, scaleDowns: map[time.Time]int{}}
	sum.addPolicies(before, after, r.From)
	var err error
	d.Scalers, err = forEachScaler(ctx, s, r, func(scaler *snapshot.Scaler) outcome {
		return s.simulateScaler(&r.Header, scaler, scalers, before, after)
	}, sum.add)
	if err != nil {
		return nil, err
	}
	sum.caveats.add(fleetCaveats(before, after, sum.scaleDowns)...)
	return d, s.summarize(d, c, &sum)
}

// forEachScaler processes a snapshot's ClusterScalers in concurrent batches, and visits the results in order.
func forEachScaler[T any](ctx context.Context, s *Simulation, r *snapshot.Reader, process func(*snapshot.Scaler) T, visit func(*T)) (scalers int, err error) {
	for end := false; !end; {
		var batch []*snapshot.Scaler
		for len(batch) < 16*max(s.Workers, 1) {
			next, err := r.Next()
			end = errors.Is(err, io.EOF)
			if end {
				break
			}
			if err != nil {
				return scalers, err
			}
			batch = append(batch, next)
		}
		results := make([]T, len(batch))
		workqueue.ParallelizeUntil(ctx, max(s.Workers, 1), len(batch), func(i int) { results[i] = process(batch[i]) })
		if err := ctx.Err(); err != nil {
			return scalers, err
		}
		for i := range results {
			visit(&results[i])
		}
		scalers += len(batch)
		if s.Progress != nil {
			s.Progress(scalers)
		}
	}
	return scalers, nil
}

func (s *Simulation) simulateScaler(
	h *snapshot.Header, scaler *snapshot.Scaler, scalers map[string]*v1alpha1.ClusterScaler, before, after []v1alpha1.ScalingPolicy,
) outcome {
	o := outcome{scaleDowns: map[time.Time]int{}}
	if scaler.Partial {
		o.partial = 1
	}
	old := scalerIn(scaler)
	next := cmp.Or(scalers[scaler.Namespace+"/"+scaler.Name], old)
	oldLayers, newLayers := layersOf(old, before), layersOf(next, after)
	o.applied = appliedObjects(next, newLayers)
	o.addScaler(old, next, oldLayers, newLayers, h.From)
	for i := range scaler.Components {
		component := &scaler.Components[i]
		if reason := component.Unknown; reason != "" {
			o.missingUsage = append(o.missingUsage, fmt.Sprintf("%s of %s/%s: %s", component.Name, scaler.Namespace, scaler.Name, reason))
			continue
		}
		oldRules, newRules := rulesOf(oldLayers, component.Name), rulesOf(newLayers, component.Name)
		oldRun, newRun := s.compare(h, component, oldRules, newRules)
		o.components++
		o.old.Add(&oldRun.totals)
		o.new.Add(&newRun.totals)
		if replicas := oldRules.policy.Replicas; replicas != (model.ReplicaRange{}) && replicas == newRules.policy.Replicas {
			o.replicaScaled++
		}
		if !oldRules.equal(&newRules) {
			o.reconfigured++
			o.caveats.add(componentCaveats(component.Name, oldLayers, newLayers)...)
		}
		for _, at := range newRun.scaleDowns {
			o.scaleDowns[at]++
		}
		if diff := differenceOf(scaler, component, &newRules.policy, &oldRun, &newRun); diff.Old.Differs(&diff.New) {
			o.differences = append(o.differences, diff)
		}
	}
	return o
}

func (o *outcome) add(other *outcome) {
	maps.Copy(o.applied, other.applied)
	o.old.Add(&other.old)
	o.new.Add(&other.new)
	o.components += other.components
	o.reconfigured += other.reconfigured
	o.replicaScaled += other.replicaScaled
	o.partial += other.partial
	o.merge(&other.notes)
	for at, n := range other.scaleDowns {
		o.scaleDowns[at] += n
	}
	o.differences, o.missingUsage = append(o.differences, other.differences...), append(o.missingUsage, other.missingUsage...)
}

// summarize fills in the report from the sum of all outcomes.
func (s *Simulation) summarize(d *report.Difference, c *Change, sum *outcome) error {
	maxMessages := max(s.Top, 1)
	unmatched := c.unmatchedWarnings(sum.applied)
	switch {
	case len(unmatched) > 0 && len(unmatched) == len(c.Policies)+len(c.Scalers):
		return fmt.Errorf("the new policy applies to nothing in the snapshot: %s",
			strings.Join(unmatched[:min(len(unmatched), maxMessages)], "; "))
	case sum.components == 0 && len(sum.missingUsage) > 0:
		return fmt.Errorf("no usage data for any component (%d in total); for example, %s", len(sum.missingUsage), sum.missingUsage[0])
	case sum.components == 0:
		return errors.New("the snapshot contains no components")
	}
	d.Wrong = sum.newProblems.list(&sum.oldProblems, maxMessages) // the new policies' problems, newly introduced ones first
	d.Unplayed = sum.caveats.list(&messageSet{}, maxMessages)     // changed settings that are not simulated
	d.Components, d.Ruled, d.Differing = sum.components, sum.reconfigured, len(sum.differences)
	d.Old, d.New = report.TotalsOf(&sum.old), report.TotalsOf(&sum.new)
	slices.SortFunc(sum.differences, func(a, b report.ComponentDifference) int { return report.Riskier(&a, &b) })
	top := min(max(s.Top, 0), len(sum.differences))
	d.Riskiest, d.More = sum.differences[:top:top], len(sum.differences)-top
	var unmatchedSet messageSet
	unmatchedSet.add(unmatched...)
	d.Unknown = append(sum.accuracyWarnings(), unmatchedSet.list(&messageSet{}, maxMessages)...)
	return nil
}

// accuracyWarnings lists the missing data and the simplifications that affect the totals.
func (o *outcome) accuracyWarnings() (warnings []string) {
	if n := len(o.missingUsage); n > 0 {
		warnings = append(warnings, fmt.Sprintf("%s without usage data excluded from the totals; for example, %s",
			render.Count(n, "component"), o.missingUsage[0]))
	}
	if missing := o.old.Unseen; missing > 0 {
		warnings = append(warnings, fmt.Sprintf("usage data is missing for %.1f%% of the time", 100*missing.Hours()/o.old.Time.Hours()))
	}
	if o.replicaScaled > 0 {
		warnings = append(warnings, "replica autoscaling is not simulated; the current replica count was used for "+
			render.Count(o.replicaScaled, "component"))
	}
	if o.partial > 0 {
		warnings = append(warnings, snapshot.PartialWarning(o.partial))
	}
	return warnings
}
