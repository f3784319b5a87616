// Package placement runs a fleet's pods on nodes in virtual time, the same way for every autoscaler. It simulates the
// scheduler, the kubelets and the machine provider. The NodeGroup controller's plan.Decide adds, taints, relieves and
// removes the nodes.
package placement

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// Step is the time between two samples of a pod.
	Step = 5 * time.Minute
	// StepsPerDay is the number of steps in a day.
	StepsPerDay = int(24 * time.Hour / Step)

	// tick is the resolution of node usage, and the duration of a NodeOperation.
	tick         = time.Minute
	ticksPerStep = int(Step / tick)
)

// Sample is the state of a component's pods during one step. It is zero while the tenant hibernates.
type Sample struct {
	Used, Requests model.Amounts
	// MeanCPU is what the ClusterScaler reports.
	MeanCPU int64
}

// Component is a set of replicas, which never share a node.
type Component struct {
	Tenant, Name string
	Replicas     int
	// Etcd is true if the pods are etcd members, each of which attaches a volume.
	Etcd bool
	// Samples has one entry for each step.
	Samples []Sample
}

// Config describes the nodes and the course of a run.
type Config struct {
	// Node is what each node can allocate.
	Node Resources
	// Packing sets the NodeGroup's packing.mode to Auto.
	Packing bool
	// WarmUp steps are followed by Scored ones.
	WarmUp, Scored int
	// ScanInterval is the time between two searches for removable nodes.
	ScanInterval time.Duration
	Burst        Burst
}

// Burst multiplies the CPU usage of all pods for some steps. No request reacts to it.
type Burst struct {
	Start, Steps int
	Factor       float64
}

func (b Burst) covers(step int) bool { return step >= b.Start && step < b.Start+b.Steps }

// Run simulates the components, starting without nodes.
func Run(components []Component, config Config) Result {
	c := newCluster(components, config.Node)
	group := newNodeGroup(c, &config)
	var sums totals
	for step := range config.WarmUp + config.Scored {
		if step == config.WarmUp {
			sums, c.moves = totals{}, Moves{}
		}
		cpuFactor := 1.0
		if config.Burst.covers(step) {
			cpuFactor = config.Burst.Factor
		}
		c.advance(step, cpuFactor)
		group.placePending()
		for range ticksPerStep {
			sums.add(c, config.Burst.covers(step))
			c.now = c.now.Add(tick)
			group.tick()
		}
	}
	return sums.result(c)
}
