// Package nodepack tracks the usage of packed nodes, whose pods may request less than their peak CPU because some are
// moved away when the node is overloaded. Amounts are in millicores and bytes. It does no I/O.
package nodepack

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// maxWindow is the longest spec.packing.window.
	maxWindow = 15 * time.Minute
	// maxGap is how old the last sample may be, and how far apart two may be.
	maxGap = 3 * time.Minute
	// maxOutage is how long a node stays packed without a sample.
	maxOutage = 30 * time.Minute
)

// Sample is one reading of the metrics API.
type Sample struct {
	At          time.Time
	CPU, Memory int64
}

// Of returns the usage of CPU or of memory.
func (s Sample) Of(name corev1.ResourceName) int64 {
	if name == corev1.ResourceMemory {
		return s.Memory
	}
	return s.CPU
}

// Amounts converts a node's capacity or a pod's requests to the units of a sample.
func Amounts(list corev1.ResourceList) Sample {
	return Sample{CPU: list.Cpu().MilliValue(), Memory: list.Memory().Value()}
}

// Samples are the recent readings for one node, the oldest first.
type Samples []Sample

// With appends a sample, unless it is not newer than the last. After more than maxGap, the older samples are dropped.
func (samples Samples) With(s Sample) Samples {
	if len(samples) > 0 {
		switch gap := s.At.Sub(samples[len(samples)-1].At); {
		case gap.Abs() > maxGap:
			return Samples{s}
		case gap <= 0:
			return samples
		}
	}
	for len(samples) > 1 && s.At.Sub(samples[1].At) >= maxWindow {
		samples = samples[1:]
	}
	return append(slices.Clip(samples), s)
}

// Average returns the average CPU over the last window, and the last reading. It is known once the samples cover the window.
func (samples Samples) Average(now time.Time, window time.Duration) (average, latest int64, known bool) {
	if len(samples) == 0 {
		return 0, 0, false
	}
	last := samples[len(samples)-1]
	if now.Sub(last.At).Abs() > maxGap || last.At.Sub(samples[0].At) < window {
		return 0, 0, false
	}
	var sum, n int64
	for _, s := range samples {
		if last.At.Sub(s.At) < window {
			sum, n = sum+s.CPU, n+1
		}
	}
	return sum / max(n, 1), last.CPU, true
}

// Hot returns the resource whose usage exceeds percent, or "". CPU must exceed it on average over the window, because a
// spike only slows pods down. Memory counts at once, because the kubelet evicts pods when it runs out.
func (samples Samples) Hot(now time.Time, window time.Duration, allocatable Sample, percent int64) corev1.ResourceName {
	average, latest, known := samples.Average(now, window)
	switch {
	case !known:
		return ""
	case samples[len(samples)-1].Memory*100 > allocatable.Memory*percent:
		return corev1.ResourceMemory
	case min(average, latest)*100 > allocatable.CPU*percent:
		return corev1.ResourceCPU
	}
	return ""
}

// Usage is what the metrics API has reported.
type Usage struct {
	// Nodes has the summed usage of each node's pods. System daemons are left out, as they are from allocatable.
	Nodes map[string]Samples
	// Pods have their last sample, by namespace/name.
	Pods map[string]Sample
	// Error is why the last request failed.
	Error string
	// Since is the time of the first request.
	Since time.Time
}

// Watches reports whether a node was sampled within maxOutage. With no samples, wasPacked holds that long from startup.
func (u Usage) Watches(node string, now time.Time, wasPacked bool) bool {
	if samples := u.Nodes[node]; len(samples) > 0 {
		return now.Sub(samples[len(samples)-1].At) < maxOutage
	}
	return wasPacked && now.Sub(u.Since) < maxOutage
}

// With returns the usage after a further reading. A node gets no sample if most of its running pods lack a fresh one.
func (u Usage) With(now time.Time, reported map[string]Sample, nodes []*corev1.Node, pods []*corev1.Pod) Usage {
	type sum struct{ cpu, memory, running, fresh int64 }
	sums := map[string]sum{}
	for _, pod := range pods {
		if pod.Status.Phase != corev1.PodRunning {
			continue
		}
		s := sums[pod.Spec.NodeName]
		if sample := reported[pod.Namespace+"/"+pod.Name]; now.Sub(sample.At).Abs() <= maxGap {
			s.cpu, s.memory, s.fresh = s.cpu+sample.CPU, s.memory+sample.Memory, s.fresh+1
		}
		s.running++
		sums[pod.Spec.NodeName] = s
	}
	next := Usage{Nodes: make(map[string]Samples, len(nodes)), Pods: reported, Since: u.Since}
	for _, node := range nodes {
		next.Nodes[node.Name] = u.Nodes[node.Name]
		if s := sums[node.Name]; 2*s.fresh >= s.running {
			next.Nodes[node.Name] = u.Nodes[node.Name].With(Sample{At: now, CPU: s.cpu, Memory: s.memory})
		}
	}
	return next
}
