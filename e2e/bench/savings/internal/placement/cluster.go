package placement

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

type pod struct {
	component      *Component
	replicas       []*pod // of its component, including itself
	node           *node
	exists         bool
	unschedulable  bool // the scheduler has tried and failed
	used, requests Resources
	meanCPU        int64
	object         *corev1.Pod // current only in a snapshot
}

type node struct {
	pods            []*pod
	used, requested Resources
	object          *corev1.Node
}

// cluster is the simulated state of all nodes and pods.
type cluster struct {
	now          time.Time
	capacity     Resources // of each node
	nodes        []*node
	nodesCreated int
	pods         []*pod
	pending      []*pod
	moves        Moves
	// static has the objects that never change.
	static nodeplan.Snapshot
}

func newCluster(components []Component, capacity Resources) *cluster {
	c := &cluster{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), capacity: capacity}
	for i := range components {
		component := &components[i]
		replicas := make([]*pod, component.Replicas)
		for ordinal := range replicas {
			replicas[ordinal] = &pod{component: component, replicas: replicas, object: podObject(component, ordinal)}
		}
		c.pods = append(c.pods, replicas...)
		if component.Etcd {
			c.addEtcdObjects(component.Tenant, replicas)
		}
	}
	return c
}

func (c *cluster) addNode() {
	c.nodesCreated++
	c.nodes = append(c.nodes, &node{object: c.nodeObject(fmt.Sprintf("node-%05d", c.nodesCreated))})
}

func (c *cluster) node(name string) *node {
	return c.nodes[slices.IndexFunc(c.nodes, func(n *node) bool { return n.object.Name == name })]
}

func (c *cluster) requestedShare(n *node, r Resource) float64 {
	return float64(n.requested[r]) / float64(c.capacity[r])
}

// account adds a pod's requests and usage to the node's sums if sign is 1, and subtracts them if it is -1.
func (n *node) account(p *pod, sign int64) {
	n.requested.add(&p.requests, sign)
	n.used.add(&p.used, sign)
}

// bind removes the pod from its current node, and assigns it to n unless n is nil.
func (p *pod) bind(n *node) {
	if old := p.node; old != nil {
		old.pods = without(old.pods, p)
		old.account(p, -1)
	}
	p.node, p.unschedulable = n, false
	if n != nil {
		n.pods = append(n.pods, p)
		n.account(p, 1)
	}
}

func without[T comparable](all []T, one T) []T {
	return slices.DeleteFunc(all, func(other T) bool { return other == one })
}
