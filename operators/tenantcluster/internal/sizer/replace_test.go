package sizer

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestMembersAreNotReplacedAgainstTheMembershipController(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Spec: v1alpha1.TenantClusterSpec{Etcd: v1alpha1.Etcd{Members: 3}}}
	learner := v1alpha1.EtcdClusterStatus{Members: []v1alpha1.EtcdMember{{Role: "Learner"}}}
	for name, test := range map[string]struct {
		status        v1alpha1.EtcdClusterStatus
		running, want bool
	}{
		"at rest":                    {running: true, want: true},
		"a learner joins":            {status: learner, running: true},
		"scaling":                    {status: v1alpha1.EtcdClusterStatus{Replicas: new(int32(2))}, running: true},
		"a learner that cannot run":  {status: learner, want: true},
		"a restore has stopped etcd": {status: v1alpha1.EtcdClusterStatus{Lock: &v1alpha1.EtcdLock{}}},
	} {
		t.Run(name, func(t *testing.T) {
			c := &sizedComponent{
				name: plan.Etcd, container: plan.Etcd, replicas: 3, progress: map[string]podresize.Progress{"a": {Step: podresize.Recreate}},
				pods:        []*corev1.Pod{new(podIn("a", "unready")), new(podIn("b", "")), new(podIn("c", ""))},
				etcdCluster: &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}, Status: test.status},
			}
			if test.running {
				c.pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{
					{Name: plan.Etcd, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
				}
			}
			if got := len(c.toReplace(tc)) > 0; got != test.want {
				t.Errorf("replaced: %t, want %t", got, test.want)
			}
		})
	}
}

func TestStuckPodsAreReplacedWithoutCostingQuorum(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Spec: v1alpha1.TenantClusterSpec{Etcd: v1alpha1.Etcd{Members: 3}}}
	for name, test := range map[string]struct{ component, pods, want string }{
		"the others are a majority":      {plan.Etcd, "a stuck, b, c", "a"},
		"its vote may be needed":         {plan.Etcd, "a stuck, b unready, c", ""},
		"another one is terminating":     {plan.Etcd, "a stuck, b ending, c", ""},
		"the quorum is lost: only one":   {plan.Etcd, "c stuck, b stuck, a unready", "b"},
		"lost, and one is on its way":    {plan.Etcd, "a stuck, b stuck", ""},
		"API servers do not have quorum": {plan.APIServer, "a stuck, b stuck, c unready", "ab"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &sizedComponent{name: test.component, container: test.component, replicas: 3, progress: map[string]podresize.Progress{}}
			for one := range strings.SplitSeq(test.pods, ", ") {
				name, state, _ := strings.Cut(one, " ")
				if state == "stuck" {
					state, c.progress[name] = "unready", podresize.Progress{Step: podresize.Recreate, Stuck: true}
				}
				pod := podIn(name, state)
				pod.Status.ContainerStatuses = []corev1.ContainerStatus{
					{Name: test.component, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
				}
				c.pods = append(c.pods, &pod)
			}
			got := ""
			for _, pod := range c.toReplace(tc) {
				got += pod.Name
			}
			if got != test.want {
				t.Errorf("replaced are %q, want %q", got, test.want)
			}
		})
	}
}

func TestReplacementsFollowTheGate(t *testing.T) {
	for op, running := range map[disruption.Operation]*corev1.ContainerStateRunning{disruption.Resize: {}, disruption.Rescue: nil} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			tc, pod := &v1alpha1.TenantCluster{}, podIn("a", "unready")
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: plan.Etcd, State: corev1.ContainerState{Running: running}}}
			c := &sizedComponent{
				name: plan.Etcd, container: plan.Etcd, replicas: 1, pods: []*corev1.Pod{&pod},
				progress:    map[string]podresize.Progress{"a": {Step: podresize.Recreate}},
				etcdCluster: &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}},
			}
			begin(tc, c.etcdCluster)
			return len(c.toReplace(tc)) > 0
		})
	}
}
