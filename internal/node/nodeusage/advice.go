package nodeusage

import (
	"fmt"
	"math"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// packedShare is the fraction of allocatable that is requested on a well bin-packed node.
	packedShare = 0.9
	// minNodes lets the three members of an etcd cluster run on separate nodes.
	minNodes = 3
	// imbalance is how many times fuller the limiting resource must be than CPU or memory to advise another machine type.
	imbalance = 1.25
)

// Status summarizes the usage. It returns nil if no node is schedulable.
func (u Usage) Status() *v1alpha1.NodeUsage {
	if u.Nodes == 0 {
		return nil
	}
	percent := func(a amount) int32 { return int32(math.Round(100 * float64(a.used) / float64(max(1, a.allocatable)))) }
	limit, _ := u.fullestResource()
	return &v1alpha1.NodeUsage{
		CPUPercent: percent(u.cpu), MemoryPercent: percent(u.memory), PodsPercent: percent(u.pods), VolumesPercent: percent(u.volumes),
		LimitedBy: limit, Remedy: u.remedy(),
	}
}

// Wasteful reports whether the CPU and memory requests would fit on at least 20% fewer nodes, and at least two fewer.
func (u Usage) Wasteful() bool {
	saved := u.Nodes - u.nodesNeeded(u.cpu, u.memory)
	return saved >= 2 && saved*5 >= u.Nodes
}

// NeededWithout estimates the well-packed nodes that the pods need once their requests have fallen by these amounts.
func (u Usage) NeededWithout(milliCPU, memory int64) int {
	u.cpu.used -= milliCPU
	u.memory.used -= memory
	return u.nodesNeeded(u.cpu, u.memory, u.pods, u.volumes)
}

func (u Usage) fullestResource() (v1alpha1.NodeLimit, amount) {
	limit, fullest := v1alpha1.NodeLimitCPU, u.cpu
	others := []amount{u.memory, u.pods, u.volumes}
	for i, name := range []v1alpha1.NodeLimit{v1alpha1.NodeLimitMemory, v1alpha1.NodeLimitPods, v1alpha1.NodeLimitVolumes} {
		if others[i].share() > fullest.share() {
			limit, fullest = name, others[i]
		}
	}
	return limit, fullest
}

// nodesNeeded estimates how many nodes the given resources fill to packedShare. It ignores affinities and pod sizes.
func (u Usage) nodesNeeded(limits ...amount) int {
	nodes := minNodes
	for _, a := range limits {
		if a.allocatable == 0 {
			continue
		}
		usable := packedShare*float64(a.allocatable) - float64(a.daemonUsed) // Every node runs the daemons.
		if usable <= 0 {
			return u.Nodes
		}
		nodes = max(nodes, int(math.Ceil(float64(u.Nodes)*float64(a.used-a.daemonUsed)/usable)))
	}
	return min(nodes, u.Nodes)
}

func (u Usage) remedy() string {
	var steps []string
	needed := u.nodesNeeded(u.cpu, u.memory, u.pods, u.volumes)
	if saved := u.Nodes - needed; saved >= 2 && saved*10 >= u.Nodes { // at least 10% fewer
		steps = append(steps, fmt.Sprintf("the pods would fit on about %d of %d nodes: set the scheduler's scoring strategy "+
			"to MostAllocated, and remove emptied nodes", needed, u.Nodes))
	}
	if needed > minNodes {
		steps = append(steps, u.limitRemedy())
	}
	return strings.Join(steps, "; ")
}

func (u Usage) limitRemedy() string {
	limit, fullest := u.fullestResource()
	requests := max(u.cpu.share(), u.memory.share())
	switch {
	case limit == v1alpha1.NodeLimitPods && fullest.share() > imbalance*requests:
		return "smaller requests free no node: raise the kubelets' maxPods and the nodes' pod ranges, or use smaller machines"
	case limit == v1alpha1.NodeLimitVolumes && fullest.share() > imbalance*requests:
		return "smaller requests free no node: use machines that attach more volumes of " + u.driver + ", or smaller machines"
	case limit == v1alpha1.NodeLimitCPU && fullest.share() > imbalance*u.memory.share():
		return "lower the CPU requests with mode.down: Auto, or use machines with more CPU for their memory"
	case limit == v1alpha1.NodeLimitMemory && fullest.share() > imbalance*u.cpu.share():
		return "lower the memory requests with mode.down: Auto, or use machines with more memory for their CPU"
	}
	return "the limits are about equally full: hibernate the tenants that are not needed"
}
