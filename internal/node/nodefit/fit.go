package nodefit

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	schedulinghelper "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	volumehelper "k8s.io/component-helpers/storage/volume"
	"k8s.io/klog/v2"
)

// candidate is a pod to be placed, with the values that are computed once and then checked against every node.
type candidate struct {
	pod         *corev1.Pod
	requests    resources
	affinity    nodeaffinity.RequiredNodeAffinity
	volumes     []*corev1.PersistentVolume
	ports       []corev1.ContainerPort
	topology    topology
	useWithheld bool
}

func (c *Cluster) candidate(pod *corev1.Pod, volumes []*corev1.PersistentVolume) *candidate {
	p := &candidate{
		pod: pod, requests: c.requestsOf(pod), affinity: nodeaffinity.GetRequiredNodeAffinity(pod), volumes: volumes,
		ports: hostPorts(pod), useWithheld: c.UseWithheld,
	}
	p.topology = c.topologyOf(p)
	return p
}

// Fits returns why a pod with these bound volumes does not fit on a node, or "" if it does. Remove a pod that is in
// the cluster first.
func (c *Cluster) Fits(pod *corev1.Pod, nodeName string, volumes ...*corev1.PersistentVolume) (why string) {
	n := c.byName[nodeName]
	if n == nil {
		return "not found"
	}
	return c.candidate(pod, volumes).rejectedBy(n)
}

// Find returns the least allocated node on which a pod with these bound volumes fits, or why there is none. Remove a
// pod that is in the cluster first.
func (c *Cluster) Find(pod *corev1.Pod, volumes ...*corev1.PersistentVolume) (nodeName, why string) {
	p, rejections := c.candidate(pod, volumes), map[string]int{}
	var lowest float64
	for _, n := range c.nodes {
		cpu, memory := n.shares(p.requests)
		if nodeName != "" && cpu+memory >= lowest {
			continue
		}
		if reason := p.rejectedBy(n); reason == "" {
			nodeName, lowest = n.Name, cpu+memory
		} else if nodeName == "" {
			rejections[reason]++
		}
	}
	if nodeName != "" {
		return nodeName, ""
	}
	var reasons []string
	for _, reason := range slices.Sorted(maps.Keys(rejections)) {
		reasons = append(reasons, fmt.Sprintf("%d %s", rejections[reason], reason))
	}
	return "", fmt.Sprintf("0/%d nodes are available: %s", len(c.nodes), strings.Join(reasons, ", "))
}

// Place moves a pod to the node that Find returns. If there is none, nothing changes.
func (c *Cluster) Place(pod *corev1.Pod, volumes ...*corev1.PersistentVolume) (nodeName, why string) {
	mark := c.Mark()
	c.Remove(pod)
	nodeName, why = c.Find(pod, volumes...)
	if nodeName == "" {
		c.Rollback(mark)
		return "", why
	}
	c.Add(pod, nodeName)
	return nodeName, ""
}

func (p *candidate) rejectedBy(n *node) string {
	switch {
	case n.excluded:
		return "being drained"
	case n.Spec.Unschedulable:
		return "cordoned"
	case !n.ready:
		return "not ready"
	case !p.tolerates(n):
		return "with an untolerated taint"
	case !p.selects(n):
		return "not matching the node selector or affinity"
	case slices.ContainsFunc(p.volumes, func(v *corev1.PersistentVolume) bool {
		return volumehelper.CheckNodeAffinity(v, n.Labels) != nil
	}):
		return "without access to the volume"
	case portsConflict(p.ports, n.ports):
		return "with the host port in use"
	}
	if lacking := n.lacks(p.requests, p.useWithheld); lacking != "" {
		return "with insufficient " + string(lacking)
	}
	return p.topology.rejects(n)
}

func (p *candidate) selects(n *node) bool {
	matches, _ := p.affinity.Match(n.Node) // An invalid term matches no node, as in the scheduler.
	return matches
}

func (p *candidate) tolerates(n *node) bool {
	if len(n.Spec.Taints) == 0 {
		return true
	}
	_, found := schedulinghelper.FindMatchingUntoleratedTaint(klog.Logger{}, n.Spec.Taints, p.pod.Spec.Tolerations,
		func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }, true)
	return !found
}

// Admits reports whether a pod's node selector, node affinity and tolerations allow a node.
func Admits(pod *corev1.Pod, n *corev1.Node) bool {
	p, target := &candidate{pod: pod, affinity: nodeaffinity.GetRequiredNodeAffinity(pod)}, &node{Node: n}
	return p.tolerates(target) && p.selects(target)
}

// ToleratesCordon reports whether the scheduler may put a pod on a cordoned node.
func ToleratesCordon(pod *corev1.Pod) bool {
	cordon := &corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule}
	return schedulinghelper.TolerationsTolerateTaint(klog.Logger{}, pod.Spec.Tolerations, cordon, true)
}

func hostPorts(pod *corev1.Pod) (ports []corev1.ContainerPort) {
	collect := func(c *corev1.Container) {
		for _, port := range c.Ports {
			if port.HostPort > 0 {
				ports = append(ports, corev1.ContainerPort{
					HostPort: port.HostPort, HostIP: cmp.Or(port.HostIP, anyAddress), Protocol: cmp.Or(port.Protocol, corev1.ProtocolTCP),
				})
			}
		}
	}
	for i := range pod.Spec.Containers {
		collect(&pod.Spec.Containers[i])
	}
	for i := range pod.Spec.InitContainers {
		if c := &pod.Spec.InitContainers[i]; c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			collect(c)
		}
	}
	return ports
}

const anyAddress = "0.0.0.0"

func portsConflict(wanted, used []corev1.ContainerPort) bool {
	for _, a := range wanted {
		for _, b := range used {
			if a.HostPort == b.HostPort && a.Protocol == b.Protocol &&
				(a.HostIP == b.HostIP || a.HostIP == anyAddress || b.HostIP == anyAddress) {
				return true
			}
		}
	}
	return false
}
