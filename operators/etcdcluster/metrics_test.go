package etcdcluster_test

import (
	"context"
	"fmt"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// An outage has to raise its alert also while the status cannot be stored, as when a webhook on all resources is down.
func testRejectedStatus(f *fixture) {
	etcd := etcdtest.Start(f.t, etcdtest.Options{})
	member := etcd.Members[0]
	address := strings.TrimPrefix(member.ClientURL, "http://")
	f.addresses.Store(address, address)
	f.create(&v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta(), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{member.ClientURL}},
	}})
	f.awaitRest("the member", hasMembers("1/1"))
	f.awaitQuorumMetric(1)

	testenv.Reject(f.t, f.client, f.key.Namespace, "UPDATE", "etcdclusters/status", func(ctx context.Context) error {
		return f.client.Status().Update(ctx, f.cluster(), client.DryRunAll)
	})
	member.Kill()
	f.awaitQuorumMetric(0)
	if stored := f.cluster().Status.ReadyMembers; stored != "1/1" {
		f.t.Errorf("the status was written: %s members are ready", stored)
	}
	member.Start()
	f.awaitQuorumMetric(1)
}

func (f *fixture) awaitQuorumMetric(want float64) {
	f.t.Helper()
	const name = "metapilot_etcd_cluster_has_quorum"
	etcdtest.Eventually(f.t, func(context.Context) error {
		if got, exists := f.samples()[name]; !exists || got != want {
			return fmt.Errorf("%s is %v (exists: %t), want %v", name, got, exists, want)
		}
		return nil
	})
}
