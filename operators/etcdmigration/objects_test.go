package etcdmigration

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

func TestAgentRequestsScratchSpace(t *testing.T) {
	s := &state{}
	s.Migration, s.Source.Object, s.Target.Object = &v1alpha1.EtcdMigration{}, &v1alpha1.EtcdCluster{}, &v1alpha1.EtcdCluster{}
	s.Source.Object.Status.Members = []v1alpha1.EtcdMember{{DBSizeBytes: 900 << 20}}
	for _, c := range []struct {
		role           plan.Role
		class, request string
	}{{plan.MigrateRole, "", "2Gi"}, {plan.MigrateRole, "fast", "0"}, {plan.CleanupRole, "", "0"}} {
		s.scratch = &v1alpha1.AgentScratch{Class: c.class}
		pod := agentrun.NewPod(agentrun.Config{}, nil)
		s.agentArgs(pod, c.role)
		request := pod.Container().Resources.Requests.StorageEphemeral().String()
		hasClaim := slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Ephemeral != nil })
		if request != c.request || hasClaim != (c.class != "") {
			t.Errorf("%+v: got a request of %s and the volumes %+v", c, request, pod.Volumes)
		}
	}
}
