package nodeusage

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

func parse[T any](t *testing.T, format string, args ...any) *T {
	t.Helper()
	object := new(T)
	if err := yaml.UnmarshalStrict(fmt.Appendf(nil, format, args...), object); err != nil {
		t.Fatal(err)
	}
	return object
}

// fleet has nodes of 10 cores, 100 GiB, 100 pods and 20 attachments, all with the same pods.
type fleet struct {
	nodes, pods, volumes int
	requests             string
	// extra is merged into each pod.
	extra string
}

func (f fleet) snapshot(t *testing.T) (s nodeplan.Snapshot) {
	for n := range f.nodes {
		s.Nodes = append(s.Nodes, parse[corev1.Node](t, `{metadata: {name: node%d}, status: {conditions: [{type: Ready, status: "True"}],
  allocatable: {cpu: 10, memory: 100Gi, pods: 100}}}`, n))
		s.CSINodes = append(s.CSINodes, parse[storagev1.CSINode](t, `{metadata: {name: node%d}, spec: {drivers: [
  {name: disk, nodeID: a, allocatable: {count: 20}}, {name: unlimited, nodeID: a}]}}`, n))
		for p := range f.pods {
			claim := fmt.Sprintf("claim-%d-%d", n, p%max(1, f.volumes)) // Further pods share the volumes.
			pod := parse[corev1.Pod](t, `{spec: {nodeName: node%d, containers: [{name: a, resources: {requests: {%s}}}],
  volumes: [{name: a, persistentVolumeClaim: {claimName: %s}}]}}`, n, f.requests, claim)
			if err := yaml.Unmarshal([]byte(f.extra), pod); err != nil {
				t.Fatal(err)
			}
			s.Pods = append(s.Pods, pod)
			if p < f.volumes {
				s.Volumes = append(s.Volumes, parse[corev1.PersistentVolume](t,
					`{spec: {claimRef: {name: %[1]s}, csi: {driver: disk, volumeHandle: %[1]s}}, status: {phase: Bound}}`, claim))
			}
		}
	}
	return s
}

func TestLimitAndRemedy(t *testing.T) {
	const daemon = `metadata: {ownerReferences: [{kind: DaemonSet, controller: true}]}`
	for name, c := range map[string]struct {
		fleet
		want     string
		wasteful bool
	}{
		"pods":         {fleet{10, 95, 0, "cpu: 30m, memory: 256Mi", ""}, "{29 24 95 0 Pods smaller requests free no node: raise the kubelets' maxPods", true},
		"volumes":      {fleet{10, 40, 19, "cpu: 50m, memory: 1Gi", ""}, "{20 40 40 95 Volumes smaller requests free no node: use machines that attach more volumes of disk", true},
		"CPU":          {fleet{10, 9, 0, "cpu: 1, memory: 1Gi", ""}, "{90 9 9 0 CPU lower the CPU requests", false},
		"memory":       {fleet{10, 9, 0, "cpu: 100m, memory: 10Gi", ""}, "{9 90 9 0 Memory lower the memory requests", false},
		"balanced":     {fleet{10, 90, 0, "cpu: 95m, memory: 1000Mi", ""}, "Pods the limits are about equally full", false},
		"spread":       {fleet{10, 4, 0, "cpu: 1, memory: 1Gi", ""}, "would fit on about 5 of 10 nodes: set the scheduler's scoring strategy to MostAllocated", true},
		"small":        {fleet{3, 1, 0, "cpu: 1", ""}, "{10 0 1 0 CPU }", false},
		"daemons":      {fleet{10, 8, 0, "cpu: 1", daemon}, "{80 0 8 0 CPU the pods would fit on about 3 of 10", true},
		"placeholders": {fleet{3, 9, 0, "cpu: 1", "spec: {priority: -9}"}, "{0 0 0 0 CPU }", false},
		"finished":     {fleet{3, 9, 9, "cpu: 1", "status: {phase: Succeeded}"}, "{0 0 0 0 CPU }", false},
	} {
		s := c.snapshot(t)
		u := NewMeter(s).Measure(s.Nodes)
		if got := fmt.Sprint(*u.Status()); !strings.Contains(got, c.want) || u.Wasteful() != c.wasteful {
			t.Errorf("%s: got %s, wasteful %t; want %s, %t", name, got, u.Wasteful(), c.want, c.wasteful)
		}
	}
}

func TestUnschedulableNodesDoNotCount(t *testing.T) {
	s := fleet{2, 1, 0, "cpu: 1", ""}.snapshot(t)
	s.Nodes[0].Spec.Unschedulable, s.Nodes[1].Status.Conditions = true, nil
	if u := NewMeter(s).Measure(s.Nodes); u.Status() != nil || u.Wasteful() {
		t.Errorf("got %+v", u)
	}
}
