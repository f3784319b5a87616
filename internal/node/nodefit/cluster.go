// Package nodefit predicts whether and where kube-scheduler can place a pod. It does no I/O.
//
// Requests, node affinity, taints and the topology of volumes are evaluated by k8s.io/component-helpers, as in the
// scheduler. Host ports, required pod affinity and required topology spread follow the scheduler's filter plugins.
// Dynamic resource allocation and soft constraints are not considered.
package nodefit

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	resourcehelper "k8s.io/component-helpers/resource"
	schedulinghelper "k8s.io/component-helpers/scheduling/corev1"
)

// Cluster is a set of nodes with their pods, to which changes can be applied and rolled back. It never modifies the
// objects that it is given. Pods are identified by namespace and name.
type Cluster struct {
	// UseWithheld lets pods take the capacity that LimitFree withholds.
	UseWithheld bool

	nodes  []*node
	byName map[string]*node
	// pods are indexed by namespace and name.
	pods map[string]map[string]*placement
	// wideAntiAffinity has the pods whose required anti-affinity covers other namespaces.
	wideAntiAffinity map[*placement]bool
	undo             []func()
	// driversOf returns the CSI driver of each of a pod's volumes. It is nil without LimitVolumes.
	driversOf func(*corev1.Pod) []string
}

type node struct {
	*corev1.Node
	allocatable, requested resources
	withheld               resources // only CPU and memory
	ports                  []corev1.ContainerPort
	ready, excluded        bool
}

type placement struct {
	pod      *corev1.Pod
	node     *node
	requests resources
}

// New returns a cluster with the pods on their nodes. Finished pods take no capacity, and neither do expendable ones.
// Of equally suitable nodes, the earlier one is chosen.
func New(nodes []*corev1.Node, pods []*corev1.Pod) *Cluster {
	c := &Cluster{byName: map[string]*node{}, pods: map[string]map[string]*placement{}, wideAntiAffinity: map[*placement]bool{}}
	for _, n := range nodes {
		c.AddNode(n)
	}
	for _, pod := range pods {
		if !IsFinished(pod) && !IsExpendable(pod) {
			c.Add(pod, pod.Spec.NodeName)
		}
	}
	c.undo = nil
	return c
}

// IsFinished reports whether a pod will not run again.
func IsFinished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// IsPodReady reports whether a pod has the condition Ready, even if it is terminating.
func IsPodReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// IsExpendable reports whether a pod has a negative priority, so that any ordinary pod preempts it.
func IsExpendable(pod *corev1.Pod) bool { return schedulinghelper.PodPriority(pod) < 0 }

// IsReady reports whether a node's Ready condition is true.
func IsReady(n *corev1.Node) bool {
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// Requests returns what the scheduler reserves for a pod, including a resize in progress.
func Requests(pod *corev1.Pod) corev1.ResourceList {
	return resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{UseStatusResources: true})
}

// AddNode adds an empty node with a new name. It takes pods only if its Ready condition is true.
func (c *Cluster) AddNode(n *corev1.Node) {
	added := &node{Node: n, allocatable: resourcesOf(n.Status.Allocatable), ready: IsReady(n)}
	c.nodes, c.byName[n.Name] = append(c.nodes, added), added
	c.undo = append(c.undo, func() {
		c.nodes = c.nodes[:len(c.nodes)-1]
		delete(c.byName, n.Name)
	})
}

// Exclude treats a node as cordoned.
func (c *Cluster) Exclude(name string) {
	if n := c.byName[name]; n != nil && !n.excluded {
		n.excluded = true
		c.undo = append(c.undo, func() { n.excluded = false })
	}
}

// LimitFree caps the CPU and memory that count as free on a node, and withholds the rest. The caps may be negative.
func (c *Cluster) LimitFree(name string, milliCPU, memory int64) {
	if n := c.byName[name]; n != nil {
		before := n.withheld
		n.withheld.milliCPU = max(0, n.allocatable.milliCPU-n.requested.milliCPU-milliCPU)
		n.withheld.memory = max(0, n.allocatable.memory-n.requested.memory-memory)
		c.undo = append(c.undo, func() { n.withheld = before })
	}
}

// LimitVolumes applies the attachment limits of CSI drivers to a new cluster. A shared volume counts for each of its pods.
func (c *Cluster) LimitVolumes(csiNodes []*storagev1.CSINode, driversOf func(*corev1.Pod) []string) {
	c.driversOf = driversOf
	for _, csiNode := range csiNodes {
		for _, driver := range csiNode.Spec.Drivers {
			if n := c.byName[csiNode.Name]; n != nil && driver.Allocatable != nil && driver.Allocatable.Count != nil {
				n.allocatable.addOther(attachmentsOf(driver.Name), int64(*driver.Allocatable.Count))
			}
		}
	}
	for _, pods := range c.pods {
		for _, p := range pods {
			for _, driver := range driversOf(p.pod) {
				p.requests.addOther(attachmentsOf(driver), 1)
				p.node.requested.addOther(attachmentsOf(driver), 1)
			}
		}
	}
}

// Add puts a pod on a node, whether or not it fits, and takes it off its former node. An unknown node is ignored.
func (c *Cluster) Add(pod *corev1.Pod, nodeName string) {
	n := c.byName[nodeName]
	if n == nil {
		return
	}
	c.Remove(pod)
	p := &placement{pod: pod, node: n, requests: c.requestsOf(pod)}
	c.attach(p)
	c.undo = append(c.undo, func() { c.detach(p) })
}

// Remove takes a pod off its node.
func (c *Cluster) Remove(pod *corev1.Pod) {
	if p := c.pods[pod.Namespace][pod.Name]; p != nil {
		c.detach(p)
		c.undo = append(c.undo, func() { c.attach(p) })
	}
}

func (c *Cluster) attach(p *placement) {
	if c.pods[p.pod.Namespace] == nil {
		c.pods[p.pod.Namespace] = map[string]*placement{}
	}
	c.pods[p.pod.Namespace][p.pod.Name] = p
	p.node.requested.add(p.requests, 1)
	p.node.ports = append(p.node.ports, hostPorts(p.pod)...)
	if slices.ContainsFunc(antiAffinityTerms(p.pod), spansNamespaces) {
		c.wideAntiAffinity[p] = true
	}
}

func (c *Cluster) detach(p *placement) {
	delete(c.pods[p.pod.Namespace], p.pod.Name)
	delete(c.wideAntiAffinity, p)
	p.node.requested.add(p.requests, -1)
	for _, port := range hostPorts(p.pod) {
		i := slices.Index(p.node.ports, port)
		p.node.ports = slices.Delete(p.node.ports, i, i+1)
	}
}

// Mark returns a point to which Rollback can return.
func (c *Cluster) Mark() int { return len(c.undo) }

// Rollback undoes all changes since the mark.
func (c *Cluster) Rollback(mark int) {
	for _, undo := range slices.Backward(c.undo[mark:]) {
		undo()
	}
	c.undo = c.undo[:mark]
}

// Utilization returns the requested share of a node's CPU or memory in percent, whichever is higher.
func (c *Cluster) Utilization(name string) float64 {
	n := c.byName[name]
	if n == nil {
		return 0
	}
	cpu, memory := n.shares(resources{})
	return 100 * max(cpu, memory)
}

// Schedulable returns the number of nodes that are ready, and neither cordoned nor excluded.
func (c *Cluster) Schedulable() (count int) {
	for _, n := range c.nodes {
		if n.ready && !n.excluded && !n.Spec.Unschedulable {
			count++
		}
	}
	return count
}
