package plan

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Deployment is a MachineDeployment of Cluster API.
type Deployment struct {
	ResourceVersion string
	Replicas        int32
	// Current is true if Cluster API has seen the latest spec.
	Current bool
	// OnDelete is true if Cluster API leaves the replacement of outdated Machines to others.
	OnDelete bool
	// Conflict is why the replicas must not be changed, with the remedy. It is empty if they may be.
	Conflict string
	Machines []Machine
}

// Machine is a Machine of Cluster API.
type Machine struct {
	Name       string
	UID        types.UID
	ProviderID string
	// HasNode is true if Cluster API has found its node.
	HasNode  bool
	Outdated bool
	Deleting bool
	// Marked is true if the Machine has the delete-machine annotation, so that the next scale-down deletes it.
	Marked bool
	// MarkedByUs is true if a scale-in has set that mark, and not a user or another tool.
	MarkedByUs bool
	// Problem is what its infrastructure or bootstrap provider reports.
	Problem string
}

// DeploymentName returns the name of a group's MachineDeployment, which is empty if it has none.
func DeploymentName(g *v1alpha1.NodeGroup) types.NamespacedName {
	if g.Spec.Provider == nil || g.Spec.Provider.MachineDeployment == nil {
		return types.NamespacedName{}
	}
	ref := g.Spec.Provider.MachineDeployment
	return types.NamespacedName{Namespace: cmp.Or(ref.Namespace, g.Namespace), Name: ref.Name}
}

// linkProvider finds the Machine of each node, and whether the provider can be used. Nodes are matched by provider ID,
// because a name could also be that of a node in another cluster.
func (g *group) linkProvider() {
	g.providerOK, g.machines = g.hasPlaceholders(), map[string]*Machine{}
	if DeploymentName(g.NodeGroup).Name == "" {
		return
	}
	problem := g.DeploymentError
	if g.Deployment != nil {
		problem = cmp.Or(g.linkMachines(), g.Deployment.Conflict)
	}
	g.providerOK = problem == ""
	if !g.providerOK {
		g.stall(ReasonProviderUnusable, fmt.Sprintf("MachineDeployment %s: %s", DeploymentName(g.NodeGroup), problem))
	}
}

func (g *group) linkMachines() (problem string) {
	byID := map[string]*corev1.Node{}
	for _, node := range g.nodes {
		byID[node.Spec.ProviderID] = node
	}
	for i := range g.Deployment.Machines {
		machine := &g.Deployment.Machines[i]
		if node := byID[machine.ProviderID]; node != nil && machine.ProviderID != "" {
			g.machines[node.Name] = machine
		} else if !machine.Deleting {
			g.unjoined = cmp.Or(g.unjoined, machine)
			if machine.HasNode {
				problem = "spec.selector matches the node of none of its Machines, such as " + machine.Name +
					"; check the selector, and that they are Machines of this cluster"
			}
		}
	}
	if len(g.machines) > 0 {
		return ""
	}
	return problem
}

// replaceable reports whether the provider would remove a node once it is drained.
func (g *group) replaceable(node *corev1.Node) bool {
	return g.Deployment == nil || g.machines[node.Name] != nil
}

// canScaleDownSafely reports whether a scale-down by one would delete only the Machine that we mark (except, or nil if
// none is chosen yet). It is false in a rollout, when Cluster API picks a MachineSet regardless of the mark.
func (d *Deployment) canScaleDownSafely(except *Machine) bool {
	return d.Current && int(d.Replicas) == len(d.Machines) && !slices.ContainsFunc(d.Machines, func(m Machine) bool {
		return m.Deleting || m.Outdated || m.Marked && (except == nil || m.Name != except.Name)
	})
}

// providerHint returns troubleshooting advice for a requested node that never joins.
func (g *group) providerHint() string {
	if g.Deployment == nil {
		return "add a node, or check the limits and the log of cluster-autoscaler or Karpenter"
	}
	hint := fmt.Sprintf("check MachineDeployment %s, or lower its replicas", DeploymentName(g.NodeGroup))
	if m := g.unjoined; m != nil {
		return fmt.Sprintf("Machine %s: %s; %s", m.Name, cmp.Or(m.Problem, "it has no node in the group"), hint)
	}
	return hint
}

func (d *Deployment) rollingOut() bool {
	return slices.ContainsFunc(d.Machines, func(m Machine) bool { return m.Outdated })
}
