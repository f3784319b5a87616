package nodefit

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// resources is a ResourceList that is cheap to compare.
type resources struct {
	milliCPU, memory, pods int64
	other                  map[corev1.ResourceName]int64
}

func resourcesOf(list corev1.ResourceList) (r resources) {
	for name, quantity := range list {
		switch name {
		case corev1.ResourceCPU:
			r.milliCPU = quantity.MilliValue()
		case corev1.ResourceMemory:
			r.memory = quantity.Value()
		case corev1.ResourcePods:
			r.pods = quantity.Value()
		default:
			r.addOther(name, quantity.Value())
		}
	}
	return r
}

func attachmentsOf(driver string) corev1.ResourceName {
	return corev1.ResourceName(corev1.ResourceAttachableVolumesPrefix + driver)
}

func (c *Cluster) requestsOf(pod *corev1.Pod) resources {
	r := resourcesOf(Requests(pod))
	r.pods = 1
	if c.driversOf != nil {
		for _, driver := range c.driversOf(pod) {
			r.addOther(attachmentsOf(driver), 1)
		}
	}
	return r
}

func (r *resources) addOther(name corev1.ResourceName, amount int64) {
	if r.other == nil {
		r.other = map[corev1.ResourceName]int64{}
	}
	r.other[name] += amount
}

func (r *resources) add(more resources, sign int64) {
	r.milliCPU += sign * more.milliCPU
	r.memory += sign * more.memory
	r.pods += sign * more.pods
	for name, amount := range more.other {
		r.addOther(name, sign*amount)
	}
}

// lacks returns the resource of which the node has too little, or "".
func (n *node) lacks(r resources, useWithheld bool) corev1.ResourceName {
	withheld := n.withheld
	if useWithheld {
		withheld = resources{}
	}
	switch {
	case n.requested.pods+r.pods > n.allocatable.pods:
		return corev1.ResourcePods
	case r.milliCPU > 0 && n.requested.milliCPU+r.milliCPU > n.allocatable.milliCPU-withheld.milliCPU:
		return corev1.ResourceCPU
	case r.memory > 0 && n.requested.memory+r.memory > n.allocatable.memory-withheld.memory:
		return corev1.ResourceMemory
	}
	return n.lacksOther(r)
}

func (n *node) lacksOther(r resources) (first corev1.ResourceName) {
	for name, amount := range r.other {
		limit, limited := n.allocatable.other[name]
		limited = limited || !strings.HasPrefix(string(name), corev1.ResourceAttachableVolumesPrefix)
		if limited && amount > 0 && n.requested.other[name]+amount > limit && (first == "" || name < first) {
			first = name
		}
	}
	return first
}

// shares returns the fractions of the node's CPU and memory that would be requested after adding r.
func (n *node) shares(r resources) (cpu, memory float64) {
	return float64(n.requested.milliCPU+r.milliCPU) / float64(max(1, n.allocatable.milliCPU)),
		float64(n.requested.memory+r.memory) / float64(max(1, n.allocatable.memory))
}
