// Package nodeusage finds which limit (CPU, memory, pods or volumes) decides how many nodes pods need. It does no I/O.
package nodeusage

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

// amount is the capacity and usage of one resource, summed over nodes.
type amount struct {
	allocatable, used int64
	// daemonUsed is the part of used that DaemonSets and static pods take, which goes away with their node.
	daemonUsed int64
}

func (a *amount) use(n int64, staysOnNode bool) {
	a.used += n
	if staysOnNode {
		a.daemonUsed += n
	}
}

func (a amount) share() float64 { return float64(a.used) / float64(max(1, a.allocatable)) }

// Usage is the summed capacity and requests of the schedulable nodes in a set.
type Usage struct {
	// Nodes is the number of schedulable nodes.
	Nodes int

	cpu, memory, pods amount
	// volumes counts the attachments of driver, the CSI driver that is closest to its limit.
	volumes amount
	driver  string
}

// Meter measures sets of nodes of one cluster.
type Meter struct {
	pods     map[string][]*corev1.Pod
	csiNodes map[string]*storagev1.CSINode
	volumes  map[types.NamespacedName]*corev1.CSIPersistentVolumeSource // by claim
}

// NewMeter reads the pods, volumes and CSINodes of a snapshot.
func NewMeter(s nodeplan.Snapshot) *Meter {
	m := &Meter{
		pods: map[string][]*corev1.Pod{}, csiNodes: map[string]*storagev1.CSINode{},
		volumes: map[types.NamespacedName]*corev1.CSIPersistentVolumeSource{},
	}
	for _, pod := range s.Pods {
		if !nodefit.IsFinished(pod) && !nodefit.IsExpendable(pod) {
			m.pods[pod.Spec.NodeName] = append(m.pods[pod.Spec.NodeName], pod)
		}
	}
	for _, node := range s.CSINodes {
		m.csiNodes[node.Name] = node
	}
	for _, volume := range s.Volumes {
		if claim := volume.Spec.ClaimRef; claim != nil && volume.Status.Phase == corev1.VolumeBound {
			m.volumes[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}] = volume.Spec.CSI
		}
	}
	return m
}

// Measure sums the usage of nodes. It leaves out those that are cordoned or not Ready, and their pods.
func (m *Meter) Measure(nodes []*corev1.Node) (u Usage) {
	drivers := map[string]amount{}
	for _, node := range nodes {
		if node.Spec.Unschedulable || !nodefit.IsReady(node) {
			continue
		}
		u.Nodes++
		u.cpu.allocatable += node.Status.Allocatable.Cpu().MilliValue()
		u.memory.allocatable += node.Status.Allocatable.Memory().Value()
		u.pods.allocatable += node.Status.Allocatable.Pods().Value()
		for _, pod := range m.pods[node.Name] {
			requests, stays := nodefit.Requests(pod), nodeplan.StaysOnNode(pod)
			u.cpu.use(requests.Cpu().MilliValue(), stays)
			u.memory.use(requests.Memory().Value(), stays)
			u.pods.use(1, stays)
		}
		m.addVolumes(drivers, node.Name)
	}
	for driver, a := range drivers {
		if a.share() > u.volumes.share() || a.share() == u.volumes.share() && driver < u.driver {
			u.volumes, u.driver = a, driver
		}
	}
	return u
}

// addVolumes adds a node's volume attachments, for the CSI drivers that have a limit on it.
func (m *Meter) addVolumes(drivers map[string]amount, node string) {
	csiNode := m.csiNodes[node]
	if csiNode == nil {
		return
	}
	for _, driver := range csiNode.Spec.Drivers {
		if driver.Allocatable != nil && driver.Allocatable.Count != nil {
			a := drivers[driver.Name]
			a.allocatable += int64(*driver.Allocatable.Count)
			a.used += int64(m.attached(node, driver.Name))
			drivers[driver.Name] = a
		}
	}
}

// attached counts a volume once, even if several pods of the node use it.
func (m *Meter) attached(node, driver string) int {
	var handles []string
	for _, pod := range m.pods[node] {
		for i := range pod.Spec.Volumes {
			claim := pod.Spec.Volumes[i].PersistentVolumeClaim
			if claim == nil {
				continue
			}
			if csi := m.volumes[types.NamespacedName{Namespace: pod.Namespace, Name: claim.ClaimName}]; csi != nil && csi.Driver == driver {
				handles = append(handles, csi.VolumeHandle)
			}
		}
	}
	slices.Sort(handles)
	return len(slices.Compact(handles))
}
