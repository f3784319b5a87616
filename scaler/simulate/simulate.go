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
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/replay"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Simulation replays snapshots.
type Simulation struct {
	Lessons  func() OOMFloor // creates the OOM floor of a component at its first kill
	Workers  int             // ClusterScalers that are replayed at the same time
	Top      int             // components to list
	Progress func(scalers int)
	// Recommender recalculates recommendations for another target exceedance. Without it the recorded ones are used.
	Recommender snapshot.Recommender
}

// outcome is the result for one ClusterScaler, or the sum for several.
type outcome struct {
	applied                 map[objectKey]bool
	old, new                replay.Totals
	components              int
	reconfigured, differing int
	replicaScaled           int // components with replica autoscaling
	partial                 int // ClusterScalers whose usage came from a partial response
	differences             []report.ComponentDifference
	unknown                 []string
	was, wrong              messageSet        // what is wrong with the policy that there was, and with the other one
	unplayed                messageSet        // pauses, and what else the other one changes and no replay follows
	downs                   map[time.Time]int // scale-downs under the new policy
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
	sum := outcome{applied: map[objectKey]bool{}, downs: map[time.Time]int{}}
	sum.was.add(policyProblems(before, r.From)...)
	sum.wrong.add(policyProblems(after, r.From)...)
	var err error
	d.Scalers, err = forEachScaler(ctx, s, r, func(of *snapshot.Scaler) outcome { return s.simulateScaler(&r.Header, of, scalers, before, after) }, sum.add)
	if err != nil {
		return nil, err
	}
	sum.unplayed.add(fleetCaveats(before, after, sum.downs)...)
	return d, s.summarize(d, c, &sum)
}

// forEachScaler processes a snapshot's ClusterScalers in concurrent batches, and visits the results in order.
func forEachScaler[T any](ctx context.Context, s *Simulation, r *snapshot.Reader, one func(*snapshot.Scaler) T, visit func(*T)) (scalers int, err error) {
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
		for _, came := range replayed(ctx, s.Workers, batch, one) {
			visit(&came)
		}
		if err := ctx.Err(); err != nil {
			return scalers, err
		}
		scalers += len(batch)
		if s.Progress != nil {
			s.Progress(scalers)
		}
	}
	return scalers, nil
}

// replayed is what came of a batch, which is worked on in whatever order, in its own.
func replayed[T any](ctx context.Context, workers int, batch []*snapshot.Scaler, one func(*snapshot.Scaler) T) []T {
	all := make([]T, len(batch))
	workqueue.ParallelizeUntil(ctx, max(workers, 1), len(batch), func(i int) { all[i] = one(batch[i]) })
	return all
}

func (s *Simulation) simulateScaler(
	h *snapshot.Header, of *snapshot.Scaler, scalers map[string]*v1alpha1.ClusterScaler, before, after []v1alpha1.ScalingPolicy,
) outcome {
	o := outcome{downs: map[time.Time]int{}}
	if of.Partial {
		o.partial = 1
	}
	old := scalerIn(of)
	next := cmp.Or(scalers[of.Namespace+"/"+of.Name], old)
	said, says := layersOf(old, before), layersOf(next, after)
	o.applied = appliedObjects(next, says)
	o.was.add(scalerProblems(old, said, h.From)...)
	o.wrong.add(scalerProblems(next, says, h.From)...)
	o.unplayed.add(pauseCaveats(h.From, said, says)...)
	for i := range of.Components {
		component := &of.Components[i]
		if component.Unknown != "" {
			o.unknown = append(o.unknown, fmt.Sprintf("%s of %s/%s: %s", component.Name, of.Namespace, of.Name, component.Unknown))
			continue
		}
		was, is := rulesOf(said, component.Name), rulesOf(says, component.Name)
		one := report.ComponentDifference{Namespace: of.Namespace, Scaler: of.Name, Component: component.Name}
		a, b := s.compare(h, component, was, is)
		o.components++
		o.old.Add(&a.totals)
		o.new.Add(&b.totals)
		if of := was.policy.Replicas; of != (model.Count{}) && of == is.policy.Replicas {
			o.replicaScaled++
		}
		if !was.equal(&is) {
			o.reconfigured++
			o.unplayed.add(componentCaveats(component.Name, said, says)...)
		}
		for _, at := range b.downs {
			o.downs[at]++
		}
		one.Old, one.New = a.toReport(), b.toReport()
		if one.Old.Differs(&one.New) {
			o.differing++
			one.Describe()
			o.differences = append(o.differences, one)
		}
	}
	return o
}

func (o *outcome) add(other *outcome) {
	maps.Copy(o.applied, other.applied)
	o.old.Add(&other.old)
	o.new.Add(&other.new)
	o.components, o.reconfigured, o.differing = o.components+other.components, o.reconfigured+other.reconfigured, o.differing+other.differing
	o.replicaScaled += other.replicaScaled
	o.partial += other.partial
	o.was.add(other.was.messages...)
	o.wrong.add(other.wrong.messages...)
	o.unplayed.add(other.unplayed.messages...)
	for at, n := range other.downs {
		o.downs[at] += n
	}
	o.differences, o.unknown = append(o.differences, other.differences...), append(o.unknown, other.unknown...)
}

// summarize fills in the report from the sum of all outcomes.
func (s *Simulation) summarize(d *report.Difference, c *Change, sum *outcome) error {
	unmatched := c.unmatchedWarnings(sum.applied)
	switch {
	case len(unmatched) > 0 && len(unmatched) == len(c.Policies)+len(c.Scalers):
		return fmt.Errorf("the new policy applies to nothing in the snapshot: %s",
			strings.Join(unmatched[:min(len(unmatched), max(s.Top, 1))], "; "))
	case sum.components == 0 && len(sum.unknown) > 0:
		return fmt.Errorf("no usage data for any component (%d in total); for example, %s", len(sum.unknown), sum.unknown[0])
	case sum.components == 0:
		return errors.New("the snapshot contains no components")
	}
	d.Wrong, d.Unplayed = sum.wrong.list(&sum.was, max(s.Top, 1)), sum.unplayed.list(&messageSet{}, max(s.Top, 1))
	d.Components, d.Ruled, d.Differing = sum.components, sum.reconfigured, sum.differing
	d.Old, d.New = report.SideOf(&sum.old), report.SideOf(&sum.new)
	slices.SortFunc(sum.differences, func(a, b report.ComponentDifference) int { return report.Riskier(&a, &b) })
	top := min(max(s.Top, 0), len(sum.differences))
	d.Riskiest, d.More = sum.differences[:top:top], len(sum.differences)-top
	if n := len(sum.unknown); n > 0 {
		d.Unknown = append(d.Unknown, fmt.Sprintf("%s without usage data excluded from the totals; for example, %s",
			render.Count(n, "component"), sum.unknown[0]))
	}
	if unseen := sum.old.Unseen; unseen > 0 {
		d.Unknown = append(d.Unknown, fmt.Sprintf("usage data is missing for %.1f%% of the time", 100*unseen.Hours()/sum.old.Time.Hours()))
	}
	if sum.replicaScaled > 0 {
		d.Unknown = append(d.Unknown, "replica autoscaling is not simulated; the current replica count was used for "+
			render.Count(sum.replicaScaled, "component"))
	}
	if sum.partial > 0 {
		d.Unknown = append(d.Unknown, snapshot.PartialWarning(sum.partial))
	}
	var unused messageSet
	unused.add(unmatched...)
	d.Unknown = append(d.Unknown, unused.list(&messageSet{}, max(s.Top, 1))...)
	return nil
}
