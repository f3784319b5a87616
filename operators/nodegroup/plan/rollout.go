package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// rollOut applies the template's labels and taints to the nodes. A new revision goes out in batches. The stable
// revision, which is the last one whose rollout completed, is applied at once, also to revert a failed rollout.
func (d *decision) rollOut(g *group) {
	if g.Spec.CatchAll {
		return
	}
	state := &g.out.Status.Rollout
	want := v1alpha1.NodeGroupRevision{Selector: g.Spec.Selector, NodeGroupMetadata: g.Spec.Template.NodeGroupMetadata}
	if revision := digest(want); revision != state.Revision || g.Retry {
		state.Revision, state.Failure = revision, ""
	}
	switch {
	// The revert starts only once the failure is stored in the status, so a restart cannot interrupt it for good.
	case state.Failure != "", state.Stable != nil && digest(*state.Stable) == state.Revision:
		g.keepStable(func(*corev1.Node) bool { return true })
	case d.advance(g):
		state.Stable = want.DeepCopy()
	}
	if state.Failure != "" {
		g.stall(ReasonRolloutReverted, "the labels and taints were reverted because "+state.Failure+
			"; correct spec.template, or set the annotation reconcile.fluxcd.io/requestedAt to try again")
	}
	state.Updated = 0
	for _, node := range g.nodes {
		if sameMetadata(node, g.withTemplateMetadata(node)) {
			state.Updated++
		}
	}
}

// withTemplateMetadata returns a copy of the node with the template's labels and taints, outside any rollout batch.
func (g *group) withTemplateMetadata(node *corev1.Node) *corev1.Node {
	return withMetadata(node, g.Spec.Template.NodeGroupMetadata, "", time.Time{})
}

// withStableMetadata returns a copy of the node with the stable revision's labels and taints, if that selects the node.
func (g *group) withStableMetadata(node *corev1.Node) *corev1.Node {
	if stable := g.out.Status.Rollout.Stable; stable != nil {
		selector, err := metav1.LabelSelectorAsSelector(&stable.Selector)
		if err == nil && selector.Matches(labels.Set(node.Labels)) {
			return withMetadata(node, stable.NodeGroupMetadata, "", time.Time{})
		}
	}
	return withoutMetadata(node)
}

// keepStable applies the stable revision to the included nodes. Except in a revert, it skips those that have it.
func (g *group) keepStable(include func(*corev1.Node) bool) {
	reverting := g.out.Status.Rollout.Failure != ""
	for _, node := range g.nodes {
		after := g.withStableMetadata(node)
		sameRecord := node.Annotations[AppliedAnnotation] == after.Annotations[AppliedAnnotation]
		if include(node) && (!sameMetadata(node, after) || reverting && !sameRecord) {
			g.update(node, after)
		}
	}
}

// advance takes the next step of a rollout, and reports whether it is complete.
func (d *decision) advance(g *group) (complete bool) {
	state := &g.out.Status.Rollout
	var remaining, done []*corev1.Node
	for _, node := range g.nodes {
		if !sameMetadata(node, g.withTemplateMetadata(node)) {
			remaining = append(remaining, node)
		} else if appliedTo(node).Revision == state.Revision {
			done = append(done, node)
		}
	}
	batch, started := lastBatch(done)
	failure, waiting := d.batchHealth(g, done, batch, started)
	switch {
	case failure != "":
		state.Failure = failure
	case waiting != "" || d.Now.Sub(started) < g.Spec.Rollout.Soak.Duration:
		g.setProgressing(ReasonRollingOut, cmp.Or(waiting, "watching "+names(batch)+" with the new labels and taints"))
	case len(remaining) == 0:
		return true
	default:
		d.startBatch(g, remaining, len(done) == 0)
	}
	// Nodes that join meanwhile must not go without the taints that the others have.
	g.keepStable(func(node *corev1.Node) bool { return node.Annotations[AppliedAnnotation] == "" })
	return false
}

func lastBatch(done []*corev1.Node) (batch []*corev1.Node, started time.Time) {
	for _, node := range done {
		at := appliedTo(node).At
		if at.After(started) {
			batch, started = nil, at
		}
		if at.Equal(started) {
			batch = append(batch, node)
		}
	}
	return batch, started
}

func (d *decision) startBatch(g *group, remaining []*corev1.Node, canary bool) {
	size := g.Spec.Rollout.BatchSize
	if canary {
		if pod := d.strandedPod(g); pod != nil {
			g.stall(ReasonRolloutRefused, fmt.Sprintf("with the new labels and taints, no node would accept pod %s if it "+
				"were recreated; first change its node selector or tolerations", podName(pod)))
			return
		}
		size = g.Spec.Rollout.Canaries
	}
	// Ready nodes with many pods go first, because they are the most likely to reveal a problem.
	priority := func(node *corev1.Node) int {
		if !nodefit.IsReady(node) {
			return -1
		}
		return len(d.podsOn[node.Name])
	}
	slices.SortStableFunc(remaining, func(a, b *corev1.Node) int { return cmp.Compare(priority(b), priority(a)) })
	batch := remaining[:min(int(size), len(remaining))]
	for _, node := range batch {
		g.update(node, withMetadata(node, g.Spec.Template.NodeGroupMetadata, g.out.Status.Rollout.Revision, d.Now))
	}
	slices.SortFunc(batch, byName)
	g.setProgressing(ReasonRollingOut, "watching "+names(batch)+" with the new labels and taints")
}
