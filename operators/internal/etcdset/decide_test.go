package etcdset

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestEvictionsLeaveAQuorumEvenIfEveryPodIsReady(t *testing.T) {
	for pods := int32(1); pods <= 5; pods++ {
		for voters := int32(1); voters <= pods; voters++ {
			ec := &v1alpha1.EtcdCluster{}
			ec.Status.Replicas, ec.Status.Members = &pods, slices.Repeat([]v1alpha1.EtcdMember{{ID: "1"}}, int(voters))
			evictions := pods - Workload{Cluster: ec, Spec: Spec{Members: pods, GuardSingle: pods == 1}}.minAvailable()
			if spare := (voters - 1) / 2; evictions != spare {
				t.Errorf("%d pods, of which %d vote: %d may be evicted, want %d", pods, voters, evictions, spare)
			}
		}
	}
}
