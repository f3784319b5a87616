// Package plan decides for all NodeGroups at once, because a pod that needs a node must get it from only one of them.
package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/internal/node/nodeusage"
)

// Observed is the input of a decision. It is not modified.
type Observed struct {
	Now time.Time
	// Namespace is the only one in which NodeGroups and NodeOperations take effect.
	Namespace  string
	Groups     []Group
	Cluster    nodeplan.Snapshot
	Scalers    []v1alpha1.ClusterScaler
	Operations []v1alpha1.NodeOperation
	Usage      nodepack.Usage
}

// Group is a NodeGroup, with the defaults of its CRD, and the state of its provider.
type Group struct {
	*v1alpha1.NodeGroup
	// Retry is true if a user has requested a reconcile, which ends backoffs and repeats a reverted rollout.
	Retry bool
	// Deployment is nil unless the provider is a MachineDeployment that could be read. DeploymentError is why it could not.
	Deployment      *Deployment
	DeploymentError string
}

// GroupPlan is what to do for one group.
type GroupPlan struct {
	// Status is the new status. Its conditions are the input of conditions.Set.
	Status v1alpha1.NodeGroupStatus
	Nodes  []NodeChange

	// Replicas is the new size of the MachineDeployment, or nil.
	Replicas *int32
	// MarkMachine gets the annotation that makes the next scale-down delete it. DeleteMachine is deleted and replaced.
	MarkMachine, DeleteMachine *Machine
	// UnmarkMachine loses that annotation, because its scale-in was aborted.
	UnmarkMachine *Machine

	CreateOperations, DeleteOperations     []*v1alpha1.NodeOperation
	CreatePlaceholders, DeletePlaceholders []*corev1.Pod
}

// NodeChange is a change of a node's labels, annotations and taints.
type NodeChange struct{ Before, After *corev1.Node }

// decision is the state that the steps of Decide share. Its nodes are shallow copies, which group.update overwrites.
type decision struct {
	*Observed
	groups  []*group
	nodes   map[string]*corev1.Node                           // by name
	podsOn  map[string][]*corev1.Pod                          // without finished pods
	groupOf map[string]*group                                 // by node
	volumes map[types.NamespacedName]*corev1.PersistentVolume // by claim
	targets []*target
	planner *nodeplan.Planner

	targetIndex map[string][]*target // by indexKey
	localClaims map[string][]string  // by node; nil until it is needed

	catchAll    *group // the first valid group with spec.catchAll, or nil
	demand      []*demand
	unplaceable []string // descriptions of the pods that fit no group's template
	shrinking   bool     // this decision has started a scale-in
}

// Decide returns a plan for each group, in their order.
func Decide(o Observed) []GroupPlan {
	d := newDecision(&o)
	d.assignNodes()
	var active []*group
	for _, g := range d.groups {
		if !g.inactive {
			active = append(active, g)
			d.rollOut(g)
			d.assess(g)
			d.computeLoads(g)
		}
	}
	d.placeDemand(active)
	d.findRemovable(active)
	for _, g := range d.groups {
		d.followOperations(g)
		if !g.inactive {
			d.scaleOut(g)
			d.startOperations(g)
		}
		d.markNodes(g)
		d.syncPlaceholders(g)
	}
	d.unmarkUngrouped()
	plans, meter := make([]GroupPlan, len(d.groups)), nodeusage.NewMeter(d.Cluster)
	for i, g := range d.groups {
		usage := meter.Measure(g.nodes)
		g.out.Status.NodeUsage = usage.Status()
		d.reportPacking(g, usage)
		g.conclude()
		plans[i] = g.out
	}
	return plans
}

func newDecision(o *Observed) *decision {
	o.Cluster.Nodes = slices.SortedFunc(slices.Values(o.Cluster.Nodes), byName)
	o.Cluster.Pods = slices.SortedFunc(slices.Values(o.Cluster.Pods), func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	d := &decision{
		Observed: o, nodes: map[string]*corev1.Node{}, podsOn: map[string][]*corev1.Pod{}, groupOf: map[string]*group{},
		volumes: volumesByClaim(o.Cluster.Volumes),
	}
	for i, observed := range o.Cluster.Nodes {
		node := *observed
		o.Cluster.Nodes[i], d.nodes[node.Name] = &node, &node
	}
	for _, pod := range o.Cluster.Pods {
		if !nodefit.IsFinished(pod) {
			d.podsOn[pod.Spec.NodeName] = append(d.podsOn[pod.Spec.NodeName], pod)
		}
	}
	d.indexTargets()
	for _, observed := range o.Groups {
		d.groups = append(d.groups, d.newGroup(observed))
	}
	return d
}
