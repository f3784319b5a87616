package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// Reasons of a NodeGroup's conditions.
const (
	ReasonReady = "Ready"

	ReasonWrongNamespace     = "WrongNamespace"
	ReasonInvalidSpec        = "InvalidSpec"
	ReasonSelectsEverything  = "SelectorMatchesEverything"
	ReasonSelectsNothing     = "SelectorMatchesNothing"
	ReasonOverlappingGroups  = "OverlappingGroups"
	ReasonSelected           = "Selected"
	ReasonPaused             = "Paused"
	ReasonRollingOut         = "RollingOut"
	ReasonRolloutRefused     = "RolloutRefused"
	ReasonRolloutReverted    = "RolloutReverted"
	ReasonProviderUnusable   = "ProviderUnusable"
	ReasonProviderNoCapacity = "ProviderNoCapacity"
	ReasonScalingOut         = "ScalingOut"
	ReasonMaxNodesReached    = "MaxNodesReached"
	ReasonNodesNeeded        = "NodesNeeded"
	ReasonNoTemplateFits     = "NoTemplateFits"
	ReasonEnoughNodes        = "EnoughNodes"
	ReasonHealthy            = "Healthy"
	ReasonNodesNotReady      = "NodesNotReady"
	ReasonBreakerOpen        = "BreakerOpen"
	ReasonScalingIn          = "ScalingIn"
	ReasonUpgrading          = "Upgrading"
	ReasonRepairing          = "Repairing"
	ReasonMovingPod          = "MovingPod"
	ReasonDrainBlocked       = "DrainBlocked"
	ReasonNodeNotRemoved     = "NodeNotRemoved"

	reasonRelievingNode    = "RelievingNode"
	reasonNodeHot          = "NodeHot"
	reasonUsageUnavailable = "UsageUnavailable"
)

// group is a NodeGroup during a decision.
type group struct {
	Group
	out        GroupPlan
	selector   labels.Selector
	nodes      []*corev1.Node // by name
	operations map[purpose]*v1alpha1.NodeOperation
	// inactive is true if the group is invalid or paused. It then only cancels what it has started.
	inactive bool

	machines       map[string]*Machine // by node
	unjoined       *Machine            // the first that has no node in the group and is not being deleted
	providerOK     bool                // the provider can add and remove nodes
	joinTimedOut   bool                // requested nodes have not joined within spec.scaleOut.timeout
	breakerOpen    bool                // so many nodes have failed that none is drained
	size           int32               // nodes that stay, and upcoming ones
	upcoming       int32               // nodes that were requested or are starting
	nodesToRequest int32               // further nodes to request
	nodesDenied    int32               // further nodes that cannot be requested
	unhealthy      []*corev1.Node
	outdated       []*corev1.Node
	replace        *corev1.Node // the next node to repair or upgrade
	replaceFor     purpose
	loads          map[string]load            // by node; nil without packing
	packing        *v1alpha1.NodeGroupPacking // the group's spec.packing, or else that of the catch-all group

	stalled, busy phase.Outcome // the first causes found for Stalled and for Reconciling
	notes         []string
}

func (d *decision) newGroup(observed Group) *group {
	g := &group{Group: observed, operations: map[purpose]*v1alpha1.NodeOperation{}, selector: labels.Nothing()}
	old := g.Status.DeepCopy()
	g.out.Status = v1alpha1.NodeGroupStatus{Rollout: old.Rollout, BreakerClosesAt: old.BreakerClosesAt}
	g.out.Status.Backoffs = slices.DeleteFunc(old.Backoffs, func(b v1alpha1.NodeGroupBackoff) bool {
		return g.Retry || !d.Now.Before(b.Until.Time)
	})
	for i := range d.Operations {
		if op := &d.Operations[i]; metav1.IsControlledBy(op, g.NodeGroup) {
			g.operations[purpose(strings.TrimPrefix(op.Name, g.Name+"."))] = op
		}
	}
	d.parseSelector(g)
	return g
}

func (g *group) setCondition(conditionType string, ok bool, reason, message string) {
	g.out.Status.Conditions = append(g.out.Status.Conditions, phase.Condition(conditionType, ok, reason, message))
}

func (g *group) stall(reason, message string) {
	g.stalled = cmp.Or(g.stalled, phase.Stall(reason, message))
}

func (g *group) setProgressing(reason, message string) {
	g.busy = cmp.Or(g.busy, phase.Wait(reason, message))
}

func (g *group) note(format string, args ...any) {
	g.notes = append(g.notes, fmt.Sprintf(format, args...))
}

// conclude sets Ready, Reconciling and Stalled.
func (g *group) conclude() {
	summary := append([]string{render.Count(len(g.nodes), "node")}, g.notes...)
	outcome := cmp.Or(g.stalled, g.busy, phase.Succeed(ReasonReady, strings.Join(summary, "; ")))
	if g.Spec.Paused {
		outcome = cmp.Or(g.stalled, phase.Succeed(ReasonPaused, "nothing is changed while spec.paused is set"))
	}
	g.out.Status.Conditions = append(g.out.Status.Conditions, outcome.Conditions()...)
}

func (g *group) mayDrain() bool {
	return !g.inactive && !g.Spec.CatchAll && g.providerOK && !g.joinTimedOut && !g.breakerOpen
}

func (g *group) hasPlaceholders() bool {
	return g.Spec.Provider != nil && g.Spec.Provider.Placeholders != nil
}

func (g *group) ownerReference() metav1.OwnerReference {
	return metav1.OwnerReference{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "NodeGroup", Name: g.Name, UID: g.UID, Controller: new(true),
	}
}

func names(nodes []*corev1.Node) string {
	all := make([]string, len(nodes))
	for i, node := range nodes {
		all[i] = node.Name
	}
	return units.Abridge(all, 3, ", ")
}
