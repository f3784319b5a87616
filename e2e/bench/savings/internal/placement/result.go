package placement

import "slices"

// Result covers the scored steps. Percentages are of pod time, which excludes hibernation.
type Result struct {
	// Nodes is the mean number of nodes.
	Nodes float64
	// OverloadPercent is the time on a node whose pods want more CPU than it has, outside the burst.
	OverloadPercent, OverloadWithBurstPercent float64
	// ExhaustedPercent is the time on a node whose pods want more memory than it has.
	ExhaustedPercent float64
	// PendingPercent is the time without a node.
	PendingPercent float64
	// Moves are per pod and week.
	Moves Moves
	// Requested is the share of the nodes' capacity that pods reserve.
	Requested [resourceCount]float64
}

// Moves counts the pods that were recreated on another node: because a resize did not fit, to relieve an overloaded
// node, or because their node was removed.
type Moves struct{ Resize, Relief, ScaleIn float64 }

// Total returns the moves of all causes.
func (m Moves) Total() float64 { return m.Resize + m.Relief + m.ScaleIn }

// Bound returns the resource of which the largest share was requested, and which so determined the number of nodes.
func (r *Result) Bound() Resource {
	return Resource(slices.Index(r.Requested[:], slices.Max(r.Requested[:])))
}

// totals are sums over all scored ticks. The fields from pods onward count pods.
type totals struct {
	ticks, nodes float64
	requested    [resourceCount]float64

	pods, overloaded               float64
	podsInBurst, overloadedInBurst float64
	exhausted, pending             float64
}

func (t *totals) add(c *cluster, inBurst bool) {
	pods, overloaded := float64(len(c.pending)), 0.0
	for _, n := range c.nodes {
		residents := float64(n.requested[Pods])
		pods += residents
		if n.used[CPU] > c.capacity[CPU] {
			overloaded += residents
		}
		if n.used[Memory] > c.capacity[Memory] {
			t.exhausted += residents
		}
		for r := range resourceCount {
			t.requested[r] += c.requestedShare(n, r)
		}
	}
	t.ticks++
	t.nodes += float64(len(c.nodes))
	t.pending += float64(len(c.pending))
	t.pods += pods
	t.overloaded += overloaded
	if inBurst {
		t.podsInBurst += pods
		t.overloadedInBurst += overloaded
	}
}

func (t *totals) result(c *cluster) Result {
	podWeeks := t.pods / float64(7*StepsPerDay*ticksPerStep)
	result := Result{
		Nodes:                    t.nodes / t.ticks,
		OverloadPercent:          100 * (t.overloaded - t.overloadedInBurst) / (t.pods - t.podsInBurst),
		OverloadWithBurstPercent: 100 * t.overloaded / t.pods,
		ExhaustedPercent:         100 * t.exhausted / t.pods,
		PendingPercent:           100 * t.pending / t.pods,
		Moves:                    Moves{c.moves.Resize / podWeeks, c.moves.Relief / podWeeks, c.moves.ScaleIn / podWeeks},
	}
	for r, sum := range t.requested {
		result.Requested[r] = sum / max(t.nodes, 1)
	}
	return result
}
