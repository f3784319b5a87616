// Package savings estimates what scale-down and packing would free, from the status of ClusterScalers. It does no I/O.
package savings

import (
	"cmp"
	"fmt"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

const (
	remedy          = "set savings.enabled=true in the metapilot chart, and remove any scaling or packing mode other than Auto"
	workloadsRemedy = "set mode.up and mode.down to Auto in the ScalingPolicy, and turn off any VerticalPodAutoscaler for them"
	// minNodes lets the three members of an etcd cluster run on separate nodes.
	minNodes = 3
)

// Sum totals how far the requests of components would fall with mode.down Auto on packed nodes.
type Sum struct {
	MilliCPU, Memory int64

	components, measured int32
}

// Add counts a component with this many pods.
func (s *Sum) Add(c *v1alpha1.ScaledComponent, pods int64) {
	s.components++
	current, least := c.Size.Requests, c.LeastRequests
	if least.CPU != nil || least.Memory != nil {
		s.measured++
	}
	if current.CPU != nil && least.CPU != nil {
		s.MilliCPU += pods * max(0, current.CPU.MilliValue()-least.CPU.MilliValue())
	}
	if current.Memory != nil && least.Memory != nil {
		s.Memory += pods * max(0, current.Memory.Value()-least.Memory.Value())
	}
}

// MostlyMeasured reports whether more than half of the components have enough usage history.
func (s *Sum) MostlyMeasured() bool { return 2*s.measured > s.components }

// Fleet sums the savings that a fleet's settings leave unused. The zero value is an empty fleet.
type Fleet struct {
	unused                 Sum
	requested, allocatable amounts
	nodes                  int
	hasTenants             bool // whether unused includes a tenant's component
}

type amounts struct{ milliCPU, memory, pods int64 }

// AddScaler counts the running components of a control plane. It skips workloads resized via their pod template.
func (f *Fleet) AddScaler(cs *v1alpha1.ClusterScaler) {
	counted := map[string]bool{} // Count each workload's pods once.
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		pods := int64(c.Replicas)
		if len(cs.Spec.Workloads) > 0 && c.Declared == nil || c.Hibernated || pods == 0 {
			continue
		}
		if cpu := c.Size.Requests.CPU; cpu != nil {
			f.requested.milliCPU += pods * cpu.MilliValue()
		}
		if memory := c.Size.Requests.Memory; memory != nil {
			f.requested.memory += pods * memory.Value()
		}
		if workload := cmp.Or(cs.Spec.WorkloadComponent(c.Name).Workload, auxiliary.WorkloadOf(c.Name)); !counted[workload] {
			counted[workload] = true
			f.requested.pods += pods
		}
		if !isSaving(cs, c) {
			f.unused.Add(c, pods)
			f.hasTenants = f.hasTenants || c.Declared == nil
		}
	}
}

// isSaving reports whether scale-down is on and, unless another operator owns the workload (Declared), also packing.
func isSaving(cs *v1alpha1.ClusterScaler, c *v1alpha1.ScaledComponent) bool {
	auto := cs.Status.Mode == v1alpha1.ScalingMode{Up: v1alpha1.ModeAuto, Down: v1alpha1.ModeAuto}
	return auto && c.DryRunReason == "" && (c.Packed || c.Declared != nil)
}

// AddNodes counts the schedulable nodes. Without any, the report has no number of nodes.
func (f *Fleet) AddNodes(nodes []corev1.Node) {
	for i := range nodes {
		if node := &nodes[i]; nodefit.IsReady(node) && !node.Spec.Unschedulable {
			f.nodes++
			f.allocatable.milliCPU += node.Status.Allocatable.Cpu().MilliValue()
			f.allocatable.memory += node.Status.Allocatable.Memory().Value()
			f.allocatable.pods += node.Status.Allocatable.Pods().Value()
		}
	}
}

// NeedsNodes reports whether AddNodes would change the report.
func (f *Fleet) NeedsNodes() bool { return f.unused.measured > 0 }

// nodesFor returns how many nodes of the average size the requests fill.
func (f *Fleet) nodesFor(a amounts) float64 {
	share := func(used, all int64) float64 { return float64(used) / float64(max(all, 1)) }
	all := f.allocatable
	fullest := max(share(a.milliCPU, all.milliCPU), share(a.memory, all.memory), share(a.pods, all.pods))
	return max(minNodes, min(fullest, 1)*float64(f.nodes))
}

// Report returns nil if scale-down and packing are on for all running tenants.
func (f *Fleet) Report() *v1alpha1.ReportUnusedSavings {
	u := f.unused
	if u.components == 0 {
		return nil
	}
	r := &v1alpha1.ReportUnusedSavings{Components: u.components, Measured: u.measured, Remedy: remedy}
	r.Message = "scale-down or packing is off for " + render.Count(u.components, "component")
	if !f.hasTenants {
		r.Message, r.Remedy = "scale-down is off for "+render.Count(u.components, "component"), workloadsRemedy
	}
	if u.measured == 0 {
		r.Message += "; how much CPU and memory that wastes is not known yet, because none has enough usage history"
		return r
	}
	r.Requests = v1alpha1.Quantities{
		CPU: resource.NewMilliQuantity(u.MilliCPU, resource.DecimalSI), Memory: resource.NewQuantity(u.Memory, resource.BinarySI),
	}
	r.Message += fmt.Sprintf(", which costs %.1f cores and %.1f GiB", float64(u.MilliCPU)/1000, float64(u.Memory)/(1<<30))
	if f.nodes > 0 {
		least := amounts{f.requested.milliCPU - u.MilliCPU, f.requested.memory - u.Memory, f.requested.pods}
		r.Nodes = new(int32(math.Round(f.nodesFor(f.requested) - f.nodesFor(least))))
		if *r.Nodes == 0 {
			r.Message += ", but no whole node"
		} else {
			r.Message += ", or about " + render.Count(*r.Nodes, "node")
		}
	}
	if unknown := u.components - u.measured; unknown > 0 {
		r.Message += "; the cost of " + render.Thousands(unknown) + " of them is not known yet"
	}
	return r
}
