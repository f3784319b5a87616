package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// placement simulates scheduling the pods that need capacity (the demand) on existing nodes and on nodes yet to come.
type placement struct {
	cluster    *nodefit.Cluster
	groups     []*group // in the order of preference
	blueprints map[*group]blueprint
	future     map[string]*group // the simulated new nodes, by name
}

// placeDemand places demand on existing nodes, then on nodes that are or can be requested, and the rest on nodes that
// cannot be requested, in order to report them.
func (d *decision) placeDemand(groups []*group) {
	d.collectDemand(groups)
	p := placement{cluster: d.simulate(d.Cluster.Nodes), blueprints: map[*group]blueprint{}, future: map[string]*group{}}
	for _, g := range groups {
		if g.replace != nil {
			p.cluster.Exclude(g.replace.Name)
		}
		if g.Spec.ScaleOut.Mode != v1alpha1.ModeOff && !g.Spec.CatchAll {
			p.groups, p.blueprints[g] = append(p.groups, g), d.newBlueprint(g)
		}
	}
	slices.SortStableFunc(p.groups, cheaperFirst)
	reservePackingHeadroom(p.cluster, groups)
	unplaced := slices.DeleteFunc(slices.Clone(d.demand), p.placeOnExisting)
	p.addExpectedNodes()
	unplaced = slices.DeleteFunc(unplaced, func(dem *demand) bool {
		return p.placeOnFuture(dem, false) || d.leaveToAutoscaler(dem)
	})
	for _, dem := range unplaced {
		if !p.placeOnFuture(dem, true) && len(p.groups) > 0 {
			d.unplaceable = append(d.unplaceable, dem.description)
		}
	}
}

// leaveToAutoscaler has the catch-all group request a node for a pod that must move, if the pod's group uses packing and
// has no provider of its own. The autoscaler chooses the machines, so the request is always counted as one node.
func (d *decision) leaveToAutoscaler(dem *demand) bool {
	g := d.catchAll
	if g == nil || !g.providerOK || g.Spec.ScaleOut.Mode != v1alpha1.ModeAuto || dem.running == nil {
		return false
	}
	if home := d.groupOf[dem.running.Spec.NodeName]; home == nil || !home.packs() || home != g && home.Spec.Provider != nil {
		return false
	}
	dem.group, g.nodesToRequest = g, 1
	return true
}

// cheaperFirst prefers nodes without GPUs, and then small ones.
func cheaperFirst(a, b *group) int {
	x, y, none := &a.Spec.Template, &b.Spec.Template, &v1alpha1.NodeGroupGPU{}
	gpus := cmp.Compare(cmp.Or(x.GPU, none).Count, cmp.Or(y.GPU, none).Count)
	return cmp.Or(gpus, x.Memory.Cmp(y.Memory), x.CPU.Cmp(y.CPU), cmp.Compare(a.Name, b.Name))
}

func (p *placement) placeOnExisting(dem *demand) bool {
	p.cluster.UseWithheld = dem.kind != hotPod // A pod off an overloaded node must leave packing's headroom free.
	if dem.kind == blockedGrowth {
		home, checkpoint := dem.running.Spec.NodeName, p.cluster.Mark()
		p.cluster.Remove(dem.running)
		if p.cluster.Fits(dem.pod, home) == "" { // The larger pod fits on its current node.
			p.cluster.Add(dem.pod, home)
			dem.node = home
			return true
		}
		p.cluster.Rollback(checkpoint)
	}
	dem.node, _ = p.cluster.Place(dem.pod, dem.volumes...)
	return dem.node != ""
}

// mayGrow reports whether another node may be requested. A timeout does not stop an autoscaler, which has alternatives.
func (g *group) mayGrow() bool {
	return g.providerOK && g.Spec.ScaleOut.Mode == v1alpha1.ModeAuto && (!g.joinTimedOut || g.hasPlaceholders()) &&
		g.size+g.nodesToRequest < g.Spec.MaxNodes
}

// addExpectedNodes simulates the nodes that are already requested, and those still needed to reach spec.minNodes. The
// latter count in nodesToRequest if the group may grow, and otherwise in nodesDenied.
func (p *placement) addExpectedNodes() {
	for _, g := range p.groups {
		for i := int32(0); i < g.upcoming && !g.joinTimedOut; i++ {
			p.addNode(g)
		}
		for !g.hasPlaceholders() && g.size+g.nodesToRequest+g.nodesDenied < g.Spec.MinNodes {
			if !g.mayGrow() {
				g.nodesDenied++
				continue
			}
			g.nodesToRequest++
			p.addNode(g)
		}
	}
}

func (p *placement) addNode(g *group) string {
	name := fmt.Sprintf("%s/%d", g.Name, len(p.future)) // No real node has a slash in its name.
	p.future[name] = g
	p.blueprints[g].addTo(p.cluster, name)
	return name
}

// placeOnFuture places a pod on a new node. With denied set, it also uses groups that may not grow, to report the need.
func (p *placement) placeOnFuture(dem *demand, denied bool) bool {
	dem.denied, p.cluster.UseWithheld = denied, dem.kind != hotPod
	if len(p.future) > 0 {
		if node, _ := p.cluster.Place(dem.pod, dem.volumes...); node != "" {
			dem.group = p.future[node]
			if dem.group == nil {
				dem.node = node // A further zone or host can satisfy a spread constraint on an existing node.
			}
			return true
		}
	}
	return slices.ContainsFunc(p.groups, func(g *group) bool { return (denied || g.mayGrow()) && p.placeOnNewNode(dem, g) })
}

func (p *placement) placeOnNewNode(dem *demand, g *group) bool {
	checkpoint := p.cluster.Mark()
	name := p.addNode(g)
	p.cluster.Remove(dem.pod)
	if p.cluster.Fits(dem.pod, name, dem.volumes...) != "" {
		p.cluster.Rollback(checkpoint)
		delete(p.future, name)
		return false
	}
	p.cluster.Add(dem.pod, name)
	dem.group = g
	if dem.denied {
		g.nodesDenied++
	} else {
		g.nodesToRequest++
	}
	return true
}
